import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { defineConfig } from 'vitest/config'
import { packageTests } from './vitest.config.ts'

/** scripts/list-costly-tests.ts writes this list. */
const costlyTests = readFileSync(join(import.meta.dirname, 'test/harness/costly-tests.txt'), 'utf8')
  .trim()
  .split(/\r?\n/)

// This is no project of the usual configuration, because a run without `--project` would have these tests twice.
export default defineConfig({
  test: {
    ...packageTests,
    exclude: [...packageTests.exclude, ...costlyTests],
    experimental: { viteModuleRunner: false, nodeLoader: false },
    maxWorkers: availableParallelism(),
  },
})
