import { crashLines } from '@windlass/interfaces/log-text'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { failedRequestCondition } from '../findings/diagnose-failure.ts'
import { serves } from '../plan/replica-state.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { logIn, readMaskedLogs } from '../run/replica-log.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { TargetContext } from '../store/target-context.ts'

const keptLines = 20
const keptLineLength = 400

/**
 * Returns the end of the log of the replica at fault, from the evidence of its component. Even without an error it may show why:
 * "listening on 3000". The replica that has failed a request comes first, then one that does not serve, one that the failure names, and
 * one of the new version.
 */
export function lastLinesIn(
  files: Readonly<Record<string, string>>,
  { component, resource, ordinals = [], condition }: Partial<Failure>,
  observation: Observation | undefined,
): readonly string[] {
  const rankOf = (replica: ObservedReplica, { digest }: ObservedResource) => {
    const isNamed = ordinals.includes(replica.ordinal)
    const hasFailedRequest = isNamed && condition === failedRequestCondition
    return [hasFailedRequest, !serves(replica), isNamed, replica.digest === digest, true].indexOf(true)
  }
  const logs = (observation?.resources ?? [])
    .filter((one) => (resource === undefined ? one.component === component : one.id === resource))
    .flatMap((one) =>
      one.replicas.map((replica) => ({ rank: rankOf(replica, one), lines: logIn(files, replica.name) })),
    )
    .toSorted((one, other) => one.rank - other.rank)
  const { lines = [] } = logs.find((log) => log.rank === logs[0]?.rank && log.lines.length > 0) ?? {}
  return crashLines(lines)
}

export function shortenedLog(lines: readonly string[]): readonly string[] {
  return lines.slice(-keptLines).map((line) => line.slice(0, keptLineLength))
}

/** Adds the log to the verdict of a change that has failed and stays. It has no evidence, and its replicas still run. */
export async function withLastLines(
  context: TargetContext,
  verdict: Verdict,
  observation: Observation | undefined,
): Promise<Verdict> {
  const component = verdict.cause?.component
  if (verdict.whyKept === undefined || component === undefined) return verdict
  const lines = lastLinesIn(await readMaskedLogs(context, component), { component }, observation)
  return { ...verdict, logLines: shortenedLog(lines) }
}
