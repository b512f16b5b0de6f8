import { systemClock as clock } from '@windlass/facts/clock'
import { maySign } from '@windlass/interfaces/signing'
import { currentRelease, readIntactReleases, unfinishedReleases } from '@windlass/rollout/history'
import { crashOf, hasCondition } from '@windlass/target/condition'
import { holdersOf } from '@windlass/target/holders-of'
import type { ObservedReplica } from '@windlass/target/observation'
import type { DeployOptions } from './deploy-options.ts'
import { undeployedEdits } from './undeployed-edits.ts'

/** A replica that takes longer is left to the plan. */
const startMs = 60_000
const lookMs = 250

/**
 * Starts the last release again after a power cut, as a boot does, if there are edits to deploy. It then serves during their build, and
 * they get the same checks as in any deploy. A stack with a signer, or with an unfinished release, starts only through a checked plan.
 */
export async function resumeFirst({ target, flags, context }: DeployOptions): Promise<void> {
  const signal = context.interruption.drain
  if (target.place !== undefined || !(await target.observe({ isQuick: true, signal })).isAllStopped) return
  const releases = await readIntactReleases({ records: target.records, signal })
  const release = currentRelease(releases)
  if (release === undefined || unfinishedReleases(releases).length > 0) return
  if (holdersOf(release).some(({ signs }) => maySign(signs))) return
  if ((await undeployedEdits(flags, target, context)).length === 0) return
  if (context.format === 'text')
    context.terminal.stderr.write(`starting release ${release.number} again, which serves meanwhile\n`)
  await target.supervise({ signal })
  const endMs = clock.nowMs() + startMs
  for (;;) {
    const { resources } = await target.observe({ isQuick: true, signal })
    if (!resources.some(({ replicas }) => replicas.some(isStarting)) || clock.nowMs() >= endMs) return
    await clock.sleep({ ms: lookMs, signal })
  }
}

/** The end of a process in the power cut counts as a crash, so only a crash loop shows that a replica will not start. */
function isStarting(replica: ObservedReplica): boolean {
  const isStuck = crashOf(replica)?.phase === 'looping' || hasCondition(replica, 'blocked')
  return replica.readiness.state !== 'ready' && !isStuck
}
