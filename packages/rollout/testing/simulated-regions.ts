import type { Rendered } from '@windlass/target/resource'
import { type ClusterChangeContext, moveData } from '../src/intent/move-data.ts'
import { type RestoreRequest, restoreVolumes } from '../src/intent/restore-volumes.ts'
import { isBelievedActive, type Roles, readRoles, rolesOfFailover, writeRoles } from '../src/records/roles.ts'
import { goodBody, simulatedResource } from './simulated-body.ts'
import { SimulatedClock } from './simulated-clock.ts'
import { deployOptions, quorumRelease } from './simulated-release.ts'
import { SimulatedDestination } from './simulated-storage.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { SimulatedWorld } from './simulated-world.ts'
import { rollOutWith } from './simulation.ts'

export type Region = 'eu' | 'us'
export const regionNames: readonly Region[] = ['eu', 'us']
export const claim = 'data-db-0'

const { signal } = new AbortController()

/** Three nodes `n`, which every cluster runs, and with `isActive` the database `db`. Both have backups. */
export function regionRelease(isActive: boolean, version = 1): Rendered {
  const { resources, workloads } = quorumRelease({ hasBackups: true })
  if (!isActive) return { resources, workloads }
  const db = simulatedResource({ id: 'sim/db', body: { ...goodBody, version, replicas: 1, hasBackups: true } })
  const workload = { component: 'db', resource: db.id, replicas: 1, rolling: { kind: 'in-turn' }, gates: [] } as const
  return { resources: [...resources, db], workloads: [...workloads, workload] }
}

/** Two clusters with one destination for their copies. */
export class SimulatedRegions {
  readonly clock = new SimulatedClock()
  readonly destination = new SimulatedDestination()
  readonly worlds = { eu: new SimulatedWorld(this.clock), us: new SimulatedWorld(this.clock) }
  /** The cluster that has no power. */
  lost: Region | undefined
  /** A cluster whose database has started after it was lost, and so has met its guard. */
  guarded: Region | undefined
  version = 1

  static async deployed(): Promise<SimulatedRegions> {
    const regions = new SimulatedRegions()
    const command = new RegionCommand(regions)
    for (const name of regionNames) {
      regions.worlds[name].storage.destination = regions.destination
      await writeRoles(command.targets[name], { version: 1, atMs: 0, active: 'eu' }, signal)
      await command.deploy(name, name === 'eu')
    }
    regions.worlds.eu.storage.volumeOf(claim)
    return regions
  }

  pause(ms: number): Promise<void> {
    return this.clock.sleep({ ms, signal })
  }

  /** The clusters whose database accepts rows now. */
  writers(): readonly Region[] {
    return regionNames.filter((name) => {
      const db = this.worlds[name].observe().resources.find(({ id }) => id === 'sim/db')
      const isRefused = name === this.guarded && (this.destination.mark ?? name) !== name
      return name !== this.lost && !isRefused && db?.replicas[0]?.readiness.state === 'ready'
    })
  }

  /** Runs a command, which is killed at its call number `killAt`. Returns its result, its error, or `killed`. */
  async run<Result>(
    task: (command: RegionCommand) => Promise<Result>,
    killAt?: number,
  ): Promise<Result | Error | 'killed'> {
    const command = new RegionCommand(this, killAt)
    const killed = Promise.race(Object.values(command.targets).map((target) => target.killed))
    const result = await Promise.race([
      task(command).catch((error: Error) => error),
      killed.then(() => 'killed' as const),
    ])
    for (const target of Object.values(command.targets)) target.kill()
    command.ended.abort()
    return result
  }
}

/** One command, which does on the simulated clusters what the command line does on real ones. */
export class RegionCommand {
  readonly targets: Readonly<Record<Region, SimulatedTarget>>
  /** Ends the timers of a killed command. */
  readonly ended = new AbortController()
  readonly #regions: SimulatedRegions

  constructor(regions: SimulatedRegions, killAt?: number) {
    let calls = 0
    const faultAt = () => (calls++ === killAt ? 'kill-after' : undefined)
    this.#regions = regions
    this.targets = {
      eu: new SimulatedTarget(regions.worlds.eu, faultAt),
      us: new SimulatedTarget(regions.worlds.us, faultAt),
    }
  }

  context(name: Region) {
    const { clock: shared } = this.#regions
    const clock = {
      nowMs: () => shared.nowMs(),
      sleep: (wait: { ms: number; signal: AbortSignal }) =>
        shared.sleep({ ...wait, signal: AbortSignal.any([wait.signal, this.ended.signal]) }),
    }
    return { target: this.targets[name], clock, signal, emit() {}, holder: 'a test' }
  }

  deploy(name: Region, isActive: boolean) {
    const { clock, version } = this.#regions
    const target = this.targets[name]
    const rendered = regionRelease(isActive, version)
    const options = deployOptions({ target, clock, rendered })
    return rollOutWith({ ...options, ...this.context(name), rollbackOnFailure: false })
  }

  backUp(name: Region, component = 'db') {
    return this.targets[name].volumes.takeBackup({ rendered: regionRelease(true), component, report() {}, signal })
  }

  restore(name: Region, request: Partial<RestoreRequest> = {}) {
    const release = { rendered: regionRelease(true, this.#regions.version), isApplied: true }
    return restoreVolumes(this.context(name), { release, name: 'db', mode: 'restore', report() {}, ...request })
  }

  async failover(to: Region): Promise<Roles> {
    const { lost: off, clock, version } = this.#regions
    const answering = regionNames.filter((name) => name !== off)
    const changeContexts: ClusterChangeContext[] = []
    for (const name of answering) {
      const roles = await readRoles(this.targets[name], signal)
      changeContexts.push({
        name,
        roles,
        context: this.context(name),
        isActiveOnly: ({ id }) => id === 'sim/db',
        report() {},
      })
    }
    const [known] = changeContexts.flatMap(({ roles }) => roles ?? []).toSorted((a, b) => b.atMs - a.atMs) as [Roles]
    const rendered = regionRelease(true, version)
    const { volumes } = this.targets[to]
    const request = { rendered, component: 'db', report() {}, signal }
    const marked = isBelievedActive(known, to) ? await volumes.markedActive(request) : undefined
    const lost = off === undefined ? [] : [off]
    const roles = rolesOfFailover(known, { to, lost, marked, nowMs: clock.nowMs() })
    const copied = volumes.backedUp(rendered).filter(({ component }) => component === 'db')
    const formOf = (name: string) => ({
      rendered,
      copied,
      changeContext: changeContexts.find((changeContext) => changeContext.name === name) as ClusterChangeContext,
    })
    const takesLast = roles.moving !== undefined && !roles.moving.isLost && roles.active !== to
    const moved = await moveData({
      changeContexts,
      roles,
      lost,
      isContinued: known.moving?.to === to,
      next: { ...formOf(to), description: undefined },
      last: takesLast ? formOf(roles.active) : undefined,
      untilReplicated: async () => [],
    })
    for (const name of [to, ...answering.filter((other) => other !== to)]) await this.deploy(name, name === to)
    return moved
  }
}
