import type { Observation, ObservedResource } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { serves } from '../plan/replica-state.ts'
import { showsReadiness } from '../plan/shows-readiness.ts'

/** The number of identical exits that fail a service. It matches the limit for programs outside compose. */
const fatalExits = 4

/**
 * Lists the services that must be ready before the exits of a compose service count. Its restart budget is larger than a program's,
 * because it may keep exiting until another one starts. Returns `undefined` if it gets that whole budget: if one of those services has no
 * probe, if the user set retries or a start period, and in a rollback, which has no better version to return to.
 */
export function awaitedByExits(plan: RunnablePlan, id: string): readonly Resource[] | undefined {
  const { rendered, operations, intent } = plan
  if (!isProcessSet(id) || intent === undefined || intent.kind === 'rollback') return undefined
  const { compose } =
    processSetSchema.safeParse(rendered.resources.find((one) => one.id === id)?.body).data?.replicas[0] ?? {}
  if (compose === undefined || compose.retries !== undefined || (compose.health !== false && compose.health?.startMs))
    return undefined
  const starts = operations.filter(
    ({ kind, resource }) => kind !== 'gate' && kind !== 'remove' && !isJobWorkload(rendered, resource),
  )
  if (!starts.some(({ resource }) => resource === id)) return undefined
  // What starts only after this service, as its proxy does, cannot be the reason for its exits.
  const later = new Set(operations.filter(({ resource }) => resource === id).map((one) => one.id))
  for (const earlier of later) for (const one of operations) if (one.after.includes(earlier)) later.add(one.id)
  const awaited = rendered.resources.filter((one) =>
    starts.some((start) => start.resource === one.id && !later.has(start.id)),
  )
  return awaited.every(({ component }) => showsReadiness(rendered, component)) ? awaited : undefined
}

/** Follows the replicas of a new version, to find one that has never been ready and keeps exiting in the same way. */
export class EarlyExits {
  readonly #digest: string
  readonly #awaited: readonly Resource[]
  /** Maps a replica and the way it has ended to the times of those exits. */
  readonly #exits = new Map<string, Set<number>>()
  #wasReady = false

  constructor(digest: string, awaited: readonly Resource[]) {
    this.#digest = digest
    this.#awaited = awaited
  }

  /** Returns why the version has failed, or `undefined` while it may still start or another replica serves. */
  judge({ replicas }: ObservedResource, observation: Observation): string | undefined {
    const current = replicas.filter(({ digest }) => digest === this.#digest)
    this.#wasReady ||= current.some(serves)
    const fromMs = Math.max(0, ...this.#awaited.map((one) => readySinceMs(one, observation)))
    for (const { name, lastEnd, restarts } of current) {
      // Until the first restart, `lastEnd` refers to an earlier version.
      if (lastEnd === undefined || restarts === 0 || lastEnd.atMs < fromMs) continue
      const text = `${name} ${lastEnd.detail}`
      this.#exits.set(text, (this.#exits.get(text) ?? new Set<number>()).add(lastEnd.atMs))
    }
    const [text] = [...this.#exits].find(([, times]) => times.size >= fatalExits) ?? []
    return this.#wasReady || replicas.some(serves)
      ? undefined
      : text && `${text}, ${fatalExits} times, and has never been ready`
  }
}

/** Returns since when all replicas of a resource have been ready on its new version, or infinity. */
function readySinceMs({ id, digest }: Resource, { resources }: Observation): number {
  const observed = resources.find((one) => one.id === id)
  const isReady = observed?.digest === digest && observed.replicas.every((one) => one.digest === digest && serves(one))
  return isReady
    ? Math.max(0, ...observed.replicas.map(({ readiness }) => readiness.sinceMs))
    : Number.POSITIVE_INFINITY
}
