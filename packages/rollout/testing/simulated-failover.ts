import type { ChangeContext } from '../src/change/change-context.ts'
import { type ClusterChangeContext, moveData } from '../src/intent/move-data.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent } from '../src/intent/release-intent.ts'
import { rolesOfFailover } from '../src/records/roles.ts'
import type { DescribedRelease } from '../src/store/described-release.ts'
import type { SimulatedTarget } from './simulated-target.ts'

interface SimulatedFailover {
  readonly release: DescribedRelease
  readonly standby: SimulatedTarget
  /** Whether the operator takes the active cluster for lost. It keeps running all the same. */
  readonly isLost: boolean
  /** An operator who consents to the risk copies the last votes by hand, once the signers have stopped. */
  readonly copyVotes: (() => void) | undefined
}

/** Moves a whole release to a standby, in the steps of `windlass failover`. */
export async function failOver(context: ChangeContext, { release, standby, isLost, copyVotes }: SimulatedFailover) {
  const common = { roles: undefined, isActiveOnly: () => true, report: () => undefined }
  const inStandby = { ...context, target: standby }
  const from: ClusterChangeContext = { ...common, name: 'eu', context }
  const to: ClusterChangeContext = { ...common, name: 'us', context: inStandby }
  const lost = isLost ? [from.name] : []
  const known = { version: 1, atMs: 0, active: from.name } as const
  const form = { ...release, copied: isLost ? [] : standby.volumes.backedUp(release.rendered) }
  await moveData({
    changeContexts: isLost ? [to] : [from, to],
    roles: rolesOfFailover(known, { to: to.name, lost, marked: undefined, nowMs: context.clock.nowMs() }),
    isContinued: false,
    next: { ...form, changeContext: to },
    last: isLost ? undefined : { ...form, changeContext: from },
    lost,
    acceptDoubleSigning: copyVotes !== undefined,
    untilReplicated: async () => [],
  })
  copyVotes?.()
  return runRelease(
    inStandby,
    releaseIntent({ ...release, environment: 'test', intent: { kind: 'deploy' } }, { rollbackOnFailure: false }),
  )
}
