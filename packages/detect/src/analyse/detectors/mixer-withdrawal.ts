import { isService } from '../history/account.ts'
import { type Address, isSameAddress, shortAddress } from '../history/address.ts'
import { callWordsOf } from '../history/call-words.ts'
import { type ChainEvent, mayTrade } from '../history/chain-event.ts'
import type { History } from '../history/history.ts'
import { hashOf } from '../history/record-table.ts'
import type { Detector } from './detector.ts'
import { minutesText } from './words.ts'

const minWithdrawals = 3
/** Every deposit has a secret number, and its proof has more. */
const minRandomWords = 2

/** Functions that withdraw from Tornado Cash and its copies. */
const withdrawals: ReadonlySet<string> = new Set([
  '0x21a0adb6', // withdraw(proof, root, nullifierHash, recipient, relayer, fee, refund)
  '0xb438689f', // withdraw(pool, proof, root, nullifierHash, recipient, relayer, fee, refund)
])

/** Detects withdrawals from a mixer: with a proof instead of money, a contract is asked to pay several new addresses. */
export const mixerWithdrawal: Detector = {
  name: 'mixer-withdrawal',
  nextStep: 'Compare the times and amounts with earlier deposits.',
  inspect(event, { history, repeat }) {
    const { sender, target, selector, subject, atSeconds } = event
    if (target === undefined || subject.transaction.valueWei > 0n || !mayTrade(event)) return undefined
    const isKnown = withdrawals.has(selector)
    if (!isKnown && isService(history.accountOf(sender))) return undefined
    const recipient = recipientOf(event, history, isKnown)
    if (recipient === undefined || repeat(recipient, target.tail).count > 1) return undefined
    // A mixer pays everybody the same, a bridge what each had deposited.
    const amount = Math.round(50 * Math.log(event.movements[0]?.amount || 1))
    // Anyone may withdraw from a known mixer. For other contracts, one relayer has to pay several addresses.
    const { count, startedAt } = isKnown ? repeat(target) : repeat(sender, hashOf(target.tail, amount))
    if (count < minWithdrawals - 0.5) return undefined
    return {
      actor: target,
      suspicion: 1 + count / 2,
      roles: { mixer: target, recipient },
      explain: () =>
        `${shortAddress(target)} was asked to pay ${Math.round(count)} new addresses within ${minutesText({ from: startedAt, to: atSeconds })} for a proof of earlier deposits, as a mixer is, last ${shortAddress(recipient)}.`,
    }
  },
}

/** Returns the new address that a contract pays, or that is named in the arguments of a call together with a proof. */
function recipientOf(event: ChainEvent, history: History, isKnown: boolean): Address | undefined {
  const { subject, sender, target, movements } = event
  if (movements.length > 0) {
    const [payment, fee] = movements
    const isPaid = movements.length <= 2 && movements.every((one) => isSameAddress(one.from, target))
    const isWithoutFee = fee === undefined || isSameAddress(fee.to, sender)
    if (payment === undefined || !isPaid || !isWithoutFee || isSameAddress(payment.to, sender)) return undefined
    return history.accountOf(payment.to).firstSeenAt === 0 ? payment.to : undefined
  }
  const { addresses, random, amounts } = callWordsOf(subject.transaction.input ?? '0x')
  if (random < minRandomWords || (amounts > 0 && !isKnown)) return undefined
  return addresses.find(
    (address) => history.accountOf(address).firstSeenAt === 0 && (isKnown || !isSameAddress(address, sender)),
  )
}
