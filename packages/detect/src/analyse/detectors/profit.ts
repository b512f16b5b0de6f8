import * as ContractAddress from 'ox/ContractAddress'
import { type Address, fullAddress, isSameAddress, parseAddress, shortAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import { type ChainEvent, realBalanceOf } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import { isVoid, largestOf, netOf, onlyGains, type Party, partyIn } from '../history/ledger.ts'
import { type Evidence, type Surroundings, sentBefore } from './detector.ts'
import { dollarsText, shareText } from './words.ts'

/** A contract with more calls is a public one. Programs of thieves are called a few times. */
export const maxCallsOfProgram = 30
/** Thieves use new addresses. Bots, which earn by arbitrage and liquidations, have sent thousands of transactions. */
export const maxSentByStranger = 100
/** An address with fewer transactions was probably created for the purpose. */
export const maxSentByThrowaway = 20
/** An ordinary withdrawal through a router takes fewer transfers. */
export const minTransfersOfExploit = 4
/** Prices are rough and change over the years: who gives more than this share of what they get has traded. */
export const leastPriceShare = 1 / 15
/** Amounts above the observed balance show that the balance is not known. */
export const maxShareOfBalance = 1.05

/** A thief uses a program within this time of its first call. */
const preparationSeconds = 86_400

/** The gain of a transaction for its sender, the sender's program and the addresses that it paid. */
export interface Profit {
  readonly gainedUsd: number
  readonly givenUsd: number
  /** Dollars of ether that the program wrapped, and whose origin no log shows. They are part of `gainedUsd`. */
  readonly wrappedUsd: number
  /** Whether the sender gave tokens without a price, such as its shares in a pool. */
  readonly hasSenderPaid: boolean
  /** Whether the sender's program has paid. */
  readonly hasProgramPaid: boolean
  /** Whether the largest loss is collateral that was released for a debt. */
  readonly hasRepaidDebt: boolean
  /** Whether the money went through a constructor, or a little used contract that logs nothing. */
  readonly isByProgram: boolean
  /** Whether the sender has sent few transactions. */
  readonly isStranger: boolean
  /** The party that gained most. */
  readonly winner: Party | undefined
  /** The others that lost more than they got, the largest loss first. */
  readonly losers: readonly Party[]
  /** Dollars that the others lost, whatever they got. */
  readonly paidOutUsd: number
}

/** Returns the profit of the sender's side. It needs no history. */
export function profitOf(event: ChainEvent, { history, assets }: Surroundings): Profit {
  const { ledger, sender, target, movements, wraps, subject } = event
  const { logs = [], to, internalTransfers } = subject.transaction
  const isByProgram =
    target === undefined ||
    (history.accountOf(target).calls <= maxCallsOfProgram &&
      !logs.some(({ address }) => address === to) &&
      (movements.some((one) => one.token !== undefined && isSameAddress(one.to, target)) ||
        // It may leave the work to contracts that it creates.
        (movements.length >= minTransfersOfExploit && partyIn(ledger, target) === undefined)))
  const isStranger = sentBefore(event, history) <= maxSentByStranger && !isRegular(event, history)
  const signer = partyIn(ledger, sender)
  const called = partyIn(ledger, target)
  // A called contract that loses is the victim, unless it is the sender's own program.
  const program = called !== undefined && (isByProgram || called.lostUsd === 0) ? called : undefined
  const others = ledger.filter((party) => party !== signer && party !== program)
  // A thief's program often pays another address. One that many have paid belongs to a protocol.
  const isAccomplice = (party: Party) => onlyGains(party) && history.accountOf(party.address).senders < 2.5
  const side = [signer, program, ...(isByProgram && isStranger ? others.filter(isAccomplice) : [])].filter(
    (one) => one !== undefined,
  )
  let gainedUsd = side.reduce((sum, party) => sum + party.gainedUsd, 0)
  let givenUsd = side.reduce((sum, party) => sum + party.lostUsd, 0)
  let wrappedUsd = 0
  if (internalTransfers === undefined) {
    // Without a trace, the coins of the call seem to stay with the contract.
    gainedUsd -= program?.changes.find(({ token }) => token === undefined)?.usd ?? 0
    for (const wrap of wraps) wrappedUsd += (isVoid(wrap.from) ? 1 : -1) * (assets.usdOf(wrap) ?? 0)
    const cashedUsd = cashedOut(event, assets, program)
    // What was unwrapped before may have been spent. Tokens that the sender has sold for the ether stay a payment.
    const sold = signer?.changes.filter(({ token, amount }) => token !== undefined && amount < 0) ?? []
    const soldUsd = sold.reduce((sum, { usd = 0 }) => sum - usd, 0)
    const stillHeld = Math.min(cashedUsd, givenUsd - soldUsd)
    givenUsd -= stillHeld
    gainedUsd += cashedUsd - stillHeld
  }
  const hasPaid = (party: Party | undefined) => party?.changes.some(({ amount, usd }) => amount < 0 && !usd) ?? false
  const netLoss = (party: Party) => party.lostUsd - party.gainedUsd
  const losers = others.filter((party) => party.lostUsd > 2 * party.gainedUsd).sort((a, b) => netLoss(b) - netLoss(a))
  const [lender] = losers
  // Maker destroys the money that repays a debt, other lenders keep it. A thief's program may pay its victim, too.
  const repaidUsd = destroyedUsd(event, assets) + (isByProgram ? 0 : (lender?.gainedUsd ?? 0))
  const isThrowaway = isByProgram && sentBefore(event, history) <= maxSentByThrowaway
  return {
    gainedUsd,
    givenUsd,
    wrappedUsd: Math.max(0, wrappedUsd),
    hasSenderPaid: hasPaid(signer),
    hasProgramPaid: hasPaid(program),
    hasRepaidDebt: lender !== undefined && !isThrowaway && repaidUsd >= leastPriceShare * lender.lostUsd,
    isByProgram,
    isStranger,
    winner: largestOf(side, (party) => party.gainedUsd),
    losers,
    paidOutUsd: others.reduce((sum, party) => sum + party.lostUsd, 0),
  }
}

/** Without a nonce, a bot shows by its program: others have called it too, or the sender did so long ago. */
function isRegular({ subject, sender, target, ledger, atSeconds }: ChainEvent, history: History): boolean {
  if (subject.transaction.nonce !== undefined || target === undefined) return false
  const called = partyIn(ledger, target)
  // A called contract that only loses may be the victim.
  if (called?.lostUsd && called.changes.every(({ amount }) => amount < 0)) return false
  const { calls } = history.accountOf(target)
  const firstAt = history.relationOf(sender, target)?.firstAt
  if (firstAt === undefined) return calls > 0
  return calls > history.accountOf(sender).sentWithoutNonce || atSeconds - firstAt > preparationSeconds
}

/** Returns the dollars of tokens that a transaction destroyed, beyond those that it created. */
export function destroyedUsd({ movements }: ChainEvent, assets: Assets): number {
  let usd = 0
  for (const movement of movements) {
    const sign = Number(isVoid(movement.to)) - Number(isVoid(movement.from))
    if (sign !== 0) usd += sign * (assets.usdOf(movement) ?? 0)
  }
  return usd
}

/** Returns the dollars of ether that the program unwrapped at the end, which leave as coins without a log. */
function cashedOut(event: ChainEvent, assets: Assets, program: Party | undefined): number {
  const last = event.wraps.at(-1)
  if (last === undefined || !isVoid(last.to)) return 0
  const lastLog = event.subject.transaction.logs?.findLast(({ address }) => address === assets.wrapper)
  const isOwn = event.target === undefined || isSameAddress(last.from, program?.address)
  // A withdrawal has no recipient, or on Arbitrum address zero.
  const isUnwrappedLast = lastLog !== undefined && Number(lastLog.topics[2] ?? 0) === 0
  return isOwn && isUnwrappedLast ? (assets.usdOf(last) ?? 0) : 0
}

/** Returns the parties, the amount and the sentence of an alert about a profit. `how` continues the sentence. */
export function describeProfit(
  { losers, winner, gainedUsd, givenUsd }: Profit,
  event: ChainEvent,
  surroundings: Surroundings,
  how: (amountText: (amount: Amount) => string) => string,
): Pick<Evidence, 'roles' | 'movement' | 'explain'> {
  const [payer] = losers
  const sale = payer && saleOfLoot(payer, event, surroundings)
  const victim = sale?.owner ?? payer
  const thief = winner?.address ?? event.target ?? event.sender
  const change = sale?.loot ?? largestOf((victim ?? winner)?.changes ?? [], ({ usd = 0 }) => (victim ? -usd : usd))
  const movement = change && { token: change.token, amount: Math.abs(change.amount) }
  // The sentence is written later, when the balances already contain the loss.
  const realBalance = victim && movement && realBalanceOf(event, victim.address, movement.token)
  const share =
    victim && movement
      ? movement.amount / (realBalance ?? balanceOf(victim.address, movement.token, surroundings))
      : Infinity
  return {
    roles: {
      victim: victim?.address,
      thief: event.sender,
      recipient: thief,
      contract: event.target,
      token: change?.token,
    },
    movement,
    explain(amountText) {
      const profit = dollarsText(Math.max(0, gainedUsd - givenUsd))
      if (victim === undefined || movement === undefined)
        return `${partyText(thief, event)} gained ${profit} for nothing in return; ${how(amountText)}.`
      const { address } = victim
      const part = share <= maxShareOfBalance ? `, ${shareText(share, realBalance)},` : ''
      const isSplit = winner !== undefined && winner.gainedUsd < (2 / 3) * gainedUsd
      const takers = `${partyText(thief, event)}${isSplit ? ' and others' : ''}`
      const gain = gainedUsd > givenUsd ? `, which gained ${profit} in all` : ''
      const sold = sale ? ` by a sale to ${shortAddress(sale.buyer.address)}` : ''
      return `${shortAddress(address)} lost ${amountText(movement)}${part} to ${takers}${gain}${sold}; ${how(amountText)}.`
    },
  }
}

function balanceOf(owner: Address, token: Address | undefined, { holdings, history }: Surroundings): number {
  return (token ? holdings.holdingOf(owner, token) : history.accountOf(owner)).balance
}

/** A pool that loses a smaller share of a token has only supplied the collateral for a false price. */
const leastShareOfLoot = 0.01

/** A pool that buys stolen tokens without a price only seems to lose. Returns who lost these tokens for nothing. */
function saleOfLoot(
  buyer: Party,
  { ledger, sender, target }: ChainEvent,
  surroundings: Surroundings,
): { readonly buyer: Party; readonly owner: Party; readonly loot: Amount } | undefined {
  const robbed = ledger.filter(
    ({ address, changes }) =>
      !isSameAddress(address, sender) && !isSameAddress(address, target) && changes.every(({ amount }) => amount < 0),
  )
  for (const { token, amount, usd } of buyer.changes) {
    if (amount < 0 || usd !== undefined) continue
    const owner = largestOf(robbed, (party) => -netOf(party, token))
    const lost = -netOf(owner, token)
    if (owner === undefined || lost < amount / 2) continue
    if (lost >= leastShareOfLoot * balanceOf(owner.address, token, surroundings))
      return { buyer, owner, loot: { token, amount: lost } }
  }
  return undefined
}

/** Names an address, and says so if the transaction created it. */
export function partyText(address: Address, { sender, target, subject }: ChainEvent): string {
  const { nonce } = subject.transaction
  const from = fullAddress(sender) as `0x${string}`
  const created = target === undefined && nonce !== undefined && ContractAddress.fromCreate({ from, nonce })
  const isCreated = created !== false && isSameAddress(parseAddress(created), address)
  return `${isCreated ? 'the contract created in this transaction, ' : ''}${shortAddress(address)}`
}
