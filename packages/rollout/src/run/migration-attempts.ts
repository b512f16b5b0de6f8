import { quotedLine } from '@windlass/interfaces/log-text'
import type { CutOffAttempt } from '@windlass/target/migration-job'
import type { OperationOf } from '../plan/plan.ts'
import type { OperationContext, OperationResult } from './operation-context.ts'

/** The condition of a failure whose detail says more than the state afterwards, in which the pod is gone. */
export const cutOffCondition = 'MigrationCutOff'
const mostRuns = 3

/** Whether a gate waits for a migration job that this plan starts or takes over. */
export function awaitsMigrationJob(
  operation: OperationOf<'gate'>,
  { plan, migrationJobs, migrations }: OperationContext,
): boolean {
  const { gate, resource } = operation
  if (gate.kind !== 'replicas-ready' || !migrationJobs?.has(resource)) return false
  const changes = plan.operations.filter((one) => one.resource === resource && one.kind !== 'gate')
  if (changes.some((one) => one.kind === 'apply' && (one.hasRun || one.joins))) return false
  return changes.length > 0 || migrations?.concerns(operation) === true
}

/** Runs the gate of a migration job, and reports the attempts that were cut off. The job runs again if it has ended with one. */
export async function passMigrationGate(
  operation: OperationOf<'gate'>,
  context: OperationContext,
  passGate: () => Promise<OperationResult>,
): Promise<OperationResult> {
  const { resource: id, component } = operation
  const { target, report, stopSignal: signal } = context
  const findings: string[] = []
  for (let run = 1; ; run++) {
    using followed = await target.endingPods?.followMigration({
      id,
      // The next attempt gets the whole time limit.
      onCutOff: ({ replica, cause }) =>
        report({ state: 'waiting', reason: `${replica} ${cause} during its migration`, isUntimed: true }),
      signal,
    })
    const result = await passGate()
    const attempts = (await followed?.finish()) ?? []
    findings.push(...attempts.map(describeAttempt))
    if (findings.length === 0) return result
    const detail = `the data may be half migrated: ${findings.join('; ')}`
    if (result.state === 'failed')
      return { ...result, detail: `${detail}. ${result.detail}`, condition: cutOffCondition }
    if (!attempts.some(({ countsAsSuccess }) => countsAsSuccess)) {
      const what = `${component} has completed, but check its data: ${findings.join('; ')}`
      const command = `windlass logs ${component}`
      context.onUnverified?.({ what, command, kind: 'interrupted-migration', subject: component }, operation)
      return result
    }
    if (run === mostRuns) return { state: 'failed', detail, condition: cutOffCondition }
    const migration = context.migrationJobs?.get(id)
    await target.replaceReplica({ id, ordinal: 0, migration, signal: context.abandonSignal })
  }
}

function describeAttempt({ replica, cause, lastLines }: CutOffAttempt): string {
  const lines =
    lastLines.length > 0
      ? `its last lines: ${lastLines.map((line) => quotedLine(line)).join(' | ')}`
      : 'it has left no log'
  return `${replica} ${cause} before it had finished (${lines})`
}
