import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { selfContainedFolders } from './suite.ts'

const root = join(import.meta.dirname, '../..')

/** Lists the tests of `npm test` and the slow tests whose inputs depend on `SEED`, without `.test.ts`. */
export function seededTests(): string[] {
  return globSync(`{packages/*/src,${selfContainedFolders}}/**/!(*.conformance|*.exhaustive|*.services).test.ts`, {
    cwd: root,
  })
    .filter((file) => /'fast-check'|testSeed\(|compare-with-geth/.test(readFileSync(join(root, file), 'utf8')))
    .map((file) => file.replace(/\.test\.ts$/, ''))
}
