import { rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { configDefaults, defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { type Project, selfContainedFolders, testPatterns } from './scripts/ci/suite.ts'
import { suites } from './scripts/ci/suites.ts'
import { earlyFailures } from './test/support/vitest/early-failures.ts'
import { expensiveFiles } from './test/support/vitest/expensive-files.ts'
import { RolloutsFirst } from './test/support/vitest/rollouts-first.ts'
import { suppressedErrors } from './test/support/vitest/suppressed-errors.ts'

// The closing totals of a whole run are added up over suites from this report.
const report = process.env.VITEST_REPORT
const reporters = [suppressedErrors, earlyFailures, expensiveFiles, 'default']
/** Tests of the whole product run it as installed, which takes half the time. */
const bundled = 'test/support/vitest/bundled-product.ts'
const fixedSeed = 'test/support/vitest/fixed-seed.ts'
const verboseCommands = 'test/support/vitest/verbose-commands.ts'
const onCluster = {
  globalSetup: [bundled, 'test/cluster/harness/api-proxy.ts'],
  // What the tests share they ask from the cluster, and no file changes a module for the next.
  isolate: false,
  setupFiles: ['test/cluster/harness/needs-cluster.ts', 'test/cluster/harness/cluster-polls.ts', verboseCommands],
  // Pods take minutes on a machine that runs all nodes of a cluster, a broker among others more than three.
  testTimeout: 900_000,
  hookTimeout: 900_000,
  // For the `expect` that a concurrent test gets as an argument, which the setup files do not reach.
  expect: { poll: { timeout: 600_000, interval: 500 } },
}
/** Only a test that hangs runs out of time, also on a machine that does twenty other things. */
const patient = { testTimeout: 600_000, hookTimeout: 600_000, expect: { poll: { timeout: 120_000 } } }
/** The waits of these tests fail sooner if nothing progresses. Tests of other programs wait for the timers of these. */
const watchful = {
  ...patient,
  setupFiles: [
    fixedSeed,
    'test/support/vitest/measure-file.ts',
    'test/support/vitest/patient-polls.ts',
    'test/support/vitest/stop-simulations.ts',
  ],
}
/**
 * Tests with processes wait half of their time. Vitest runs projects with different numbers of workers only one after
 * the other.
 */
const inParallel = { maxWorkers: 2 * availableParallelism() }
/** Most files are done sooner than a process for each of them would have loaded what they test. */
const ofPackages = { isolate: false, ...inParallel, ...watchful }
/** Simulations make much short-lived garbage, and the other workers leave no core free for collecting it. */
const simulating = { execArgv: ['--min-semi-space-size=64', '--single-threaded-gc'] }
const withCommand = {
  globalSetup: [bundled],
  provide: { reusesProcesses: true },
  // Commands work in other processes, so the files can share what they have loaded.
  isolate: false,
  ...inParallel,
  ...watchful,
}
/** These tests mostly wait for blocks and deadlines. Vitest's default would leave a machine of two cores one worker. */
const withLongWaits = { globalSetup: [bundled], provide: { reusesProcesses: true }, maxWorkers: 3 }
/** The same test for every change and for a long run: it takes a little longer than the load. */
const underLoad = (loadSeconds: number) => ({
  globalSetup: [bundled],
  provide: { loadSeconds },
  testTimeout: (loadSeconds + 600) * 1_000,
})
/** The tests start programs on the cluster: on a machine of two cores, more at once only delay each other. */
const onTwoCores = { maxWorkers: 3, maxConcurrency: 2 }

type Settings = NonNullable<TestProjectInlineConfiguration['test']>

/** The table in scripts/ci/suites.ts gives these projects their files. */
const suiteProjects: Record<Project, Settings> = {
  simulations: { ...ofPackages, ...simulating },
  slow: withCommand,
  browser: withCommand,
  changes: withCommand,
  exhaustive: {
    ...withLongWaits,
    sequence: { groupOrder: 1 },
    ...watchful,
    setupFiles: [...watchful.setupFiles, verboseCommands],
  },
  chains: { ...withLongWaits, ...patient, setupFiles: [verboseCommands] },
  released: { ...withLongWaits, ...patient, setupFiles: [verboseCommands] },
  guides: {
    globalSetup: ['test/guides/runner/installed-command.ts'],
    // Guides use fixed ports, and wait as long as users do.
    fileParallelism: false,
    sequence: { groupOrder: 3 },
    ...patient,
    testTimeout: 1_800_000,
  },
  load: underLoad(60),
  conformance: { testTimeout: 60_000, hookTimeout: 120_000 },
  // They crash the servers that they share.
  services: { setupFiles: [fixedSeed], fileParallelism: false, ...patient },
  cluster: { ...onCluster, ...onTwoCores },
  // They take nodes and the API server from all who use the cluster.
  'cluster-faults': { fileParallelism: false, sequence: { groupOrder: 2 }, ...onCluster },
}

const filesOf = (project: string) =>
  testPatterns({ tests: suites.filter((suite) => suite.project === project).flatMap(({ tests = [] }) => tests) })

/** A project of `npm test` has the files in its folders that no suite names. */
const ofNpmTest = (name: string, folders: string, settings: Settings): Settings => ({
  name,
  include: [`${folders}/**/*.test.ts`],
  exclude: [...configDefaults.exclude, ...Object.keys(suiteProjects).flatMap(filesOf)],
  ...settings,
})

// Tests, and the many processes that they start, compile each source only once.
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, 'node_modules/.cache/compile')
// Commands inherit this. Only the tests of the time of observation wait for it.
process.env.WINDLASS_OBSERVE_SECONDS = '0'
// Where a step may fail, a programming error still fails the test.
process.env.WINDLASS_THROW_BUGS = '1'
// Release directories would otherwise stay in the user's home directory.
const stateDirectory = join(tmpdir(), `windlass-test-state-${process.pid}`)
process.env.XDG_STATE_HOME = stateDirectory
process.once('exit', () => rmSync(stateDirectory, { recursive: true, force: true }))

export default defineConfig({
  test: {
    // Node.js runs the sources as they are. Without Vite in between, tests load in less time.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    reporters: report === undefined ? reporters : [...reporters, ['json', { outputFile: report }]],
    sequence: { sequencer: RolloutsFirst },
    tags: [{ name: 'rare', description: 'Takes long for its value: only `test:cluster:all` runs it.' }],
    projects: [
      ofNpmTest('packages', 'packages/!(chain|detect|render)/src', { ...ofPackages, ...simulating }),
      ofNpmTest('node', 'packages/chain/src', ofPackages),
      ofNpmTest('detector', 'packages/detect/src', ofPackages),
      ofNpmTest('render', 'packages/render/src', ofPackages),
      ofNpmTest('whole', selfContainedFolders, withCommand),
      ...Object.entries(suiteProjects).map(([name, settings]) => ({ name, include: filesOf(name), ...settings })),
      { name: 'soak', include: filesOf('load'), ...underLoad(600) },
    ].map((test) => ({ test })),
  },
})
