import { mayFail } from '@windlass/errors/may-fail'
import { collectChainFacts } from '@windlass/facts/chain-facts'
import { phaseOf } from '@windlass/facts/node-phase'
import { quotedLine } from '@windlass/interfaces/log-text'
import { hasCondition } from '@windlass/target/condition'
import { isJobObject } from '@windlass/target/object-traits'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import { changedMigrators, type Migrator } from '../plan/data/may-migrate.ts'
import type { OperationOf } from '../plan/plan.ts'
import { isInFirstRun } from '../plan/replica-state.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import type { TargetContext } from '../store/target-context.ts'
import { logIn, readMaskedLogs } from './replica-log.ts'

/** A replica that runs another program on its data, and has not answered yet. Stopping it could ruin the data. */
export interface Migration {
  readonly resource: string
  readonly component: string
  readonly replica: string
  readonly ordinal: number
  /** The revision that it runs. */
  readonly digest: string
  /** The replica may be migrating the data of these other components too. */
  readonly others: readonly string[]
}

/** Knows which replicas of a release may be migrating their data, and which of them have answered since. */
export class Migrations {
  readonly #release: DescribedRelease
  readonly #candidates: readonly Migrator[]
  readonly #before: Observation
  /** Entries are `resource:ordinal`, or a resource for all of its replicas. */
  readonly #answered = new Set<string>()
  /** Maps each resource to the result of the last look that succeeded. */
  readonly #found = new Map<string, readonly Migration[]>()

  /**
   * `good` is the last release that passed, so a deploy that continues a failed one finds the same migrations. `before` is the
   * state that this command has found.
   */
  constructor(release: DescribedRelease, good: DescribedRelease | undefined, before: Observation) {
    this.#release = release
    this.#candidates = changedMigrators(release, good)
    this.#before = before
  }

  concerns({ resource, scope }: OperationOf<'gate'>): boolean {
    return scope.kind !== 'network' && this.#candidates.some((one) => one.resource.id === resource)
  }

  /** Whether more than a volume suggests a migration. Otherwise a program that keeps exiting is taken to be broken. */
  isExpected({ resource }: OperationOf<'gate'>): boolean {
    return this.#candidates.some((one) => one.resource.id === resource && one.kind !== 'store')
  }

  /** Notes that the replicas of a gate have answered. A node may be ready long before it does. */
  notePassed({ resource, gate, scope }: OperationOf<'gate'>): void {
    if (gate.kind !== (this.#specOf(resource) ? 'chain' : 'replicas-ready')) return
    const keys = scope.kind === 'replicas' ? scope.moved.map((ordinal) => `${resource}:${ordinal}`) : [resource]
    for (const key of keys) this.#answered.add(key)
    this.#found.delete(resource)
  }

  /** Finds the migrations of one resource, or of all. If the target cannot be read, the last result stands. */
  async find(context: TargetContext, resource?: string): Promise<readonly Migration[]> {
    const open = this.#candidates.filter(({ resource: { id } }) => id === (resource ?? id) && !this.#answered.has(id))
    for (const candidate of open) {
      const found = await this.#look(context, candidate).catch(mayFail())
      if (found) this.#found.set(candidate.resource.id, found)
    }
    return open.flatMap(({ resource: { id } }) => this.#found.get(id) ?? [])
  }

  async #look(context: TargetContext, { resource, others }: Migrator): Promise<readonly Migration[] | undefined> {
    const { id, component, digest } = resource
    const { resources } = await context.target
      .observe({ isQuick: true, signal: context.signal })
      .catch((error: unknown) => {
        if (this.#found.has(id)) throw error
        // A failed request must not hide a migration that an earlier command has left.
        return this.#before
      })
    const all = resources.find((observed) => observed.id === id)?.replicas ?? []
    const started = all.filter((one) => one.digest === digest && !this.#answered.has(`${id}:${one.ordinal}`))
    if (started.some(({ readiness }) => readiness.state === 'unknown')) return undefined
    const migrations: Migration[] = []
    // Each attempt of a Job migrates, and an evicted one does so until it has ended.
    const isAtWork = (one: ObservedReplica) =>
      isInFirstRun(one) || (isJobObject(resource) && hasCondition(one, 'job-running', 'terminating'))
    for (const replica of started.map((one) => this.#withOwnRestarts(one)).filter(isAtWork)) {
      const isStarting = await this.#isStarting(context, resource, replica)
      if (isStarting)
        migrations.push({ resource: id, component, replica: replica.name, ordinal: replica.ordinal, digest, others })
      else this.#answered.add(`${id}:${replica.ordinal}`)
    }
    return migrations
  }

  /** A restart from before this command may have been a reboot, after which the program migrates again. */
  #withOwnRestarts(replica: ObservedReplica): ObservedReplica {
    const before = this.#before.resources
      .flatMap(({ replicas }) => replicas)
      .find(({ name, digest }) => name === replica.name && digest === replica.digest)
    return { ...replica, restarts: Math.max(0, replica.restarts - (before?.restarts ?? 0)) }
  }

  async #isStarting(context: TargetContext, { id, component }: Resource, replica: ObservedReplica): Promise<boolean> {
    const gate = this.#specOf(id)
    if (gate === undefined) return replica.readiness.state !== 'ready'
    const spec = { ...gate, reference: undefined }
    const called = this.#workloadOf(id)?.component ?? component
    const facts = await collectChainFacts({ ...context, component: called, spec, replicas: [replica] })
    return facts.nodes.every(
      (node) => phaseOf(node, { facts, spec, isInFirstRun: isInFirstRun(replica) }) === 'starting',
    )
  }

  #specOf(id: string) {
    return chainGateOf(this.#workloadOf(id))
  }

  #workloadOf(id: string) {
    return this.#release.rendered.workloads.find(({ resource }) => resource === id)
  }
}

/** The last line of the log of a migration, which usually shows its progress. */
export async function lastLineOf(context: TargetContext, { component, replica }: Migration): Promise<string> {
  return quotedLine(logIn(await readMaskedLogs(context, component), replica).at(-1) ?? '(it has printed nothing)')
}

export async function describeMigration(context: TargetContext, migration: Migration): Promise<string> {
  return `${migration.replica} has not answered yet, and may be migrating its data: ${await lastLineOf(context, migration)}`
}
