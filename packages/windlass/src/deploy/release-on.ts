import { backupFirst } from '@windlass/rollout/backup-first'
import { tryCopies } from '@windlass/rollout/copies-access'
import { currentRelease, expectedRelease, readUsableReleases } from '@windlass/rollout/history'
import type {
  DeployResult,
  Precaution,
  ReleaseIntent,
  ReleaseOptions,
  WantedRelease,
} from '@windlass/rollout/release-context'
import { releaseIntent } from '@windlass/rollout/release-intent'
import { heldPodsOf } from '@windlass/rollout/unused-changes'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { keptInUndo } from './edited-secrets.ts'
import { heldPodsInWords } from './gates-line.ts'
import { adoptedSecrets } from './kept-secrets.ts'
import { lossWarnings } from './loss-warnings.ts'
import { cancelUpgrade } from './upgrade/cancel-upgrade.ts'

interface ReleasePlace {
  readonly target: OpenedTarget
  readonly context: CommandContext
  readonly flags: { readonly backup?: boolean; readonly cancelUpgrade?: boolean | undefined }
  /** Shows what the release waits for before it begins. */
  readonly say: (line: string) => void
}

/**
 * Returns a function that makes the intent of a release, with the precautions that every release of a stack has. The
 * namespace, its quota and its limits are left out if others manage them.
 */
export async function releaseOn(
  place: ReleasePlace,
  wanted: WantedRelease,
): Promise<(options: ReleaseOptions) => ReleaseIntent> {
  const { target, context, flags, say } = place
  const signal = context.interruption.drain
  let runningDescription: Stack | undefined
  const readRunning = async () => {
    const running = expectedRelease((await readUsableReleases({ records: target.records, signal })).releases)
    runningDescription = running?.description
    return running?.rendered
  }
  const permitted = await target.leaveForeignBounds?.(wanted.rendered, readRunning, signal)
  const rendered = permitted?.rendered ?? wanted.rendered
  const warnings = [...(wanted.warnings ?? []), ...(permitted?.warnings ?? [])]
  if (
    permitted?.standingWarnings &&
    namespaceSettingsOf(runningDescription) !== namespaceSettingsOf(wanted.description)
  )
    warnings.push(...permitted.standingWarnings)
  const stack = wanted.description
  const inUndo = [...(wanted.keptInUndo ?? []), ...(await secretsKeptInUndo(wanted, target, signal))]
  const cancel: Precaution = ({ isDryRun }) => (isDryRun ? undefined : cancelUpgrade(place))
  const backsUp = stack !== undefined && flags.backup !== false
  const precautions = [
    ...(stack ? [lossWarnings(stack, (text) => sayWarningLines([text], context), wanted.keepsSecrets)] : []),
    ...(backsUp ? [tryCopies, backupFirst] : []),
    ...(flags.cancelUpgrade ? [cancel] : []),
  ]
  return (options) =>
    releaseIntent({ ...wanted, rendered, warnings, keptInUndo: inUndo }, { ...options, precautions, backsUp, say })
}

async function secretsKeptInUndo(wanted: WantedRelease, { storedValues, records }: OpenedTarget, signal: AbortSignal) {
  if (storedValues === undefined || adoptedSecrets(wanted).length === 0) return []
  const { releases } = await readUsableReleases({ records, signal })
  const running = currentRelease(releases)
  const applied = releases.flatMap(({ rendered }) => rendered.resources)
  return running ? keptInUndo(running, { applied, storedValues, signal }) : []
}

/** Returns the settings from which the namespace, its rules and its priority classes are made, as text. */
function namespaceSettingsOf(description: Stack | undefined): string {
  const { tier, mesh, quota, rules, components = {} } = description ?? {}
  const priorities = Object.values(components).flatMap((one) => ('pod' in one && one.pod.priority) || [])
  return JSON.stringify([tier, mesh, quota, rules, [...new Set(priorities)].toSorted()])
}

/** Adds to the result of a release what its target has to say. */
export async function withTargetNotes(
  result: DeployResult,
  target: OpenedTarget,
  context: CommandContext,
): Promise<DeployResult> {
  const signal = context.interruption.drain
  // The first operation of a deploy replaces a killed supervisor and repairs stored code. A deploy without any must do so too.
  const isOnlyRecorded = result.state === 'deployed' && result.plan.operations.every(({ kind }) => kind === 'gate')
  if (result.state === 'unchanged' || isOnlyRecorded) await target.supervise({ signal })
  const givenBack = ['failed', 'rolled-back', 'rollback-failed'].includes(result.state) ? target.giveBack?.() : []
  const hasPassed = result.state === 'deployed' || result.state === 'unchanged'
  const cleared = hasPassed ? await target.clearPredecessors?.(signal) : []
  const notes = [
    ...(givenBack ?? []),
    ...(cleared ?? []),
    ...(['planned', 'unchanged', 'deployed', 'applied'].includes(result.state) ? (result.plan.keptFields ?? []) : []),
    ...(target.notes?.(context.directory, context.format === 'json' ? 'per-replica' : 'once') ?? []),
  ]
  const held = hasPassed ? await heldPodsOf(result.plan.rendered, target, signal) : []
  const plan = held.length > 0 ? { ...result.plan, heldPods: held } : result.plan
  if (result.state !== 'planned' && result.state !== 'unchanged')
    return { ...result, plan, remarks: [...(result.remarks ?? []), ...notes] }
  const remarks = [...(target.remarks?.() ?? []), ...notes, ...(held.length > 0 ? [heldPodsInWords(held)] : [])]
  return { ...result, plan: { ...plan, warnings: [...plan.warnings, ...remarks] } }
}
