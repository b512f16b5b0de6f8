import { CodedError } from '@windlass/errors/coded-error'
import { currentNameOf } from '@windlass/stack/former-name'
import { nodeFilesOf } from '@windlass/stack/node-files'
import { knownStack } from '@windlass/stack/stored-stack'
import type { RecordStore } from '@windlass/target/record-store'
import type { Rendered } from '@windlass/target/resource'
import type { StoredRecords } from '@windlass/target/stored-record'
import { type ChangeOptions, change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf, holdLocks } from '../change/hold-locks.ts'
import { rehearse } from '../change/plan-and-check.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { uncheckedCopyNotes, unverifiedCopies } from '../plan/data/copy-consistency.ts'
import { readActions } from '../records/action-history.ts'
import { currentRelease, expectedRelease, latestRelease, readHistory, readUsableReleases } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { backupsFor } from '../records/release-backups.ts'
import { unverifiedRollbackSchema } from '../records/restored-jobs.ts'
import { restoredSecrets } from '../records/restored-secrets.ts'
import { readStandingChange } from '../records/standing-change.ts'
import { withUnverifiedChecks } from '../records/verdict-schema.ts'
import { sumOfMeasurements } from '../routes/measurement.ts'
import { chooseBackedUp, volumesOf } from '../run/choose-backups.ts'
import { afterOrdinaryStarts } from '../safety/data/migration-rule.ts'
import { noConsents } from '../store/consent.ts'
import { readHeldClients } from '../store/held-clients.ts'
import { restoreIdOf } from '../store/open-change.ts'
import { type Restore, restoredBy } from '../store/restore-record.ts'
import { addRunningChecks } from '../verdict/open-checks/stored-checks.ts'
import { type ActionFacts, type ActionResult, actionIntent } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { inSequence } from './plan-restore.ts'
import type { DeployResult, ReleaseIntent } from './release/release-context.ts'
import { runRelease } from './release/run-release.ts'
import { verifyRelease } from './release/verify-release.ts'
import { type ClientHandling, leaveClientsStopped, startOperations } from './restore-clients.ts'
import { planRestores } from './restore-volumes.ts'

export interface DataRollback {
  /** The number of the release to return to. */
  readonly to: number
  readonly destination: Rendered
  readonly clients?: ClientHandling | undefined
  /** Makes the intent that returns the programs, once these resources have their data. */
  readonly programs: (restored: readonly string[]) => ReleaseIntent
  /** Receives what the planning waits for. */
  readonly report: (wait: string) => void
}

export interface DataRollbackResult {
  readonly data: ActionResult
  /** This is omitted if the data was not restored. */
  readonly programs?: DeployResult
}

/**
 * Returns programs and data to an earlier release, as one change. Both parts are checked first, and all volumes are filled
 * before any is exchanged. Once one is, the change stays open until the programs are back too, and the same call continues it.
 */
export async function rollBackWithData(
  changeContext: ChangeContext,
  rollback: DataRollback,
  options: ChangeOptions,
): Promise<DataRollbackResult> {
  const { consents = noConsents } = options
  const stored = { records: changeContext.target.records, signal: changeContext.signal }
  const heading = { ...headingOf('rollback', rollback.to, '--restore'), isIndivisible: true, supersedes: true }
  const open = await readStandingChange(stored)
  if (open?.what !== heading.what) await refuseRepetition(heading.what, rollback.to, stored)
  if (options.isDryRun) {
    const id = restoreIdOf(open?.what === heading.what ? open : { startedAtMs: changeContext.clock.nowMs() })
    const { intent, restored } = await dataIntent(changeContext, rollback, id)
    const programs = await runRelease(changeContext, rollback.programs(restored), options)
    return { programs, data: await change(changeContext, intent, options) }
  }

  return holdLocks([changeContext], heading, async (hold) => {
    const held = { ...changeContext, hold }
    const { intent, restored, components, unverifiedChecks } = await dataIntent(
      changeContext,
      rollback,
      restoreIdOf(hold),
    )
    await afterOrdinaryStarts(held, () => rehearse(held, rollback.programs(restored), consents))
    const data = await change(held, intent, { consents })
    if (data.state !== 'done' && data.state !== 'unchanged') {
      if ((await restoredBy(hold, { ...stored, signal: hold.lost })).length === 0) await hold.close()
      return { data }
    }
    await hold.open()
    const programs = await runRelease(held, rollback.programs(restored), { consents })
    if (programs.state !== 'deployed' && programs.state !== 'unchanged') return { data, programs }
    const clients = await finishClients(held, rollback, components)
    if (clients && clients.state !== 'done' && clients.state !== 'unchanged') return { data: clients }
    // After an automatic rollback the programs are back already, but no gate has seen them with this data.
    const { verdict } = programs.state === 'unchanged' || clients ? await verifyRelease(held) : programs
    const checks = await unverifiedChecks()
    await addRunningChecks(held, checks)
    await hold.close()
    const measured = sumOfMeasurements(data.verdict.testRequests, verdict.testRequests)
    // No test request is sent between the parts, while the clients of the data are stopped.
    const testRequests = measured && { ...measured, isPartial: true }
    return {
      data,
      programs: { ...programs, verdict: withUnverifiedChecks({ ...verdict, testRequests }, checks) },
    }
  })
}

