import { type Account, isService } from '../history/account.ts'
import { type Address, addressZero, isSameAddress, shortAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'
import { type ChainEvent, gasOfPayment, isDust } from '../history/chain-event.ts'
import type { Detector, Evidence, Surroundings } from './detector.ts'

const minRecipients = 3
/** The value of tokens that others use is unknown, so equal amounts must go to more addresses. */
const minTokenRecipients = 6
/** Minimum number of recipients if the amounts differ. */
const minUnequalRecipients = 12
/** A contract with more calls is a service that pays many users at once. */
const maxUsers = 20

/** Tokens that are worth more dollars are a payment. */
const maxDustUsd = 1

const gasOfByte = 68
/** Code with less gas can store nothing. */
const minGasOfCode = 10_000

/**
 * Detects dusting: one address sends tiny amounts to many others, to link them when they are spent together or to
 * advertise.
 */
export const dusting: Detector = {
  name: 'dusting',
  nextStep: 'Do not spend the dust together with other coins, and follow no link in its message.',
  inspect(event, surroundings) {
    const { sender, movements } = event
    const [movement] = movements
    if (movement === undefined || isService(surroundings.history.accountOf(sender))) return undefined
    if (movements.length >= minUnequalRecipients) return dustAtOnce(event, surroundings)
    if (!isSameAddress(movement.from, sender) || isSameAddress(sender, movement.to)) return undefined
    const { to, token, amount } = movement
    if (amount === 0) return undefined
    const isTokens = token !== undefined
    const { history, repeat, assets } = surroundings
    if (isTokens && isValuable(movement, assets)) return undefined
    if (isTokens ? movements.length > 1 : !isDust(movement, event) || runsCode(event, history.accountOf(to)))
      return undefined
    if (history.relationOf(sender, to) !== undefined) return undefined
    const { count, isEqual } = isTokens ? tokensOf(sender, amount, repeat) : { ...repeat(sender), isEqual: false }
    const isTokenOfOthers = isTokens && history.accountOf(token).calls >= 2 * count
    const minimum = isTokenOfOthers ? (isEqual ? minTokenRecipients : minUnequalRecipients) : minRecipients
    // Ignore busy accounts that sometimes send small amounts.
    if (count < minimum - 0.5 || count < history.accountOf(sender).sent / 2) return undefined
    const what = isTokens ? (isEqual ? 'equal amounts of ' : '') : 'tiny amounts such as '
    return {
      actor: sender,
      suspicion: 1 + (isTokens ? count / 2 : count),
      roles: { sender, 'latest recipient': to, token },
      movement,
      explain: (amountText) =>
        `${shortAddress(sender)} sent ${what}${amountText(movement)} to ${Math.round(count)} addresses it had never paid.`,
    }
  },
}

function isValuable(amount: Amount, assets: Assets): boolean {
  return (assets.usdOf(amount) ?? 0) > maxDustUsd
}

/** Returns whether calldata may be for a program. To a wallet, or without gas for code, it is a message to a person. */
function runsCode({ selector, subject }: ChainEvent, { isWallet }: Account): boolean {
  if (selector === '0x' || isWallet) return false
  const { gas, input = '0x' } = subject.transaction
  const bytes = (input.length - 2) / 2
  return Number(gas) >= gasOfPayment + gasOfByte * bytes + minGasOfCode
}

function tokensOf(sender: Address, amount: number, repeat: Surroundings['repeat']) {
  const equal = repeat(sender, 1 + Math.round(Math.log(amount) / Math.log(1.01))).count
  const ofAnyAmount = repeat(sender, -1).count
  const isEqual = equal >= minTokenRecipients - 0.5
  return { count: isEqual ? equal : ofAnyAmount, isEqual }
}

/** Detects one transaction that sends a token to many addresses without any history with the sender. */
function dustAtOnce(
  { sender, target, movements }: ChainEvent,
  { history, assets }: Surroundings,
): Evidence | undefined {
  const dust = movements.filter((one) => !isValuable(one, assets))
  const [first] = dust
  if (first?.token === undefined || dust.length < minUnequalRecipients) return undefined
  const { from, token } = first
  const source = isSameAddress(from, addressZero) ? token : from
  const isProgram = isSameAddress(source, target) && history.accountOf(source).calls <= maxUsers
  if (!isProgram && !isSameAddress(from, sender)) return undefined
  // Users of a token welcome an airdrop.
  if (history.accountOf(token).calls > movements.length / 5) return undefined
  const isUnsolicited = movements.every(
    (one) =>
      isSameAddress(one.token, token) &&
      isSameAddress(one.from, from) &&
      history.relationOf(one.to, from) === undefined,
  )
  if (!isUnsolicited) return undefined
  return {
    actor: sender,
    suspicion: 1 + dust.length / 2,
    roles: { sender, token },
    movement: first,
    explain: (amountText) =>
      `${shortAddress(sender)} sent ${amountText(first)} to ${dust.length} unrelated addresses at once.`,
  }
}
