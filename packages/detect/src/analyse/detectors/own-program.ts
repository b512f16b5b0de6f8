import * as Hash from 'ox/Hash'
import * as Hex from 'ox/Hex'
import * as Rlp from 'ox/Rlp'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { fullAddress, isSameAddress, shortAddress } from '../history/address.ts'
import { isTokenCall } from '../history/calls.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { type Change, largestOf, netOf, onlyGains, type Party, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { type Evidence, harmOfUsd, lossLevels, type Surroundings, sentBefore } from './detector.ts'
import { maxCallsOfProgram, maxSentByStranger, maxSentByThrowaway, minTransfersOfExploit } from './profit.ts'
import { dollarsText } from './words.ts'

/** A busy sender is suspect only with a contract from one of its latest transactions. */
const recentNonces = 8
/** Each earlier nonce costs a hash, and the contract of an exploit is among the last things that its sender made. */
const triedNonces = 16
/** Smaller amounts are collectibles or dust. */
export const minUnitsOfLoot = 1e6
/** With this many transfers, tokens that the sender gave are a stake of the attack rather than a price. */
const transfersOfManipulation = 5 * minTransfersOfExploit

interface Loss {
  readonly victim: Party
  readonly change: Change
  readonly lossUsd?: number
  /** Whether `lossUsd` is what the sender's side was seen to gain. */
  readonly isProfit?: boolean
}

/** Detects, without any history, that a contract which the sender created takes the money of others. */
export function inspectOwnProgram(event: ChainEvent, { history, hasOwnLoss }: Surroundings): Evidence | undefined {
  const { sender, target, selector, movements, ledger, subject } = event
  const { logs = [], to, nonce } = subject.transaction
  if (target !== undefined && (isTokenCall(selector) || history.accountOf(target).calls > maxCallsOfProgram))
    return undefined
  // The owner of a published contract collects its income with a few transfers.
  const isPublished = movements.length < minTransfersOfExploit && logs.some(({ address }) => address === to)
  const isThrowaway = nonce !== undefined && nonce <= maxSentByThrowaway
  if (isPublished && !isThrowaway) return undefined
  const isOwn = ({ address }: Party) => isSameAddress(address, sender) || isSameAddress(address, target)
  const losers = ledger.filter((party) => !isOwn(party) && party.changes.some(({ amount }) => amount < 0))
  if (losers.length === 0) return undefined
  const side = ledger.filter((party) => isOwn(party) || onlyGains(party))
  const isTaken = (token: Change['token']) => hasOwnLoss(event) || !isSpam(token, event)
  const gained = isPublished ? undefined : lossOf(event, { losers, side }, isTaken)
  const loss = gained ?? (isThrowaway ? unpaidLoss(losers, ledger.filter(isOwn)) : undefined)
  if (loss === undefined) return undefined
  const { victim, change, lossUsd, isProfit } = loss
  const sent = sentBefore(event, history)
  if (sent > maxSentByStranger && (lossUsd ?? 0) < lossLevels.large) return undefined
  // Without a nonce the sender may be a bot or an exchange, which move money through their own contracts all day.
  const isIntricateLoss = (lossUsd ?? 0) >= lossLevels.large && movements.length >= minTransfersOfExploit
  if (nonce === undefined && target !== undefined && !isIntricateLoss) return undefined
  if (!isCreatedBySender(event, sent)) return undefined
  const movement = { token: change.token, amount: -change.amount }
  const recipient = largestOf(side, (party) => (lossUsd ? party.gainedUsd : netOf(party, change.token)))?.address
  const balance = isProfit ? "the sender's side gained" : 'its net loss is'
  const gain = lossUsd === undefined ? 'it got nothing in return' : `${balance} ${dollarsText(lossUsd)}`
  return {
    actor: sender,
    suspicion: 4,
    harm: lossUsd === undefined || !isProfit || nonce === undefined ? 2 : harmOfUsd(lossUsd),
    lossUsd,
    roles: { victim: victim.address, thief: sender, recipient, contract: target, token: change.token },
    movement,
    explain: (amountText) =>
      `${shortAddress(victim.address)} lost ${amountText(movement)} through a contract that the sender ${shortAddress(sender)} created; ${gain}.`,
  }
}