/** Starts the clients that have waited for their earlier versions, if there are any, or leaves them to the user. */
async function finishClients(
  context: ChangeContext,
  rollback: DataRollback,
  components: readonly string[],
): Promise<ActionResult | undefined> {
  const stored = { records: context.target.records, signal: context.signal }
  if (rollback.clients === 'stopped') await leaveClientsStopped(stored, components)
  const clients = (await readHeldClients(stored)).filter(({ stores }) => stores.some((one) => components.includes(one)))
  if (clients.length === 0) return undefined
  const plan = (facts: ActionFacts) => {
    const rendered = appliedRendered(facts)
    return { rendered, operations: inSequence(startOperations(clients, { ...facts, rendered })), warnings: [] }
  }
  return change(context, actionIntent({ ...headingOf('rollback', rollback.to, '--restore'), plan }))
}

/** A second run of a rollback that has completed would only take away what was written since. */
async function refuseRepetition(what: string, to: number, stored: StoredRecords): Promise<void> {
  const last = (await readActions(stored)).findLast(({ operations }) =>
    operations.some(({ kind }) => kind === 'exchange-volumes'),
  )
  if (last?.what !== what || last.status !== 'done') return
  const { releases } = await readHistory(stored)
  const since = releases.filter(({ createdAtMs }) => createdAtMs >= last.createdAtMs)
  if (!since.every(({ intent }) => intent.kind === 'rollback' && intent.to === to)) return
  throw new CodedError('ROLLOUT_NO_DESTINATION', `\`${what}\` has completed already, and nothing was deployed since.`, {
    hint: 'Nothing was changed. To give up what was written since, choose a backup from `windlass backup list`, and run `windlass restore NAME --at TIME`.',
  })
}

/** Makes the intent that restores what the rollback with this `id` has not restored yet. */
async function dataIntent(changeContext: ChangeContext, rollback: DataRollback, id: string) {
  const { target, signal } = changeContext
  const { records } = target
  const { to, destination, report } = rollback
  const { releases } = await readUsableReleases({ records, signal })
  const { rendered: running = destination, description } = latestRelease(releases) ?? {}
  // The release that took a backup may also be the one that added the setting.
  const later = { ...running, resources: releases.toReversed().flatMap((one) => one.rendered.resources) }
  const withBackups = (earlier: Rendered) => volumesOf(target).withAddedBackups?.(earlier, later) ?? earlier
  const rendered = withBackups(running)
  const parts = (await backupsFor(to, records, signal)).flatMap(({ component, sinceMs, atMs }) =>
    chooseBackedUp(volumesOf(target).backedUp(rendered), currentNameOf(description, component)).map((backedUp) => ({
      backedUp,
      sinceMs,
      atMs,
    })),
  )
  const restored = parts.map(({ backedUp }) => backedUp.resource)
  const release = {
    rendered: withBackups(startedAs(rendered, destination, restored)),
    description,
    isApplied: expectedRelease(releases) !== undefined,
  }

  let copies: Restore['volumes'] = []
  let ofClients: RunnablePlan['unverified']
  const ofCopies = async () => unverifiedCopies(copies)

  /** Says what is not verified once the programs are back too. */
  async function unverifiedChecks() {
    const history = await readHistory({ records, signal })
    const actions = await readActions({ records, signal })
    const ofSchemas = parts.flatMap(({ backedUp: { component }, atMs }) =>
      unverifiedRollbackSchema({ component, dataMs: atMs }, history.releases, actions),
    )
    const secrets = await Promise.all(
      parts.map(({ backedUp, atMs }) =>
        restoredSecrets({ ...backedUp, target, dataMs: atMs, signal }, history.releases),
      ),
    )
    return [
      ...unverifiedCopies(copies),
      ...(ofClients ?? []),
      ...ofSchemas,
      ...secrets.flatMap(({ unverified }) => unverified),
    ]
  }

  async function plan(facts: ActionFacts): Promise<RunnablePlan> {
    const request = {
      release,
      parts,
      mode: 'restore',
      rollbackId: id,
      destination,
      clients: rollback.clients,
      filesOf: (component: string) => nodeFilesOf(knownStack(description), component),
      report,
    } as const
    const planned = await planRestores(changeContext, request, facts)
    copies = planned.restores.flatMap(({ restore }) => restore.volumes)
    const doubts = [...unverifiedCopies(copies).map(({ what }) => what), ...uncheckedCopyNotes(copies)]
    ofClients = planned.plan.unverified
    return { ...planned.plan, warnings: [...planned.plan.warnings, ...doubts] }
  }
  const intent = actionIntent({
    ...headingOf('rollback', to, '--restore'),
    description,
    plan,
    unverifiedChecks: ofCopies,
  })
  return { restored, components: parts.map(({ backedUp }) => backedUp.component), intent, unverifiedChecks }
}

/** The owners of the data start with their earlier program, because the later one would convert it again. */
function startedAs(running: Rendered, destination: Rendered, restored: readonly string[]): Rendered {
  const resources = running.resources.map((resource) => {
    const earlier = destination.resources.find(({ id }) => id === resource.id && restored.includes(id))
    return earlier ? { ...earlier, component: resource.component } : resource
  })
  return { ...running, resources }
}

/**
 * Returns the release that a rollback with data means unless it names one: that of an unfinished one, or else the running release if
 * an automatic rollback has returned its programs, but not its data.
 */
export async function releaseToRepair(
  releases: readonly Release[],
  records: RecordStore,
  signal: AbortSignal,
): Promise<number | undefined> {
  const open = await readStandingChange({ records, signal })
  if (open?.isIndivisible) return Number(open.command?.arguments[0])
  const running = releases.at(-1)?.status === 'rolled-back' ? currentRelease(releases) : undefined
  if (running === undefined) return undefined
  return (await backupsFor(running.number, records, signal)).length > 0 ? running.number : undefined
}
