import { CodedError } from '@windlass/errors/coded-error'
import type { Unverified } from '@windlass/facts/gate-state'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf } from '../change/hold-locks.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { Action } from '../records/action-history.ts'
import { expectedRelease } from '../records/history.ts'
import { volumesOf } from '../run/choose-backups.ts'
import { takeBackup } from '../run/volume-operations.ts'
import type { Consents } from '../store/consent.ts'
import { type ActionFacts, actionIntent } from './action-intent.ts'
import { applyOperations, inSequence, operationOnVolumes } from './plan-restore.ts'
import type { BackedUpRelease } from './restore-volumes.ts'

/**
 * Takes a backup of one component. One that stops replicas is an action, with the lock and an entry in the history. Returns
 * what is not verified. Throws `ROLLOUT_LOCKED`, `ROLLOUT_MIGRATING`, and what the target throws.
 */
export async function backUp(
  context: ChangeContext,
  request: {
    readonly release: BackedUpRelease
    readonly backedUp: BackedUpComponent
    readonly report: (wait: string) => void
    readonly consents?: Consents
    readonly beforeRelease?: RunnablePlan['beforeRelease']
  },
): Promise<readonly Unverified[]> {
  const { target, signal } = context
  const { release, backedUp, report, beforeRelease } = request
  const { rendered } = release
  const { component } = backedUp
  if (!backedUp.stopsReplicas) {
    const unverified: Unverified[] = []
    const onInconsistent = (what: string) =>
      unverified.push({ what, command: 'windlass check', kind: 'backup', subject: component })
    await takeBackup({ target, rendered, component, report, signal, onInconsistent }, beforeRelease)
    return unverified
  }
  const operation = {
    ...operationOnVolumes(rendered, backedUp, 'back-up'),
    reason: `${component}: stopping each replica for its copy`,
  }
  const plan = () => ({ rendered, operations: [operation], warnings: [], beforeRelease })
  const result = await change(
    context,
    actionIntent({ ...headingOf('backup', component), release: release.number, plan }),
    request,
  )
  signal.throwIfAborted()
  if (result.state === 'failed') throw backupFailure(result.action, `The backup of ${component} has failed.`)
  return result.verdict.unverified
}

/** Applies the resources that backups need and whose ids are chosen, if no release runs. Throws like {@link backUp}. */
export async function prepareBackups(
  changeContext: ChangeContext,
  { rendered, isApplied }: BackedUpRelease,
  isChosen = (_id: string) => true,
): Promise<void> {
  const needed = isApplied ? [] : volumesOf(changeContext.target).preparation(rendered)
  if (needed.length === 0) return
  const plan = ({ releases }: ActionFacts) => {
    // A deploy may have come in between.
    const missing = expectedRelease(releases) ? [] : needed.filter(({ id }) => isChosen(id))
    return { rendered, operations: inSequence(applyOperations('prepare', missing)), warnings: [] }
  }
  const result = await change(changeContext, actionIntent({ what: 'prepare backups', plan }))
  changeContext.signal.throwIfAborted()
  if (result.state === 'failed') throw backupFailure(result.action, 'The backups could not be prepared.')
}

function backupFailure({ number, failure }: Action, fallback: string): CodedError {
  return new CodedError('ROLLOUT_BACKUP_FAILED', failure?.detail ?? fallback, {
    hint: `\`windlass history --action ${number}\` has the evidence.`,
  })
}
