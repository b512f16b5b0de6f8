import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { NodeContext } from '../ask/replica-call.ts'

/** Nodes that are only addresses, with the means to ask them. */
export interface ExternalChain extends NodeContext {
  readonly component: string
  readonly spec: ChainGateSpec
}
