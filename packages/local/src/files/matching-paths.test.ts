import { globSync, mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { matchingPaths } from './matching-paths.ts'

const files = [
  'data/a/v.json',
  'data/b/other',
  'data/.c/v.json',
  'data/file',
  'sets/p%2Fa.json',
  'sets/.p%2Fa.json',
  'sets/p%2Fa.json.tmp',
]

test.each([
  ['data/*/v.json', 1],
  ['data/*', 4],
  ['sets/p%2F*.json', 1],
  ['sets/*.json', 1],
  ['sets/*%2F*.json', 1],
  ['data/b/other', 1],
  ['data/file/*', 0],
  ['missing/*/v.json', 0],
])('%s matches what a glob matches', (pattern, count) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'windlass-paths-'))
  for (const file of files) {
    mkdirSync(dirname(join(root.path, file)), { recursive: true })
    writeFileSync(join(root.path, file), '')
  }
  symlinkSync('a', join(root.path, 'data/link'))
  const found = matchingPaths(root.path, pattern).toSorted()
  expect(found).toEqual(globSync(pattern, { cwd: root.path }).toSorted())
  expect(found).toHaveLength(count)
})
