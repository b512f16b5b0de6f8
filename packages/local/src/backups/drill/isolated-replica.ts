import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { ComposeContainer, Mount } from '@windlass/interfaces/container-settings'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { digestOf } from '@windlass/target/canonical-json'
import { pathClaims } from '@windlass/target/claim'
import { entriesOf, ifReadable } from '../../files/file-facts.ts'
import { dataDirectoryVariable } from '../../files/home.ts'
import { composeSpec, prepareEngine } from '../../launch/compose-command.ts'
import { componentSpec } from '../../launch/container-command.ts'
import { type ContainerSpec, type ContainerStart, createContainer } from '../../launch/launcher.ts'
import { askRuntime, type ContainerRuntime, commandRuntime } from '../../processes/container-runtime.ts'
import { runCommandSync } from '../../run-command.ts'
import { volumeOf } from '../../state/container-records.ts'
import type { Care, Launch } from '../../state/desired-set.ts'
import { isNodeProgram } from '../../state/render-desired.ts'
import { withSecretVariables } from '../../state/secret-files.ts'
import type { BackupContext } from '../backup-context.ts'
import { type DataMount, directoryOfVolume } from '../compose-mounts.ts'
import { engineCommand } from '../data-place.ts'
import { isolatedCommand } from '../program-isolation.ts'
import { inReplica, type ReplicaCommand } from '../replica-command.ts'
import { type Agent, drillFailure, endedWith, startAgent } from './agent-client.ts'

/** A replica with staged data, in a network that has only loopback. */
export interface IsolatedReplica extends Agent {
  readonly ports: Readonly<Record<string, number>>
  /** Runs a command where the program runs. */
  run(command: readonly string[]): Promise<unknown>
  /** Runs a command there that must read all of `input`, and returns its error output. */
  load(command: ReplicaCommand): Promise<unknown>
  /** Stops the program, and throws unless it ends cleanly. */
  stop(care: Care): Promise<void>
}

interface Isolation {
  readonly purpose: 'drill' | 'load'
  /** The staged data directory. */
  readonly directory: string
  /** The staged mounts of a compose service. */
  readonly places: readonly DataMount[]
  readonly signal: AbortSignal
}

const keyVariables = ['signerKeyFile', 'identityKeyFile'].map(variableOfKey)

export const drillContainerOf = ({ home }: BackupContext) => `windlass-drill-${digestOf(home.root).slice(0, 8)}`
export const loadContainerOf = (directory: string) => `windlass-load-${digestOf(directory).slice(0, 8)}`

export function removeIsolatedContainer(runtime: ContainerRuntime, name: string): void {
  askRuntime(runtime, ['kill', name])
  askRuntime(runtime, ['rm', '--force', '--volumes', name])
}

/** Starts a replica as it runs, but with staged data and without the keys of a node. The caller removes a container. */
export async function startIsolated(
  context: BackupContext,
  running: Launch,
  isolation: Isolation,
): Promise<IsolatedReplica> {
  const revealed = withSecretVariables(context.home, running)
  const environment = Object.fromEntries(
    Object.entries(revealed.environment).filter(([name]) => !keyVariables.includes(name)),
  )
  const launch = { ...revealed, environment }
  if (launch.container === undefined) return startProgram(context, launch, isolation)
  const name = isolation.purpose === 'drill' ? drillContainerOf(context) : loadContainerOf(isolation.directory)
  const container = { ...launch.container, name }
  const start = { ...context, launch: { ...launch, container }, container }
  const spec = container.compose
    ? await serviceSpec(start, container.compose, isolation.places)
    : containerSpec(start, isolation.directory)
  await createContainer(spec, context.inherited)
  await commandRuntime(container.runtime, ['start', name])
  return joinContainer(start, isolation.signal)
}

async function startProgram(context: BackupContext, live: Launch, isolation: Isolation): Promise<IsolatedReplica> {
  const { entry, dataDirectory, ports } = live
  const isLoad = isolation.purpose === 'load'
  // Whenever the live replica crashes, its supervisor kills all processes that have exactly its value of this variable.
  const dataPath = isLoad ? `${dataDirectory}/.` : dataDirectory
  const environment = { PYTHONUNBUFFERED: '1', ...live.environment, [dataDirectoryVariable]: dataPath }
  const place = (command: ReplicaCommand) => inReplica(context, { ...live, environment }, command)
  const program = place({ command: [...(isNodeProgram(entry) ? [process.execPath] : []), entry, ...live.arguments] })
  const namespaces = { staged: isolation.directory, dataDirectory, program, hasOwnProcesses: isLoad }
  const agent = startAgent(context, (command) => isolatedCommand(command, namespaces), isolation.signal)
  await agent.ask({ kind: 'start', ...program, hasOwnGroup: isLoad }).catch(async (error: unknown) => {
    await agent[Symbol.asyncDispose]()
    throw error
  })
  return {
    ...agent,
    ports,
    run: (command) => agent.ask({ kind: 'run', ...place({ command }) }),
    load: (command) => agent.ask({ kind: 'load', ...place(command) }),
    async stop({ stopSignal = 'SIGTERM', stopGraceMs }) {
      requireCleanExit(Number(await agent.ask({ kind: 'stop', stopSignal, stopGraceMs })))
    },
  }
}

/** Besides 0, these are the codes of a program that SIGINT or SIGTERM has ended. */
const cleanExitCodes = [0, 130, 143]

