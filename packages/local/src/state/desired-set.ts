import { join } from 'node:path'
import { composeContainerSchema } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import { type processProbeSchema, processSetSchema } from '@windlass/target/process-set'
import { phases } from '@windlass/target/resource'
import { z } from 'zod'
import { withCurrentCare } from '../conversions/desired-care.ts'
import { listDocuments, readFileIfPresent } from '../files/atomic-file.ts'
import { fileOfName, type Home, setPrefix } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { containerSchema } from '../processes/containers.ts'
import { type BuiltRelease, readBuiltRelease, releasePath, runsFromRelease } from './release-directories.ts'

/** The properties that define a process: if one changes, the process is replaced. */
const launchSchema = z.strictObject({
  /** Absolute path of a program, a name on the PATH, or the image of a container. */
  entry: z.string(),
  arguments: z.array(z.string()),
  /** Variables in addition to those that every process of the home inherits. */
  environment: z.record(z.string(), z.string()),
  ports: z.record(z.string(), z.int()),
  dataDirectory: z.string(),
  /** Working directory; the data directory if omitted. */
  directory: z.string().optional(),
  /** Digest of the program's files. */
  content: z.string().optional(),
  container: processSetSchema.shape.container
    .unwrap()
    .omit({ build: true, buildFile: true, buildOptions: true })
    .extend({ ...containerSchema.shape, compose: composeContainerSchema.optional() })
    .optional(),
  /** Variables that hold the value of a secret, with its name. */
  secretVariables: processSetSchema.shape.secretVariables,
  /** Files that must exist before the process starts, by the name of the secret. */
  secretFiles: z.record(z.string(), z.string()),
})

const probingSchema = z.strictObject({
  /** Interval between probes of a process that is not ready yet. */
  startingIntervalMs: z.int().min(1),
  /** Interval between probes of a process that is ready. */
  readyIntervalMs: z.int().min(1),
  timeoutMs: z.int().min(1),
  /** Consecutive probes without an answer after which a process no longer counts as ready. */
  silentProbes: z.int().min(1),
  /** Consecutive failed live probes after which a process is restarted. */
  failedLiveProbes: z.int().min(1),
  /** Time that a process without probes must run to count as ready. */
  unprobedReadyMs: z.int().min(0),
})

/** These settings say how a process is probed, restarted, stopped and logged. They may change while it runs. */
const careSchema = z.strictObject({
  probes: processSetSchema.shape.probes,
  probing: probingSchema,
  restart: processSetSchema.shape.restart.unwrap().extend({
    /** A service that has never been stopped may end with exit code 0: before it is ready, or later too. */
    mayEnd: z.enum(['at-once', 'later']).optional(),
  }),
  stopGraceMs: z.int().min(0),
  stopSignal: processSetSchema.shape.stopSignal,
  /** Only the first process gets the stop signal, and passes it on. */
  passesSignal: z.boolean().optional(),
  maxLogBytes: z.int().min(1),
  schedule: processSetSchema.shape.schedule,
  lastVote: processSetSchema.shape.lastVote,
  /** The set has backups, so it does not start empty when its data directory is gone. */
  isBackedUp: z.boolean().optional(),
})

const currentReplicaSchema = z.strictObject({
  ordinal: z.int().min(0),
  name: z.string(),
  /** Digest of the resource that this replica should run. */
  digest: z.string(),
  /** Hash of `name` and `launch`: a process is restarted exactly if it changes. */
  revision: z.string(),
  launch: launchSchema,
  care: careSchema,
})

const desiredReplicaSchema = currentReplicaSchema.transform(withCurrentCare)

