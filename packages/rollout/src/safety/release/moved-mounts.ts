import { maySign } from '@windlass/interfaces/signing'
import { movedMountPoint } from '@windlass/target/claim'
import type { ReleaseRule } from './release-facts.ts'

/** Warns if a workload would see its data at another path. If it is backed up, the release is not verified. Signers have a stricter rule. */
export const mountsStay: ReleaseRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ situation, rendered, changeContext: { target } }) {
    const moves = situation.wanted.flatMap((holder) => {
      const earlier = situation.deployed.find(({ id }) => id === holder.id)
      const moved = earlier && !maySign(holder.signs) ? movedMountPoint(earlier, holder) : undefined
      if (moved === undefined) return []
      const what = `${holder.name} sees ${moved.volume} at ${moved.to} instead of ${moved.from}, so it may start on empty data`
      return { holder, what }
    })
    const unverified = moves.flatMap(({ holder, what }) => {
      const backedUp = target.volumes?.backedUp(rendered).find(({ resource }) => resource === holder.resource)
      if (backedUp === undefined) return []
      const { component: subject } = backedUp
      return {
        what: `${what}, which would become its newest backup`,
        command: `windlass logs ${holder.component}`,
        kind: 'backup',
        subject,
      } as const
    })
    return { unverified, warnings: moves.map(({ what }) => `${what}.`) }
  },
}
