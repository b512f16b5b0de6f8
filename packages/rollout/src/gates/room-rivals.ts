import type { GateReport } from '@windlass/facts/gate-state'
import { hasCondition, isBlockedBy } from '@windlass/target/condition'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import { isKind, objectName } from '@windlass/target/resource-id'

/** The old pods of a rollout usually end within this time, and a pod that had no room is then placed. */
const freeingMs = 30_000

/** Follows the rollouts and test pods that use the spare room of a cluster. While they do, a lack of room is no fault of a workload. */
export class RoomRivals {
  readonly #id: string
  #rivals = ''
  #lastSeenMs = Number.NEGATIVE_INFINITY

  constructor(id: string) {
    this.#id = id
  }

  /** Returns the report of a workload that waits for room, and `undefined` if it has room or none will be freed. */
  judge({ resources, atMs }: Observation): GateReport | undefined {
    const rivals = resources
      .filter((one) => one.testPod !== undefined || (one.id !== this.#id && hasExtraPod(one)))
      .map(({ id }) => id)
      .join()
    // The time limit starts again whenever another rollout begins or ends.
    const isUntimed = rivals !== this.#rivals || undefined
    this.#rivals = rivals
    if (rivals !== '') this.#lastSeenMs = atMs
    const observed = resources.find(({ id }) => id === this.#id)
    if (observed === undefined || !lacksRoom(observed) || atMs - this.#lastSeenMs >= freeingMs) return undefined
    return { state: 'waiting', reason: `${objectName(this.#id)} waits for other pods to make room`, isUntimed }
  }
}

function lacksRoom(workload: ObservedResource): boolean {
  return [workload, ...workload.replicas].some((one) => isBlockedBy(one, 'no-room', 'quota'))
}

/** Whether a Deployment runs a new pod beside an old one that it will replace. */
function hasExtraPod(workload: ObservedResource): boolean {
  const { id, readiness, replicas } = workload
  const isRolling = readiness.state === 'progressing' && replicas.some((one) => hasCondition(one, 'outdated'))
  return isKind(id, 'Deployment') && isRolling && !lacksRoom(workload)
}
