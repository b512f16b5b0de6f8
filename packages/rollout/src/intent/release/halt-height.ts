import { mayFail } from '@windlass/errors/may-fail'
import type { GateState } from '@windlass/facts/gate-state'
import { listed } from '@windlass/interfaces/wording'
import type { Rendered } from '@windlass/target/resource'
import { haltHeightIn } from '../../plan/chain-gate.ts'
import type { Release } from '../../records/release.ts'
import { haltRefusal } from '../../safety/release/halt-rules.ts'
import { type Halt, HaltWatch } from './halt-watch.ts'
import type { Precaution, PrecautionFacts } from './release-context.ts'

/** The halts of a release that none of the recent `releases` has reached. */
export function haltsAhead(rendered: Rendered, releases: readonly Pick<Release, 'rendered'>[]): readonly Halt[] {
  const byHeight = Map.groupBy(rendered.workloads, ({ component }) => {
    const height = haltHeightIn(rendered, component)
    return releases.some((one) => haltHeightIn(one.rendered, component) === height) ? undefined : height
  })
  return [...byHeight].flatMap(([height, workloads]) => (height === undefined ? [] : { height, workloads }))
}

/** Waits until each chain with a new `upgrade` has halted at its height. Changes nothing. Throws `ROLLOUT_HALT_HEIGHT`. */
export const awaitHaltHeights: Precaution = async (options) => {
  const { rendered, releases, plan, isDryRun, say } = options
  // A rollback returns to a release of the history, whose chains have reached its heights.
  if (plan.intent.kind === 'rollback') return
  const acceptsRisk = options.consents.has('consensus-risk')
  for (const halt of haltsAhead(rendered, releases)) {
    const { height, workloads } = halt
    const names = listed(workloads.map(({ component }) => component))
    const verb = workloads.length === 1 ? 'is' : 'are'
    say(`${names} ${verb} upgraded at height ${height}: all nodes are replaced together, and never rolled back.`)
    const verdict = await watchHalt({ ...options, say: (line) => say(`${names}: ${line}`) }, halt)
    if (verdict.state === 'unknown' && !acceptsRisk)
      throw haltRefusal(
        `No node of ${names} answers, so it is unknown whether the chain has reached height ${height}`,
        'If it has not, deploy without `upgrade` first. If the nodes have stopped at that height, pass --accept-consensus-risk.',
      )
    if (verdict.state === 'fail' && !acceptsRisk)
      throw haltRefusal(
        `${names} did not halt at height ${height}: ${verdict.reason}`,
        'Set `upgrade.height` to the height at which the running program stops, or remove `upgrade`.',
      )
    if (verdict.state === 'fail' || !isDryRun) say(`${names}: ${verdict.reason}`)
  }
}

const sayEveryMs = 60_000

/** A plan looks only once. */
async function watchHalt({ changeContext, isDryRun, say }: PrecautionFacts, halt: Halt): Promise<GateState> {
  const { target, clock, signal } = changeContext
  const watch = new HaltWatch(halt)
  let observation = await target.observe({ isQuick: true, signal })
  let saidAtMs = Number.NEGATIVE_INFINITY
  for (;;) {
    const verdict = await watch.look(changeContext, observation)
    if (verdict.state !== 'waiting' || isDryRun) return verdict
    if (clock.nowMs() - saidAtMs >= sayEveryMs) {
      say(verdict.reason)
      saidAtMs = clock.nowMs()
      // The wait may take days, and must outlast a target that does not answer for a while.
      observation = await target.observe({ isQuick: true, signal }).catch(mayFail({ fallback: observation }))
    }
    await clock.sleep({ ms: watch.pauseMs, signal })
  }
}