/** The wanted state of one process set: the file that the supervisor works from. */
const desiredSetSchema = z.strictObject({
  id: z.string(),
  component: z.string(),
  /** Digest of the last applied resource; empty if it has been removed since. */
  digest: z.string(),
  /** The ids of the sets that it needs, and its phase: after a power loss the supervisor starts it in that order. */
  order: z.strictObject({ needs: z.array(z.string()), phase: z.enum(phases) }).optional(),
  backup: processSetSchema.shape.backup,
  /** Increases with every write, so that the supervisor can report which version it has read. */
  generation: z.int().min(1),
  /** Variables of the command that every process inherits. */
  inherited: z.record(z.string(), z.string()),
  /** The replicas of the last applied resource. */
  applied: z.array(desiredReplicaSchema),
  /**
   * The replicas that should run now: during a rolling update some are still of an older resource; none after a
   * removal.
   */
  replicas: z.array(desiredReplicaSchema),
})

export const desiredFile = defineFile({
  name: 'desired/processes%2F*.json',
  schema: desiredSetSchema,
  onDamage: 'ignore',
  spare: 'if-damaged-or-missing',
  // An outdated spare could start a signer that has been removed since.
  isSpareCurrent: ({ id, generation }, home) => generation === supervisedGeneration(home, id),
  loss: 'The running replicas of that component continue, but none starts after a reboot.',
  remedy:
    'Run `windlass deploy` with the files of the running version. That writes it again, and restarts the component in place.',
})

const generationSchema = z.object({ generation: z.int() })

/** Returns the generation of a set that the supervisor has read last. */
function supervisedGeneration(home: Home, id: string): number | undefined {
  const status = readFileIfPresent(join(home.status, fileOfName(id))) ?? ''
  return generationSchema.safeParse(jsonIn(status)).data?.generation
}

export type Launch = z.infer<typeof launchSchema>
export type Probing = z.infer<typeof probingSchema>

export const defaultProbing: Probing = {
  startingIntervalMs: 100,
  readyIntervalMs: 1_000,
  timeoutMs: 2_000,
  silentProbes: 3,
  failedLiveProbes: 5,
  unprobedReadyMs: 1_000,
}
export type ProcessProbe = z.infer<typeof processProbeSchema>
export type Care = z.infer<typeof careSchema>
export type DesiredReplica = z.infer<typeof desiredReplicaSchema>
export type DesiredSet = z.infer<typeof desiredSetSchema>

/** Whether a process is a program of the user on this machine, which may write among the user's files. */
export function isOwnProgram(launch: Launch): boolean {
  const { container, directory, content } = launch
  return container === undefined && (directory !== undefined || content !== undefined) && !runsFromRelease(launch)
}

/** Returns the release directory that was last applied to a process set, if it has one. */
export function appliedRelease(home: Home, set: DesiredSet | undefined): BuiltRelease | undefined {
  const launch = set?.applied[0]?.launch
  return launch && runsFromRelease(launch) ? readBuiltRelease(releasePath(home, set.id, launch.content)) : undefined
}

const pathOf = (home: Home, id: string) => join(home.desired, fileOfName(id))

export function readDesiredSet(home: Home, id: string): DesiredSet | undefined {
  return desiredFile.read(pathOf(home, id))
}

export function readDesiredSets(home: Home): DesiredSet[] {
  // A set whose file was deleted still has its status.
  const ids = new Set([home.desired, home.status].flatMap((directory) => listDocuments(directory, setPrefix)))
  return [...ids].toSorted().flatMap((id) => readDesiredSet(home, id) ?? [])
}

/** Whether the desired state is partly unknown, so that nothing may be deleted as unused. */
export function hasDamagedSet(home: Home): boolean {
  return listDocuments(home.desired, setPrefix).some((id) => desiredFile.inspect(pathOf(home, id)).damage)
}

export function writeDesiredSet(home: Home, set: DesiredSet): void {
  desiredFile.write(pathOf(home, set.id), set)
}

/** A short hash of plain JSON data; the order of keys does not matter. */
export function revisionOf(value: unknown): string {
  return digestOf(value).slice(0, 16)
}

/** Ends the revision with which a command requests one run of a scheduled job. */
export const manualRunSuffix = '.run'
