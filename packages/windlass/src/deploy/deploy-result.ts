import { runbookCommand } from '@windlass/rollout/advice'
import { aftermathLines } from '@windlass/rollout/aftermath-lines'
import { adoptionInWords, describePlan, type PlanDescription } from '@windlass/rollout/describe-plan'
import { shortenedChange, withoutDigests } from '@windlass/rollout/field-difference'
import { paragraphOf } from '@windlass/rollout/paragraph-of'
import type { FieldChange } from '@windlass/rollout/plan'
import { type Plan, skippedJobs } from '@windlass/rollout/plan'
import type { DeployResult } from '@windlass/rollout/release-context'
import { isOfCompose } from '@windlass/target/object-traits'
import { type CommandResult, type ExitCode, exitCode } from '../command.ts'
import { failureLines, servingLine, successLines } from '../reporters/outcome-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { gatesLine } from './gates-line.ts'
import type { UpgradingResult } from './upgrade/deploy-upgrade.ts'

const exitCodes: Readonly<Record<DeployResult['state'], ExitCode>> = {
  planned: exitCode.done,
  unchanged: exitCode.done,
  deployed: exitCode.done,
  applied: exitCode.done,
  failed: exitCode.failed,
  'rolled-back': exitCode.rolledBack,
  'rollback-failed': exitCode.rollbackFailed,
  interrupted: exitCode.interrupted,
}

/** Converts the result of a deploy into that of a command. `addresses` says where its services listen. */
export function deployResult(
  result: UpgradingResult,
  target: Pick<OpenedTarget, 'description' | 'apiRequests'>,
  addresses: readonly string[] = [],
): CommandResult {
  const releasePlan = describePlan(result.plan)
  const shown = {
    exitCode:
      result.state === 'planned' && (result.plan.obstacles.length > 0 || result.plan.isRefused)
        ? exitCode.failed
        : exitCodes[result.state],
    data: {
      target: target.description,
      state: result.state,
      plan: releasePlan,
      heldPods: result.plan.heldPods,
      preparedUpgrade: result.prepared,
      ...releaseData(result),
      apiRequests: target.apiRequests?.(),
    },
    releasePlan,
  }
  if (result.state === 'planned') return { ...shown, lines: [...planLines(releasePlan), ...preparedLines(result)] }
  const outcome = outcomeLines(result, addresses)
  const state = stateLines(result, target.description)
  return {
    ...shown,
    lines: outcome ? [...preparedLines(result), ...outcome] : [...state, ...preparedLines(result)],
    details: outcome && state,
    verdict: result.verdict,
    statesOutcome: true,
    detailCommands: detailCommands(result),
  }
}

function preparedLines({ state, plan, prepared }: UpgradingResult): readonly string[] {
  if (prepared === undefined) return []
  const { components, height, notes } = prepared
  const verb = state === 'planned' ? 'would be' : 'is'
  return [
    `the upgrade of ${components.join(', ')} ${verb} prepared: the watcher performs it at height ${height}`,
    ...notes.filter((note) => !plan.warnings.includes(note)).map((note) => `  ${note}`),
  ]
}

function releaseData(result: DeployResult): object {
  if (result.state === 'planned') return {}
  const { number, status, intent, runbook, evidence, failure, createdAtMs, finishedAtMs } = result.release
  const { remarks, verdict } = result
  const summary = remarks?.length ? [...remarks, ...verdict.stays.map(({ what }) => what)].join('\n') : undefined
  const paragraph = paragraphOf(summary ? { number, status, paragraph: summary } : result.release, verdict)
  return { release: { number, status, intent, paragraph, runbook, evidence, failure, createdAtMs, finishedAtMs } }
}

/** Says in which state a release has left its target. These lines are details if the release has an outcome to tell. */
function stateLines(result: EndedRelease, target: string): readonly string[] {
  switch (result.state) {
    case 'unchanged':
      return [
        `release ${result.release.number} runs on ${target} as described${result.verdict.outcome === 'failed' ? ', but has failed' : ': nothing to do'}`,
        ...result.plan.warnings.map((warning) => `warning: ${warning}`),
      ]
    case 'deployed': {
      const { number, intent, createdAtMs, finishedAtMs = createdAtMs } = result.release
      const tookMs = finishedAtMs - (result.startedAtMs ?? createdAtMs)
      const like = intent.kind === 'rollback' ? `, ${rollbackInWords(intent.to, result.plan)}` : ''
      const runs = `release ${number} runs on ${target}${like}`
      return [gatesLine(runs, result.verdict, { tookMs, heldPods: result.plan.heldPods })]
    }
    case 'applied':
      return [`release ${result.release.number} was applied to ${target}, but not verified`]
    case 'interrupted':
      return [`release ${result.release.number} was interrupted and is incomplete`]
    case 'failed':
    case 'rolled-back':
    case 'rollback-failed': {
      const { number, runbook, evidence } = result.release

      return [
        `release ${number} failed${endings[result.state]}`,
        ...(result.remarks ?? []).flatMap((remark) => ['', remark]),
        ...(evidence === undefined ? [] : ['', `evidence: windlass history ${number} --json`]),
        ...(runbook === undefined ? [] : [`what to do: ${runbookCommand(runbook)}`]),
      ]
    }
  }
}

