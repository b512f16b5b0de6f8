import type { Unverified } from '@windlass/facts/gate-state'
import type { ActionResult } from '@windlass/rollout/action-intent'
import type { RunnablePlan } from '@windlass/rollout/action-operation'
import { withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { type CommandResult, done, exitCode, FailedAction } from '../command.ts'
import { failureLines, successLines } from '../reporters/outcome-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** The result of a command whose action was only planned, or did not succeed; `undefined` if it is done. */
export function undoneResult(
  result: ActionResult,
  target: Pick<OpenedTarget, 'description'>,
): CommandResult | undefined {
  const { state, plan } = result
  const data = { target: target.description, state }
  switch (result.state) {
    case 'done':
    case 'unchanged':
      return undefined
    case 'planned':
      return {
        ...done({ ...data, operations: plan.operations, warnings: plan.warnings }, actionPlanLines(plan)),
        actionPlan: plan,
      }
    case 'declined':
      return { exitCode: exitCode.failed, data, lines: ['nothing was changed'] }
    case 'interrupted': {
      const lines = [`\`${result.action.what}\` was interrupted`]
      return {
        exitCode: exitCode.interrupted,
        data: { ...data, action: result.action.number },
        lines,
        verdict: result.verdict,
      }
    }
    case 'failed': {
      const { number, what, release, failure, paragraph = '' } = result.action
      return {
        verdict: result.verdict,
        exitCode: exitCode.failed,
        data: { ...data, release, action: number, failure, paragraph },
        lines: [`\`${what}\` failed`, '', paragraph, '', `evidence: windlass history --action ${number} --json`],
      }
    }
  }
}

/** The result of a command whose action may have succeeded. Then it is `shown`, with these further `unverifiedChecks`. */
export function actionResult(
  result: ActionResult,
  target: Pick<OpenedTarget, 'description'>,
  shown: CommandResult & { readonly unverifiedChecks?: readonly Unverified[] },
): CommandResult {
  const { unverifiedChecks = [], ...success } = shown
  const verdict = 'verdict' in result ? withUnverifiedChecks(result.verdict, unverifiedChecks) : undefined
  return undoneResult(result, target) ?? { ...success, verdict }
}

/** Tells the outcome of an action. Its summary, which is the first line, becomes a detail, as does the report of a failure. */
export function withOutcome(shown: CommandResult, result: ActionResult): CommandResult {
  if (result.state !== 'failed' && result.state !== 'done') return shown
  const { number, what, failure, createdAtMs, finishedAtMs = createdAtMs } = result.action
  if (result.state === 'done') {
    const success = successLines(`\`${what}\``, shown.verdict ?? result.verdict, { tookMs: finishedAtMs - createdAtMs })
    return {
      ...shown,
      lines: [...success, ...shown.lines.slice(1)],
      details: shown.lines.slice(0, 1),
      statesOutcome: true,
    }
  }
  // The hint of an error with a code is the next step.
  const handled = failure?.hint && !failure.code ? [failure.hint] : []
  const lines = failureLines(`\`${what}\``, result.verdict, { handled })
  return { ...shown, lines, details: shown.lines, statesOutcome: true, detailCommands: [`history --action ${number}`] }
}

/** Throws the error that made an action fail, if it has a code. `sequel` follows its hint. */
export function throwFailure(result: ActionResult, sequel = ''): void {
  if (result.state !== 'failed' || result.action.failure?.code === undefined) return
  const { code, detail, hint = '' } = result.action.failure
  const error = new FailedAction(code, detail, { hint: `${hint} ${sequel}`.trim() })
  error.verdict = result.verdict
  throw error
}

/** The steps of an action in the order in which they run. */
function actionPlanLines({ operations, warnings, notes = [] }: RunnablePlan): readonly string[] {
  if (operations.length + warnings.length === 0) return ['Nothing to do.']
  return [...warnings.map((warning) => `warning: ${warning}`), ...operationLines(operations), ...notes]
}

export function operationLines(operations: RunnablePlan['operations']): readonly string[] {
  return operations.map(({ kind, reason, safety }) =>
    kind === 'gate' ? `  ? ${reason}` : `↻ ${reason}${safety === 'reversible' ? '' : ` [${safety}]`}`,
  )
}
