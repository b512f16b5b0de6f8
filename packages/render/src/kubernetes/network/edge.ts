import { originalNameOf } from '@windlass/stack/former-name'
import { namespaceComponent } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import type { Companion } from '../../object/context.ts'
import { chartPodLabels, objectNameOf, selectorOf } from '../../object/context.ts'

type Labels = Readonly<Record<string, string>>

/** Pods in the stack's namespace, created by the stack or on its behalf. A network policy guards them. */
export interface OwnPods {
  readonly kind: 'own'
  /** Component that owns the policy. */
  readonly component: string
  /**
   * Name of the policy: the object name of the component, with a suffix if the policy is for other pods than the
   * component's own.
   */
  readonly policy: string
  /** Selects the pods; if empty, all pods of the namespace. */
  readonly labels: Labels
}

/** Pods that are not part of the stack. */
export interface ForeignPods {
  readonly kind: 'foreign'
  /** Description for readers. */
  readonly title: string
  /** If undefined, every namespace. */
  readonly namespace?: string
  /** Selects the pods; if empty, all pods of the namespace. */
  readonly labels: Labels
}

/** Addresses that are not known to belong to pods. */
export interface AddressBlock {
  readonly kind: 'addresses'
  readonly cidr: string
  /** Blocks within `cidr` that are excluded. */
  readonly except: readonly string[]
}

/** Any caller, at any address. */
interface Anyone {
  readonly kind: 'anyone'
}

export type Caller = OwnPods | ForeignPods | AddressBlock | Anyone
export type Callee = OwnPods | ForeignPods | AddressBlock

export interface EdgePort {
  /** Port of the called pod, not of its Service: policies are enforced behind Services. */
  readonly port: number
  readonly protocol: 'TCP' | 'UDP'
}

/** An allowed connection. Each party that belongs to the stack gets a policy that allows it. */
export interface Edge {
  readonly from: Caller
  readonly to: Callee
  readonly ports: readonly EdgePort[]
  /** The reason, for reviewers. */
  readonly why: string
}

/** Every IPv4 address, as a CIDR block. */
export const everyAddress = '0.0.0.0/0'

/** The pods of a component. Charts label their pods differently. */
export function podsOf(stack: Stack, name: string): OwnPods {
  const component = stack.components[name]
  const policy = objectNameOf(stack, name)
  const labels = component?.kind === 'chart' ? chartPodLabels(stack, name) : selectorOf(stack, name)
  return { kind: 'own', component: name, policy, labels }
}

/** The companion pods of a component: they serve it without being its replicas. */
export function companionPodsOf(stack: Stack, name: string, companion: Companion): OwnPods {
  const companionName = `${originalNameOf(stack, name)}-${companion}`
  return {
    kind: 'own',
    component: name,
    policy: objectNameOf(stack, companionName),
    labels: selectorOf(stack, companionName),
  }
}

/** Every pod of the namespace, guarded by a policy named after its `purpose`. */
export function everyPodOf(stack: Stack, purpose: string): OwnPods {
  return { kind: 'own', component: namespaceComponent, policy: `${stack.name}-${purpose}`, labels: {} }
}

export function tcp(...ports: readonly number[]): readonly EdgePort[] {
  return ports.map((port) => ({ port, protocol: 'TCP' }))
}
