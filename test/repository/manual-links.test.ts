import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '../..')
const pages = globSync(['*.md', 'bench/README.md', 'docs/**/*.md'], { cwd: root })

const proseOf = (path: string) => readFileSync(path, 'utf8').replaceAll(/^```[\s\S]*?^```$/gm, '')

/** The anchors that GitHub gives to the headings of a page. */
function anchorsOf(path: string): readonly string[] {
  return [...proseOf(path).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )
}

function isBroken(page: string, link: string): boolean {
  const [file = '', anchor] = link.split('#')
  const path = file === '' ? page : join(dirname(page), file)
  return !existsSync(path) || (anchor !== undefined && !anchorsOf(path).includes(anchor))
}

test('every link of the manual leads to a file and a heading that exist', () => {
  const links = pages.flatMap((page) =>
    [...proseOf(join(root, page)).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = '']) => ({ page, link })),
  )
  expect(links.length).toBeGreaterThan(100)
  expect(links.filter(({ page, link }) => isBroken(join(root, page), link))).toEqual([])
})

test('the index links to every page, except the runbooks, which have their own', () => {
  const index = proseOf(join(root, 'docs/README.md'))
  const listed = globSync('**/*.md', { cwd: join(root, 'docs'), exclude: ['README.md', 'runbooks/*'] })
  expect(listed).toContain('concepts/keys.md')
  expect(listed.filter((page) => !index.includes(`](${page})`))).toEqual([])
})

test('every source path that a page names exists', () => {
  const sourcePath = /(?<![\w./-])(?:packages|scripts|test|[a-z]+\/(?:src|testing))\/[\w./*-]*[\w*]/g
  const named = [...pages, 'test/support/servers/README.md'].flatMap((page) =>
    (proseOf(join(root, page)).match(sourcePath) ?? []).map((path) => ({ page, path })),
  )
  expect(named.length).toBeGreaterThan(50)
  expect(named.filter(({ path }) => globSync([path, `packages/${path}`], { cwd: root }).length === 0)).toEqual([])
})
