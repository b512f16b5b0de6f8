import type { Surroundings } from '../../detectors/detector.ts'
import { type Address, fullAddress, isSameAddress } from '../../history/address.ts'
import type { Amount } from '../../history/assets.ts'
import type { ChainEvent } from '../../history/chain-event.ts'
import { isVoid, largestOf, netOf, partyIn } from '../../history/ledger.ts'
import type { Movement } from '../../history/movement.ts'
import { type Recipient, recipientsOf } from '../../history/recipients.ts'
import type { Watch } from '../watches.ts'
import { balanceKey } from './balance-steps.ts'

export type Known = Pick<Surroundings, 'history' | 'holdings' | 'assets' | 'isListed'>

export interface ContractWatch extends Watch {
  readonly contract: Address
  /** Identifies the stored state of the monitor. */
  readonly key: number
}

/** A transaction as the monitor of a contract sees it. */
export interface Watching {
  readonly watch: ContractWatch
  readonly event: ChainEvent
  readonly known: Known
}

/** The net change of a contract's balance in one asset, without its payments to expected recipients. */
export interface Flow extends Amount {
  /** The contract's payments in this asset, including the expected ones. */
  readonly paid: readonly Movement[]
  /** When the coins left, if only the balance shows that they did. */
  readonly unseenWhen: string | undefined
}

/** The balance of a contract before a loss. */
export interface Balance {
  readonly amount: number
  /**
   * `read` from the node, or `observed` in transactions. If the node failed, it is `estimated` from another block, or
   * else `missing`.
   */
  readonly source: 'read' | 'observed' | 'estimated' | 'missing'
}

/** Returns the gains and losses that a monitor watches; the amount of a loss is negative. */
export function flowsOf(watching: Watching): Flow[] {
  const { watch, event } = watching
  const { contract, tokens } = watch
  const party = partyIn(event.ledger, contract)
  const { coins: unseenCoins = 0, when } = event.subject.readings?.unseenLosses.get(watch.address) ?? {}
  if (party === undefined && unseenCoins === 0) return []
  const coins = { token: undefined, amount: netOf(party, undefined) - unseenCoins }
  const changes: readonly Amount[] = [coins, ...(party?.changes.filter(({ token }) => token !== undefined) ?? [])]
  const losesSeveral = changes.filter(({ amount }) => amount < 0).length > 1
  const isWatched = (flow: Flow) => {
    if (flow.token === undefined) return true
    if (tokens !== undefined) return tokens.includes(fullAddress(flow.token))
    // A pool burns the shares that it redeems. What it pays for them is judged by itself.
    return !(losesSeveral && burnsOwnShares(flow, contract))
  }
  return changes
    .map(({ token, amount: net }): Flow => {
      const paid = event.movements.filter((one) => isSameAddress(one.from, contract) && isSameAddress(one.token, token))
      const expected = paid.reduce((sum, one) => sum + (isExpected(one.to, watching) ? one.amount : 0), 0)
      const amount = net < 0 ? Math.min(0, net + expected) : net
      return { token, amount, paid, unseenWhen: token === undefined && unseenCoins > 0 ? when : undefined }
    })
    .filter((flow) => flow.amount !== 0 && isWatched(flow))
}

function burnsOwnShares({ token, amount, paid }: Flow, contract: Address): boolean {
  return amount < 0 && isSameAddress(token, contract) && paid.every(({ to }) => isVoid(to))
}

/** Returns whether the monitor expects payments to an address, or they stay with the user there. */
function isExpected(recipient: Address, { watch, event, known }: Watching): boolean {
  if (watch.expectedRecipients?.includes(fullAddress(recipient))) return true
  // An own address that pays anything in the same transaction may only pass the funds on.
  return known.isListed(recipient) && !event.movements.some(({ from }) => isSameAddress(from, recipient))
}

export function balanceBefore({ token, amount: lost }: Amount, { watch, event, known }: Watching): Balance {
  const { readings } = event.subject
  const key = balanceKey(watch.address, token)
  const read = readings?.balances.get(key)
  // If the node failed, any loss may be the whole balance.
  if (readings?.unread.has(key))
    return { amount: Math.max(read ?? 0, lost), source: read === undefined ? 'missing' : 'estimated' }
  if (read !== undefined) return { amount: read, source: 'read' }
  const { history, holdings } = known
  const { balance } =
    token === undefined ? history.accountOf(watch.contract) : holdings.holdingOf(watch.contract, token)
  return { amount: balance, source: 'observed' }
}

/** The unexpected recipients of a loss. */
export interface Destination {
  /** `undefined` if the funds were burnt or unwrapped. */
  readonly main: Address | undefined
  /** Those with a net gain, largest first. */
  readonly gainers: readonly Recipient[]
}

export function destinationOf({ token, paid }: Flow, watching: Watching): Destination {
  const { watch, event } = watching
  const gainers = recipientsOf({ from: watch.contract, token }, event).filter(
    (one) => !isExpected(one.address, watching),
  )
  const payments = paid.filter(({ to }) => !isVoid(to) && !isExpected(to, watching))
  // A recipient that unwraps or burns the tokens has no net gain.
  const main =
    gainers[0]?.address ??
    largestOf(event.ledger, (one) => (isExpected(one.address, watching) ? 0 : netOf(one, token)))?.address ??
    largestOf(payments, (one) => one.amount)?.to
  return { main, gainers }
}
