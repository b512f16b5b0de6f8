import { maySign } from '@windlass/contract/signing'
import { type Holder, sharedClaims } from '@windlass/target/claim'
import {
  cannotHaveVoted,
  isMereSuccessor,
  movedMount,
  signersWithLaterVotes,
  stoppedSigners,
  vanishedData,
} from './past-signers.ts'
import type { PlanEffects } from './plan-effects.ts'
import type { Risk } from './risk.ts'
import {
  dataExcept,
  dataOf,
  getsAllKeysOf,
  hasStopped,
  haveOtherKeys,
  hidesKey,
  isFilled,
  mayHaveVoted,
  outsidersOf,
  replicasOf,
  type Situation,
  sharedKeys,
  stateOf,
  wasMoved,
} from './situation.ts'

/** A rule names the risks that a plan has for one wanted holder. `risk.ts` has the words for each. */
export type Rule = (holder: Holder, plan: PlanEffects, situation: Situation) => Iterable<Risk>

/** Every plan passes these rules before it runs: deploys, rollbacks, removals, actions and repairs. */
export const rules: Record<string, Rule> = {
  /** A claim is taken only after its holder has ended. `handovers.ts` says what must end first. */
  *holderEndsFirst(holder, plan) {
    if (!plan.starts(holder)) return
    for (const handover of plan.handoversTo(holder))
      if (handover.mustEnd && plan.removalFor(handover) === undefined)
        yield { kind: 'still-running', holder, other: handover.from, because: handover.because }
  },

  /** No key goes to a second workload or a further replica, in this stack, in another one, or in a copy of it. */
  *keyRunsOnce(holder, plan, situation) {
    for (const other of situation.wanted) {
      const claims = other.id === holder.id || other.isJob || holder.isJob ? [] : sharedKeys(holder, other)
      if (claims.length === 0) continue
      const isNew = plan.starts(holder) && !sharedBefore(situation, holder, other)
      const signs = [holder.signs, other.signs]
      const isCopy = isNew && getsAllKeysOf(other, holder) && situation.signers.some(({ id }) => id === other.id)
      const isLikely = isCopy || (signs.includes('yes') && signs.every(maySign))
      if (isNew || isLikely) yield { kind: 'shared-key', holder, other, claims, isWarning: !(isNew && isLikely) }
    }
    for (const { name, keys } of plan.starts(holder) && holder.signs === 'yes' ? situation.strangers : []) {
      const key = holder.keys.find((own) => keys.includes(own))
      if (key !== undefined) yield { kind: 'foreign-signer', holder, stranger: name, key }
    }
    if (!mayHaveVoted(holder)) return
    const runsAlready = situation.pods.some(({ resource }) => resource === holder.resource)
    for (const outsider of plan.starts(holder) ? outsidersOf(situation, holder) : [])
      yield { kind: 'outsider', holder, ...outsider, isWarning: runsAlready }
    const before = [...situation.absent, ...situation.present].findLast(({ id }) => id === holder.id)
    const grows = holder.replicas > (before?.replicas || 1) && (before !== undefined || !holder.isChain)
    if (holder.signs === 'yes' && plan.starts(holder) && grows)
      yield { kind: 'more-replicas', holder, isWarning: holder.isChain || before === undefined }
    const isTwin = ({ id, signs, program }: Holder) =>
      id !== holder.id && signs === 'yes' && program !== undefined && program === holder.program
    const twin = !before && hidesKey(holder) && holder.keys.length === 0 && situation.wanted.find(isTwin)
    if (twin) yield { kind: 'same-program', holder, other: twin, isWarning: replicasOf(situation, twin).length === 0 }
    const { original } = situation.observation
    const serves = replicasOf(situation, holder).some(({ readiness }) => readiness.state === 'ready')
    if (original !== undefined && before) yield { kind: 'copied-state', holder, original, isWarning: serves }
  },

  /** A signer may have been stopped because its key has moved away, so only `start` ends that: no rename, and no `down` and `up`. */
  *stoppedKeyStaysStopped(holder, plan, situation) {
    if (!plan.starts(holder) || !mayHaveVoted(holder)) return
    const keepsStop = hasStopped(situation, holder) && !plan.removes(holder)
    for (const other of stoppedSigners(situation, holder))
      if (other.id !== holder.id || !keepsStop) yield { kind: 'stopped-key', holder, other }
  },

  /** The replica of a signer is replaced only after it has ended, which a lost machine or a Deployment does not ensure. */
  *replicaEndsFirst(holder, plan, situation) {
    const replicas = maySign(holder.signs) ? replicasOf(situation, holder) : []
    if (replicas.length === 0) return
    const mayBeLost = situation.observation.lostNodes?.length && replicas.some((one) => one.readiness.state !== 'ready')
    if (mayBeLost && plan.givesUpLost(holder)) yield { kind: 'lost-machine', holder }
    if (holder.overlapsOn.length > 0)
      yield { kind: 'overlap', holder, isWarning: !holder.overlapsOn.some((change) => plan.replaces(holder, change)) }
  },

  /** A key that has voted never starts on empty or older data, unless its history comes along. */
  *votesComeAlong(holder, plan, situation) {
    const sharer = mayHaveVoted(holder) && plan.restoredBeside(holder)
    if (sharer) yield { kind: 'shared-votes', holder, other: sharer }
    if (!plan.starts(holder) || !maySign(holder.signs) || !holder.keepsVotes) return
    const isCarried = plan.carriesVote(holder)
    if (mayHaveVoted(holder) && plan.restores(holder) && !isCarried) yield { kind: 'older-votes', holder }
    const isAccepted = situation.observation.atMs < (holder.newHistoryUntilMs ?? 0)
    const claims = mayHaveVoted(holder) && !holder.slashingHistory?.isRemote ? vanishedData(situation, holder) : []
    if (claims.length > 0 && !isCarried) yield { kind: 'lost-votes', holder, claims, isAccepted }
    const moved = movedMount(situation, holder)
    if (moved) yield { kind: 'moved-mount', holder, ...moved }
    for (const other of signersWithLaterVotes(situation, holder))
      yield { kind: 'votes-elsewhere', holder, other, isWarning: isMereSuccessor(other, holder) }
  },

  /** A release that exchanges data for other data is refused if a signer takes part, and otherwise names what stays behind. */
  *noDataLeftBehind(holder, plan, situation) {
    if (!plan.starts(holder)) return
    const former = [...situation.present, ...situation.absent]
    const placesOf = (holders: readonly Holder[]) => holders.flatMap(({ data, inputs }) => [...data, ...inputs])
    const gained = dataExcept(holder.data, placesOf(former))
    for (const other of gained.length > 0 ? former : []) {
      const dropped = dataExcept(dataOf(situation, other), placesOf(situation.wanted))
      const claims = dropped.filter((claim) => maySign(other.signs) || stateOf(situation, claim) !== 'missing')
      if (claims.length === 0 || wasMoved(situation, claims, gained) || cannotHaveVoted(situation, other)) continue
      const getsData = dataOf(situation, holder).length > 0 || sharedKeys(holder, other).length > 0
      const startsEmpty = !gained.some((claim) => isFilled(situation, claim))
      const involvesSigner = maySign(other.signs) ? getsData : maySign(holder.signs) && startsEmpty
      yield { kind: 'data-left', holder, other, claims, isWarning: !(involvesSigner && mayPassKey(other, holder)) }
    }
  },

  /** A rollback gives a signer no stored secret that the user has changed or removed since: its key may sign elsewhere now. */
  *removedKeyStaysAway(holder, plan, { latest, present }) {
    if (!plan.isRollback || !mayHaveVoted(holder)) return
    // If a release has given two nodes the same key, the rollback is the remedy.
    if (present.some(({ id, keys }) => id === holder.id && new Set(keys).size < keys.length)) return
    const kept = new Set(latest.flatMap(({ storedSecrets }) => storedSecrets))
    if (holder.storedSecrets.some((secret) => !kept.has(secret)) && plan.changesSecretsOf(holder))
      yield { kind: 'removed-key', holder }
  },
}

/** Whether `holder` has run beside `other` with this key before, so that the plan adds no risk. */
function sharedBefore(situation: Situation, holder: Holder, other: Holder): boolean {
  const runs = (one: Holder) => replicasOf(situation, one).length > 0
  const hadKey = (one: Holder, partner: Holder) =>
    [...situation.present, ...situation.absent].some(
      (was) =>
        was.id === one.id &&
        (sharedClaims(was.inputs, sharedKeys(one, partner)).length > 0 || sharedKeys(was, partner).length > 0),
    )
  return hadKey(holder, other) && (runs(holder) || (hadKey(other, holder) && !runs(other)))
}

/** Whether a key may pass from one holder to the next. Validators of Ethereum name their keys, which `votesComeAlong` follows. */
function mayPassKey(from: Holder, to: Holder): boolean {
  const isExcluded = (one: Holder) => one.signs === 'no' || one.isJob || !one.keepsVotes
  return ![from, to].some(isExcluded) && !haveOtherKeys(from, to) && !(from.slashingHistory && to.slashingHistory)
}
