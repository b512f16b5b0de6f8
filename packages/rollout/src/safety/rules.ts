import { maySign } from '@windlass/interfaces/signing'
import { type Claim, claimsExcept, type Holder, sharedClaims } from '@windlass/target/claim'
import { removedStops } from './kept-stops.ts'
import {
  cannotHaveVoted,
  isMereSuccessor,
  movedMount,
  signersWithLaterVotes,
  stoppedSigners,
  vanishedData,
} from './keys/past-signers.ts'
import type { PlanEffects } from './plan-effects.ts'
import type { Risk } from './risk.ts'
import {
  dataExcept,
  dataOf,
  getsAllKeysOf,
  hasStopped,
  haveOtherKeys,
  hidesKey,
  holdsKey,
  isFilled,
  keySources,
  mayHaveVoted,
  outsidersOf,
  replicasOf,
  type Situation,
  sharedKeys,
  stateOf,
  wasMoved,
} from './situation.ts'

/** Finds one kind of risk for one holder in the desired state. The messages are in `risk.ts`. */
type Rule<Kind> = (holder: Holder, plan: PlanEffects, situation: Situation) => Iterable<Risk & { readonly kind: Kind }>

/** The rules that protect keys and votes in every plan, keyed by the risk that each detects. */
export const rules: { [Kind in Risk['kind']]: Rule<Kind> } = {
  /** A workload may take over a claim only after the previous holder has exited. */
  *'still-running'(holder, plan) {
    if (!plan.starts(holder)) return
    for (const handover of plan.handoversTo(holder))
      if (handover.mustEnd && plan.removalFor(handover) === undefined)
        yield { kind: 'still-running', holder, other: handover.from, because: handover.because }
  },

  /** Two workloads in the stack must not get the same key. */
  *'shared-key'(holder, plan, situation) {
    for (const other of situation.wanted) {
      const claims = keysOfBoth(holder, other)
      if (claims.length === 0) continue
      const beginsToShare = plan.starts(holder) && !sharedBefore(situation, holder, other)
      const isRefused = beginsToShare && (bothSign(holder, other) || copiesSigner(situation, holder, other))
      if (beginsToShare || bothSign(holder, other))
        yield { kind: 'shared-key', holder, other, claims, isWarning: !isRefused }
    }
  },

  /** No key starts while a validator of another stack signs with it. */
  *'foreign-signer'(holder, plan, { strangers }) {
    if (!plan.starts(holder) || holder.signs !== 'yes') return
    for (const { name, keys } of strangers) {
      const key = holder.keys.find((own) => keys.includes(own))
      if (key !== undefined) yield { kind: 'foreign-signer', holder, stranger: name, key }
    }
  },

  /** A signer must not start while a pod that another tool deployed has its secrets. */
  *outsider(holder, plan, situation) {
    if (!plan.starts(holder) || !mayHaveVoted(holder)) return
    const runsAlready = situation.pods.some(({ resource }) => resource === holder.resource)
    for (const outsider of outsidersOf(situation, holder))
      yield { kind: 'outsider', holder, ...outsider, isWarning: runsAlready }
  },

  /** A signer must not be scaled up, because the added replicas would get the same secrets, unless each is known to have another key. */
  *'more-replicas'(holder, plan, situation) {
    if (!plan.starts(holder) || !mayHaveVoted(holder) || holder.signs !== 'yes') return
    const before = formerSelf(situation, holder)
    if (holder.isChain && (before === undefined || new Set(holder.keys).size >= holder.replicas)) return
    if (holder.replicas > (before?.replicas || 1))
      yield { kind: 'more-replicas', holder, isWarning: before === undefined }
  },

  /** A program that loads its key without a visible secret or mount must not be started again under a second name. */
  *'same-program'(holder, _plan, situation) {
    if (!mayHaveVoted(holder) || formerSelf(situation, holder) || holder.program === undefined) return
    if (!hidesKey(holder) || holder.keys.length > 0) return
    const other = situation.wanted.find(
      ({ id, signs, program }) => id !== holder.id && signs === 'yes' && program === holder.program,
    )
    if (other) yield { kind: 'same-program', holder, other, isWarning: replicasOf(situation, other).length === 0 }
  },

  /** A signer does not start from a copy of its state directory. */
  *'copied-state'(holder, _plan, situation) {
    const { original } = situation.observation
    if (original === undefined || !mayHaveVoted(holder) || !formerSelf(situation, holder)) return
    const serves = replicasOf(situation, holder).some(({ readiness }) => readiness.state === 'ready')
    yield { kind: 'copied-state', holder, original, isWarning: serves }
  },

  /** A key that a user has stopped stays stopped until the user starts it, because it may have moved away. */
  *'stopped-key'(holder, plan, situation) {
    if (!plan.starts(holder)) return
    const ended = removedStops(situation, plan.rendered, holder).filter((stop) => !plan.keeps(stop))
    if (ended.length > 0 && plan.applies(holder)) {
      const hasSharedKey = ended.some(({ by }) => by === 'key-guard')
      // An Ethereum validator's beacon nodes are removed with it, so there would be no witness for its keys.
      const isRemoved = holder.isChain && !holder.slashingHistory && !hasSharedKey
      yield { kind: 'stopped-key', holder, other: holder, isRemoved, hasSharedKey }
    }
    if (!mayHaveVoted(holder)) return
    const losesMark = hasStopped(situation, holder) && plan.removes(holder)
    for (const other of stoppedSigners(situation, holder))
      if (other.id !== holder.id || other.resource !== holder.resource || losesMark)
        yield { kind: 'stopped-key', holder, other }
  },

  /** A signer on an unreachable machine must not be replaced, because it may still be running. */
  *'lost-machine'(holder, plan, situation) {
    if (!maySign(holder.signs) || !plan.givesUpLost(holder) || !situation.observation.lostNodes?.length) return
    if (replicasOf(situation, holder).some(({ readiness }) => readiness.state !== 'ready'))
      yield { kind: 'lost-machine', holder }
  },

  /** A signer is not replaced by a controller that starts the next replica before the last one has ended. */
  *overlap(holder, plan, situation) {
    if (!maySign(holder.signs) || holder.overlapsOn.length === 0 || replicasOf(situation, holder).length === 0) return
    yield { kind: 'overlap', holder, isWarning: !holder.overlapsOn.some((change) => plan.replaces(holder, change)) }
  },

  /** Restoring another workload's data must not overwrite a signer's votes. */
  *'shared-votes'(holder, plan) {
    const other = mayHaveVoted(holder) && plan.restoredBeside(holder)
    if (other) yield { kind: 'shared-votes', holder, other }
  },

  /** A signer may get older data only if its last vote is carried over. */
  *'older-votes'(holder, plan) {
    if (mayHaveVoted(holder) && plan.restores(holder) && !plan.carriesVote(holder))
      yield { kind: 'older-votes', holder }
  },

  /** A signer does not start after its data has vanished. */
  *'lost-votes'(holder, plan, situation) {
    if (!plan.starts(holder) || !mayHaveVoted(holder) || holder.slashingHistory?.isRemote) return
    const claims = plan.carriesVote(holder) ? [] : vanishedData(situation, holder)
    const isAccepted = situation.observation.atMs < (holder.newHistoryUntilMs ?? 0)
    if (claims.length > 0) yield { kind: 'lost-votes', holder, claims, isAccepted }
  },

  /** A signer's data must stay mounted at the same path. */
  *'moved-mount'(holder, plan, situation) {
    const moved = startsWithVotes(holder, plan) && movedMount(situation, holder)
    if (moved) yield { kind: 'moved-mount', holder, ...moved }
  },

  /** A key starts only on the data that it has last voted on. */
  *'votes-elsewhere'(holder, plan, situation) {
    if (!startsWithVotes(holder, plan)) return
    for (const other of signersWithLaterVotes(situation, holder))
      yield { kind: 'votes-elsewhere', holder, other, isWarning: isMereSuccessor(other, holder) }
  },

  /** A signer must not be switched to different data. Other workloads get a warning about the data they leave behind. */
  *'data-left'(holder, plan, situation) {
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

  /** Returning to a stored release must not give a signer a secret that the user has since changed or removed. */
  *'removed-key'(holder, plan, situation) {
    if (!revivesSigner(holder, plan, situation) || !plan.changesSecretsOf(holder)) return
    const kept = new Set(situation.latest.flatMap(({ storedSecrets }) => storedSecrets))
    if (holder.storedSecrets.some((secret) => !kept.has(secret))) yield { kind: 'removed-key', holder }
  },

  /** Returning to a stored release must not give a signer a key that the running release does not sign with. */
  *'retired-key'(holder, plan, situation) {
    if (!revivesSigner(holder, plan, situation) || !plan.starts(holder) || holder.signs !== 'yes') return
    if (!signsAlready(situation, holder)) yield { kind: 'retired-key', holder }
  },
}

/** Returns the keys that two holders share. A shared secret counts only if it is known to hold a key, or both may sign. */
function keysOfBoth(one: Holder, other: Holder): readonly Claim[] {
  if (one.id === other.id || one.isJob || other.isJob) return []
  if (maySign(one.signs) && maySign(other.signs)) return sharedKeys(one, other)
  const [signer, reader] = maySign(one.signs) ? [one, other] : [other, one]
  return sharedKeys(signer, reader).filter((claim) => holdsKey(signer, claim))
}

function bothSign(one: Holder, other: Holder): boolean {
  const signs = [one.signs, other.signs]
  return signs.includes('yes') && signs.every(maySign)
}

function copiesSigner({ signers }: Situation, holder: Holder, signer: Holder): boolean {
  return getsAllKeysOf(signer, holder) && signers.some(({ id }) => id === signer.id)
}

function formerSelf({ absent, present }: Situation, holder: Holder): Holder | undefined {
  return [...absent, ...present].findLast(({ id }) => id === holder.id)
}

function startsWithVotes(holder: Holder, plan: PlanEffects): boolean {
  return plan.starts(holder) && maySign(holder.signs) && holder.keepsVotes
}

/**
 * Whether the plan restores a signer from a stored release. Excludes a workload whose nodes currently share a key,
 * because restoring their earlier keys is the fix for that.
 */
function revivesSigner(holder: Holder, plan: PlanEffects, { present }: Situation): boolean {
  const hasKeyTwice = present.some(({ id, keys }) => id === holder.id && new Set(keys).size < keys.length)
  return plan.revivesRelease && mayHaveVoted(holder) && !hasKeyTwice
}

/** Whether the running release signs with every key of a holder, as far as public keys, secrets and data show that. */
function signsAlready({ present, absent, deployed }: Situation, holder: Holder): boolean {
  const signersOf = (holders: readonly Holder[]) => holders.filter(({ signs }) => maySign(signs))
  // A validator exports its history as soon as it has `signing: false`, even if that release is never verified.
  if (holder.slashingHistory) {
    const signed = signersOf([...present, ...absent]).flatMap(({ keys }) => keys)
    return holder.keys.every((key) => signed.includes(key))
  }
  const signers = signersOf([...present, ...deployed])
  // Only a claim with an id stands for a value. A name alone may have changed while the key has stayed.
  const keys = keySources(holder).filter((claim) => claim.id !== undefined && holdsKey(holder, claim))
  if (keys.length > 0)
    return (
      claimsExcept(
        keys,
        signers.flatMap(({ inputs }) => inputs),
      ).length === 0
    )
  return signers.some(
    (signer) =>
      signer.id === holder.id ||
      sharedClaims(signer.data, holder.data).length > 0 ||
      sharedKeys(signer, holder).length > 0,
  )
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
