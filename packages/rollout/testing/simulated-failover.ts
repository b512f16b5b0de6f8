import type { DescribedRelease } from '@windlass/target/holders-of'
import { moveData, type Site } from '../src/actions/move-data.ts'
import { rolesOfFailover } from '../src/actions/roles.ts'
import type { ProcedureOptions } from '../src/deploy/release-context.ts'
import { rollOut } from '../src/deploy/roll-out.ts'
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
export async function failOver(context: ProcedureOptions, { release, standby, isLost, copyVotes }: SimulatedFailover) {
  const common = { roles: undefined, isActiveOnly: () => true, report: () => undefined }
  const inStandby = { ...context, target: standby }
  const from: Site = { ...common, name: 'eu', context }
  const to: Site = { ...common, name: 'us', context: inStandby }
  const lost = isLost ? [from.name] : []
  const known = { version: 1, atMs: 0, active: from.name } as const
  const form = { ...release, copied: isLost ? [] : standby.volumes.backedUp(release.rendered) }
  await moveData({
    sites: isLost ? [to] : [from, to],
    roles: rolesOfFailover(known, { to: to.name, lost, marked: undefined, nowMs: context.clock.nowMs() }),
    isContinued: false,
    next: { ...form, site: to },
    last: isLost ? undefined : { ...form, site: from },
    lost,
    acceptDoubleSigning: copyVotes !== undefined,
    untilReplicated: async () => [],
  })
  copyVotes?.()
  return rollOut(inStandby, { ...release, intent: { kind: 'deploy' } }, { rollbackOnFailure: false })
}
