import { chmodSync, existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Mount, PublishedPort } from '@windlass/interfaces/container-settings'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { joinStackNetwork } from '../processes/container-network.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { type Container, removeContainer } from '../processes/containers.ts'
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

/** A large volume takes long to change its owner. */
const chownMs = 3_600_000

const ownerRecordOf = (directory: string) => join(directory, 'volume-owner')

/**
 * Makes the volume of a container writable for the user that it runs as: Docker gives a new volume to root, and an existing one
 * may belong to the user of an earlier release. Returns the options to add to its mount.
 */
async function prepareVolume(options: {
  readonly container: Container
  readonly image: string
  readonly dataPath: string
  /** Replaces the user of the image. */
  readonly user: string | undefined
  /** The owner is recorded in this directory. */
  readonly directory: string
}): Promise<string[]> {
  const { container, image, dataPath, directory } = options
  const { runtime, name } = container
  const user =
    options.user ?? (await askRuntimeLater(runtime, ['image', 'inspect', '--format', '{{.Config.User}}', image]))
  const record = ownerRecordOf(directory)
  const isRoot = /^(0|root)?(:|$)/.test(user ?? '')
  if (readFileIfPresent(record) === user || (isRoot && !existsSync(record))) return []
  const mount = ['--volume', `${name}:${dataPath}`]
  const chown = ['run', '--rm', '--network', 'none', '--user', '0', '--entrypoint', 'chown', ...mount, image]
  const isOwned =
    isRoot ||
    (await askRuntimeLater(runtime, [...chown, '-Rh', user ?? '', dataPath], { extraMs: chownMs })) !== undefined
  // An image without `chown`. Podman does it while it mounts.
  if (!isOwned && runtime === 'podman') return ['U']
  if (!isOwned) {
    // Docker itself sets the owner of a directory that is copied over the volume.
    const [uid = 0, gid = uid] = (user ?? '').split(':').map((id) => Number(id) || 0)
    await askRuntimeLater(runtime, ['create', '--name', name, '--entrypoint', 'none', ...mount, image])
    await askRuntimeLater(runtime, ['cp', '-', `${name}:${dirname(dataPath)}`], {
      input: directoryArchive(basename(dataPath), uid, gid),
    })
    await askRuntimeLater(runtime, ['rm', '--force', name])
  }
  writeFileAtomic(record, user ?? '', { durable: true })
  return []
}

/** A tar archive with one empty directory that every user may write to. */
function directoryArchive(name: string, uid: number, gid: number): Buffer {
  const archive = Buffer.alloc(3 * 512)
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, '0')
  const fields = [
    [0, `${name}/`],
    [100, octal(0o777, 7)],
    [108, octal(uid, 7)],
    [116, octal(gid, 7)],
    [124, octal(0, 11)],
    [136, octal(0, 11)],
    // The checksum counts as blanks while it is computed. 5 is the type of a directory.
    [148, '        5'],
  ] as const
  for (const [offset, text] of fields) archive.write(text, offset)
  const checksum = archive.reduce((sum, byte) => sum + byte, 0)
  archive.write(`${octal(checksum, 6)}\0`, 148)
  return archive
}
