import type { ComponentContext, ComponentObjects } from '../../object/context.ts'
import { stickiness } from '../ingress/sticky-cookie.ts'
import { clusterService, loadBalancer } from '../objects/services.ts'

/** The Services of a chain for JSON-RPC, WebSocket and metrics. Unlike peers, these callers must get every answer. */
export function callerServices(context: ComponentContext<'chain'>): ComponentObjects['objects'] {
  const { stack, name, component: chain } = context
  const fronts = (['rpc', 'ws'] as const).map((port) =>
    chain.loadBalancers[port]
      ? loadBalancer(context, port, 'uninterrupted')
      : clusterService(context, [port], stickiness(stack, name)),
  )
  return [...fronts, clusterService(context, ['metrics'])]
}
