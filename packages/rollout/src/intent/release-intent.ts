import type { ChangeContext } from '../change/change-context.ts'
import { correction, repetition } from '../change/checked-advice.ts'
import type { ChangeHeading } from '../change/hold-locks.ts'
import type { Ending, ProposedStep } from '../change/intent.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { stoppedNeed } from '../plan/replica-state.ts'
import { outsideStops } from '../plan/resource/outside-stops.ts'
import { breakingMigrationAfter, lateMigrationAfter } from '../records/breaking-migration.ts'
import { failedChecksOf, isBroken } from '../records/failed-checks.ts'
import { currentRelease, isHalfway, lastWorking, readHistory } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { backupsFor } from '../records/release-backups.ts'
import { commandOf, commandText } from '../store/command.ts'
import type { ReleaseEnd, ReleaseIntent, WantedRelease } from './release/release-context.ts'
import { describedNow, draftRelease, type RollOutOptions } from './release/roll-out.ts'
import { rerunEvent, skippedBuildAdvice } from './release/rollback-jobs.ts'
import { resyncAdvice } from './resync-advice.ts'
import { rollBackWithData } from './roll-back-data.ts'

export type ReleaseOptions = RollOutOptions & Pick<ChangeHeading, 'command'>

/**
 * Returns the intent that deploys a release, or keeps the previous one on failure. Used by `up`, `deploy`, `set` and
 * `rollback`.
 */
export function releaseIntent(wanted: WantedRelease, options: ReleaseOptions = {}): ReleaseIntent {
  const { command } = options
  return {
    what: command ? commandText(command) : wanted.intent.kind,
    command,
    supersedes: true,
    draft: (changeContext, drafting) => draftRelease(changeContext, wanted, { ...options, ...drafting }),
    advise: (changeContext, ending) => adviseAfter(changeContext, ending, { wanted, options }),
    retry({ emit, clock }, { reruns = [] }) {
      if (reruns.length === 0) return undefined
      emit(rerunEvent(reruns, clock.nowMs()))
      return releaseIntent(wanted, { ...options, reruns: [...(options.reruns ?? []), ...reruns] })
    },
  }
}

/** Converts an earlier release into the desired state of a rollback. */
export function returnTo({ number, rendered, description, environment }: Release): WantedRelease {
  return { rendered, description, environment, intent: { kind: 'rollback', to: number } }
}

async function adviseAfter(
  { target, signal }: ChangeContext,
  { result: { state, release, evidence, aftermath }, stays = [] }: Ending<ReleaseEnd>,
  { wanted, options }: { readonly wanted: WantedRelease; readonly options: ReleaseOptions },
): Promise<readonly ProposedStep[]> {
  const { records } = target
  const hasNewerData = stays.some(({ kind }) => kind === 'data')
  const intent = releaseIntent(wanted, options)
  if (failedChecksOf(release).some(({ isInherited }) => !isInherited))
    return waysOutOfBroken({ target, signal }, release, intent)
  if ((state === 'deployed' || state === 'applied') && !hasNewerData) return []
  const isMigrating = aftermath?.kind === 'migrating'
  const stopped = isMigrating
    ? undefined
    : stoppedNeed(evidence?.failure.resource, wanted.rendered, evidence?.observation)
  if (stopped)
    return [
      {
        kind: 'person',
        task: `it needs ${stopped}, which is stopped: start that with \`windlass start ${stopped}\``,
        afterwards: intent.command,
      },
    ]
  const { releases } = await readHistory({ records, signal })
  const purpose = wanted.intent
  const good =
    purpose.kind === 'rollback' ? releases.find(({ number }) => number === purpose.to) : currentRelease(releases)
  const withData = good && hasNewerData ? returnWithData(good) : []
  const working = good && isBroken(good) ? (lastWorking(releases) ?? good) : good
  const mayGoBack =
    working && purpose.kind !== 'rollback' && !(await breakingMigrationAfter({ target, signal }, working, releases))
  const condition =
    working && lateMigrationAfter(working, releases) ? ', if the old version can use the migrated data' : ''
  const back = (why: string) => (mayGoBack ? [repetition(rollbackTo(working), `${why}${condition}`)] : [])

  if (state === 'deployed') return withData
  if (isMigrating) return [repetition(intent, 'go on waiting'), ...back('go back')]
  if (state === 'interrupted' && evidence) return [...back('finish the rollback'), correction(intent)]
  if (state === 'interrupted') return [repetition(intent, 'continue'), ...back('go back')]
  const task = good && skippedBuildAdvice({ destination: good, current: describedNow(wanted, releases) }, releases)
  const withBuilds: readonly ProposedStep[] =
    good && task ? [{ kind: 'person', task, afterwards: commandOf('rollback', good.number) }] : []
  if (purpose.kind === 'rollback' && options.restored === undefined) {
    // A release may never have run, because its component was stopped.
    const older = lastWorking(releases.filter((one) => one.number < purpose.to && !isHalfway(one, releases)))
    const further = older ? [repetition(rollbackTo(older), 'try the release before it')] : []
    // The old programs may have failed because of migrated data, even if the failed rollback has been fully reverted.
    const backups = await backupsFor(purpose.to, records, signal).catch(() => [])
    const lastResort = good && !hasNewerData && backups.length > 0 ? returnWithData(good) : []
    return [...withData, ...withBuilds, ...further, correction(intent), ...lastResort]
  }
  const starts = options.resumes ? await startsByName({ target, signal }, intent) : []
  if (state === 'rollback-failed') {
    const resyncs = await resyncAdvice({ target, signal }, wanted.rendered)
    return [...starts, ...withData, ...withBuilds, ...resyncs, correction(intent)]
  }
  const pastBroken = working === good ? [] : back(`leave release ${good?.number}, which is broken too`)
  return [...starts, correction(intent), ...(state === 'failed' ? back('go back') : pastBroken), ...withData]
}

