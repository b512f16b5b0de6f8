import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { walkDirectory } from './walk-directory.ts'

test('the files of an image follow its .dockerignore, also to an exception below an ignored directory', () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'windlass-walk-'))
  for (const name of ['app.js', 'notes.md', 'src/kept.md', 'docs/guide.txt', 'docs/api.json']) {
    mkdirSync(dirname(join(root.path, name)), { recursive: true })
    writeFileSync(join(root.path, name), '')
  }
  writeFileSync(join(root.path, '.dockerignore'), '\uFEFF*.md\r\ndocs\r\n!docs/api.json\r\n.dockerignore\r\n')
  const files = [...walkDirectory(root.path, 'image')].filter(({ kind }) => kind === 'file')
  expect(files.map(({ path }) => relative(root.path, path)).toSorted()).toEqual([
    'app.js',
    'docs/api.json',
    'src/kept.md',
  ])
})
