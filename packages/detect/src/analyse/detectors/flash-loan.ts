import { isSameAddress, shortAddress } from '../history/address.ts'
import type { Movement } from '../history/movement.ts'
import type { Detector } from './detector.ts'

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

/** Detects flash loans: money is borrowed and returned within one transaction, as in many attacks on contracts. */
export const flashLoan: Detector = {
  name: 'flash-loan',
  nextStep: 'Check the balances of the contracts that the call used.',
  inspect({ sender, target, subject, movements }, { history }) {
    const { gas, input } = subject.transaction
    if (target === undefined || input === undefined || gas < minGas) return undefined
    const isLoan = lendingFunctions.some((name) => input.includes(name)) || movements.some(isReturned)
    if (!isLoan) return undefined
    const before = history.accountOf(sender).sent
    return {
      actor: sender,
      suspicion: before < 1 ? 4 : 3,
      harm: 1,
      roles: { borrower: sender, contract: target },
      explain: () =>
        `${shortAddress(sender)} borrowed and returned money within one call of ${shortAddress(target)}, as attacks on contracts do.`,
    }
  },
}

/** Returns whether a later movement in the same transaction returns the same tokens with a small fee. */
function isReturned(loan: Movement, index: number, movements: readonly Movement[]): boolean {
  if (loan.token === undefined || loan.amount <= 1) return false
  const isBack = ({ token, from, to }: Movement) =>
    isSameAddress(token, loan.token) && isSameAddress(to, loan.from) && isSameAddress(from, loan.to)
  return movements
    .slice(index + 1)
    .some((one) => isBack(one) && one.amount >= loan.amount && one.amount <= 1.02 * loan.amount)
}
