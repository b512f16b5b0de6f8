import { join } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import { outputsAsStored } from '@windlass/interfaces/quoted-outputs'
import { z } from 'zod'
import { listDocuments, readFileIfPresent } from '../files/atomic-file.ts'
import { dataDirectoryOf, fileOfName, type Home, setNameOf } from '../files/home.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { finishedAtMs, hasCompletedRun } from '../state/finished-jobs.ts'
import { outputsFileOf, readOutputs } from '../state/job-outputs.ts'

const releaseSchema = z.object({
  status: z.literal('deployed'),
  createdAtMs: z.number(),
  description: z.object({ outputs: z.record(z.string(), z.record(z.string(), z.string())).default({}) }),
  rendered: z.object({ workloads: z.array(z.object({ component: z.string(), resource: z.string() })) }),
})

function lastDeployed({ records }: Home): z.infer<typeof releaseSchema> | undefined {
  for (const name of listDocuments(records, 'release-').toReversed()) {
    const { data } = releaseSchema.safeParse(jsonIn(readFileIfPresent(join(records, fileOfName(name))) ?? ''))
    if (data) return data
  }
  return undefined
}

/** Whether the file of a job lacks outputs, or their ends, that a release has taken from the same run. */
export function hasDamagedOutputs(home: Home, id: string): boolean {
  const replica = `${setNameOf(id)}-0`
  const text = hasCompletedRun(home, replica) ? readOutputs(home, id) : null
  const release = text === null ? undefined : lastDeployed(home)
  if (release === undefined || (finishedAtMs(home, replica) ?? 0) > release.createdAtMs) return false
  const { component = '' } = release.rendered.workloads.find(({ resource }) => resource === id) ?? {}
  const released = release.description.outputs[component] ?? {}
  const values = outputsAsStored(text ?? '', Object.keys(released), (name, value) => released[name] === value)
  return Object.entries(released).some(([name, value]) => {
    const written = values.get(name) ?? ''
    return written !== value && value.startsWith(written)
  })
}

export function damagedOutputNotes(home: Home): readonly string[] {
  return readDesiredSets(home)
    .filter(({ id }) => hasDamagedOutputs(home, id))
    .map(
      ({ id, component }) =>
        `${outputsFileOf(dataDirectoryOf(home, id, 0))} is damaged, so the outputs of ${component} come from the last release.`,
    )
}
