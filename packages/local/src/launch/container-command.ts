import { chmodSync, existsSync } from 'node:fs'
import type { Mount, PublishedPort } from '@windlass/contract/container-settings'
import { outputsFileVariable } from '@windlass/contract/job-outputs'
import { configFileVariable } from '@windlass/contract/process-environment'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { type ContainerNetwork, joinStackNetwork, networkOf } from '../processes/container-network.ts'
import { mountOptions, publishOptions } from '../processes/container-options.ts'
import { commandRuntime } from '../processes/container-runtime.ts'
import { removeContainer } from '../processes/containers.ts'
import { forwardToLoopback } from '../processes/forward-ports.ts'
import { ownerRecordOf, prepareVolume } from '../processes/volume-owner.ts'
import { containerOf, recordVolumeMade, sharedDirectoryOf, volumeOf } from '../state/container-records.ts'
import type { Launch } from '../state/desired-set.ts'
import { outputsFileOf } from '../state/job-outputs.ts'
import type { EngineClient } from './launcher.ts'

type LaunchedContainer = NonNullable<Launch['container']>

export interface ContainerStart {
  readonly home: Home
  readonly launch: Launch
  readonly container: LaunchedContainer
  /** The variables with which the client finds its engine. */
  readonly inherited: Readonly<Record<string, string>>
}

/** The engine keeps its own copy of the output, by default without a limit. */
const logOptions = ['--log-driver', 'json-file', '--log-opt', 'max-size=10m']

/** Lets a container reach the ports that it calls. */
export async function connectContainer({ runtime, calls }: LaunchedContainer): Promise<ContainerNetwork> {
  const network = await networkOf(runtime, calls.length > 0)
  if (network.gateway !== undefined) forwardToLoopback(network.gateway, calls)
  return network
}

/**
 * Creates the container of a component, and returns the client that runs it in the foreground, so that this has its output and
 * exit code. `names` are those under which the other containers of the stack reach it.
 */
export async function containerProgram(
  start: ContainerStart,
  names: readonly string[],
  log: (event: string) => void,
): Promise<EngineClient> {
  const { home, launch, container, inherited } = start
  const { runtime, name, dataPath, command = [], mounts = [] } = container
  const { entry: image, arguments: words, environment, secretFiles, dataDirectory: directory } = launch
  const network = await connectContainer(container)
  const files = [environment[configFileVariable], ...Object.values(secretFiles)].filter((path) => path !== undefined)
  // The program may run as any user. No other user can enter the directories of these files.
  for (const file of files) chmodSync(file, 0o644)
  removeContainer(container)
  const user = container.user === undefined ? undefined : `${container.user}:${container.user}`
  const volume = volumeOf(directory) ?? container
  const hasVolume = !mounts.some(({ target }) => target === dataPath)
  const own = hasVolume
    ? `${volume.name}:${dataPath}${await prepareVolume({ container: volume, image, dataPath, user, directory })}`
    : undefined
  const named = await Promise.all(mounts.map((mount) => withVolume(home, mount, { image, user })))
  const variables = { PYTHONUNBUFFERED: '1', ...environment, [dataDirectoryVariable]: dataPath }
  // The values of secrets stay out of the list of processes.
  const isSecret = ([variable]: readonly [string, string]) =>
    launch.secretVariables !== undefined && !/^(PATH|HOME|DOCKER_.*|WINDLASS_.*)$/.test(variable)
  const outputs = environment[outputsFileVariable]
  const [entryPoint, ...firstWords] = command
  const settings = [
    ...['create', '--rm', '--name', name, ...network.options, ...logOptions, ...(own ? ['--volume', own] : [])],
    // `z` lets containers read the file under SELinux.
    ...files.flatMap((file) => ['--volume', `${file}:${file}:ro,z`]),
    ...mountOptions(named, directory),
    ...(outputs ? ['--volume', `${outputsFileOf(directory)}:${outputs}:z`] : []),
    ...publishOptions(publishedOf(launch, container)),
    ...Object.entries(variables).flatMap((variable) => [
      '--env',
      isSecret(variable) ? variable[0] : variable.join('='),
    ]),
    ...(user === undefined ? [] : ['--user', user]),
    ...(entryPoint === undefined ? [] : ['--entrypoint', entryPoint]),
    ...[image, ...firstWords, ...words],
  ]
  const env = { ...inherited, ...Object.fromEntries(Object.entries(variables).filter(isSecret)) }
  await commandRuntime(runtime, settings, { env })
  if (hasVolume) recordVolumeMade(directory)
  if (!(await joinStackNetwork(home, container, names))) log('cannot join the network of the stack')
  return { entry: runtime, arguments: ['start', '--attach', name] }
}

/** Each port is on loopback, where it is probed, unless it is on all addresses. */
function publishedOf(launch: Launch, { ports, opened = {} }: LaunchedContainer): PublishedPort[] {
  return Object.entries(ports).flatMap(([name, inside]) => {
    const { address = loopback, udp } = opened[name] ?? {}
    const addresses = address === '0.0.0.0' ? [address] : [...new Set([loopback, address])]
    const port = String(launch.ports[name])
    const protocols = udp ? ['tcp', 'udp'] : ['tcp']
    return addresses.flatMap((one) => protocols.map((protocol) => ({ address: one, port, inside, protocol })))
  })
}

const loopback = '127.0.0.1'

/** Gives a shared volume its name in the engine. It belongs to the user of the first container that may write to it. */
async function withVolume(home: Home, mount: Mount, as: { image: string; user: string | undefined }): Promise<Mount> {
  if (mount.kind !== 'volume') return mount
  const directory = sharedDirectoryOf(home, mount.name ?? '')
  const container = containerOf(directory)
  if (container && !mount.options.includes('ro') && !existsSync(ownerRecordOf(directory)))
    await prepareVolume({ ...as, container, dataPath: mount.target, directory })
  return { ...mount, name: container?.name }
}
