import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { stopSignalSchema } from '@windlass/interfaces/stop-signal'
import { isMarkOf, mixedMark, readyMark, unreadyMark } from '@windlass/interfaces/unready-mark'
import type { ReportedReadiness } from '@windlass/target/observation'
import { z } from 'zod'
import { listDocuments, listFiles, readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import { fileOfName, type Home, setPrefix } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { processIdentitySchema } from '../processes/process-identity.ts'
import { redirectToSpare } from './caddy/port-marks.ts'
import { type DesiredReplica, type DesiredSet, readDesiredSet } from './desired-set.ts'
import { predecessorOf } from './side-by-side.ts'

const readinessSchema = z.strictObject({
  state: z.enum(['ready', 'progressing', 'failed', 'unknown']),
  reason: z.string(),
  detail: z.string(),
  sinceMs: z.number(),
}) satisfies z.ZodType<ReportedReadiness>

/** The end of one run of a replica. */
const processExitSchema = z.strictObject({
  run: z.int(),
  digest: z.string(),
  revision: z.string(),
  pid: z.int(),
  startedAtMs: z.number(),
  endedAtMs: z.number(),
  /** `stopped`: as requested; `live-probe`: killed because it no longer answered; `exited`: by itself. */
  cause: z.enum(['stopped', 'live-probe', 'exited']),
  /** Code and signal are both null if the process was the child of a supervisor that is gone. */
  code: z.int().nullable(),
  signal: z.string().nullable(),
})

const replicaStatusSchema = z.strictObject({
  ordinal: z.int(),
  name: z.string(),
  /** Digest and revision that run now or were tried last. */
  digest: z.string(),
  revision: z.string(),
  /** The identity is null while no process runs. */
  process: processIdentitySchema.nullable(),
  /** Number of runs of this replica; part of the names of its log files. */
  run: z.int().min(0),
  /** The time is null until this revision has been started. */
  startedAtMs: z.number().nullable(),
  /** Unrequested restarts of this revision. */
  restarts: z.int().min(0),
  readiness: readinessSchema,
  stopGraceMs: z.int().min(0),
  stopSignal: stopSignalSchema.optional(),
  /** The latest ends of runs, oldest first. */
  exits: z.array(processExitSchema),
})

/** The observed state of one process set, written by the supervisor. */
const setStatusSchema = z.strictObject({
  id: z.string(),
  component: z.string(),
  /** Claim number of the supervisor that wrote this. */
  supervisor: z.int().min(0),
  /** Generation of the desired set that the supervisor has read. */
  generation: z.int().min(0),
  replicas: z.array(replicaStatusSchema),
})

const statusFile = defineFile({
  name: 'status/processes%2F*.json',
  schema: setStatusSchema,
  onDamage: 'ignore',
  isVolatile: true,
  loss: 'The supervisor writes it again. A new supervisor restarts the replicas.',
})

export type ProcessExit = z.infer<typeof processExitSchema>
export type ReplicaStatus = z.infer<typeof replicaStatusSchema>
export type SetStatus = z.infer<typeof setStatusSchema>

export const statusPath = (home: Home, id: string) => join(home.status, fileOfName(id))

export function readSetStatus(home: Home, id: string): SetStatus | undefined {
  return statusFile.read(statusPath(home, id))
}

export function readSetStatuses(home: Home): SetStatus[] {
  return listDocuments(home.status, setPrefix).flatMap((id) => readSetStatus(home, id) ?? [])
}

/** The status is not synced to disk, because after a crash of the host none of its processes runs any more. */
export function writeSetStatus(home: Home, status: SetStatus): void {
  // The marks come first: a rollout stops the next replica as soon as it reads that this one is ready.
  updateMarks(home, status)
  statusFile.write(statusPath(home, status.id), status)
}

export function updateMarks(home: Home, status: SetStatus): void {
  const { id, replicas } = status
  const desired = ifReadable(() => readDesiredSet(home, id))
  const routed = desired && routedReplica(home, desired, status)
  if (routed) redirectToSpare(home, id, routed.ordinal === 1 ? Object.values(routed.launch.ports) : [])
  setMarks(
    home,
    replicas.map(({ name }) => name),
    marksOf(replicas, replicas.length > 1 ? revisionsOnProbation(home, id) : []),
  )
}

/** Returns the first replica of a set, or its predecessor as long as the new version is unready or unchecked. */
function routedReplica(home: Home, desired: DesiredSet, status: SetStatus): DesiredReplica | undefined {
  const [applied] = desired.applied
  const predecessor = predecessorOf(desired)
  if (applied === undefined || predecessor === undefined) return applied
  const isUnchecked = revisionsOnProbation(home, desired.id).includes(applied.digest) && isReadyIn(status, predecessor)
  return isReadyIn(status, applied) && !isUnchecked ? applied : predecessor
}

/** Whether a replica is ready in its desired revision. */
export function isReadyIn(status: SetStatus | undefined, { revision }: DesiredReplica): boolean {
  return status?.replicas.some((one) => one.revision === revision && one.readiness.state === 'ready') ?? false
}

/** This file lists the digests whose replicas get no clients while a replica of another revision is ready. */
export const probationPath = (home: Home, id: string) => `${statusPath(home, id)}.probation`

export function revisionsOnProbation(home: Home, id: string): readonly string[] {
  return readFileIfPresent(probationPath(home, id))?.split(' ') ?? []
}

function marksOf(replicas: readonly ReplicaStatus[], onProbation: readonly string[]): readonly string[] {
  const hasProven = replicas.some(
    ({ digest, readiness }) => readiness.state === 'ready' && !onProbation.includes(digest),
  )
  const [first] = replicas
  const ofSet = first && replicas.some(({ digest }) => digest !== first.digest) ? [mixedMark(first.name)] : []
  const ofReplicas = replicas.flatMap(({ name, digest, readiness }) => {
    if (hasProven && onProbation.includes(digest)) return unreadyMark(name)
    if (readiness.state === 'ready') return readyMark(name, digest)
    // A single replica is never passed over.
    return replicas.length > 1 ? unreadyMark(name) : []
  })
  return [...ofSet, ...ofReplicas]
}

/** Writes the desired marks, and deletes all other marks of these replicas. */
export function setMarks(home: Home, replicas: readonly string[], desired: readonly string[]): void {
  const present = listFiles(home.status).filter((file) => replicas.some((replica) => isMarkOf(replica, file)))
  for (const mark of desired)
    if (!present.includes(mark)) writeFileAtomic(join(home.status, mark), '', { durable: false })
  for (const mark of present) if (!desired.includes(mark)) deleteOwn(join(home.status, mark))
}
