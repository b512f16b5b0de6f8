import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import type { JoinedNetwork, Mount, PublishedPort } from '@windlass/interfaces/container-settings'
import type { Home } from '../files/home.ts'
import { type ContainerNetwork, networkOf } from '../processes/container-network.ts'
import { askRuntimeLater, type ContainerRuntime, commandRuntime } from '../processes/container-runtime.ts'
import type { Launch } from '../state/desired-set.ts'

/** A command of the engine's client that runs a container in the foreground, and so has its output and its exit code. */
export interface EngineClient {
  readonly entry: ContainerRuntime
  readonly arguments: string[]
  /** The client passes these variables on to the container. */
  readonly variables?: Readonly<Record<string, string>>
}

export type LaunchedContainer = NonNullable<Launch['container']>

export interface ContainerStart {
  readonly home: Home
  readonly launch: Launch
  readonly container: LaunchedContainer
  /** The variables with which the client finds its engine. */
  readonly inherited: Readonly<Record<string, string>>
}

/** Lets a container reach the ports that it calls. */
export async function connectContainer({ runtime, calls }: LaunchedContainer): Promise<ContainerNetwork> {
  const network = await networkOf(runtime, calls.length > 0)
  if (network.gateway !== undefined) forwardToLoopback(network.gateway, calls)
  return network
}

/** The settings of a container, from a component or from a compose service. */
export interface ContainerSpec {
  readonly runtime: ContainerRuntime
  readonly name: string
  readonly image: string
  /** Replaces the entry point of the image. An empty list removes it. */
  readonly entrypoint: readonly string[] | undefined
  readonly arguments: readonly string[]
  /** The volumes among them have the names that the engine knows. */
  readonly mounts: readonly Mount[]
  /** Mounted texts are written below this directory. */
  readonly directory: string
  readonly published?: readonly PublishedPort[]
  readonly networks?: readonly JoinedNetwork[]
  /** These variables are given as arguments, so the list of processes shows their values. */
  readonly shownVariables?: Readonly<Record<string, string>>
  /** The client gets these variables in its environment, and passes them on. */
  readonly passedVariables?: Readonly<Record<string, string>>
  readonly options: readonly string[]
}

/** Creates a container in all of its networks, but does not start it. Throws `LOCAL_PROGRAM_FAILED`. */
export async function createContainer(spec: ContainerSpec, inherited: ContainerStart['inherited']): Promise<void> {
  const { runtime, name, networks = [], passedVariables } = spec
  const atOnce = (await joinsAllAtOnce(spec)) ? networks : networks.slice(0, 1)
  const words = ['create', ...engineArguments({ ...spec, networks: atOnce })]
  await commandRuntime(runtime, words, { env: { ...inherited, ...passedVariables } })
  for (const network of networks.slice(atOnce.length))
    await commandRuntime(runtime, ['network', 'connect', ...endpointOptions(network, '--alias'), network.name, name])
}

/** Returns the client that starts an existing container. */
export function startClient({ runtime, name }: Pick<ContainerSpec, 'runtime' | 'name'>): EngineClient {
  return { entry: runtime, arguments: ['start', '--attach', name] }
}

/** Returns the client that creates and starts a container, or `undefined` if one command cannot do both. */
export async function runClient(spec: ContainerSpec): Promise<EngineClient | undefined> {
  if (!(await joinsAllAtOnce(spec))) return undefined
  return { entry: spec.runtime, arguments: ['run', ...engineArguments(spec)], variables: spec.passedVariables ?? {} }
}

/** Returns the arguments of the engine's `create` or `run`, and writes the files of mounted texts. */
function engineArguments(spec: ContainerSpec): string[] {
  const { name, image, entrypoint, published = [], networks = [], shownVariables = {}, passedVariables = {} } = spec
  const [first, ...later] = networks
  const [program = '', ...firstWords] = entrypoint ?? []
  return [
    ...['--name', name],
    ...Object.entries(shownVariables).flatMap((variable) => ['--env', variable.join('=')]),
    ...Object.keys(passedVariables).flatMap((key) => ['--env', key]),
    ...(first ? ['--network', first.name, ...endpointOptions(first, '--network-alias')] : []),
    ...later.flatMap((network) => ['--network', networkRequest(network)]),
    ...publishOptions(published),
    ...mountOptions(spec.mounts, spec.directory),
    ...spec.options,
    ...(entrypoint ? ['--entrypoint', program] : []),
    ...[image, ...firstWords, ...spec.arguments],
  ]
}

