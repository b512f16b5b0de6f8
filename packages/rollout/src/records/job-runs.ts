import type { RecordStore } from '@windlass/target/record-store'
import type { Workload } from '@windlass/target/resource'
import { isProcessSet } from '@windlass/target/resource-id'
import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import type { Plan } from '../plan/plan.ts'
import { expectedRelease, latestRelease } from './history.ts'
import type { Release } from './release.ts'

/** A record holds 1 MiB, and the outputs of a run have up to 4 KiB. */
const keptRuns = 200

const runSchema = z.object({ component: z.string(), resource: z.string(), text: z.string(), atMs: z.number() })

const recordSchema = z.object({ version: z.literal(1), runs: z.array(runSchema) })

const record = defineRecord({
  name: 'job-outputs',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'The outputs of jobs come from their pods and from the releases instead.',
})

export type JobRun = z.infer<typeof runSchema>

/** The recorded runs of jobs with outputs, the oldest first. */
export async function readJobRuns(records: RecordStore, signal: AbortSignal): Promise<readonly JobRun[]> {
  return (await record.read({ records, signal }))?.runs ?? []
}

function hasOutputs({ gates }: Workload): boolean {
  return gates.some(({ kind }) => kind === 'job-outputs')
}

/** Wraps a target, so that it records the outputs that a gate reads, and those of `workloads` before it removes one. */
export function recordingOutputs<T extends Target>(target: T, workloads: readonly Workload[]): T {
  const { records, readOutputs } = target
  const append = async (run: JobRun, signal: AbortSignal) => {
    const runs = await readJobRuns(records, signal)
    if (runs.findLast(({ resource }) => resource === run.resource)?.text === run.text) return
    await record.write({ records, signal }, { version: 1, runs: [...runs, run].slice(-keptRuns) })
  }
  // Jobs run at the same time, and share the record.
  let lastWrite: Promise<unknown> = Promise.resolve()
  const readAndKeep: typeof readOutputs = async ({ component, resource, signal }) => {
    const text = await readOutputs({ component, resource, signal })
    if (!text) return text
    const written = lastWrite.then(() => append({ component, resource, text, atMs: Date.now() }, signal))
    lastWrite = Promise.allSettled([written])
    await written
    return text
  }
  return {
    ...target,
    readOutputs: readAndKeep,
    async remove(request) {
      const job = workloads.find((workload) => workload.resource === request.id && hasOutputs(workload))
      if (job) await readAndKeep({ component: job.component, resource: job.resource, signal: request.signal })
      return target.remove(request)
    },
  }
}

/** Whether a plan runs a job. Unless it is forced to, an unchanged one does not run when it is renamed, or on this machine after `down`. */
export function runsJob(
  { operations, rendered, rerunJobs = [] }: Plan,
  job: string,
  releases: readonly Release[],
): boolean {
  const id = rendered.workloads.find(({ component }) => component === job)?.resource
  const [wanted, last] = [rendered, latestRelease(releases)?.rendered].map((one) =>
    one?.resources.find((resource) => resource.id === id),
  )
  const isStoppedOrRenamed = expectedRelease(releases) === undefined || last?.component !== job
  const mayStayFinished =
    id !== undefined && isProcessSet(id) && last?.digest === wanted?.digest && !rerunJobs.includes(id)
  if (mayStayFinished && isStoppedOrRenamed) return false
  return operations.some((one) => one.kind === 'apply' && one.resource === id && !one.hasRun)
}
