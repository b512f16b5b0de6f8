import type { Unverified } from '@windlass/facts/gate-state'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { effectiveDeclaration, migratorsOf } from '../../plan/data/may-migrate.ts'
import { readActions } from '../../records/action-history.ts'
import { readHistory } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetAccess } from '../../store/target-context.ts'

/* A program without `prepare` reads its build output in the user's directory, which no release stores. */

/** One plan that has run, or is just ending. */
interface Change {
  readonly kind: 'deploy' | 'rollback' | 'action'
  readonly endedAtMs: number
  readonly operations: readonly AnyOperation[]
  readonly rendered?: Rendered
}

interface ServiceHistory {
  readonly service: Resource
  readonly builds: readonly Resource[]
  readonly changes: readonly Change[]
}

/** Lists the services that may serve other build output than their release, after a rollback or a rerun of a build. */
export async function unverifiedBuilds(context: TargetAccess, rendered: Rendered): Promise<readonly Unverified[]> {
  const { target, signal } = context
  const inPlace = rendered.resources.filter((one) => runsInPlace(one) && !isJobWorkload(rendered, one.id))
  if (target.machine === undefined || inPlace.length === 0) return []
  const { releases } = await readHistory({ records: target.records, signal })
  const changes = await changesIn(context, releases)
  const found: Unverified[] = []
  for (const service of inPlace) {
    const deployed = releases.findLast((release) => hasVersion(release.rendered, service))
    const stack = deployed?.description
    if (stack?.components[service.component]?.kind !== 'service') continue
    const current = releases.findLast(({ intent }) => intent.kind === 'deploy')
    const builds = buildJobsOf(service, { rendered, description: stack }, current)
    const reason = await reasonWithAdvice(context, { service, builds, changes })
    if (reason === undefined) continue
    const what = `${service.component} may serve other build output than its release: ${reason}`
    found.push({ what, command: 'windlass deploy', kind: 'build-output', subject: service.component })
  }
  return found
}

async function reasonWithAdvice(context: TargetAccess, history: ServiceHistory): Promise<string | undefined> {
  const ofBuilds = await whyOutputMayDiffer(context, history)
  const jobFiles = await leftJobFiles(context, history)
  const reasons: string[] = []
  if (ofBuilds) reasons.push(`${ofBuilds}. With \`prepare\`, each release keeps its own`)
  if (jobFiles.length > 0)
    reasons.push(
      `the rollback left ${jobFiles.join(', ')}, which a job wrote. For later rollbacks, name each under \`files\`, and use an output of that job`,
    )
  const returned = jobFiles.length > 0 ? [] : await returnedJobFiles(context, history)
  if (returned.length > 0)
    reasons.push(
      `${returned.join(', ')} came from a run of a job that was rolled back. Correct each to match the outputs that \`windlass status\` shows`,
    )
  return reasons.length > 0 ? reasons.join('. Also, ') : undefined
}

/** Lists the files of jobs that a rollback has left to a service, even if it did not change that service. */
async function leftJobFiles(
  { target }: TargetAccess,
  { service, builds, changes }: ServiceHistory,
): Promise<readonly string[]> {
  const origin = originOf(service, builds, changes)
  if (origin === undefined) return []
  const rollbacks = changes.slice(changes.indexOf(origin) + 1).filter(({ kind }) => kind === 'rollback')
  if (!rollbacks.some((change) => skipsJob(change) || operationOn(change, service))) return []
  return (await target.machine?.inPlaceChanges(service, origin.endedAtMs))?.jobFiles ?? []
}

/** Lists the files of a rolled-back run of a job that a later deploy has taken from the disk again. */
async function returnedJobFiles(
  { target }: TargetAccess,
  { service, builds, changes }: ServiceHistory,
): Promise<readonly string[]> {
  const untilRollback = changes.slice(0, changes.findLastIndex((one) => one.kind === 'rollback' && skipsJob(one)) + 1)
  const restored = untilRollback
    .findLast((one) => one.rendered)
    ?.rendered?.resources.find(({ id }) => id === service.id)
  if (restored === undefined || restored.digest === service.digest) return []
  const origin = originOf(restored, builds, untilRollback)
  return (origin && (await target.machine?.inPlaceChanges(restored, origin.endedAtMs))?.jobFiles) ?? []
}

function skipsJob({ operations }: Change): boolean {
  return operations.some((one) => one.kind === 'apply' && one.hasRun)
}