function requireCleanExit(code: number): void {
  if (!cleanExitCodes.includes(code))
    throw drillFailure(`it ended with exit code ${code} when it was stopped, so its data may be incomplete`)
}

/** Describes the container of a component, without the mounted directories and shared volumes of the live one. */
function containerSpec({ launch, container }: ContainerStart, directory: string): ContainerSpec {
  const { name, dataPath, mounts = [] } = container
  // Otherwise an empty volume would get the owner of the image's directory.
  const staged: Mount = { kind: 'volume', name: volumeOf(directory)?.name, target: dataPath, options: ['nocopy'] }
  const variables = Object.entries({ ...launch.environment, [dataDirectoryVariable]: dataPath })
  const affectsClient = ([variable]: readonly [string, string]) => /^(PATH|HOME|DOCKER_.*|WINDLASS_.*)$/.test(variable)
  return componentSpec(launch, container, {
    name,
    directory,
    mounts: [staged, ...mounts.filter(({ kind }) => kind === 'text')],
    shownVariables: Object.fromEntries(variables.filter(affectsClient)),
    passedVariables: Object.fromEntries(variables.filter((variable) => !affectsClient(variable))),
    options: ['--network', 'none'],
  })
}

/** Options through which a container would reach the network, the devices or the data of live ones. */
const sharingOption = /^--(network|volumes-from|pid|ipc|uts|link|dns|add-host|mac-address|device|privileged|restart)\b/

/** Describes a compose service on staged directories. It can read its other mounts, except for sockets and paths of the system. */
async function serviceSpec(
  start: ContainerStart,
  compose: ComposeContainer,
  staged: readonly DataMount[],
): Promise<ContainerSpec> {
  const { name, runtime } = start.container
  const options = [...compose.options.filter((option) => !sharingOption.test(option)), '--network=none']
  const prepared = await prepareEngine(start, compose)
  const mounts: Mount[] = []
  for (const mount of prepared.mounts) {
    const { target } = mount
    const source = staged.find((one) => one.target === target)?.directory
    if (source !== undefined) mounts.push({ kind: 'path', source, target, options: ['z'], isCreated: false })
    else if (mount.kind === 'text') mounts.push(mount)
    else if (mount.kind === 'path' && (pathClaims(mount.source).length === 0 || isSocket(mount.source))) continue
    else if (mayHoldSockets(runtime, mount)) options.push(`--tmpfs=${target}:mode=1777`)
    else mounts.push({ ...mount, options: ['ro'] })
  }
  const isolated = { ...compose, name, project: name, networks: [], published: [], options }
  return composeSpec(start, isolated, { ...prepared, mounts, gateway: undefined, labels: {} })
}

function isSocket(path: string): boolean {
  return ifReadable(() => statSync(path).isSocket()) ?? false
}

/** The socket of the live database takes connections even through a read-only mount. */
function mayHoldSockets(runtime: ContainerRuntime, mount: Exclude<Mount, { kind: 'text' }>): boolean {
  if (/^(\/tmp|(\/var)?\/run(\/(postgresql|mysqld|mongodb|redis))?)\/?$/.test(mount.target)) return true
  const hasSocket = (directory: string, depth: number): boolean =>
    entriesOf(directory).some(
      (entry) =>
        entry.isSocket() || (depth > 1 && entry.isDirectory() && hasSocket(join(directory, entry.name), depth - 1)),
    )
  const source = mount.kind === 'path' ? mount.source : directoryOfVolume(runtime, mount.name ?? '')
  // In the folder of a project, a socket further down belongs to the data of some service.
  return source !== undefined && hasSocket(source, mount.kind === 'path' ? 1 : 3)
}

/** Starts the agent in the network of an isolated container. */
async function joinContainer(start: BackupContext & ContainerStart, signal: AbortSignal): Promise<IsolatedReplica> {
  const { home, inherited, launch, container } = start
  const { runtime, name } = container
  const readState = (field: string) => askRuntime(runtime, ['inspect', '--format', `{{.State.${field}}}`, name])
  const readPid = () => readState('Pid') ?? '0'
  const inNetwork = [...engineCommand(runtime), 'nsenter', '--target', readPid(), '--net']
  const agent = startAgent(start, (command) => [...inNetwork, ...command], signal)
  // The agent ends with the output of the container.
  const following = { command: [runtime, 'logs', '--follow', name], env: inherited, cwd: home.root }
  await agent.ask({ kind: 'start', ...following }).catch((error: unknown) => {
    if (readPid() !== '0') throw error
    const { stdout, stderr } = runCommandSync([runtime, 'logs', '--tail=5', name])
    throw endedWith(start, `${stdout}${stderr}`)
  })
  return {
    ...agent,
    // A service in the network of the host has the same ports inside.
    ports: { ...launch.ports, ...container.ports },
    run: (command) => commandRuntime(runtime, ['exec', name, ...command]),
    load: (command) => agent.ask({ kind: 'load', ...inReplica(start, launch, { ...command, hasInput: true }) }),
    async stop({ stopGraceMs }) {
      await commandRuntime(runtime, ['stop', '-t', String(Math.ceil(stopGraceMs / 1_000)), name], {
        extraMs: stopGraceMs,
      })
      requireCleanExit(Number(readState('ExitCode')))
    },
  }
}
