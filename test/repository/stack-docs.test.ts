import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { type ComponentKind, componentSchemas } from '../../packages/stack/src/component.ts'
import { checkStack } from '../../packages/stack/src/load/load-stack.ts'

const page = readFileSync(join(import.meta.dirname, '../../docs/reference/stack.md'), 'utf8')
const examples = [...page.matchAll(/^```(\w+)\n([\s\S]*?)^```$/gm)].map(([, language = '', text = '']) => ({
  language,
  text,
  title: text.split('\n').find((line) => line.includes('name:')) ?? '',
}))
const isFragment = ({ text }: { readonly text: string }) => text.startsWith('components:')

describe('docs/reference/stack.md', () => {
  let directory: string

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'windlass-docs-'))
  })

  afterAll(() => rmSync(directory, { recursive: true, force: true }))

  test('has a section for every kind of component', () => {
    const sections = [...page.matchAll(/^### (\w+)\n[\s\S]*?<!-- table (\w+) -->/gm)]
    for (const [, heading, table] of sections) expect(table).toBe(heading)
    expect(sections.map(([, heading]) => heading).toSorted()).toEqual(Object.keys(componentSchemas).toSorted())
  })

  test('has examples in both languages', () => {
    expect(new Set(examples.map(({ language }) => language))).toEqual(new Set(['yaml', 'ts']))
  })

  test('has TypeScript that runs without packages, since an installed command has none to import', () => {
    for (const { language, text } of examples) if (language === 'ts') expect(text).not.toMatch(/^import /m)
  })

  test.each(examples.filter(isFragment))('has valid components: $text', ({ text }) => {
    const { components } = parse(text)
    for (const component of Object.values<{ kind: ComponentKind }>(components))
      expect(componentSchemas[component.kind].safeParse(component).error).toBeUndefined()
  })

  test.each(examples.filter((example) => !isFragment(example)))(
    'has a valid example: $language, $title',
    async ({ language, text }) => {
      const path = join(directory, `example-${examples.findIndex((example) => example.text === text)}.${language}`)
      writeFileSync(path, text)
      const checked = await checkStack({ path, readFile: (file) => readFile(file, 'utf8') })
      expect(checked.problems).toEqual([])
      expect(checked.environments).toContain('local')
    },
  )
})

const root = join(import.meta.dirname, '../..')
const stackFiles = globSync(['README.md', 'docs/**/*.md'], { cwd: root }).flatMap((file) =>
  [
    ...readFileSync(join(root, file), 'utf8').matchAll(
      /^```yaml(?: title="windlass.yaml")?\n(name: (\S+)[\s\S]*?)^```$/gm,
    ),
  ].map(([, text = '', name]) => ({ file, name, text })),
)

test.each(stackFiles)('the stack $name of $file is valid', async ({ text }) => {
  const { problems } = await checkStack({
    path: 'windlass.yaml',
    readFile: async () =>
      text.replace('YOUR_DISK', '/mnt/backups').replaceAll(/SIGNER_([A-D])/g, (_, letter) => letter.repeat(40)),
  })
  expect(problems.filter(({ severity }) => severity === 'error')).toEqual([])
})
