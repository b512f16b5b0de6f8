import type { Workload } from '@windlass/target/resource'
import type { RecordStore } from '@windlass/target/target'
import { z } from 'zod'
import type { OpenedTarget } from '../target/opened-target.ts'

/*
 * A cluster has the outputs of a job only in the status of its pod, which a rollback, a restart or the cluster itself deletes.
 * So those of every run are recorded. They are never secret there. One machine keeps them as files instead.
 */

const name = 'job-outputs'
/** A record holds 1 MiB, and the outputs of a run have up to 4 KiB. */
const keptRuns = 200

const runSchema = z.object({ component: z.string(), resource: z.string(), text: z.string(), atMs: z.number() })
const recordSchema = z.object({ version: z.literal(1), runs: z.array(runSchema) })

type JobRun = z.infer<typeof runSchema>

/** The recorded runs of jobs with outputs, the oldest first. */
export async function readJobRuns(records: RecordStore, signal: AbortSignal): Promise<readonly JobRun[]> {
  return recordSchema.safeParse(await records.read({ name, signal })).data?.runs ?? []
}

export function jobRunLine({ component, text, atMs }: JobRun): string {
  return `outputs of ${component} at ${new Date(atMs).toISOString()}: ${text.trim().replaceAll(/\s*\n\s*/g, ' ')}`
}

function hasOutputs({ gates }: Workload): boolean {
  return gates.some(({ kind }) => kind === 'job-outputs')
}

/** A target for a plan to run on. It records the outputs that a gate reads, and those of `workloads` before it removes one. */
export function keepingOutputs(target: OpenedTarget, workloads: readonly Workload[] = []): OpenedTarget {
  const { records, readOutputs, place } = target
  if (place === undefined || readOutputs === undefined) return target
  const append = async (run: JobRun, signal: AbortSignal) => {
    const runs = await readJobRuns(records, signal)
    if (runs.findLast(({ resource }) => resource === run.resource)?.text === run.text) return
    await records.write({ name, value: { version: 1, runs: [...runs, run].slice(-keptRuns) }, signal })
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
