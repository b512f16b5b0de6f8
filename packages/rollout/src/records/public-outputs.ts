import { mayFail } from '@windlass/errors/may-fail'
import { writtenOutputs } from '@windlass/interfaces/job-outputs'
import type { Target } from '@windlass/target/target'
import { readJobRuns } from './job-runs.ts'
import type { Release } from './release.ts'

/** The values of outputs, by job and name. */
export type PublicOutputs = Readonly<Record<string, Readonly<Record<string, string>>>>

/** Reads the outputs of the jobs of a release, except for secret ones. What cannot be read is left out. */
export async function readPublicOutputs(
  target: Target,
  release: Release | undefined,
  signal: AbortSignal,
): Promise<PublicOutputs | undefined> {
  const jobs = release?.rendered.workloads.filter(({ gates }) => gates.some(({ kind }) => kind === 'job-outputs')) ?? []
  const stack = jobs.length > 0 ? release?.description : undefined
  if (stack === undefined) return undefined
  const runs = await readJobRuns(target.records, signal).catch(mayFail({ fallback: [] }))
  const outputs: Record<string, PublicOutputs[string]> = {}
  for (const { component, resource } of jobs) {
    const job = stack.components[component]
    if (job?.kind !== 'job') continue
    const names = (job.outputs ?? []).filter((name) => !job.secretOutputs?.includes(name))
    const text =
      runs.findLast((run) => run.resource === resource)?.text ??
      (await target.readOutputs({ component, resource, signal }).catch(mayFail()))
    // After a rollback, only the release has them.
    const values = text ? Object.fromEntries(writtenOutputs(text, names).values) : stack.outputs?.[component]
    const shown = Object.entries(values ?? {}).filter(([name]) => names.includes(name))
    if (shown.length > 0) outputs[component] = Object.fromEntries(shown)
  }
  return Object.keys(outputs).length > 0 ? outputs : undefined
}
