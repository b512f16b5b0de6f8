import type { Readiness } from '@windlass/target/observation'
import type { ICronJob, IJob } from 'kubernetes-models/batch/v1'
import { type Live, timeMs } from '../api/live/live-object.ts'
import { appliedAtMs, fieldManager } from '../api/ownership.ts'
import { hasJobEnded, whyRunIsStuck } from '../pods/job-runs.ts'
import { suspensionOf } from '../pods/stopped-pods.ts'
import { failed, progressing, ready, type WorkloadJudge } from './judge.ts'
import type { ObjectIndex } from './object-index.ts'
import { judgeJob, stoppedReplica } from './workloads.ts'

/** Judges a CronJob by its runs. It has no replicas, except for one stopped replica that stands for its suspension. */
export const judgeCronJob: WorkloadJudge<Live<ICronJob>> = (cronJob, index) => {
  const appliedMs = appliedAtMs(cronJob)
  const suspension = suspensionOf(cronJob)
  if (suspension && index.jobsOf(cronJob).every(hasJobEnded)) {
    const lastScheduleMs = timeMs(cronJob.status?.lastScheduleTime ?? cronJob.metadata.creationTimestamp)
    return {
      readiness: ready('is suspended', appliedMs, { kind: 'ready', lastScheduleMs }),
      replicas: [],
      stopped: [{ ...stoppedReplica(cronJob, 0, appliedMs), name: cronJob.metadata.name }],
    }
  }
  if (suspension || !cronJob.spec?.suspend) return { readiness: judgeRuns(cronJob, index), replicas: [] }
  const readiness = isSuspendedOnPurpose(cronJob)
    ? ready('is suspended', appliedMs)
    : progressing('Suspended', 'is suspended', appliedMs)
  return { readiness, replicas: [] }
}

/** Teams suspend their own CronJobs. One of Windlass must not stop unnoticed, unless its release says so. */
function isSuspendedOnPurpose({ metadata: { labels, managedFields = [] } }: Live<ICronJob>): boolean {
  return (
    labels?.['app.kubernetes.io/managed-by'] !== 'windlass' ||
    managedFields.some(({ manager, fieldsV1 }) => manager === fieldManager && fieldsV1?.['f:spec']?.['f:suspend'])
  )
}

function judgeRuns(cronJob: Live<ICronJob>, index: ObjectIndex): Readiness {
  const appliedMs = appliedAtMs(cronJob)
  const runs = index
    .jobsOf(cronJob)
    .map((job) => ({ ...judgeRun(job, index), createdMs: timeMs(job.metadata.creationTimestamp) }))
    .toSorted((a, b) => b.createdMs - a.createdMs)
  // The Job of a successful run may have been deleted, and a backup by hand has none.
  const successes = runs.filter(({ state }) => state === 'ready').map(({ sinceMs }) => sinceMs)
  const lastSuccessMs = Math.max(timeMs(cronJob.status?.lastSuccessfulTime), ...successes)
  const failure = runs.find(({ state, createdMs }) => state === 'failed' && createdMs >= lastSuccessMs)
  if (failure && failure.createdMs >= appliedMs) return failed('LastRunFailed', failure.detail, failure.sinceMs)
  const time = new Date(lastSuccessMs).toISOString().replace('.000', '')
  const never = failure ? 'has not succeeded yet' : 'has not run yet'
  return ready(lastSuccessMs > 0 ? `last succeeded at ${time}` : never, appliedMs, {
    kind: 'ready',
    lastSuccessMs,
    awaitsFirstRun: lastSuccessMs < appliedMs,
    earlierFailure: failure?.detail,
  })
}

/** A run that cannot start never ends by itself, and the next one waits for it. */
function judgeRun(job: Live<IJob>, index: ObjectIndex): Readiness {
  const { readiness } = judgeJob(job, index)
  const why = whyRunIsStuck(job, { pods: index.podsOf(job), nowMs: index.seen.nowMs })
  return why ? failed('CannotStart', `${job.metadata.name} cannot start: ${why}`, readiness.sinceMs) : readiness
}
