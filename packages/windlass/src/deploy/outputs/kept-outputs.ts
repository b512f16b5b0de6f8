import { type JobRun, recordingOutputs } from '@windlass/rollout/job-runs'
import type { Workload } from '@windlass/target/resource'
import type { OpenedTarget } from '../../target/opened-target.ts'

export function jobRunLine({ component, text, atMs }: JobRun): string {
  return `outputs of ${component} at ${new Date(atMs).toISOString()}: ${text.trim().replaceAll(/\s*\n\s*/g, ' ')}`
}

/**
 * A cluster has the outputs of a job only in the status of its pod, which a rollback, a restart or the cluster itself deletes.
 * So those of every run are recorded. They are never secret there. One machine keeps them as files instead.
 */
export function keepingOutputs(target: OpenedTarget, workloads: readonly Workload[] = []): OpenedTarget {
  return target.place === undefined ? target : recordingOutputs(target, workloads)
}
