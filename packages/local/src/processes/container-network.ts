import { userInfo } from 'node:os'
import { CodedError } from '@windlass/errors/coded-error'
import { askRuntime, askRuntimeLater, type ContainerRuntime } from './container-runtime.ts'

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
export async function networkOf(runtime: ContainerRuntime): Promise<ContainerNetwork> {
  if (process.platform !== 'linux') return { options: [] }
  const info = (template: string) => askRuntimeLater(runtime, ['info', '--format', template])
  if (runtime === 'podman' && userInfo().uid !== 0) {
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
