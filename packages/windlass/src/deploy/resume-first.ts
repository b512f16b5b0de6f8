import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { maySign } from '@windlass/interfaces/signing'
import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { currentRelease, readHistory, readIntactReleases, unfinishedReleases } from '@windlass/rollout/history'
import { failedMigration, interruptedMigrations } from '@windlass/rollout/interrupted-migrations'
import type { Release } from '@windlass/rollout/release'
import { resumeIntent } from '@windlass/rollout/replica-intents'
import { holdersOf } from '@windlass/target/holders-of'
import { type Rendered, versionsOf } from '@windlass/target/resource'
import { delayReporter, procedureOf } from '../operate/procedure.ts'
import type { DeployOptions } from './deploy-options.ts'
import { movedData } from './moved-data.ts'
import { undeployedEdits } from './undeployed-edits.ts'

/**
 * Starts the last release again after a power cut, if there are edits to deploy. It then serves during their build, and they get the
 * same tests as in any deploy. A stack with a signer, with moved data or with an unfinished release starts only with its deploy.
 *
 * `up` starts what ran and ends with `WINDLASS_ONLY_STARTED` if its deploy would repeat an interrupted or failed migration, or undo a
 * rollback. `planned` renders that deploy.
 */
export async function resumeFirst(options: DeployOptions, planned: () => Promise<Rendered>): Promise<void> {
  const { target, flags, context, command } = options
  const signal = context.interruption.drain
  if (target.place !== undefined) return
  const observation = await target.observe({ isQuick: true, signal })
  if (command !== 'up' && !observation.isAllStopped) return
  const releases = await readIntactReleases({ records: target.records, signal })
  const release = currentRelease(releases)
  if (release === undefined) return
  const onlyStart = async (reason: string, remedy: string) => {
    const hasStarted = !observation.isAllStopped || (await startWhatRan(options))
    const state = hasStarted ? 'What ran before runs again' : 'Not all that ran before has started again'
    return new CodedError('WINDLASS_ONLY_STARTED', `${state}, and nothing was deployed: ${reason}.`, {
      hint: `${remedy}, then run \`windlass deploy\`.`,
    })
  }

  const [migration] = command === 'up' ? interruptedMigrations(releases, observation) : []
  if (migration) {
    const reason = `the migration ${migration.component} of release ${migration.release} was interrupted, and would start from its beginning`
    throw await onlyStart(reason, 'Check its data')
  }
  if (!observation.isAllStopped || unfinishedReleases(releases).length > 0) return
  if ((await undeployedEdits(flags, target, context)).files.length === 0) return
  const failed = command === 'up' ? failedMigration(releases) : undefined
  if (failed)
    throw await onlyStart(
      `the migration ${failed.component} has failed in release ${failed.release}, and may run again`,
      'Correct it and check its data',
    )
  const undone = command === 'up' ? await undoneRelease(options, release, planned) : undefined
  if (undone)
    throw await onlyStart(
      `your files are those of release ${undone.number}, which was rolled back`,
      'Fix or revert them',
    )
  if (holdersOf(release).some(({ signs }) => maySign(signs))) return
  if ((await movedData(release, context)).size > 0) return
  if (context.format === 'text')
    context.terminal.stderr.write(`starting release ${release.number} again, which serves meanwhile\n`)
  // The edits may be the remedy for whatever keeps it from starting.
  await startWhatRan(options).catch(mayFail({ signal }))
}

/** Finds a release that was rolled back to the state that is `running`, by the user or automatically, if the files are still the same. */
async function undoneRelease(
  { target, context }: DeployOptions,
  { intent, number, rendered }: Release,
  planned: () => Promise<Rendered>,
): Promise<Release | undefined> {
  const { releases } = await readHistory({ records: target.records, signal: context.interruption.drain })
  const since = intent.kind === 'rollback' ? intent.to : number
  // An error of the target, such as a failed backup, says nothing against the files.
  const undone = releases.filter((one) => one.number > since && one.failure?.cause !== 'target-error')
  if (undone.length === 0) return undefined
  // A plan that fails says nothing about the files. The deploy reports its error, while the last release serves.
  const wanted = await planned().then(versionsOf, mayFail())
  if (wanted === versionsOf(rendered)) return undefined
  return undone.findLast((one) => versionsOf(one.rendered) === wanted)
}

/** Returns whether all has started. Throws if the stack is locked, or if a safety rule refuses the start. */
async function startWhatRan({ command, target, flags, context, hold }: DeployOptions): Promise<boolean> {
  const procedure = { ...procedureOf(command, target, context, delayReporter(context)), observe: undefined, hold }
  const { state } = await change(procedure, resumeIntent(), { consents: consentsOf(flags) })
  return state === 'done'
}
