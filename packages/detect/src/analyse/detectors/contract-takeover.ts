import { isService } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { newControlSeconds } from '../history/history.ts'
import { type Detector, harmOf } from './detector.ts'
import { agoText, coinsText } from './words.ts'

/** Minimum number of addresses that paid into the contract, unless it holds more coins than most payments move. */
const minPayers = 3
const maxShareOfLarger = 0.1
/** More wallets than this share only well-known programs. */
const maxUsers = 2

/**
 * Detects that a contract with the money of others gets a new owner who uses it right away, or that a stranger
 * initialises it again or replaces its program.
 */
export const contractTakeover: Detector = {
  name: 'contract-takeover',
  nextStep: 'Ask the operators whether they changed the owner; if not, pause the contract and rescue its money.',
  inspect({ sender, target, selector, atSeconds, approvals, movements, subject }, { history, repeat, assets }) {
    if (target === undefined || selector === '0x' || subject.transaction.isFailed) return undefined
    const seized = approvals.find(
      (one) => one.control !== 'program' && isSameAddress(one.owner, target) && isSameAddress(one.spender, sender),
    )
    const isKnownProgram = seized !== undefined && repeat(seized.token).count > maxUsers
    // The owners of a wallet may be tricked into signing this, so it does not matter who sends it.
    const isDelegated = seized?.control === 'delegate' && !isKnownProgram
    const isSeized = isDelegated || (seized !== undefined && !isKnownProgram && !history.relationOf(sender, target))
    const ownedSince = isSeized ? atSeconds : (history.relationOf(target, sender)?.approvedAt ?? 0)
    if (ownedSince === 0 || atSeconds - ownedSince > newControlSeconds) return undefined
    const { senders, isWallet, balance, received, firstSeenAt } = history.accountOf(target)
    // Who controlled a contract before it was first used, or got control as its first user, has deployed it.
    const isFirstUser = firstSeenAt === ownedSince && history.relationOf(sender, target)?.firstAt === firstSeenAt
    if (!isSeized && (firstSeenAt > ownedSince || isFirstUser)) return undefined
    // Logs show whether tokens leave, but not whether coins do.
    const mayTake =
      subject.transaction.logs === undefined || balance > 0 || movements.some(({ from }) => isSameAddress(from, target))
    if (!isSeized && !mayTake) return undefined
    const isRich = history.shareOfLarger(balance) <= maxShareOfLarger
    const hasMoney = senders >= minPayers - 0.5 || isRich || (isDelegated && received >= minPayers - 0.5)
    if (isWallet || !hasMoney || (!isDelegated && isService(history.accountOf(sender)))) return undefined
    const money = balance > 0 ? `an observed balance of ${coinsText(balance, assets)}` : 'money'
    return {
      actor: sender,
      suspicion: balance > 0 ? 4.5 : 4,
      harm: 2 + harmOf(history, balance),
      roles: { thief: sender, contract: target },
      movement: { amount: balance, token: undefined },
      explain: () =>
        isDelegated
          ? `${shortAddress(sender)} made the wallet ${shortAddress(target)}, which holds ${money}, run the unknown program ${shortAddress(seized.token)} with all its rights.`
          : isSeized
            ? `${shortAddress(sender)}, a stranger, took control of ${shortAddress(target)}, which holds ${money} of ${Math.round(senders)} others.`
            : `${shortAddress(sender)} became the owner of ${shortAddress(target)} ${agoText({ from: ownedSince, to: atSeconds })} and uses it, while it holds money of ${Math.round(senders)} others.`,
    }
  },
}