/** Proposes the ways out of a release that has failed a check and still runs. */
async function waysOutOfBroken(
  { target, signal }: Pick<ChangeContext, 'target' | 'signal'>,
  { intent: purpose }: Release,
  intent: ReleaseIntent,
): Promise<readonly ProposedStep[]> {
  const { records } = target
  const { releases } = await readHistory({ records, signal })
  const isRollback = purpose.kind === 'rollback'
  const tried = releases.find(({ number }) => isRollback && number === purpose.to)
  const working = lastWorking(releases.filter((one) => one !== tried))
  const restorable = tried ?? working
  const backups = restorable ? await backupsFor(restorable.number, records, signal).catch(() => []) : []
  return [
    correction(isRollback ? { command: commandOf('deploy') } : intent),
    ...(working && !(await breakingMigrationAfter({ target, signal }, working, releases))
      ? [repetition(rollbackTo(working), 'run the last working release on the present data')]
      : []),
    ...(restorable && backups.length > 0 ? returnWithData(restorable) : []),
  ]
}

/** Suggests starting replicas that the release left stopped. A stopped signer can fail a release, e.g. as a node's only peer. */
async function startsByName(
  { target, signal }: Pick<ChangeContext, 'target' | 'signal'>,
  { command }: ReleaseIntent,
): Promise<readonly ProposedStep[]> {
  const observation = await target.observe({ isQuick: true, signal }).catch(() => undefined)
  const names = outsideStops(observation?.resources ?? []).map(({ name }) => name)
  if (names.length === 0) return []
  const task = `start what is still stopped with \`windlass start ${names.join(' ')}\`, unless its key signs elsewhere`
  return [{ kind: 'person', task, afterwards: command }]
}

function rollbackTo(release: Release, restored?: readonly string[]) {
  return releaseIntent(returnTo(release), { restored, command: commandOf('rollback', release.number) })
}

function returnWithData(release: Release): readonly ProposedStep[] {
  const programs = (restored: readonly string[]) => rollbackTo(release, restored)
  const rollback = { to: release.number, destination: release.rendered, programs, report: () => undefined }
  return [
    {
      kind: 'command',
      purpose: 'restore the backup, without what was written since',
      command: commandOf('rollback', release.number, '--restore'),
      async rehearse(changeContext, consents) {
        const planned = await rollBackWithData(changeContext, rollback, { consents, isDryRun: true })
        if (planned.programs) refuseObstacles(planned.programs.plan)
      },
    },
  ]
}
