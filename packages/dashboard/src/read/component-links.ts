import type { ReplicaStatus } from '@windlass/rollout/status'
import { routedAddresses } from '@windlass/stack/routed-addresses'
import type { Stack } from '@windlass/stack/stack'

/** Ports of these names speak HTTP to people. */
const webPort = /^(http|web|ui|api)$/

/** Lists the addresses at which a browser reaches a component: its routes, or else the ports of its first replica. */
export function linksOf(
  name: string,
  stack: Pick<Stack, 'components' | 'target'>,
  replicas: readonly ReplicaStatus[],
): readonly string[] {
  const routed = replicas[0]?.urls ?? routedAddresses(name, stack)
  if (routed.length > 0 || stack.components[name]?.kind === 'detector') return routed
  return Object.entries(replicas[0]?.addresses ?? {}).flatMap(([port, at]) =>
    webPort.test(port) ? `http://${at}/` : [],
  )
}
