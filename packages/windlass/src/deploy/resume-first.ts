import { CodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import { maySign } from '@windlass/interfaces/signing'
import { currentRelease, readHistory, readIntactReleases, unfinishedReleases } from '@windlass/rollout/history'
import { failedMigration, interruptedMigrations } from '@windlass/rollout/interrupted-migrations'
import type { Release } from '@windlass/rollout/release'
import { crashOf, hasCondition } from '@windlass/target/condition'
import { holdersOf } from '@windlass/target/holders-of'
import type { ObservedReplica } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { DeployOptions } from './deploy-options.ts'
import { undeployedEdits } from './undeployed-edits.ts'

/** A replica that takes longer is left to the plan. */
const startMs = 60_000
const lookMs = 250

/**
 * Starts the last release again after a power cut, as a boot does, if there are edits to deploy. It then serves during their build, and
 * they get the same checks as in any deploy. A stack with a signer, or with an unfinished release, starts only through a checked plan.
 *
 * `up` ends there with `WINDLASS_ONLY_STARTED` if its deploy would repeat an interrupted or failed migration, or undo a rollback.
 * `planned` renders that deploy.
 */
export async function resumeFirst(options: DeployOptions, planned: () => Promise<Rendered>): Promise<void> {
  const { target, flags, context, command } = options
  const signal = context.interruption.drain
  if (target.place !== undefined) return
  const observation = await target.observe({ isQuick: true, signal })
  const releases = await readIntactReleases({ records: target.records, signal })
  const release = currentRelease(releases)
  if (release === undefined) return
  const maySignNow = [release, ...unfinishedReleases(releases)].flatMap(holdersOf).some(({ signs }) => maySign(signs))
  const onlyStart = async (reason: string, remedy: string) => {
    if (observation.isAllStopped && !maySignNow) await startAsAtBoot(options)
    const state =
      observation.isAllStopped && maySignNow
        ? 'Nothing was started'
        : 'What ran before runs again, but nothing was deployed'
    return new CodedError('WINDLASS_ONLY_STARTED', `${state}: ${reason}.`, {
      hint: `${remedy}, then run \`windlass deploy\`.`,
    })
  }

  const [migration] = command === 'up' ? interruptedMigrations(releases, observation) : []
  if (migration) {
    const reason = `the migration ${migration.component} of release ${migration.release} was interrupted, and would start from its beginning`
    throw await onlyStart(reason, 'Check its data')
  }
  if (!observation.isAllStopped || unfinishedReleases(releases).length > 0) return
  if ((await undeployedEdits(flags, target, context)).length === 0) return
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
  if (maySignNow) return
  if (context.format === 'text')
    context.terminal.stderr.write(`starting release ${release.number} again, which serves meanwhile\n`)
  await startAsAtBoot(options)
}

/** Finds a release that was rolled back to the state that is `running`, by the user or automatically, if the files are still the same. */
async function undoneRelease(
  { target, context }: DeployOptions,
  { intent, number, rendered }: Release,
  planned: () => Promise<Rendered>,
): Promise<Release | undefined> {
  const { releases } = await readHistory({ records: target.records, signal: context.interruption.drain })
  const undone = releases.filter((one) => one.number > (intent.kind === 'rollback' ? intent.to : number))
  if (undone.length === 0) return undefined
  const digestsOf = ({ resources }: Rendered) =>
    resources
      .map(({ digest }) => digest)
      .toSorted()
      .join()
  // A plan that fails says nothing about the files. The deploy reports its error, while the last release serves.
  const wanted = await planned().then(digestsOf, () => undefined)
  if (wanted === digestsOf(rendered)) return undefined
  return undone.findLast((one) => digestsOf(one.rendered) === wanted)
}

async function startAsAtBoot({ target, context }: DeployOptions): Promise<void> {
  const signal = context.interruption.drain
  await target.supervise({ signal })
  const endMs = clock.nowMs() + startMs
  for (;;) {
    const { resources } = await target.observe({ isQuick: true, signal })
    if (!resources.some(({ replicas }) => replicas.some(isStarting)) || clock.nowMs() >= endMs) return
    await clock.sleep({ ms: lookMs, signal })
  }
}

/** A single crash may pass, so only a crash loop shows that a replica will not start. */
function isStarting(replica: ObservedReplica): boolean {
  const isStuck = crashOf(replica)?.phase === 'looping' || hasCondition(replica, 'blocked')
  return replica.readiness.state !== 'ready' && !isStuck
}
