import { askRuntime, askRuntimeLater, type ContainerRuntime } from '../processes/container-runtime.ts'
import type { EngineContainer } from './engine-containers.ts'

/*
 * `docker compose start` and `up` would run a kept container beside its successor. Docker has no switch against that, so the
 * container gets a setting with which it cannot start. Podman allows neither of these settings.
 *
 * - It is connected to a network that is then deleted. Docker names that network in its error.
 * - If it has no network of its own, or Docker has no addresses left for another, it gets a CPU limit that the kernel refuses.
 *   The former limit can be computed from it.
 */

const blockingNetworkOf = (id: string) => `windlass-runs-this-service-${id.slice(0, 12)}`

/** The kernel takes a quota from 1 ms, which is 0.01 CPUs, up to 2^44 µs. */
const addedQuotaUs = 2 ** 50
const leastCpus = 0.01
const cpusDivisor = 10_000

export async function blockStart(runtime: ContainerRuntime, id: string): Promise<void> {
  if (runtime !== 'docker') return
  const { hasOwnNetwork, cpus, quotaUs } = settingsOf(id)
  const network = blockingNetworkOf(id)
  const ask = (...words: readonly string[]) => askRuntimeLater(runtime, words)
  if (hasOwnNetwork) {
    await ask('network', 'create', '--internal', network)
    const connected = await ask('network', 'connect', network, id)
    const removed = await ask('network', 'rm', network)
    if (connected !== undefined && removed !== undefined) return
  }
  if (cpus >= leastCpus) await ask('update', `--cpus=${(cpus / cpusDivisor).toFixed(9)}`, id)
  else if (cpus === 0 && quotaUs < addedQuotaUs) await ask('update', `--cpu-quota=${quotaUs + addedQuotaUs}`, id)
}

/** Whether {@link blockStart} has taken effect. Rootless Docker may refuse or ignore a CPU limit. */
export function isStartBlocked(runtime: ContainerRuntime, { Id, NetworkSettings }: EngineContainer): boolean {
  if (runtime !== 'docker') return false
  const network = blockingNetworkOf(Id)
  const isConnected = Object.hasOwn(NetworkSettings?.Networks ?? {}, network)
  if (isConnected && askRuntime(runtime, ['network', 'inspect', network]) === undefined) return true
  const { cpus, quotaUs } = settingsOf(Id)
  return (cpus > 0 && cpus < leastCpus) || quotaUs >= addedQuotaUs
}

/** Lets a kept container start again. */
export function allowStart(runtime: ContainerRuntime, id: string): void {
  if (runtime !== 'docker') return
  const { cpus, quotaUs } = settingsOf(id)
  askRuntime(runtime, ['network', 'disconnect', '--force', blockingNetworkOf(id), id])
  if (cpus > 0 && cpus < leastCpus) askRuntime(runtime, ['update', `--cpus=${(cpus * cpusDivisor).toFixed(9)}`, id])
  // A quota of -1 means none.
  if (quotaUs >= addedQuotaUs) askRuntime(runtime, ['update', `--cpu-quota=${quotaUs - addedQuotaUs || -1}`, id])
}

function settingsOf(id: string) {
  const text = askRuntime('docker', ['inspect', '--format={{json .HostConfig}}', id]) ?? '{}'
  const { NetworkMode = '', NanoCpus = 0, CpuQuota = 0 } = JSON.parse(text)
  return {
    hasOwnNetwork: !/^(host|none|container:.*)$/.test(NetworkMode),
    cpus: NanoCpus / 1e9,
    quotaUs: Math.max(CpuQuota, 0),
  }
}
