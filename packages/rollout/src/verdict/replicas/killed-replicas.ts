import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { stopLimitOf } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { keepsNoData } from '@windlass/target/pod-traits'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'

/** Collects the replicas that are killed instead of stopped, from its creation until it is disposed. */
export class KilledReplicas implements Disposable {
  readonly #before: Observation
  readonly #names = new Set<string>()
  readonly #ended = new AbortController()

  constructor({ target, before }: { readonly target: Target; readonly before: Observation }) {
    this.#before = before
    // If the target cannot be watched, the gates report that.
    if (before.resources.some(({ replicas }) => replicas.length > 0)) this.#watch(target).catch(mayFail())
  }

  /**
   * Lists the killed replicas that the target reported during the plan, or still shows in the observation `after` it.
   */
  list(after: Observation, rendered: Rendered): readonly Unverified[] {
    const remembered = after.resources.flatMap(({ id, replicas, stopped = [] }) =>
      [...replicas, ...stopped]
        .filter(({ killedAtMs }) => killedAtMs !== undefined && killedAtMs >= this.#before.atMs)
        .map(({ name }) => killed(name, { rendered, id }, name)),
    )
    // The log of a pod is deleted with it, so only its successor can tell.
    const reported = this.#before.resources.flatMap(({ id, component, replicas }) =>
      replicas.filter(({ name }) => this.#names.has(name)).map(({ name }) => killed(name, { rendered, id }, component)),
    )
    return [...remembered, ...reported]
  }

  async #watch(target: Target): Promise<void> {
    for await (const name of target.endingPods?.watchKills(this.#ended.signal) ?? []) this.#names.add(name)
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }
}

function killed(
  replica: string,
  { rendered, id }: { readonly rendered: Rendered; readonly id: string },
  logged: string,
): Unverified {
  const hasNoData = rendered.resources.some((resource) => resource.id === id && keepsNoData(resource))
  const effect = hasNoData ? '; it has no volume' : ', so it may not have saved its data'
  return {
    what: `${replica} did not stop within \`${stopLimitOf(rendered, id)}\` and was killed${effect}`,
    command: `windlass logs ${logged}`,
    kind: hasNoData ? 'killed-without-data' : 'killed',
    replica,
  }
}
