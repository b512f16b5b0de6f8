import type { ObservedChain } from '@windlass/facts/ask-chains'
import { type AnsweringNode, answeringNodes, isOutvoted } from '@windlass/facts/chain-facts'
import { whyNotJoined } from '@windlass/facts/outside-peers'
import { callRpc } from '@windlass/facts/replica-call'
import { isBlockOverdue } from '@windlass/facts/voting-power'
import {
  blocksInWords,
  copyNames,
  formerBlocksInWords,
  ledgerDirectory,
  reportedHeadFile,
} from '@windlass/interfaces/block-removal'
import { type ForkChanges, firstContradictedHeight, ownForkChanges } from '@windlass/stack/fork-changes'
import type { Stack } from '@windlass/stack/stack'
import { z } from 'zod'
import { lastDeployed, readHistory } from '../../records/history.ts'
import { flagOf } from '../../store/consent.ts'
import type { TargetContext } from '../../store/target-context.ts'
import type { ReleaseFacts } from './release-facts.ts'

/* What a changed fork or transition does to the blocks of Windlass's own node. */

const consent = flagOf('consensus-risk')
const copy = `a copy as ${copyNames.rewind} in its data directory`

/** Returns the first height that no member has reached, if the chain has halted, so that it stays free during a rollout. */
export function heightAfterHalt(chain: ObservedChain): number | undefined {
  const statuses = answeringNodes(chain.facts).map(({ status }) => status)
  if (!isBlockOverdue(chain) || isOutvoted(chain.facts)) return undefined
  return Math.max(...statuses.flatMap(({ height, peers }) => [height, ...peers.map((peer) => peer.height ?? 0)])) + 1
}

/** Finds the first block of a running chain that the changes contradict. */
export async function firstContradicted(context: TargetContext, chain: ObservedChain, changes: ForkChanges) {
  const [node] = answeringNodes(chain.facts).toSorted((a, b) => b.status.height - a.status.height)
  if (node === undefined) return undefined
  const head = { number: BigInt(node.status.height), timestamp: BigInt(node.status.headTimestampSeconds ?? 0) }
  return firstContradictedHeight(changes, head, (height) => timestampAt(context, { chain, node }, height))
}

const blockSchema = z.object({ timestamp: z.string().regex(/^0x[0-9a-f]+$/) })

/** A block that cannot be read counts as a late one, so that no loss is understated. */
async function timestampAt(
  context: TargetContext,
  { chain: { component, spec }, node }: { readonly chain: ObservedChain; readonly node: AnsweringNode },
  height: bigint,
): Promise<bigint> {
  const calls = [{ method: 'eth_getBlockByNumber', params: [`0x${height.toString(16)}`, false] }]
  const answer = await callRpc({ ...context, component, ordinal: node.ordinal, port: spec.rpcPort, calls })
  const block = answer.state === 'answered' ? blockSchema.safeParse(answer.results[0]).data : undefined
  return BigInt(block?.timestamp ?? node.status.headTimestampSeconds ?? 0)
}

/** Says which blocks a node would take back from `from` on, if it keeps a copy that was made under the wanted genesis. */
export async function describeReturn(
  {
    changeContext,
    releases: known,
    stack,
  }: Pick<ReleaseFacts, 'changeContext' | 'releases'> & { readonly stack: Stack },
  { component, facts }: ObservedChain,
  from: number,
): Promise<string | undefined> {
  const copies = answeringNodes(facts).flatMap(({ name, status }) =>
    (status.details?.removals ?? [])
      .filter(
        ({ lostFrom, copy, hasVanished }) => lostFrom === from && !hasVanished && !copy.startsWith(ledgerDirectory),
      )
      .map((removal) => ({ name, ...removal })),
  )
  if (copies.length === 0) return undefined
  const { releases } = await readHistory({ records: changeContext.target.records, signal: changeContext.signal, known })
  const fitting = copies.findLast(({ ageMs }) => {
    const before = releases.filter(({ finishedAtMs }) => finishedAtMs && finishedAtMs <= facts.atMs - ageMs)
    return ownForkChanges(component, lastDeployed(before)?.description, stack)?.length === 0
  })
  return fitting && `${fitting.name} would take ${formerBlocksInWords(from, fitting.to)} back from ${fitting.copy}`
}

interface Contradiction {
  /** The first block that contradicts the new genesis; `undefined` if the chain may only reach the fork during the rollout. */
  readonly from: number | undefined
  readonly head: number
  /** A sentence that suggests a future height. */
  readonly schedule: string
  /** The result of {@link describeReturn}. */
  readonly returning: string | undefined
}

/** Says what would become of the blocks, and what to do. The consent is advised only where the other chain exists. */
export function contradictionInWords(chain: ObservedChain, { from, head, schedule, returning }: Contradiction) {
  const blocks = from === undefined ? undefined : blocksInWords(from, head)
  if (isOutvoted(chain.facts))
    return {
      effect: blocks && `The chain of its peers would replace ${blocks}. Each node keeps ${copy} until then.`,
      hint: `Its peers follow other rules. If this is their genesis, pass ${consent}: the nodes then return to the fork, and sync again.`,
    }
  if (blocks === undefined) return { effect: undefined, hint: schedule }
  if (returning !== undefined)
    return {
      effect: `${returning}. In exchange, ${blocks} would be lost for everybody who follows it. Each node would keep only ${copy}.`,
      hint: `${schedule} To return to the former chain, pass ${consent}; every member must do the same.`,
    }
  if (whyNotJoined(chain) === undefined)
    return {
      effect: `The network has no chain with that genesis, so ${blocks} would be lost for everybody. Each node would keep only ${copy}.`,
      hint: schedule,
    }
  return {
    effect: `No peer can be asked whether the network has a chain with that genesis. If it has none, ${blocks} would be lost for everybody. Each node would keep only ${copy}.`,
    hint: `${schedule} Only if the other members already run this genesis, pass ${consent}.`,
  }
}

/**
 * Warns of the blocks that stopped nodes have stored beyond a changed fork. Only the node can tell for sure, so it is the one
 * that refuses. In a cluster, reading its volume would need a pod.
 */
export async function stoppedNodeWarnings(
  { changeContext: { target, signal }, rendered }: Pick<ReleaseFacts, 'changeContext' | 'rendered'>,
  component: string,
  changes: ForkChanges,
): Promise<readonly string[]> {
  const { volumes } = target
  const starts = changes.flatMap(({ field, start }) => (field === 'number' ? Number(start) : []))
  if (!volumes?.listsWithoutPod || starts.length === 0) return []
  const from = Math.max(1, Math.min(...starts))
  const task = { kind: 'measure', name: ledgerDirectory, heightFile: reportedHeadFile } as const
  const warnings: string[] = []
  for (const { name } of volumes.withData(rendered).find((one) => one.component === component)?.replicas ?? []) {
    const { measure } =
      (await volumes.workOnData?.({ rendered, component, replica: name, task, report() {}, signal })) ?? {}
    if (measure?.height !== undefined && measure.height >= from)
      warnings.push(
        `The new genesis contradicts ${blocksInWords(from, measure.height)} of ${name}, and no peer can be asked. The node starts only with ${consent}, and then keeps only ${copy}.`,
      )
  }
  return warnings
}
