import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import { objectNameOf } from './context.ts'
import { clientPortOf, portsOf, sentinelReplicas } from './ports.ts'

/** A Service in the stack's namespace, and the port it answers on. */
export interface ServicePort {
  readonly name: string
  readonly port: number
}

/**
 * The Service through which callers reach one port of a component, by the name of the port.
 *
 * The Service of a replicated cache leads to its master, and its Sentinels have a Service of their own.
 * Throws `RENDER_NO_SERVICE` if the component has no such port.
 */
export function serviceOf(stack: Stack, componentName: string, portName: string): ServicePort {
  const component = stack.components[componentName]
  const ports = component === undefined ? [] : portsOf(component)
  const index = ports.findIndex(({ name }) => name === portName)
  const port = ports[index]?.port
  if (component === undefined || port === undefined) throw withoutService(componentName, portName)
  const base = servicePrefixOf(stack, componentName)
  switch (component.kind) {
    case 'chain':
      return { name: `${base}-${portName}`, port: portName === 'p2p' ? component.loadBalancers.publicP2pPort : port }
    case 'detector':
    case 'service': {
      const isFront = index === 0
      return { name: component.front.name ?? base, port: isFront ? (component.front.port ?? port) : port }
    }
    case 'cache':
      if (portName === 'master') return { name: base, port: component.ports.redis }
      if (portName === 'redis' && component.replicas < sentinelReplicas) return { name: base, port }
      return { name: portName === 'sentinel' ? `${base}-sentinel` : headlessServiceOf(stack, componentName), port }
    case 'broker':
      return { name: portName === 'controller' ? headlessServiceOf(stack, componentName) : base, port }
    default:
      return { name: base, port }
  }
}

/** The Service in front of a component, on its first port for clients. */
export function clientServiceOf(stack: Stack, componentName: string): ServicePort {
  const component = stack.components[componentName]
  return serviceOf(stack, componentName, (component && clientPortOf(component)?.name) ?? 'any')
}

/**
 * The headless Service of a component, which gives each replica its own DNS name: `<pod>.<headless>.<namespace>.svc`.
 */
export function headlessServiceOf(stack: Stack, componentName: string): string {
  return `${servicePrefixOf(stack, componentName)}-headless`
}

function servicePrefixOf(stack: Stack, componentName: string): string {
  const component = stack.components[componentName]
  const prefix = component?.kind === 'chain' || component?.kind === 'cache' ? component.servicePrefix : undefined
  return prefix ?? objectNameOf(stack, componentName)
}

function withoutService(component: string, port: string): CodedError {
  return new CodedError('RENDER_NO_SERVICE', `\`${component}\` has no port \`${port}\` for a Service.`, {
    hint: 'Use a port that the component has; `windlass check` finds such mistakes.',
    details: { component, port },
  })
}
