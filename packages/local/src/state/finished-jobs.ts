import { existsSync, statSync, utimesSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import { listFiles } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { type DesiredReplica, revisionOf } from './desired-set.ts'
import { holdsOutputsOf, leaveOutputsToRelease, shareOutputs } from './job-outputs.ts'
import { formerRootsOf, inMovedHome, inMovedProject, withTexts } from './moves.ts'

/* A job that has completed does not run again after `down` or a power loss, as long as its data and that of its needs exist. */

const finishedSchema = z.strictObject({ revision: z.string(), needs: z.array(z.string()), id: z.string() })
const suffix = '.finished'

const finishedFile = defineFile({
  name: 'volumes/*.finished',
  schema: finishedSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'It is unknown which version of that job has completed, so the job does not start.',
  remedy: 'To run the job again, delete the record.',
})

const recordOf = (home: Home, replica: string) => finishedFile.pathIn(home, replica)

/** Records the revision that has completed, for a job with the id of its set and those of its needs. */
export function recordFinished(home: Home, replica: string, finished: z.infer<typeof finishedSchema>): void {
  if (finishedFile.readIfIntact(recordOf(home, replica))?.revision === finished.revision) return
  finishedFile.write(recordOf(home, replica), finished)
}

/** Records that a job keeps its outputs, that a rollback skips it, or that it runs although it counts as completed. */
export function overrideCompletion(
  home: Home,
  replica: DesiredReplica,
  {
    resource,
    hasRun,
    runsAgain,
    keepsOutputs,
  }: Pick<Parameters<Target['apply']>[0], 'resource' | 'hasRun' | 'runsAgain' | 'keepsOutputs'>,
): void {
  if (keepsOutputs) keepLastRun(home, replica, resource)
  else if (hasRun) countAsFinished(home, replica, resource)
  else if (runsAgain) forgetFinished(home, replica.name)
}

/** Counts the last run for a new revision. The record of that run is gone if its data is, and then the job runs after all. */
function keepLastRun(home: Home, replica: DesiredReplica, resource: Resource): void {
  const last = finishedFile.read(recordOf(home, replica.name))
  if (last === undefined || hasFinished(home, replica) || !existsSync(replica.launch.dataDirectory)) return
  shareOutputs(replica.launch, [last.revision, replica.revision])
  countAsFinished(home, replica, resource)
}

/** Whether the last run of a job has succeeded, in any revision. */
export function hasCompletedRun(home: Home, replica: string): boolean {
  return existsSync(recordOf(home, replica)) && existsSync(join(home.data, replica))
}

function countAsFinished(home: Home, replica: DesiredReplica, { id, needs }: Resource): void {
  if (hasFinished(home, replica)) return
  if (!holdsOutputsOf(replica.launch, replica.revision)) leaveOutputsToRelease(replica.launch)
  const ranAtMs = finishedAtMs(home, replica.name)
  recordFinished(home, replica.name, { id, revision: replica.revision, needs: [...needs] })
  // The time of the record is that of the last real run.
  if (ranAtMs !== undefined) utimesSync(recordOf(home, replica.name), ranAtMs / 1000, ranAtMs / 1000)
}

/** Keeps a job finished that differs from the one that has completed only in the path of its home or its project. */
export function keepFinishedAfterMove(home: Home, replica: DesiredReplica): void {
  const { name, launch, revision } = replica
  const finished = finishedFile.read(recordOf(home, name))
  if (finished === undefined || hasFinished(home, replica)) return
  const formerRevisions = formerRootsOf(home).flatMap((root) =>
    [inMovedHome, inMovedProject].map((follow) =>
      revisionOf({ name, launch: withTexts(launch, (text) => follow(text, { from: home.root, to: root })) }),
    ),
  )
  if (formerRevisions.some((former) => finished.revision.startsWith(former)))
    recordFinished(home, name, { ...finished, revision })
}

/** Returns when a job completed, or undefined if it has not. */
export function finishedAtMs(home: Home, replica: string): number | undefined {
  return statSync(recordOf(home, replica), { throwIfNoEntry: false })?.mtimeMs
}

export function forgetFinished(home: Home, replica: string): void {
  finishedFile.remove(recordOf(home, replica))
}

/** Whether this revision has completed, itself or in a restart of it. */
export function hasFinished(home: Home, { name, revision, launch }: DesiredReplica): boolean {
  const finished = finishedFile.read(recordOf(home, name))?.revision
  return (finished === revision || finished?.startsWith(`${revision}+`) === true) && existsSync(launch.dataDirectory)
}

/** Lets the jobs run again that need a set whose data is gone, and those that need them, except for the `kept` ones. */
export function forgetJobsNeeding(home: Home, id: string, kept: readonly string[] = []): void {
  for (const { replica } of finishedJobsNeeding(home, id, kept)) forgetFinished(home, replica)
}

/** Lists the completed jobs that need a set, directly or through other jobs than the `kept` ones. */
export function finishedJobsNeeding(
  home: Home,
  id: string,
  kept: readonly string[] = [],
): readonly { readonly id: string; readonly replica: string }[] {
  const jobs = listFiles(home.volumes)
    .filter((name) => name.endsWith(suffix))
    .flatMap((name) => {
      const finished = finishedFile.readIfIntact(join(home.volumes, name))
      return finished && !kept.includes(finished.id) ? { ...finished, replica: basename(name, suffix) } : []
    })
  const reached = new Set([id])
  for (const need of reached) for (const job of jobs) if (job.needs.includes(need)) reached.add(job.id)
  return jobs.filter((job) => job.id !== id && reached.has(job.id))
}
