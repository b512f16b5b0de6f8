import { rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { configDefaults, defineConfig } from 'vitest/config'
import { simulationTests, slowTests } from './scripts/ci/slow-tests.ts'
import { expensiveFiles } from './test/harness/expensive-files.ts'
import { RolloutsFirst } from './test/harness/rollouts-first.ts'
import { suppressedErrors } from './test/harness/suppressed-errors.ts'

// The closing totals of a whole run are added up over suites from this report.
const report = process.env.VITEST_REPORT
const reporters = [suppressedErrors, expensiveFiles, 'default']
const servicesTests = 'packages/*/src/**/*.services.test.ts'
/** Long tests of rare cases. */
const exhaustiveTests = 'packages/*/src/**/*.exhaustive.test.ts'
/** Conformance tests need cases that are not part of the repository. */
const conformanceTests = 'packages/*/src/**/*.conformance.test.ts'
const testFiles = (patterns: readonly string[]) => patterns.map((pattern) => `${pattern}.test.ts`)
const nodeTests = ['packages/chain/src/**/*.test.ts']
const detectorTests = ['packages/detect/src/**/*.test.ts']
const renderTests = ['packages/render/src/**/*.test.ts']
const browserTests = ['packages/dashboard/src/page.test.ts', 'test/dashboard.test.ts']
const changeTests = ['test/command-changes.test.ts', 'packages/local/src/program-code.test.ts']
/** Every run of CI has these as suites. */
const outsideNpmTest = [...testFiles([...simulationTests, ...slowTests]), ...browserTests, ...changeTests]
/** Tests of the whole product run it as installed, which takes half the time. */
const bundled = 'test/harness/bundled-product.ts'
const fixedSeed = 'test/harness/fixed-seed.ts'
const onCluster = {
  globalSetup: [bundled, 'test/cluster/harness/api-proxy.ts'],
  // What the tests share they ask from the cluster, and no file changes a module for the next.
  isolate: false,
  setupFiles: ['test/cluster/harness/needs-cluster.ts', 'test/cluster/harness/cluster-polls.ts'],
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
    'test/harness/measure-file.ts',
    'test/harness/patient-polls.ts',
    'test/harness/stop-simulations.ts',
  ],
}
/**
 * Tests with processes wait half of their time. Vitest runs projects with different numbers of workers only one after
 * the other.
 */
const inParallel = { maxWorkers: 2 * availableParallelism() }
const ofPackages = (include: string[], ofOtherProjects: readonly string[] = outsideNpmTest) => ({
  include,
  exclude: [...configDefaults.exclude, servicesTests, conformanceTests, exhaustiveTests, ...ofOtherProjects],
  // Most files are done sooner than a process for each of them would have loaded what they test.
  isolate: false,
  ...inParallel,
  ...watchful,
})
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
/** The same test for every change and for a long run: it takes a little longer than the load. */
const underLoad = (name: string, loadSeconds: number) => ({
  test: {
    name,
    include: ['test/load/*.test.ts'],
    globalSetup: [bundled],
    provide: { loadSeconds },
    testTimeout: (loadSeconds + 600) * 1_000,
  },
})
/** The tests start programs on the cluster: on a machine of two cores, more at once only delay each other. */
const onTwoCores = { maxWorkers: 3, maxConcurrency: 2 }

// Tests, and the many processes that they start, compile each source only once.
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, 'node_modules/.cache/compile')
// Commands inherit this. Only the tests of the time of observation wait for it.
process.env.WINDLASS_OBSERVE_SECONDS = '0'
// Tests read the steps and details of a command. Those of the short output set this to 0.
process.env.WINDLASS_VERBOSE = '1'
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
      {
        test: {
          name: 'packages',
          ...ofPackages(
            ['packages/*/src/**/*.test.ts'],
            [...nodeTests, ...detectorTests, ...renderTests, ...outsideNpmTest],
          ),
          ...simulating,
        },
      },
      { test: { name: 'node', ...ofPackages(nodeTests) } },
      { test: { name: 'detector', ...ofPackages(detectorTests) } },
      { test: { name: 'render', ...ofPackages(renderTests) } },
      { test: { name: 'whole', include: ['test/*.test.ts'], exclude: outsideNpmTest, ...withCommand } },
      { test: { name: 'simulations', ...ofPackages(testFiles(simulationTests), []), ...simulating } },
      { test: { name: 'slow', include: testFiles(slowTests), ...withCommand } },
      { test: { name: 'browser', include: browserTests, ...withCommand } },
      { test: { name: 'changes', include: changeTests, ...withCommand } },
      {
        test: {
          name: 'exhaustive',
          include: ['test/exhaustive/*.test.ts', exhaustiveTests],
          globalSetup: [bundled],
          sequence: { groupOrder: 1 },
          ...watchful,
        },
      },
      { test: { name: 'chains', include: ['test/chains/*.test.ts'], globalSetup: [bundled], ...patient } },
      {
        test: {
          name: 'released',
          include: ['test/released/*.test.ts'],
          globalSetup: [bundled],
          ...patient,
          ...onTwoCores,
        },
      },
      {
        test: {
          name: 'guides',
          include: ['test/guides/*.test.ts'],
          globalSetup: ['test/guides/runner/installed-command.ts'],
          // Guides use fixed ports, and wait as long as users do.
          fileParallelism: false,
          sequence: { groupOrder: 3 },
          ...patient,
          testTimeout: 1_800_000,
        },
      },
      underLoad('load', 60),
      underLoad('soak', 600),
      { test: { name: 'conformance', include: [conformanceTests], testTimeout: 60_000, hookTimeout: 120_000 } },
      {
        test: {
          name: 'services',
          include: [servicesTests],
          setupFiles: [fixedSeed],
          // They crash the servers that they share.
          fileParallelism: false,
          ...patient,
        },
      },
      {
        test: {
          name: 'cluster',
          include: ['test/cluster/*.test.ts'],
          ...onCluster,
          ...onTwoCores,
        },
      },
      {
        test: {
          // Every kill and every refusal: too long for each change.
          name: 'cluster-exhaustive',
          include: ['test/cluster/exhaustive/*.test.ts'],
          ...onCluster,
          ...onTwoCores,
          // Most of the time they wait for pods.
          maxWorkers: 4,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'cluster-faults',
          include: ['test/cluster/faults/*.test.ts'],
          // They take nodes and the API server from all who use the cluster.
          fileParallelism: false,
          sequence: { groupOrder: 2 },
          ...onCluster,
        },
      },
    ],
  },
})
