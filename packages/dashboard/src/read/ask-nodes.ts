import { externalNodes } from '@windlass/facts/chain-spec'
import { systemClock } from '@windlass/facts/clock'
import { blockCall } from '@windlass/facts/evm-blocks'
import { callReplica, callRpc, jsonBody } from '@windlass/facts/replica-call'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import { type ReplicaPlace, replicaPlaces } from './replica-places.ts'

/** A node of a chain, as it can be asked. */
export interface NodePlace extends ReplicaPlace {
  readonly spec: ChainGateSpec
}

/** All nodes of the chains of a release, by chain. */
export async function findNodes(
  target: Target,
  release: Release | undefined,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, { readonly spec: ChainGateSpec; readonly nodes: readonly NodePlace[] }>> {
  const chains = (release?.rendered.workloads ?? []).flatMap((workload) => {
    const spec = workload.gates.find((gate) => gate.kind === 'chain')
    return spec ? [{ workload, spec }] : []
  })
  if (chains.length === 0) return new Map()
  const observation = await target.observe({ isQuick: true, signal })
  return new Map(
    chains.map(({ workload, spec }) => {
      const { component } = workload
      const places = spec.external ? externalNodes(spec) : replicaPlaces(workload, observation)
      return [component, { spec, nodes: places.map((place) => ({ ...place, component, spec })) }]
    }),
  )
}

/** The options of a call to the JSON-RPC port of a node. */
function rpcPortOf(target: Target, { component, ordinal, spec }: NodePlace, signal: AbortSignal) {
  return { target, clock: systemClock, signal, component, ordinal, spec, port: spec.rpcPort }
}

export type Call = readonly [method: string, ...params: unknown[]]

/** Asks one node several things at once. The answer to a call that it refuses is `undefined`; all are if it is silent. */
export type Ask = (...calls: readonly Call[]) => Promise<readonly unknown[]>

export function askerOf(target: Target, node: NodePlace, signal: AbortSignal): Ask {
  return async (...asked) => {
    const calls = asked.map(([method, ...params]) => ({ method, params }))
    const answers = await callRpc({ ...rpcPortOf(target, node, signal), calls })
    return answers.state === 'answered' ? answers.results : []
  }
}

const refusalSchema = z.object({
  error: z.object({ message: z.string(), data: z.string().optional().catch(undefined) }),
})

/** Asks one node for the error with which it refuses a call; `undefined` if it does not, or is silent. */
export type AskRefusal = (call: Call) => Promise<z.output<typeof refusalSchema>['error'] | undefined>

export function refusalAskerOf(target: Target, node: NodePlace, signal: AbortSignal): AskRefusal {
  return async ([method, ...params]) => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const request = { method: 'POST', path: '/', headers: { 'content-type': 'application/json' }, body } as const
    const answer = await callReplica({ ...rpcPortOf(target, node, signal), request })
    return answer.state === 'answered' ? refusalSchema.safeParse(jsonBody(answer.reply)).data?.error : undefined
  }
}

/** The calls for so many blocks from a height down, with their whole transactions or only with their hashes. */
export function blocksFrom(top: number, count: number, isWhole: boolean): readonly Call[] {
  return Array.from({ length: count }, (_, below) => {
    const { method, params } = blockCall(top - below, isWhole)
    return [method, ...params]
  })
}
