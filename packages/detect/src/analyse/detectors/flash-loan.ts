import { isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { largestOf } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { hashOf } from '../history/record-table.ts'
import { type Detector, type Evidence, harmOfUsd, lossLevels, type Surroundings, sentBefore } from './detector.ts'
import { unlessOrdinary } from './ordinary-business.ts'
import { describeProfit, maxSentByThrowaway, profitOf } from './profit.ts'

/** Selectors of functions that lend without collateral and require repayment in the same transaction. */
const lendingFunctions = [
  '5cffe9de', // flashLoan(receiver, token, amount, data) of ERC-3156
  'ab9c4b5d', // flashLoan(receiver, assets, amounts, modes, onBehalfOf, params, referral) of Aave
  '42b0b77c', // flashLoanSimple(receiver, asset, amount, params, referral) of Aave
  '5c38449e', // flashLoan(recipient, tokens, amounts, data) of Balancer
  '490e6cbc', // flash(recipient, amount0, amount1, data) of Uniswap
]

/** Minimum gas limit to borrow, use and return money. */
const minGas = 150_000n

/** A loan, its repayment, and something that it was used for. */
const minMovements = 3
const maxFee = 0.02
/** A bot rarely earns as much with one loan. */
const leastProfitOfBotUsd = 50_000
const leastLoanUsd = 5_000
/** A liquidator repays a debt for the collateral, and keeps a smaller share of it as its bonus. */
const maxBonusShare = 0.2

/** Detects money that is borrowed and returned within one transaction, and what the borrower gained with it. */
export const flashLoan: Detector = {
  name: 'flash-loan',
  nextStep: 'Check the balances of the contracts that the call used, and pause those that lost money.',
  inspect(event, surroundings) {
    const { sender, target, subject } = event
    const { gas, input, logs, isFailed } = subject.transaction
    if (logs !== undefined) return unlessOrdinary(inspectLoan(event, surroundings), event, surroundings)
    if (gas < minGas || isFailed || target === undefined || !lendingFunctions.some((name) => input?.includes(name)))
      return undefined
    return {
      actor: sender,
      suspicion: surroundings.history.accountOf(sender).sent < 1 ? 4 : 3,
      harm: 1,
      roles: { borrower: sender, contract: target },
      explain: () =>
        `${shortAddress(sender)} borrowed and returned money within one call of ${shortAddress(target)}, as attacks on contracts do.`,
    }
  },
}

function inspectLoan(event: ChainEvent, surroundings: Surroundings): Evidence | undefined {
  const { sender, target, movements } = event
  const { assets, history } = surroundings
  if (movements.length < minMovements) return undefined
  const loans = loansOf(event)
  const loan = largestOf(loans, (one) => assets.usdOf(one) ?? 0) ?? loans[0]
  const loanUsd = loan && assets.usdOf(loan)
  if (loan === undefined || (loanUsd ?? leastLoanUsd) < leastLoanUsd) return undefined
  const profit = profitOf(event, surroundings)
  const { gainedUsd, givenUsd, losers, isByProgram, isStranger, hasSenderPaid, hasProgramPaid, hasRepaidDebt } = profit
  const profitUsd = gainedUsd > 3 * givenUsd ? gainedUsd - givenUsd : 0
  // The loot may be coins or tokens without a price, so that only the loss shows.
  const lossUsd = Math.max(profitUsd, isStranger && isByProgram && givenUsd === 0 ? (losers[0]?.lostUsd ?? 0) : 0)
  // Who closes a position with a loan gives shares or repays a debt for the money, through a wallet contract that logs its calls.
  const isEarned =
    hasSenderPaid || hasRepaidDebt || (hasProgramPaid && !(isByProgram && isStranger)) || (!isByProgram && !isStranger)
  const leastUsd = isStranger ? (isByProgram ? lossLevels.theft : lossLevels.large) : leastProfitOfBotUsd
  const isLiquidation = !isStranger && profitUsd < maxBonusShare * (losers[0]?.lostUsd ?? 0)
  if (!isEarned && !isLiquidation && lossUsd >= leastUsd)
    return {
      actor: sender,
      suspicion: Math.log10(lossUsd) + 2,
      harm: harmOfUsd(lossUsd),
      lossUsd,
      ...describeProfit(profit, event, surroundings, (text) => `it took a flash loan of ${text(loan)}`),
    }
  if (!isStranger || !isByProgram || isEarned) return undefined
  // The loot may be coins. A new address or a constructor has hardly any other use for a large loan.
  const leastUsdOfTheft = target === undefined ? lossLevels.large : lossLevels.fortune / 10
  const isNew = target === undefined || sentBefore(event, history) <= maxSentByThrowaway
  const isThrowaway = isNew && (loanUsd ?? 0) >= leastUsdOfTheft
  return {
    actor: sender,
    suspicion: history.accountOf(sender).sent < 1 ? 4 : 3,
    harm: isThrowaway ? 2 : 1,
    roles: { borrower: sender, lender: loan.from, contract: target, token: loan.token },
    movement: loan,
    explain: (amountText) =>
      `${shortAddress(sender)} borrowed and returned ${amountText(loan)} within ${target ? `one call of ${shortAddress(target)}` : 'the constructor of a new contract'}, as attacks on contracts do; no log shows a profit in a token with a price.`,
  }
}

/** Returns the tokens that left a third party and came back later, with a small fee at most. */
function loansOf({ movements, sender, target }: ChainEvent): Movement[] {
  // A loan, its use and its repayment take three transfers.
  if (movements.length < 3) return []
  const lent = new Map<number, { readonly loan: Movement; readonly index: number }[]>()
  const loans: Movement[] = []
  for (const [index, movement] of movements.entries()) {
    const { from, to, token, amount } = movement
    if (token === undefined || amount <= 1) continue
    const repaid = lent.get(hashOf(to.head, to.tail, token.tail))?.find((one) => {
      return index - one.index > 1 && amount >= one.loan.amount && amount <= (1 + maxFee) * one.loan.amount
    })
    if (repaid !== undefined) loans.push(repaid.loan)
    // Arbitrage begins and ends with the bot's own tokens.
    if (isSameAddress(from, sender) || isSameAddress(from, target)) continue
    const key = hashOf(from.head, from.tail, token.tail)
    const open = lent.get(key) ?? []
    if (open.length < maxOpenLoans) lent.set(key, [...open, { loan: movement, index }])
  }
  return loans
}

/** Limits the work for an airdrop. */
const maxOpenLoans = 8
