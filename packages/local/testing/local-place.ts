import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SuiteContext, type SuiteOptions, type SuitePlace } from '@windlass/target/conformance-context'
import { type Home, homeAt } from '../src/files/home.ts'
import { isRunning } from '../src/processes/process-identity.ts'
import { findStrays } from '../src/processes/stray-processes.ts'
import { presentSupervisor, type Supervisor } from '../src/state/supervisor-claim.ts'
import { createLocalTarget, type LocalTarget, type LocalTargetOptions } from '../src/target/local-target.ts'
import { fixtureResource } from './fixture-resource.ts'

/** A home in a temporary directory; disposing of it kills its processes and checks that none is left. */
export interface LocalPlace extends SuitePlace {
  readonly home: Home
  /** Runs resources of the fixture program here. */
  readonly suite: SuiteContext
  readonly target: LocalTarget
  readonly another: (options?: Partial<LocalTargetOptions>) => LocalTarget
  readonly supervisor: () => Supervisor | undefined
  /** Kills the supervisor with SIGKILL and waits until it has gone. */
  readonly killSupervisor: () => Promise<void>
}

export const localSuite: SuiteOptions = {
  name: 'local',
  makePlace: makeLocalPlace,
  makeResource: fixtureResource,
  patienceMs: 60_000,
}

/** Programs start from sources: with compiled ones from a cache, a start takes half the CPU time. */
export const programVariables = { PATH: '/usr/bin:/bin', NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] }

/** Short intervals, so that tests need not wait. */
const probing = { startingIntervalMs: 25, readyIntervalMs: 50, timeoutMs: 1_000, unprobedReadyMs: 100 }

export async function makeLocalPlace(options: Partial<LocalTargetOptions> = {}): Promise<LocalPlace> {
  const home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-local-')))
  const another = (changes: Partial<LocalTargetOptions> = {}) =>
    createLocalTarget({
      home: home.root,
      resolveProgram: (program) => program,
      environment: programVariables,
      probing,
      ...options,
      ...changes,
    })
  const target = another()
  // A test that timed out never disposes of its place.
  const killAtExit = () => {
    target.kill()
    rmSync(home.root, { recursive: true, force: true })
  }
  process.once('exit', killAtExit)
  const place = {
    home,
    target,
    another,
    supervisor: () => presentSupervisor(home),
    async killSupervisor() {
      const supervisor = presentSupervisor(home)
      if (supervisor === undefined) return
      process.kill(supervisor.process.pid, 'SIGKILL')
      await untilTrue(() => !isRunning(supervisor.process))
    },
    async [Symbol.asyncDispose]() {
      const supervisor = presentSupervisor(home)
      target.kill()
      await untilTrue(() => supervisor === undefined || !isRunning(supervisor.process))
      await untilTrue(() => processesOf(home).length === 0)
      process.off('exit', killAtExit)
      rmSync(home.root, { recursive: true, force: true })
    },
  }
  return { ...place, suite: new SuiteContext(place, localSuite) }
}

/** Every process that was started for a home, whether on record or not. */
export function processesOf(home: Home): number[] {
  return findStrays(home, new Set()).map(({ pid }) => pid)
}

/** Polls until a condition holds; the test's own timeout is the limit. */
export async function untilTrue(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 5))
}
