import type { ObservedResource } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import { isJobWorkload } from '@windlass/target/resource'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { serves } from '../plan/replica-state.ts'

/** The number of identical exits that fail a service. It matches the limit for programs outside compose. */
const fatalExits = 4

/**
 * Whether a compose service may fail before it has used up its restart budget. That budget is larger than a program's, because the
 * service may keep exiting until another one starts, so this requires a plan that starts no other service. False if the user set
 * retries or a start period, and for a rollback, which has no better version to return to.
 */
export function mayFailEarly({ rendered, operations, intent }: RunnablePlan, id: string): boolean {
  if (!id.startsWith('processes/') || intent === undefined || intent.kind === 'rollback') return false
  const { compose } =
    processSetSchema.safeParse(rendered.resources.find((one) => one.id === id)?.body).data?.replicas[0] ?? {}
  if (compose === undefined || compose.retries !== undefined || (compose.health !== false && compose.health?.startMs))
    return false
  const started = operations.filter(
    ({ kind, resource }) => kind !== 'gate' && kind !== 'remove' && !isJobWorkload(rendered, resource),
  )
  return started.length > 0 && started.every(({ resource }) => resource === id)
}

/** Follows the replicas of a new version, to find one that has never been ready and keeps exiting in the same way. */
export class EarlyExits {
  readonly #digest: string
  /** Maps a replica and the way it has ended to the times of those exits. */
  readonly #exits = new Map<string, Set<number>>()
  #wasReady = false

  constructor(digest: string) {
    this.#digest = digest
  }

  /** Returns why the version has failed, or `undefined` while it may still start or another replica serves. */
  judge({ replicas }: ObservedResource): string | undefined {
    const current = replicas.filter(({ digest }) => digest === this.#digest)
    this.#wasReady ||= current.some(serves)
    for (const { name, lastEnd, restarts } of current) {
      // Until the first restart, `lastEnd` refers to an earlier version.
      if (lastEnd === undefined || restarts === 0) continue
      const text = `${name} ${lastEnd.detail}`
      this.#exits.set(text, (this.#exits.get(text) ?? new Set<number>()).add(lastEnd.atMs))
    }
    const [text] = [...this.#exits].find(([, times]) => times.size >= fatalExits) ?? []
    return this.#wasReady || replicas.some(serves)
      ? undefined
      : text && `${text}, ${fatalExits} times, and has never been ready`
  }
}
