import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'

export interface NamedNode {
  readonly name: string
  readonly ordinal: number
}

export function externalNodes({ external = [] }: ChainGateSpec): readonly NamedNode[] {
  return external.map(({ name }, ordinal) => ({ name, ordinal }))
}

/** Whether the quorum of a chain is a share of its voting power, instead of a number of nodes. */
export function countsPower({ custom }: ChainGateSpec): boolean {
  return custom?.requests.power !== undefined && custom.quorum !== 'none'
}
