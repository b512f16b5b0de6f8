/** record-pass.ts SUITE: records in scripts/ci/passes.json that a suite has just passed. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { testSeed } from '../../packages/interfaces/testing/generated-inputs.ts'
import { changedFiles } from './checkout.ts'
import { recordPass } from './passes.ts'

const root = join(import.meta.dirname, '../..')

function testedCommit(): string | undefined {
  const changed = changedFiles(root, 'HEAD')
  if (changed === undefined) return undefined
  const commit = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout.trim()
  return changed.every((file) => file === 'scripts/ci/passes.json') ? commit : `${commit}-dirty`
}

for (const name of process.argv.slice(2))
  recordPass(name, { at: new Date().toISOString(), commit: testedCommit(), seed: testSeed() })
