import type { Rendered } from '@windlass/target/resource'
import { healthOf, type ReleaseHealth } from '../src/findings/health.ts'
import type { DeployResult } from '../src/intent/release/release-context.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent } from '../src/intent/release-intent.ts'
import { readHistory } from '../src/records/history.ts'
import type { Release } from '../src/records/release.ts'
import { SimulatedClock } from './simulated-clock.ts'
import { deployOptions, type RollOutArguments } from './simulated-release.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { SimulatedWorld } from './simulated-world.ts'

/** A simulated world with the target of one command, and the operations that most tests need. */
export interface Simulation {
  readonly clock: SimulatedClock
  readonly world: SimulatedWorld
  readonly target: SimulatedTarget
  /** Lets a minute pass, in which everything can start or end. */
  pause(): Promise<void>
  deploy(rendered: Rendered, more?: Partial<RollOutArguments>): Promise<DeployResult>
  health(): Promise<ReleaseHealth>
  releases(): Promise<Release[]>
  /** Revision of every replica, by its name. */
  digests(): Record<string, string>
}

export function rollOutWith(all: RollOutArguments): Promise<DeployResult> {
  return runRelease(all, releaseIntent(all, all), all)
}

export function simulate(): Simulation {
  const clock = new SimulatedClock()
  const world = new SimulatedWorld(clock)
  const target = new SimulatedTarget(world)
  const { signal } = new AbortController()
  return {
    clock,
    world,
    target,
    pause: () => clock.sleep({ ms: 60_000, signal }),
    deploy: (rendered, more) => rollOutWith({ ...deployOptions({ target, clock, rendered }), ...more }),
    health: () => healthOf({ target: new SimulatedTarget(world), clock, signal }),
    releases: async () => (await readHistory({ records: new SimulatedTarget(world).records, signal })).releases,
    digests: () =>
      Object.fromEntries(
        world.observe().resources.flatMap(({ replicas }) => replicas.map(({ name, digest }) => [name, digest])),
      ),
  }
}