function endpointOptions({ aliases, address, address6 }: JoinedNetwork, aliasOption: string): string[] {
  return [
    ...aliases.flatMap((alias) => [aliasOption, alias]),
    ...(address === undefined ? [] : ['--ip', address]),
    ...(address6 === undefined ? [] : ['--ip6', address6]),
  ]
}

/** Docker starts a container in several networks from version 25 on. */
async function joinsAllAtOnce({ runtime, networks = [] }: ContainerSpec): Promise<boolean> {
  if (networks.length < 2) return true
  if (runtime !== 'docker') return false
  const versions = await askRuntimeLater(runtime, ['version', '--format', '{{.Client.Version}} {{.Server.Version}}'])
  return versions !== undefined && !versions.split(' ').some((version) => Number.parseInt(version, 10) < 25)
}

function networkRequest({ name, aliases, address, address6 }: JoinedNetwork): string {
  const addresses = [...(address ? [`ip=${address}`] : []), ...(address6 ? [`ip6=${address6}`] : [])]
  return [`name=${name}`, ...aliases.map((alias) => `alias=${alias}`), ...addresses].join(',')
}

function publishOptions(published: readonly PublishedPort[]): string[] {
  return published.flatMap(({ address, port = '', inside, protocol }) => {
    const host =
      address === undefined ? [port].filter(Boolean) : [address.includes(':') ? `[${address}]` : address, port]
    return ['--publish', `${[...host, inside].join(':')}${protocol === 'tcp' ? '' : `/${protocol}`}`]
  })
}

/** The options for mounts whose volumes have their names. Writes texts to files below the `directory` of the replica. */
function mountOptions(mounts: readonly Mount[], directory: string): string[] {
  return mounts.flatMap((mount) => {
    // `z` lets containers read the file under SELinux.
    if (mount.kind === 'text') return ['--volume', `${fileWith(mount, directory)}:${mount.target}:ro,z`]
    const source = mount.kind === 'volume' ? mount.name : mount.source
    // Without a mode, Docker relabels a volume at the path that it had at first, which fails once its data root has moved.
    return ['--volume', `${source}:${mount.target}:${mount.options.join(',') || 'rw'}`]
  })
}

/** The program may run as any user. No other user can enter the directory. */
function fileWith({ text, mode = 0o555 }: Extract<Mount, { readonly kind: 'text' }>, directory: string): string {
  const path = join(directory, 'mounted', createHash('sha256').update(`${mode} ${text}`).digest('hex'))
  mkdirSync(join(directory, 'mounted'), { recursive: true, mode: 0o700 })
  if (existsSync(path)) chmodSync(path, 0o600)
  writeFileSync(path, text, { flush: true })
  chmodSync(path, mode | 0o444)
  return path
}

const servers = new Map<string, Server>()
/** The bridge of Podman has its address only while a container runs. */
const retryMs = 500

/** Lets containers reach ports of 127.0.0.1 under the address that this machine has in their network. */
function forwardToLoopback(address: string, ports: readonly number[]): void {
  for (const port of ports) {
    const key = `${address}:${port}`
    if (servers.has(key)) continue
    const server = createServer((incoming) => {
      const outgoing = connect(port, '127.0.0.1')
      incoming.pipe(outgoing).pipe(incoming)
      incoming.on('error', () => outgoing.destroy())
      outgoing.on('error', () => incoming.destroy())
    })
    servers.set(key, server)
    // If a program listens on all addresses of the machine, there is nothing to forward.
    server.on('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'EADDRNOTAVAIL') setTimeout(() => server.listen(port, address), retryMs)
    })
    server.listen(port, address)
  }
}
