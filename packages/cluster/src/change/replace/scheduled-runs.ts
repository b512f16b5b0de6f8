import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import type { ICronJob, IJob } from 'kubernetes-models/batch/v1'
import type { IPod } from 'kubernetes-models/v1'
import { createObject, listObjects, patchObject, readObject } from '../../api/live/collection.ts'
import { conditionOf, type Live, ownerUid, parseResourceId } from '../../api/live/live-object.ts'
import { fieldManager, type NamespaceScope } from '../../api/ownership.ts'
import { podsPath } from '../../pods/component-pods.ts'
import { hasJobEnded, whyRunIsStuck } from '../../pods/job-runs.ts'
import { suspendedMark, suspensionOf } from '../../pods/stopped-pods.ts'
import { deleteAndWait } from '../remove/delete-exactly.ts'

interface CronJobRequest extends NamespaceScope {
  readonly id: string
  readonly signal: AbortSignal
}

const pollMs = 1_000
const resumeTimeoutMs = 10_000

const jobsPath = ({ namespace }: NamespaceScope) => `/apis/batch/v1/namespaces/${namespace}/jobs`
const cronJobPath = ({ namespace, id }: CronJobRequest) =>
  `/apis/batch/v1/namespaces/${namespace}/cronjobs/${parseResourceId(id).name}`

export function isCronJob(id: string): boolean {
  return parseResourceId(id).kind === 'CronJob'
}

/** Suspends a CronJob, and ends the runs that are in progress. */
export async function suspendCronJob(request: CronJobRequest): Promise<void> {
  const cronJob = await setSuspension(request, 'stop')
  for (const job of await unfinishedRuns(request, cronJob))
    await deleteAndWait({ ...request, path: jobsPath(request) }, job, 'Foreground')
}

export async function resumeCronJob(request: CronJobRequest): Promise<void> {
  await setSuspension(request, null)
}

/**
 * Runs a CronJob once, and waits for the result. Its concurrency policy ignores a Job that others create, so it is suspended
 * meanwhile. Throws `CLUSTER_RUN_FAILED`.
 */
export async function runCronJob(request: CronJobRequest): Promise<void> {
  const { connection, signal } = request
  const { body } = await connection.request({ method: 'GET', path: cronJobPath(request), signal })
  const cronJob = body as Live<ICronJob>
  const staysSuspended = cronJob.spec?.suspend && suspensionOf(cronJob) !== 'manual-run'
  if (!staysSuspended) await setSuspension(request, 'manual-run')
  // If this command ends before the run does, the CronJob stays suspended, and is reported as stopped.
  for (const job of await unfinishedRuns(request, cronJob)) await awaitRun(request, job.metadata.name)
  const resume = async () => {
    if (!staysSuspended) await resumeCronJob({ ...request, signal: AbortSignal.timeout(resumeTimeoutMs) })
  }
  const name = await createRun(request, cronJob).catch(async (error: unknown) => {
    await resume()
    throw error
  })
  const failure = await awaitRun(request, name)
  await resume()
  if (failure === undefined) return
  throw new CodedError('CLUSTER_RUN_FAILED', `The run ${name} failed: ${failure}`, {
    hint: `Read \`windlass logs ${cronJob.metadata.name}\`, correct the cause, and run it again.`,
  })
}

/** Uses a field manager of its own, so that a suspension does not count as a new version. */
async function setSuspension(request: CronJobRequest, cause: 'stop' | 'manual-run' | null): Promise<Live<ICronJob>> {
  const { connection, signal } = request
  const content = { metadata: { annotations: { [suspendedMark]: cause } }, spec: { suspend: cause !== null } }
  const query = { fieldManager: `${fieldManager}-suspension` }
  return (await patchObject(connection, cronJobPath(request), content, { query, signal })).body as Live<ICronJob>
}

/** Lists the runs of a suspended CronJob, after its controller has had time to create one that it had already decided on. */
async function unfinishedRuns(request: CronJobRequest, { metadata }: Live<ICronJob>): Promise<readonly Live<IJob>[]> {
  const { connection, signal } = request
  await delay(pollMs, undefined, { signal })
  const jobs = await listObjects<Live<IJob>>({ connection, path: jobsPath(request), signal })
  return jobs.filter((job) => ownerUid(job) === metadata.uid && !hasJobEnded(job))
}

async function createRun(request: CronJobRequest, { metadata, spec }: Live<ICronJob>): Promise<string> {
  const { connection, signal } = request
  const name = `${metadata.name}-${Math.floor(connection.now()).toString(36)}`
  const owner = { apiVersion: 'batch/v1', kind: 'CronJob', name: metadata.name, uid: metadata.uid, controller: true }
  const job = {
    metadata: { ...spec?.jobTemplate.metadata, name, ownerReferences: [owner] },
    spec: spec?.jobTemplate.spec,
  }
  await createObject(connection, jobsPath(request), job, { answers: [409], signal })
  return name
}

/** Waits for the end of a run, and returns why it has failed. One that cannot start is made to fail, so that it never starts later. */
async function awaitRun(request: CronJobRequest, name: string): Promise<string | undefined> {
  const { connection, signal } = request
  const path = `${jobsPath(request)}/${name}`
  let obstacle: string | undefined
  for (; ; await delay(pollMs, undefined, { signal })) {
    const job = await readObject<Live<IJob>>({ connection, path, signal })
    if (job === undefined) return 'its Job was deleted before its result could be read'
    if (conditionOf(job, 'Complete')?.status === 'True') return undefined
    const labelSelector = `batch.kubernetes.io/controller-uid=${job.metadata.uid}`
    const pods = await listObjects<Live<IPod>>({ connection, path: podsPath(request), labelSelector, signal })
    if (hasJobEnded(job)) return obstacle ?? exitOf(pods) ?? conditionOf(job, 'Failed')?.message ?? 'its Job has failed'
    obstacle ??= whyRunIsStuck(job, { pods, nowMs: connection.now() })
    if (obstacle)
      await patchObject(connection, path, { spec: { activeDeadlineSeconds: 1 } }, { answers: [404], signal })
  }
}

function exitOf(pods: readonly Live<IPod>[]): string | undefined {
  const codes = pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .map(({ state }) => state?.terminated?.exitCode)
  const code = codes.findLast(Boolean)
  return code === undefined ? undefined : `it exited with code ${code}`
}