const endings = {
  failed: ' and was not rolled back',
  'rolled-back': ' and was rolled back',
  'rollback-failed': ', and its rollback failed too',
} as const

/** A plan in words: the changes, their reasons and safety, and the gates that must pass afterwards. */
export function planLines(plan: PlanDescription): readonly string[] {
  const replaced = plan.replacedOutputs ?? []
  return [
    ...replaced.map(({ warning, canKeep }) => (canKeep ? `${warning} To keep them, pass --keep-outputs.` : warning)),
    plan.headline,
    // Several obstacles often have the same remedy.
    ...plan.obstacles.map(({ why, hint }, index, all) =>
      hint === all[index + 1]?.hint ? `refused: ${why}.` : `refused: ${why}. ${hint}`,
    ),
    ...plan.warnings
      .filter((text) => !replaced.some(({ warning }) => warning === text))
      .map((warning) => `warning: ${warning}`),
    ...plan.components.flatMap((component) => [
      '',
      `${component.phase}: ${component.component}`,
      ...component.changes.flatMap((change) => [
        `  ${signs[change.operation]} ${change.reason}${change.safety === 'reversible' ? '' : ` [${change.safety}]`}`,
        ...differenceLines(change.difference).map((line) => `      ${line}`),
        ...change.takes.map(({ owner, field }) => `      takes ${field} from ${owner}`),
      ]),
      ...component.gates.map((gate) => `  ? ${gate}`),
    ]),
  ]
}

const signs = {
  apply: '~',
  'replace-replica': '↻',
  remove: '-',
  gate: '?',
  'grow-volumes': '+',
  'back-up': '+',
} as const

/** Limit per resource: a new dashboard has thousands of fields, too many to read here. */
const maxFields = 40

function differenceLines(all: readonly FieldChange[]): readonly string[] {
  const difference = withoutDigests(all)
  const more = difference.length - maxFields
  return [
    ...difference
      .slice(0, maxFields)
      .map(shortenedChange)
      .map(({ path, from, to }) => `${path}: ${from ?? '(none)'} → ${to ?? '(none)'}`),
    ...(more > 0 ? [`… and ${more} more: --json shows them all`] : []),
  ]
}

type EndedRelease = Exclude<UpgradingResult, { state: 'planned' }>

/** Tells the end of a release. Returns `undefined` if its state says all, as when nothing has changed. */
function outcomeLines(result: EndedRelease, addresses: readonly string[]): readonly string[] | undefined {
  const { state, release, plan, verdict, evidence, aftermath, remarks = [] } = result
  const { number, intent, createdAtMs, finishedAtMs = createdAtMs } = release
  const subject = `Release ${number}`
  const changed = plan.operations.flatMap(({ kind, component }) => (kind === 'gate' ? [] : component))
  if (evidence && aftermath) {
    const handled = aftermathLines(aftermath, evidence, plan.rendered)
    // After a failed takeover the containers of compose serve, which the verdict does not count.
    const hasCompose = plan.rendered.resources.some(({ body }) => isOfCompose(body))
    const serving =
      hasCompose && verdict.serving?.length === 0
        ? 'No container of Windlass is serving now.'
        : servingLine(verdict, changed)
    return failureLines(subject, verdict, { handled, serving, notes: remarks.slice(1) })
  }
  if (state === 'interrupted')
    return [`${subject} was interrupted and is incomplete.`, servingLine(verdict, changed), ...remarks]
  if (state !== 'deployed') return undefined
  const { adoption } = describePlan(plan)
  const like = intent.kind === 'rollback' ? `, ${rollbackInWords(intent.to, plan)},` : ''
  return [
    ...[...(plan.leftBehind ?? []), ...remarks].map((text) => `note: ${text}`),
    ...(adoption === undefined ? [] : [`It ${adoptionInWords(adoption)}.`]),
    ...successLines(subject + like, verdict, { tookMs: finishedAtMs - (result.startedAtMs ?? createdAtMs), addresses }),
  ]
}

/** Says how a rollback relates to the release that it has returned to. */
function rollbackInWords(to: number, plan: Plan): string {
  const skipped = skippedJobs(plan)
  const returned = plan.only?.filter((name) =>
    plan.operations.some(({ kind, component }) => kind !== 'gate' && component === name),
  )
  const rollback = `a rollback ${returned?.length ? `of ${returned.join(', ')} ` : ''}to release ${to}`
  return skipped.length === 0 ? rollback : `${rollback} that skipped ${skipped.join(' and ')}`
}

/** Lists the commands that tell more about a failure. */
function detailCommands({ release: { number, runbook }, evidence }: EndedRelease): readonly string[] {
  return evidence ? [`history ${number}`, ...(runbook ? [runbookCommand(runbook)] : [])] : []
}
