import { RecentEntries } from '../models/recent-entries.ts'
import type { Suspects } from '../read/sources/block-reader.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import { createdDigits, isSuspect } from './detectors/own-program.ts'
import type { AssetsOfChain } from './history/assets.ts'
import { hasUnwrappedLoss, pricedLosses, unpricedLosses, withBalances } from './suspect-balances.ts'

const suspectShare = 0.01
/** Unused questions are saved up to this number. A start has a few, so that its first blocks are no exception. */
const maxSavedQuestions = 100
const initialQuestions = 3
/** The more often a kind of suspect is harmless, the more questions it leaves to the other kinds. */
const reservedQuestions = { firstCall: 0, furtherCall: 1, deployment: 2, loss: 2 }
const rememberedCallers = 1_000

/** Returns whether a transaction creates a contract whose constructor shows no dealings with other contracts. */
function isDeployment({ from, to, nonce, logs = [] }: Transaction): boolean {
  if (to !== null) return false
  const created = createdDigits(from, Number(nonce))
  return logs.every(({ address }) => address.endsWith(created))
}

/**
 * Chooses the suspects in the blocks of one chain, up to a hundredth of all transactions. Losses of tokens without a price have a
 * second such quota, because the claims of an airdrop would otherwise displace all other suspects.
 */
export function rationedSuspects(assetsOf: AssetsOfChain): Suspects {
  let savedQuestions = initialQuestions
  let savedForUnpriced = initialQuestions
  let last: { readonly hash: string; readonly suspects: ReadonlySet<string> } | undefined
  const tracedCallers = new RecentEntries<true>({ minKept: rememberedCallers })
  const kindOf = (program: Transaction) =>
    isDeployment(program) ? 'deployment' : tracedCallers.get(program.from) ? 'furtherCall' : 'firstCall'
  const chooseAmong = (transactions: readonly Transaction[]) => {
    const chosen = new Set<string>()
    const mayAsk = (kind: keyof typeof reservedQuestions) => savedQuestions - chosen.size >= reservedQuestions[kind] + 1
    const programs = mayAsk('firstCall') ? transactions.filter(isSuspect) : []
    for (const kind of ['firstCall', 'furtherCall', 'deployment'] as const)
      for (const program of programs) {
        if (!mayAsk(kind) || kindOf(program) !== kind) continue
        chosen.add(program.hash)
        if (kind === 'firstCall') tracedCallers.set(program.from, true)
      }
    for (const one of transactions) if (mayAsk('loss') && pricedLosses(one, assetsOf).length > 0) chosen.add(one.hash)
    for (const one of transactions) if (mayAsk('loss') && hasUnwrappedLoss(one, assetsOf)) chosen.add(one.hash)
    return chosen
  }
  return {
    choose({ hash, transactions }) {
      // A block that is read again has the same suspects.
      if (last?.hash !== hash) {
        savedQuestions = Math.min(maxSavedQuestions, savedQuestions + suspectShare * transactions.length)
        savedForUnpriced = Math.min(maxSavedQuestions, savedForUnpriced + suspectShare * transactions.length)
        const suspects = chooseAmong(transactions)
        savedQuestions -= suspects.size
        for (const one of transactions) {
          if (savedForUnpriced < 1 || suspects.has(one.hash) || unpricedLosses(one, assetsOf).length === 0) continue
          suspects.add(one.hash)
          savedForUnpriced--
        }
        last = { hash, suspects }
      }
      return transactions.filter((one) => last?.suspects.has(one.hash))
    },
    withBalances: (suspects, ask) => withBalances(suspects, ask, assetsOf),
  }
}

/** Chooses every transaction that a user has named. */
export function namedSuspects(hashes: readonly string[], assetsOf: AssetsOfChain): Suspects {
  return {
    choose: ({ transactions }) => transactions.filter((one) => hashes.includes(one.hash)),
    withBalances: (suspects, ask) => withBalances(suspects, ask, assetsOf),
  }
}
