import { userInfo } from 'node:os'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { digestOf } from '@windlass/target/canonical-json'
import type { Home } from '../files/home.ts'
import { askRuntime, askRuntimeLater, type ContainerRuntime, commandRuntime } from './container-runtime.ts'
import type { Container } from './containers.ts'

/** The options of a container's network, and the address on which this machine has to forward its loopback ports, if any. */
export interface ContainerNetwork {
  readonly options: readonly string[]
  readonly gateway?: string
}

const toHost = (address: string) => ['--add-host', `host.docker.internal:${address}`]
/** An address that is used nowhere else, as Podman itself takes one for this machine. */
const pastaHost = '169.254.1.3'

/**
 * The network in which this machine is `host.docker.internal`. Other systems than Linux, Docker Desktop and Podman without root
 * lead that name to loopback themselves.
 */
export async function networkOf(runtime: ContainerRuntime, callsHost: boolean): Promise<ContainerNetwork> {
  if (process.platform !== 'linux') return { options: [] }
  const info = (template: string) => askRuntimeLater(runtime, ['info', '--format', template])
  if (runtime === 'podman' && userInfo().uid !== 0) {
    // Only a container that is in no other network reaches loopback.
    if (!callsHost) return { options: ['--network', 'bridge'] }
    // Podman 5 may lack slirp4netns, and Podman 6 has dropped it.
    return (await info('{{.Host.Slirp4NetNS.Executable}}'))
      ? { options: ['--network', 'slirp4netns:allow_host_loopback=true', ...toHost('10.0.2.2')] }
      : { options: ['--network', `pasta:--map-host-loopback,${pastaHost}`, ...toHost(pastaHost)] }
  }
  if (runtime === 'docker' && (await info('{{.OperatingSystem}}')) === 'Docker Desktop') return { options: [] }
  const inspect = (network: string, template: string) =>
    askRuntimeLater(runtime, ['network', 'inspect', network, '--format', template])
  const gateway =
    runtime === 'docker'
      ? gatewayIn(await inspect('bridge', '{{range .IPAM.Config}}{{.Gateway}} {{.Subnet}} {{end}}'))
      : await inspect('podman', '{{range .Subnets}}{{.Gateway}}{{end}}')
  return gateway ? { options: toHost(gateway), gateway } : { options: [] }
}

/** Until its first restart, Docker names only the subnet of its bridge. The gateway is the first address in that. */
function gatewayIn(addresses = ''): string | undefined {
  const [, start, last, prefix] = /(\d+\.\d+\.\d+\.)(\d+)(\/)?/.exec(addresses) ?? []
  return start && `${start}${Number(last) + (prefix ? 1 : 0)}`
}

/** Throws `LOCAL_NO_CONTAINERS` if a container cannot call programs of this machine: rootless Docker has its bridge elsewhere. */
export function refuseUnreachableHost(runtime: ContainerRuntime, component: string): void {
  if (runtime !== 'docker' || !askRuntime(runtime, ['info', '--format', '{{.SecurityOptions}}'])?.includes('rootless'))
    return
  throw new CodedError(
    'LOCAL_NO_CONTAINERS',
    `${component} calls other components, but containers of rootless Docker cannot reach the ports of this machine.`,
    { hint: 'Use Docker with root, or Podman, which needs none. Windlass takes Podman if `docker ps` fails.' },
  )
}

const ensuring = new Map<string, Promise<void>>()

/** Creates a network or a volume unless it exists, or has no `creation`. Docker would make two networks of one name. */
export function ensureInEngine(
  runtime: ContainerRuntime,
  kind: 'network' | 'volume',
  name: string,
  creation: readonly string[] | undefined,
): Promise<void> {
  const key = `${runtime} ${kind} ${name}`
  const ensure = async () => {
    if ((await askRuntimeLater(runtime, [kind, 'inspect', name])) !== undefined) return
    // The engine would replace a missing external volume by an empty one.
    await commandRuntime(runtime, creation ? [kind, 'create', ...creation, name] : [kind, 'inspect', name])
  }
  const running = ensuring.get(key) ?? ensure().finally(() => ensuring.delete(key))
  ensuring.set(key, running)
  return running
}

export const stackNetworkOf = (home: Home) => `windlass-${digestOf(home.root).slice(0, 8)}`

/**
 * Adds a container to the network in which the others of its stack know it by `names`, also while it runs. It stays in the
 * default network, through which it reaches this machine. Returns whether that worked.
 */
export async function joinStackNetwork(
  home: Home,
  { runtime, name }: Container,
  names: readonly string[],
): Promise<boolean> {
  const network = stackNetworkOf(home)
  const aliases = names.flatMap((alias) => ['--alias', alias])
  await ensureInEngine(runtime, 'network', network, []).catch(mayFail())
  return (await askRuntimeLater(runtime, ['network', 'connect', ...aliases, network, name])) !== undefined
}

export function removeStackNetwork(home: Home, runtime: ContainerRuntime): void {
  askRuntime(runtime, ['network', 'rm', stackNetworkOf(home)])
}
