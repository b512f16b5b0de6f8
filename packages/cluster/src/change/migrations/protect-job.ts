import { isCodedError } from '@windlass/errors/coded-error'
import type { MigrationJob } from '@windlass/target/migration-job'
import type { IJob } from 'kubernetes-models/batch/v1'
import { createObject, requestDeletion } from '../../api/live/collection.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { formerProtection } from '../../conversions/job-protection.ts'
import { longestSeconds, type WantedObject } from '../apply/wanted-object.ts'

/*
 * These settings are added when a Job is created, and are no part of a release. So they never cause a run, and also reach the
 * hooks of charts and the jobs of earlier releases.
 */

type Scope = Pick<NamespaceScope, 'connection' | 'namespace'>
type LiveJob = LiveObject & Pick<IJob, 'spec'>

/** The annotation that marks a protected Job, and those of its pods. */
interface Protection {
  readonly mark: string
  readonly podAnnotations: Readonly<Record<string, string>>
}

const currentProtection: Protection = {
  mark: 'windlass.dev/protected-migration',
  podAnnotations: { 'karpenter.sh/do-not-disrupt': 'true' },
}

/** Adds the settings that keep Kubernetes from interrupting a migration. The user's own annotations and deadline stay. */
export function protectedJob(
  job: WantedObject,
  migration: MigrationJob | undefined,
  { mark, podAnnotations } = currentProtection,
): WantedObject {
  const spec = job['spec'] as IJob['spec']
  if (migration === undefined || spec?.template === undefined) return job
  const { metadata } = spec.template
  const annotations = { ...podAnnotations, ...metadata?.annotations }
  const protectedSpec = {
    ...spec,
    podReplacementPolicy: 'Failed',
    template: { ...spec.template, metadata: { ...metadata, annotations } },
  }
  return {
    ...job,
    metadata: { ...job.metadata, annotations: { ...job.metadata.annotations, [mark]: 'true' } },
    // The value also tells `protectedLike` that the deadline was lifted.
    spec: migration.hasDefaultDeadline ? { ...protectedSpec, activeDeadlineSeconds: longestSeconds } : protectedSpec,
  }
}

/** Gives a desired Job the protection that the live one was created with, because its template cannot change. */
export function protectedLike(live: LiveJob | undefined, job: WantedObject): WantedObject {
  const protection = [formerProtection, currentProtection].find(({ mark }) => live?.metadata.annotations?.[mark])
  if (protection === undefined) return job
  return protectedJob(job, { hasDefaultDeadline: live?.spec?.activeDeadlineSeconds === longestSeconds }, protection)
}

/**
 * Creates a disruption budget for the running pods of a Job, if the cluster allows that. It holds back no pod that has ended, and is
 * deleted with its Job at the latest.
 */
export async function blockEvictions(scope: Scope, job: LiveJob, signal: AbortSignal): Promise<void> {
  const { name, uid } = job.metadata
  const budget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: budgetName(job), ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name, uid }] },
    spec: {
      selector: job.spec?.selector,
      minAvailable: job.spec?.parallelism ?? 1,
      // A pod in which only a sidecar still runs is not ready.
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    },
  }
  await createObject(scope.connection, budgetsPath(scope), budget, { signal }).catch(ignoreRefusal)
}

export async function allowEvictions(scope: Scope, job: LiveJob, signal: AbortSignal): Promise<void> {
  await requestDeletion(scope.connection, `${budgetsPath(scope)}/${budgetName(job)}`, {}, { signal }).catch(
    ignoreRefusal,
  )
}

function budgetName({ metadata }: LiveJob): string {
  return `${metadata.name}-${metadata.uid.slice(0, 5)}`
}

function budgetsPath({ namespace }: Scope): string {
  return `/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`
}

function ignoreRefusal(error: unknown): void {
  if (!isCodedError(error)) throw error
}
