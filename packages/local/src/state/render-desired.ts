import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { digestOf } from '@windlass/target/canonical-json'
import { type ProcessReplica, type ProcessSet, processSetSchema, reloadsConfig } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { dataDirectoryOf, dataDirectoryVariable, type Home, setNameOf } from '../files/home.ts'
import type { ContainerRuntime } from '../processes/container-runtime.ts'
import { withAdditions } from './caddy/written-config.ts'
import { composeReplica } from './compose-replicas.ts'
import { containerOf, newContainerName } from './container-records.ts'
import { type DesiredReplica, type Launch, type Probing, revisionOf } from './desired-set.ts'
import { readBuildRecord, releasePath } from './release-directories.ts'
import type { SecretFile } from './secret-files.ts'
import { buildVariables } from './side-by-side.ts'

/** The process set in the body of a resource; throws `LOCAL_BODY_INVALID` for any other body. */
export function processSetOf(resource: Resource): ProcessSet {
  const parsed = processSetSchema.safeParse(resource.body)
  if (parsed.success) return parsed.data
  throw new CodedError(
    'LOCAL_BODY_INVALID',
    `${resource.id} is not a set of processes, so the local target cannot run it.`,
    {
      hint: 'Render the stack for the local target.',
      cause: parsed.error,
    },
  )
}

/** The configuration file of a process set, named by a hash of its content if a change of that restarts the set. */
export function configFileOf(home: Home, id: string, set: ProcessSet): { path: string; text: string } {
  const path = join(
    home.config,
    `${setNameOf(id)}-${reloadsConfig(set) ? 'reloaded-caddy' : revisionOf(set.config)}.json`,
  )
  const config = set.program === 'caddy' ? withAdditions(set.config) : set.config
  return { path, text: JSON.stringify(config, null, 2) }
}

/** The wanted state of each replica of a resource, as the supervisor needs it. A spare replica comes last. */
export function renderReplicas(options: {
  readonly home: Home
  readonly resource: Resource
  readonly set: ProcessSet
  readonly entry: string
  readonly secrets: readonly SecretFile[]
  readonly probing: Probing
  readonly maxLogBytes: number
  /** Programs of this machine have no runtime. */
  readonly runtime?: ContainerRuntime | undefined
}): DesiredReplica[] {
  const { home, resource, set, entry, secrets, probing, maxLogBytes, runtime } = options
  const shared = {
    ...set.environment,
    ...buildVariables(set),
    [configFileVariable]: configFileOf(home, resource.id, set).path,
    ...Object.fromEntries(secrets.map((secret) => [secret.fileVariable, secret.path])),
  }
  const { restart, stopGraceMs, container } = set
  const isOwnProgram = container !== undefined || !isNodeProgram(entry)
  const [port] = Object.keys(set.replicas[0]?.ports ?? {})
  // As on Kubernetes: without a probe it is enough that the first port accepts connections.
  const probes =
    isOwnProgram && port && Object.keys(set.probes).length === 0 ? { ready: { port, path: '' } } : set.probes
  const care = {
    probes,
    probing,
    restart,
    stopGraceMs,
    stopSignal: set.stopSignal,
    passesSignal: resource.passesSignal ?? false,
    maxLogBytes,
    schedule: set.schedule,
    lastVote: set.lastVote,
    isBackedUp: set.backup && true,
  }
  const spare = set.sideBySide?.spare
  return [...set.replicas, ...(spare ? [spare] : [])].map((replica: ProcessReplica) => {
    const { compose } = replica
    if (compose && runtime)
      return composeReplica({
        home,
        digest: resource.digest,
        set,
        replica,
        compose,
        runtime,
        care: { probing, maxLogBytes },
      })
    const dataDirectory = dataDirectoryOf(home, resource.id, replica.ordinal)
    const written = { ...shared, ...replica.environment, [dataDirectoryVariable]: container?.dataPath ?? dataDirectory }
    const known = expanded(written, new Set(Object.keys(set.environment)))
    const environment = { ...known, [dataDirectoryVariable]: dataDirectory }
    const launch = {
      entry,
      arguments: set.arguments.map((word) => withVariables(word, (name) => known[name])),
      environment,
      ports: replica.ports,
      dataDirectory,
      directory: container?.build ?? workingDirectory(home, resource.id, set),
      content: set.content,
      container: container && runtime && containerIn(dataDirectory, container, runtime),
      secretVariables: set.secretVariables,
      secretFiles: Object.fromEntries(secrets.map((secret) => [secret.name, secret.path])),
    }
    const { ordinal, name } = replica
    return { ordinal, name, digest: resource.digest, revision: revisionOf({ name, launch }), launch, care }
  })
}

/** A program whose release directory is gone must fail to start, and never run the user's present files. */
function workingDirectory(home: Home, id: string, { prepare, content, directory }: ProcessSet): string | undefined {
  if (prepare === undefined) return directory
  const path = releasePath(home, id, content)
  return join(path, 'app', readBuildRecord(path)?.sources.subdirectory ?? '')
}

/** Replaces `$(NAME)` in the variables that the user has set, by any other variable, whichever comes first. */
export function expanded(
  variables: Readonly<Record<string, string>>,
  own: ReadonlySet<string>,
): Record<string, string> {
  const lookUp = (name: string, through: readonly string[]): string | undefined => {
    const value = Object.hasOwn(variables, name) && !through.includes(name) ? variables[name] : undefined
    return value && own.has(name) ? withVariables(value, (other) => lookUp(other, [...through, name])) : value
  }
  return Object.fromEntries(Object.keys(variables).map((name) => [name, lookUp(name, []) ?? '']))
}

/** Replaces `$(NAME)` as Kubernetes does: unknown names stay, and `$$(NAME)` stands for the text `$(NAME)`. */
export function withVariables(word: string, lookUp: (name: string) => string | undefined): string {
  return word.replace(/(\$?)\$\((\w+)\)/g, (text, dollar, name) => (dollar ? text.slice(1) : (lookUp(name) ?? text)))
}

/** Whether Node.js runs this file; any other program is started itself. */
export function isNodeProgram(entry: string): boolean {
  return /\.[cm]?[jt]s$/.test(entry)
}

function containerIn(
  dataDirectory: string,
  { ports, dataPath, calls, user, command, opened, mounts }: NonNullable<ProcessSet['container']>,
  runtime: ContainerRuntime,
): Launch['container'] {
  const present = containerOf(dataDirectory)
  const name =
    present?.runtime === runtime && present.owner === undefined ? present.name : newContainerName(dataDirectory)
  return { ports, dataPath, calls, user, command, opened, mounts, runtime, name }
}

/**
 * The replicas that should run during a rolling update: existing ones stay as they are, new ones start as applied.
 *
 * A replica that the update does not change counts as updated, because it already runs what the new resource describes.
 */
export function holdReplicas(
  applied: readonly DesiredReplica[],
  present: readonly DesiredReplica[],
): readonly DesiredReplica[] {
  return applied.map((next) => {
    const now = present.find((replica) => replica.ordinal === next.ordinal)
    return now === undefined || now.revision === next.revision ? next : now
  })
}

/** Returns a resource with these fields in its process set, and the digest that follows from them. */
export function withBody(resource: Resource, changes: Partial<ProcessSet>): Resource {
  const body = { ...(resource.body as ProcessSet), ...changes }
  return { ...resource, body, digest: digestOf(body) }
}