/** Returns the largest loss behind a profit of the sender's side, or else tokens without a price that it got for nothing. */
function lossOf(
  event: ChainEvent,
  { losers, side }: Readonly<Record<'losers' | 'side', readonly Party[]>>,
  isTaken: (token: Change['token']) => boolean,
): Loss | undefined {
  const { sender, target, ledger, movements } = event
  const gainedUsd = side.reduce((sum, party) => sum + party.gainedUsd, 0)
  const givenUsd = side.reduce((sum, party) => sum + party.lostUsd, 0)
  const hasPaidTokens = partyIn(ledger, sender)?.changes.some(({ amount, usd }) => amount < 0 && usd === undefined)
  const isProfit = gainedUsd - givenUsd >= lossLevels.theft && gainedUsd > 3 * givenUsd
  if (isProfit && (!hasPaidTokens || movements.length >= transfersOfManipulation)) {
    const victim = largestOf(losers, (party) => party.lostUsd - party.gainedUsd)
    const change = largestOf(victim?.changes ?? [], ({ usd = 0 }) => -usd)
    if (victim && change) return { victim, change, lossUsd: gainedUsd - givenUsd, isProfit }
  }
  if (hasPaidTokens || givenUsd >= lossLevels.theft) return undefined
  const isLoot = ({ token, amount, usd }: Change) =>
    usd === undefined &&
    -amount > minUnitsOfLoot &&
    !isSameAddress(token, target) &&
    side.some((party) => netOf(party, token) > 0) &&
    !isNewToken(token, event) &&
    isTaken(token)
  for (const victim of losers) {
    const change = victim.changes.every(({ amount }) => amount < 0) ? victim.changes.find(isLoot) : undefined
    if (change !== undefined) return { victim, change }
  }
  return undefined
}

/** Returns the largest loss that was not paid for. The loot need not be visible: it may be coins, or stay in another contract. */
function unpaidLoss(losers: readonly Party[], own: readonly Party[]): Loss | undefined {
  if (own.some(({ changes }) => changes.some(({ amount, usd }) => amount < 0 && usd === undefined))) return undefined
  const isUnpaid = ({ changes, lostUsd, gainedUsd }: Party) =>
    lostUsd > 2 * gainedUsd && !changes.some(({ amount, usd }) => amount > 0 && usd === undefined)
  const victim = largestOf(losers.filter(isUnpaid), (party) => party.lostUsd - party.gainedUsd)
  const change = largestOf(victim?.changes ?? [], ({ usd = 0 }) => -usd)
  if (victim === undefined || change === undefined) return undefined
  const lossUsd = victim.lostUsd - victim.gainedUsd
  const givenUsd = own.reduce((sum, party) => sum + party.lostUsd, 0)
  return lossUsd >= lossLevels.large && lossUsd > 3 * givenUsd ? { victim, change, lossUsd } : undefined
}

/**
 * Returns whether a token only logs transfers between strangers, while the sender's side gets no tokens. A single recipient
 * counts as the sender's second address if the sender is new, and has not created the token.
 */
function isSpam(token: Change['token'], { sender, target, movements, subject }: ChainEvent): boolean {
  const { from, nonce = 0n } = subject.transaction
  const isReceived = (one: Movement) =>
    one.token !== undefined && (isSameAddress(one.to, sender) || isSameAddress(one.to, target))
  if (token === undefined || movements.some(isReceived)) return false
  const recipients = movements.filter((one) => isSameAddress(one.token, token)).map(({ to }) => to)
  const isCollected = recipients.every((to) => isSameAddress(to, recipients[0]))
  return !isCollected || nonce > maxSentByThrowaway || hasCreated(from, fullAddress(token), Number(nonce))
}

/** The constructor of a token may log its first transfers in the name of any address. */
function isNewToken(token: Change['token'], { target, subject: { transaction } }: ChainEvent): boolean {
  if (target !== undefined || transaction.nonce === undefined) return false
  return token?.digits === createdDigits(transaction.from, Number(transaction.nonce))
}

/** Returns whether a young address runs a contract of its own, as most exploits do. */
export function isSuspect({ from, to, nonce, input = '0x', isFailed }: Transaction): boolean {
  if (isFailed || nonce === undefined || nonce > maxSentByStranger || input === '0x') return false
  if (to === null) return true
  if (isTokenCall(input.slice(0, 10))) return false
  for (let earlier = Math.max(0, Number(nonce) - triedNonces); earlier < nonce; earlier++)
    if (to.endsWith(createdDigits(from, earlier))) return true
  return false
}

/** Returns whether a transaction creates a contract, or calls one that its sender has created. */
export function isCreatedBySender({ subject: { transaction } }: ChainEvent, sent: number): boolean {
  const { from, to } = transaction
  return to === null || hasCreated(from, to, sent)
}

/** The first hundred nonces are tried for every young sender, because not every source has the true nonce. */
export function hasCreated(from: string, contract: string, sent: number): boolean {
  const [first, end] = sent > maxSentByStranger ? [sent - recentNonces, sent] : [0, maxSentByStranger]
  for (let nonce = first; nonce < end && Number.isSafeInteger(nonce); nonce++)
    if (contract.endsWith(createdDigits(from, nonce))) return true
  return false
}

/** Returns the 40 digits of the contract that an address creates with a nonce. */
export function createdDigits(from: string, nonce: number): string {
  const digits = nonce === 0 ? '' : nonce.toString(16)
  const fields = [from.slice(2), digits.length % 2 === 0 ? digits : `0${digits}`]
  const encoded = Rlp.fromBytes(fields.map((field) => Buffer.from(field, 'hex')))
  return Hex.fromBytes(Hash.keccak256(encoded)).slice(-40)
}
