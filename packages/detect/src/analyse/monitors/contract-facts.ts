import { z } from 'zod'
import { hexHeight } from '../../read/sources/block-answers.ts'
import type { OpenNode } from '../../read/sources/node-access.ts'
import { logSchema } from '../../read/transactions/hex.ts'
import { chainWithId, publicChains } from '../../read/transactions/public-chains.ts'
import type { TransactionLog } from '../../read/transactions/transaction.ts'
import { ownerAmountText } from '../detectors/words.ts'
import { parseAddress } from '../history/address.ts'
import { Assets, type Token } from '../history/assets.ts'
import { controlEvents } from './control-events.ts'
import { addressIn, controlQuery, delegateIn } from './controls.ts'
import { type Query, StateQueries } from './state-queries.ts'
import { callOfBalance, type Watch } from './watches.ts'

/** The numbers of latest blocks whose logs are asked for, until the node accepts one. */
const searchedBlocks = [1_000, 100, 10]
/** The common tokens of a chain take twenty calls for each contract, so they are read only for this many. */
const maxContractsWithCommonTokens = 10
const weiPerCoin = 1e18

/** A node's facts about a monitored address at its head. What it does not tell is `undefined`. */
export interface ContractFacts {
  /** The code in hex, followed by that of its implementation if it is a proxy. */
  readonly code: string | undefined
  /** The state that can be read and the known events in the code which show a change of control, in words. */
  readonly controls: readonly string[]
  /** The coins, and each token that it holds, in words. */
  readonly balances: readonly string[]
  readonly recent: { readonly blocks: number; readonly logs: readonly TransactionLog[] } | undefined
}

/** Reads the facts of monitored contracts, by their address. `tokens` are those that the user has named. */
export async function readContractFacts(
  node: OpenNode,
  { watches, tokens = [] }: { readonly watches: readonly Watch[]; readonly tokens: readonly Token[] | undefined },
  signal: AbortSignal,
): Promise<ReadonlyMap<string, ContractFacts>> {
  const chain = publicChains.get(node.identity.chainId ?? 0)
  const assets = new Assets(tokens, chainWithId(node.identity.chainId, node.identity.isOfStack))
  const byAddress = Map.groupBy(watches, ({ address }) => address)
  const common =
    chain && byAddress.size <= maxContractsWithCommonTokens
      ? [chain.coin.wrapper, ...chain.tokens.map(([address]) => address)]
      : []
  const named = [...tokens.map(({ address }) => address.toLowerCase()), ...common]
  const contracts = [...byAddress].map(([address, own]) => ({
    address,
    code: controlQuery('code', address),
    slot: controlQuery('implementation', address),
    owner: controlQuery('owner', address),
    holdings: [
      undefined,
      ...new Set(own.flatMap((watch) => watch.balance?.token?.toLowerCase() ?? watch.tokens ?? named)),
    ].map((token) => ({
      token,
      query: balanceQuery(address, token),
    })),
  }))
  const state = new StateQueries((calls) => node.client.answers(calls, signal))
  const send = (queries: readonly Query[]) => state.send(queries.map((query) => [query, 'latest']))
  const implementationsIn = (slot: Query) => {
    const address = state.numberOf(slot, 'latest')
    return address ? [controlQuery('code', `0x${address.toString(16).padStart(40, '0')}`)] : []
  }
  await send(
    contracts.flatMap(({ code, slot, owner, holdings }) => [code, slot, owner, ...holdings.map(({ query }) => query)]),
  )
  await send(contracts.flatMap(({ slot }) => implementationsIn(slot)))
  const recent = await readRecentLogs(node, watches, signal)
  const events = [...controlEvents().values()]
  return new Map(
    contracts.map(({ address, code, slot, owner, holdings }) => {
      const balances = holdings.flatMap(({ token, query }) => {
        const units = state.numberOf(query, 'latest')
        if (units === undefined || (units === 0n && token !== undefined)) return []
        const held =
          token === undefined
            ? { token, amount: Number(units) / weiPerCoin }
            : { token: parseAddress(token), amount: Number(units) }
        return ownerAmountText(held, assets)
      })
      const [own, implementation = ''] = [code, ...implementationsIn(slot)].map((one) => state.dataOf(one, 'latest'))
      const logged = recent && { ...recent, logs: recent.logs.filter((log) => log.address === address) }
      const [ownerAddress, proxied] = [owner, slot].map((one) => addressIn(state.dataOf(one, 'latest')))
      const delegate = own && delegateIn(own)
      const logs = events.filter(({ watched }) => hasConstant(`${own}${implementation}`, watched.hash))
      const controls = [
        own && (delegate ? `EIP-7702 delegation to ${delegate}` : own === '0x' ? 'EIP-7702 delegation (none)' : 'code'),
        ownerAddress && `owner() ${ownerAddress}`,
        implementation && `implementation ${proxied}`,
        ...new Set(logs.map(({ watched }) => `event ${watched.name}`)),
      ].flatMap((text) => text || [])
      return [address, { code: own && own + implementation, controls, balances, recent: logged }]
    }),
  )
}

/** Returns whether code contains a topic or a selector. A compiler leaves out the leading zeros of a constant. */
export function hasConstant(code: string, constant: string): boolean {
  return code.includes(constant.replace(/^0x0*/, ''))
}

export function balanceQuery(address: string, token: string | undefined): Query {
  if (token === undefined) return { method: 'eth_getBalance', params: [address] }
  return { method: 'eth_call', params: [{ to: token, data: callOfBalance(address) }] }
}

async function readRecentLogs(
  { client, headHeight }: OpenNode,
  watches: readonly Watch[],
  signal: AbortSignal,
): Promise<ContractFacts['recent']> {
  const address = [...new Set(watches.flatMap((watch) => (watch.watched?.kind === 'event' ? watch.address : [])))]
  if (address.length === 0) return undefined
  for (const most of searchedBlocks) {
    const blocks = Math.min(most, headHeight + 1)
    const filter = { address, fromBlock: hexHeight(headHeight + 1 - blocks), toBlock: hexHeight(headHeight) }
    const [answer] = await client.answers([{ method: 'eth_getLogs', params: [filter] }], signal)
    const logs = z.array(logSchema).safeParse(answer?.result).data
    if (logs !== undefined) return { blocks, logs }
  }
  return undefined
}
