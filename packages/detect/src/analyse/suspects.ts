import type { ChooseSuspects } from '../read/sources/block-reader.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import { createdDigits } from './detectors/own-program.ts'
import { maxSentByStranger } from './detectors/profit.ts'
import { isTokenCall } from './history/calls.ts'

const tracedShare = 0.01
/** Unused traces are saved up to this number. A start has a few, so that its first blocks are no exception. */
const maxSavedTraces = 100
const initialTraces = 3
/** Each earlier nonce costs a hash, and the contract of an exploit is among the last things that its sender made. */
const triedNonces = 16

/** Returns whether a young address runs a contract of its own, as most exploits do. */
export function isSuspect({ from, to, nonce, input = '0x', isFailed }: Transaction): boolean {
  if (isFailed || nonce === undefined || nonce > maxSentByStranger || input === '0x') return false
  if (to === null) return true
  if (isTokenCall(input.slice(0, 10))) return false
  for (let earlier = Math.max(0, Number(nonce) - triedNonces); earlier < nonce; earlier++)
    if (to.endsWith(createdDigits(from, earlier))) return true
  return false
}

/** Returns a function that chooses the suspects in the blocks of one chain, up to a hundredth of all transactions. */
export function suspectChooser(): ChooseSuspects {
  let savedTraces = initialTraces
  let last: { readonly hash: string; readonly suspects: ReadonlySet<string> } | undefined
  return ({ hash, transactions }) => {
    // A block that is read again has the same suspects.
    if (last?.hash !== hash) {
      savedTraces = Math.min(maxSavedTraces, savedTraces + tracedShare * transactions.length)
      const suspects = transactions.values().filter(isSuspect).take(Math.floor(savedTraces))
      last = { hash, suspects: new Set(suspects.map((one) => one.hash)) }
      savedTraces -= last.suspects.size
    }
    return transactions.filter((one) => last?.suspects.has(one.hash))
  }
}
