import { chmodSync, existsSync } from 'node:fs'
import type { Mount, PublishedPort } from '@windlass/interfaces/container-settings'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { joinStackNetwork } from '../processes/container-network.ts'
import { removeContainer } from '../processes/containers.ts'
import { ownerRecordOf, prepareVolume } from '../processes/volume-owner.ts'
import { containerOf, recordVolumeMade, sharedDirectoryOf, volumeOf } from '../state/container-records.ts'
import type { Launch } from '../state/desired-set.ts'
import { outputsFileOf } from '../state/job-outputs.ts'
import {
  type ContainerSpec,
  type ContainerStart,
  connectContainer,
  createContainer,
  type EngineClient,
  type LaunchedContainer,
  startClient,
} from './launcher.ts'

/** The engine keeps its own copy of the output, by default without a limit. */
const logOptions = ['--log-driver', 'json-file', '--log-opt', 'max-size=10m']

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
  const { dataPath, mounts = [] } = container
  const { entry: image, environment, dataDirectory: directory } = launch
  const network = await connectContainer(container)
  // The program may run as any user. No other user can enter the directories of these files.
  for (const file of filesOf(launch)) chmodSync(file, 0o644)
  removeContainer(container)
  const user = userOf(container)
  const mounted: Mount[] = []
  const hasVolume = !mounts.some(({ target }) => target === dataPath)
  if (hasVolume) {
    const volume = volumeOf(directory) ?? container
    const options = await prepareVolume({ container: volume, image, dataPath, user, directory })
    mounted.push({ kind: 'volume', name: volume.name, target: dataPath, options })
  }
  mounted.push(...(await Promise.all(mounts.map((mount) => withVolume(home, mount, { image, user })))))
  const outputs = environment[outputsFileVariable]
  if (outputs) mounted.push(fileMount(outputsFileOf(directory), outputs, []))
  const variables = Object.entries({ PYTHONUNBUFFERED: '1', ...environment, [dataDirectoryVariable]: dataPath })
  // The values of secrets stay out of the list of processes.
  const isSecret = ([variable]: readonly [string, string]) =>
    launch.secretVariables !== undefined && !/^(PATH|HOME|DOCKER_.*|WINDLASS_.*)$/.test(variable)
  const spec = componentSpec(launch, container, {
    name: container.name,
    directory,
    mounts: mounted,
    published: publishedOf(launch, container),
    shownVariables: Object.fromEntries(variables.filter((variable) => !isSecret(variable))),
    passedVariables: Object.fromEntries(variables.filter(isSecret)),
    options: ['--rm', ...network.options, ...logOptions],
  })
  await createContainer(spec, inherited)
  if (hasVolume) recordVolumeMade(directory)
  if (!(await joinStackNetwork(home, container, names))) log('cannot join the network of the stack')
  return startClient(container)
}

/** Describes the container of a component for the launcher: it adds the program, its user and its files to `settings`. */
export function componentSpec(
  launch: Launch,
  container: LaunchedContainer,
  settings: Omit<ContainerSpec, 'runtime' | 'image' | 'entrypoint' | 'arguments'>,
): ContainerSpec {
  const { runtime, command = [] } = container
  const user = userOf(container)
  return {
    ...settings,
    runtime,
    image: launch.entry,
    entrypoint: command.length > 0 ? command : undefined,
    arguments: launch.arguments,
    mounts: [...settings.mounts, ...filesOf(launch).map((file) => fileMount(file, file, ['ro']))],
    options: [...settings.options, ...(user === undefined ? [] : ['--user', user])],
  }
}

function userOf({ user }: LaunchedContainer): string | undefined {
  return user === undefined ? undefined : `${user}:${user}`
}

/** Lists the files with the configuration and the secrets of a program. They have the same paths in its container. */
function filesOf({ environment, secretFiles }: Launch): string[] {
  return [environment[configFileVariable], ...Object.values(secretFiles)].filter((path) => path !== undefined)
}

function fileMount(source: string, target: string, options: readonly string[]): Mount {
  // `z` lets containers read the file under SELinux.
  return { kind: 'path', source, target, options: [...options, 'z'], isCreated: false }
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
