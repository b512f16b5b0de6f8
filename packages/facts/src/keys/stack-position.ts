import { z } from 'zod'
import { textOf } from '../ask/answer-values.ts'
import { askerOf } from '../ask/described-request.ts'
import type { AskedNode } from '../ask/node-report.ts'

/** How the nodes of a stack relate to the rest of their CometBFT network. A flag is false if no node confirms it. */
export interface StackPosition {
  /** Whether the other validators have over two thirds of the voting power, so that they make blocks without the stack. */
  readonly isDispensable: boolean
  /** Whether the nodes have no peer except each other. */
  readonly isCutOff: boolean
}

const validatorSchema = z.object({ address: z.string(), voting_power: z.coerce.number() })

/** Asks nodes for their peers and the validator set. The keys of these nodes count as the stack's, besides `stackKeys`. */
export async function askStackPosition(
  nodes: readonly AskedNode[],
  stackKeys: readonly string[],
): Promise<StackPosition> {
  const views = await Promise.all(nodes.map(askView))
  const keys = [...stackKeys, ...views.flatMap(({ key }) => key ?? [])]
  const ids = views.map(({ id }) => id)
  const validators = views.find((view) => view.validators.length > 0)?.validators ?? []
  const powerOf = (some: typeof validators) => some.reduce((sum, { voting_power }) => sum + voting_power, 0)
  return {
    isDispensable: 3 * powerOf(validators.filter(({ address }) => keys.includes(address))) < powerOf(validators),
    isCutOff: views.every(({ peers }) => peers?.every((peer) => ids.includes(peer))),
  }
}

async function askView(node: AskedNode) {
  const ask = askerOf(node)
  const read = async (get: string, path: string) => {
    const response = await ask({ get })
    return response.state === 'silent' ? [] : response.values(path)
  }
  const [[id], [key], [peerCount], peers, validators] = await Promise.all([
    read('/status', 'result.node_info.id'),
    read('/status', 'result.validator_info.address'),
    read('/net_info', 'result.n_peers'),
    read('/net_info', 'result.peers.*.node_info.id'),
    // The set is sorted by power, so its first page has nearly all of it.
    read('/validators?per_page=100', 'result.validators.*'),
  ])
  return {
    id: textOf(id),
    key: textOf(key),
    peers: Number(peerCount) === peers.length ? peers.map(String) : undefined,
    validators: validators.flatMap((validator) => validatorSchema.safeParse(validator).data ?? []),
  }
}