async function whyOutputMayDiffer(
  { target }: TargetAccess,
  { service, builds, changes }: ServiceHistory,
): Promise<string | undefined> {
  const skipped = builds.find((job) => {
    const last = changes.findLast((change) => operationOn(change, job))
    const operation = last && operationOn(last, job)
    return last?.kind === 'rollback' && operation?.kind === 'apply' && operation.hasRun
  })
  if (skipped) return `a rollback skipped ${skipped.component}, which may be its build unless it has \`migrates: true\``

  const origin = originOf(service, builds, changes)
  if (origin === undefined) return undefined
  const later = changes.slice(changes.indexOf(origin) + 1)
  const rerun = builds.filter((job) => {
    const last = later.findLast((change) => operationOn(change, job))
    return last !== undefined && last.kind !== 'deploy'
  })
  const isRolledBack = later.some((change) => change.kind === 'rollback' && operationOn(change, service))
  if (rerun.length === 0 && !isRolledBack) return undefined
  const { hasEdits = false, outputs = [] } = (await target.machine?.inPlaceChanges(service, origin.endedAtMs)) ?? {}
  // A job with `files` has built the stored version of those.
  const untracked = rerun.find(({ body }) => processBody(body).files === undefined)
  if (rerun.length > 0 && untracked === undefined) return undefined
  if (untracked && hasEdits) return `${untracked.component} has run with your present files`
  return outputs.length > 0 ? `${outputs.join(', ')} changed after its deploy` : undefined
}

/** Finds the deploy that made the build output which a service should serve. */
function originOf(service: Resource, builds: readonly Resource[], changes: readonly Change[]): Change | undefined {
  const deploys = changes.filter(({ kind, rendered }) => kind === 'deploy' && rendered && hasVersion(rendered, service))
  // A deploy may run the builds and leave the service alone. That counts until a rollback takes it back.
  const sinceRollback = changes.slice(changes.findLastIndex(({ kind }) => kind === 'rollback') + 1)
  const hasRebuilt = (change: Change) =>
    sinceRollback.includes(change) && builds.length > 0 && builds.every((job) => runsJob(change, job))
  return deploys.findLast((change) => operationOn(change, service) || hasRebuilt(change)) ?? deploys[0]
}

function runsJob(change: Change, job: Resource): boolean {
  const operation = operationOn(change, job)
  return operation?.kind === 'apply' && !operation.hasRun
}

/** Lists the jobs before a service that are declared as builds, or that nothing shows to be migrations. */
function buildJobsOf(
  service: Resource,
  release: DescribedRelease & { readonly description: Stack },
  current: DescribedRelease = release,
): readonly Resource[] {
  const migrators = migratorsOf(release)
  return release.rendered.resources.filter((job) => {
    const settings = release.description.components[job.component]
    if (settings?.kind !== 'job' || !settings.before.includes(service.component)) return false
    if (settings.prepare !== undefined || outputNamesOf(settings).length > 0) return false
    const declared = effectiveDeclaration(job, release, current)
    return declared === undefined ? migrators.get(job.id)?.isAssumed === true : !declared
  })
}

async function changesIn({ target, signal }: TargetAccess, releases: readonly Release[]): Promise<readonly Change[]> {
  const actions = await readActions({ records: target.records, signal })
  const entries = [...releases, ...actions].toSorted((a, b) => a.createdAtMs - b.createdAtMs)
  return entries.flatMap((entry): Change[] => {
    const { status, operations, createdAtMs, finishedAtMs: endedAtMs = createdAtMs } = entry
    const counts =
      ['deployed', 'applied', 'done'].includes(status) || (status === 'running' && entry === entries.at(-1))
    if (!('intent' in entry)) return counts ? [{ kind: 'action', endedAtMs, operations }] : []
    if (entry.rollback) return [{ kind: 'rollback', endedAtMs, operations: entry.rollback.operations }]
    if (entry.intent.kind === 'rollback') return [{ kind: 'rollback', endedAtMs, operations, rendered: entry.rendered }]
    return counts ? [{ kind: 'deploy', endedAtMs, operations, rendered: entry.rendered }] : []
  })
}

function operationOn({ operations }: Change, { id }: Resource): AnyOperation | undefined {
  return operations.find(({ kind, resource }) => resource === id && (kind === 'apply' || kind === 'restart-replica'))
}

function hasVersion({ resources }: Rendered, { id, digest }: Resource): boolean {
  return resources.some((one) => one.id === id && one.digest === digest)
}

function runsInPlace({ body }: Resource): boolean {
  const { kind, program, container, prepare } = processBody(body)
  return kind === 'processes' && !container && !prepare && !String(program).startsWith('builtin:')
}
