import { maySign } from '@windlass/interfaces/signing'
import { type Claim, claimsExcept, type Holder, movedMountPoint, sharedClaims } from '@windlass/target/claim'
import type { PastSigner } from '../../store/signer-record.ts'
import { stopState } from '../../store/stop-record.ts'
import {
  dataExcept,
  haveOtherKeys,
  hidesKey,
  isFilled,
  isVacant,
  keySources,
  mayHaveVoted,
  replicasOf,
  type Situation,
  sharedKeys,
  stateOf,
  wasMoved,
} from '../situation.ts'

/** Converts a holder into a signer record, including what earlier records know about its data. */
export function asPastSigner(situation: Pick<Situation, 'data' | 'signers'>, holder: Holder): PastSigner {
  const earlier = situation.signers.findLast(({ data }) => sharedClaims(data, holder.data).length > 0)
  const { filled = [], supersedes = [] } = earlier ?? {}
  const seen = claimsExcept(holder.data, filled).filter((claim) => isFilled(situation, claim))
  return { ...holder, filled: [...filled, ...seen], supersedes, isRetired: false }
}

/** Returns the data claims that once held a holder's votes, and are now empty or gone. */
export function vanishedData(situation: Situation, holder: Holder): readonly Claim[] {
  const { filled } = asPastSigner(situation, holder)
  const vacant = sharedClaims(holder.data, filled).filter((claim) => isVacant(situation, claim))
  // A supervisor also knows anonymous volumes, and data that was written since the last command.
  const reported = replicasOf(situation, holder).flatMap(({ lostData = [] }) => lostData)
  const isMoved = (name: string) => wasMoved(situation, [{ kind: 'path', name }], holder.data)
  return vacant.length > 0 ? vacant : reported.filter((name) => !isMoved(name)).map((name) => ({ kind: 'path', name }))
}

/** The signers that last ran with a key that `holder` may get, and whose votes it would lack. */
export function signersWithLaterVotes(situation: Situation, holder: Holder): readonly PastSigner[] {
  const voters = situation.signers.filter(
    (signer) => mayHaveVoted(signer) && !haveOtherKeys(signer, holder) && !cannotHaveVoted(situation, signer),
  )
  const last = linksOf(holder).flatMap((isLinked) => voters.findLast(isLinked) ?? [])
  const unknown = last.length === 0 ? voters.filter((signer) => mayBeRenamed(situation, signer, holder)) : []
  return [...new Set([...last, ...unknown])].filter(
    (signer) => !runsBeside(situation, signer, holder) && !getsVotes(situation, signer, holder),
  )
}

/** The signers that last ran with a key that `holder` may get, and that a user has stopped since. */
export function stoppedSigners(situation: Situation, holder: Holder): readonly PastSigner[] {
  const voters = situation.signers.filter((signer) => mayHaveVoted(signer) && !haveOtherKeys(signer, holder))
  const last = linksOf(holder).flatMap((isLinked) => voters.findLast(isLinked) ?? [])
  return [...new Set(last)].filter((signer) => {
    if (signer.isRetired || runsBeside(situation, signer, holder)) return false
    return situation.stops?.some(
      (stop) => stop.holder === signer.id && stopState(stop, situation.observation) !== 'overridden',
    )
  })
}

/** Whether the only sign that `holder` has the key of a past signer is that it came after it, with other secrets. */
export function isMereSuccessor(signer: PastSigner, holder: Holder): boolean {
  return !linksOf(holder).some((isLinked) => isLinked(signer)) && !hidesKey(signer) && !hidesKey(holder)
}

/** Returns predicates, one for each kind of evidence that a past signer had the key of `holder`. */
function linksOf(holder: Holder): readonly ((signer: PastSigner) => boolean)[] {
  const byKey = holder.keys.map((key) => (signer: PastSigner) => signer.keys.includes(key))
  if (holder.slashingHistory) return byKey
  return [
    ...byKey,
    ...keySources(holder).map((source) => (signer: PastSigner) => sharedClaims([source], signer.inputs).length > 0),
    (signer) => signer.id === holder.id,
    (signer) => sharedClaims(holder.data, [...signer.data, ...signer.supersedes]).length > 0,
  ]
}

/** Whether `holder` may be `signer` under a new name: it is new, and no workload uses the signer's data any more. */
function mayBeRenamed({ wanted, signers }: Situation, signer: PastSigner, holder: Holder): boolean {
  if (holder.slashingHistory || signer.slashingHistory || signers.some(({ id }) => id === holder.id)) return false
  const accounted = [...wanted.flatMap(({ data }) => data), ...signers.flatMap(({ supersedes }) => supersedes)]
  return sharedClaims(signer.data, accounted).length === 0
}

/** Whether both signers are meant to run at the same time. The `shared-key` rule covers that case. */
function runsBeside(situation: Situation, signer: PastSigner, holder: Holder): boolean {
  const shares = (one: Holder, other: Holder) => maySign(one.signs) && sharedKeys(one, other).length > 0
  const runsAlready = situation.present.some(
    (one) => one.id === holder.id && shares(one, signer) && replicasOf(situation, one).length > 0,
  )
  const stays = situation.wanted.some((one) => one.id === signer.id && shares(one, holder))
  return signer.id !== holder.id && (stays || runsAlready)
}

/** Whether a signer has ended or failed without ever writing to its data. */
export function cannotHaveVoted(situation: Situation, signer: Holder): boolean {
  const hasEnded = replicasOf(situation, signer).every(({ readiness }) => readiness.state === 'failed')
  const isUnused = signer.data.length > 0 && signer.data.every((claim) => stateOf(situation, claim) === 'empty')
  return hasEnded && isUnused && !signer.slashingHistory && asPastSigner(situation, signer).filled.length === 0
}

function getsVotes(situation: Situation, signer: PastSigner, holder: Holder): boolean {
  const lacking = dataExcept(signer.data, [...holder.data, ...holder.inputs])
  const [had, gets] = [signer.slashingHistory, holder.slashingHistory]
  if (!had || !gets) return lacking.length === 0 || wasMoved(situation, lacking, holder.data)
  if (had.isRemote ? gets.isRemote : !gets.isRemote && had.client === gets.client && lacking.length === 0) return true
  // The file that the last client imported is older than what it has signed.
  const importsLater = gets.imports !== undefined && gets.imports !== had.imports
  return (had.isRemote || signer.isRetired) && (gets.isRemote || importsLater)
}

/** Finds a volume that a signer keeps, but would mount at a different path, where its program may not find its votes. */
export function movedMount({ signers }: Situation, holder: Holder) {
  const last = signers.findLast(({ data }) => sharedClaims(data, holder.data).length > 0)
  if (last === undefined || !mayHaveVoted(last) || holder.slashingHistory) return undefined
  return movedMountPoint(last, holder)
}
