/** quick-tests.ts [COMMIT]: runs the tests that the changes since a commit reach. The default is the last commit. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { changedFiles } from './checkout.ts'
import { reachedTests } from './reached-tests.ts'

const root = join(import.meta.dirname, '../..')
/** The tests of these projects need no server, and none of them is long. */
const projects = ['packages', 'whole', 'node', 'detector', 'render', 'simulations', 'slow', 'browser', 'changes']

/** These tests read all sources, without naming one. */
const structureTests = ['ci-suites', 'error-docs', 'layers'].map((name) => `test/repository/${name}.test.ts`)

const [commit = 'HEAD', ...others] = process.argv.slice(2)
if (others.length > 0) {
  process.stderr.write(
    `test:quick takes one commit and nothing else. For "${others.join(' ')}", use \`npx vitest run\`.\n`,
  )
  process.exit(2)
}
const changed = changedFiles(root, commit)
if (changed === undefined) {
  process.stderr.write(`Git does not know the commit "${commit}". Name one of this clone, such as main.\n`)
  process.exit(2)
}
const tests = [...reachedTests(changed), ...(changed.some((file) => /\.tsx?$/.test(file)) ? structureTests : [])]

if (changed.length === 0)
  process.stdout.write(
    `No test ran, because nothing has changed since ${commit}. For committed changes, name an earlier commit.\n`,
  )
else if (tests.length === 0)
  process.stdout.write(`No test ran, because none names a file that has changed since ${commit}.\n`)
else {
  const words = ['run', '--passWithNoTests', ...projects.map((name) => `--project=${name}`), ...tests]
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  process.exitCode = spawnSync(process.execPath, [vitest, ...words], { cwd: root, stdio: 'inherit' }).status ?? 1
}

process.stdout.write(`Long suites did not run. \`.ci/run --list ${commit}\` marks those that the changes affect.\n`)
