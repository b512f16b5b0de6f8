import { maySign } from '@windlass/interfaces/signing'
import { type Claim, claimsExcept, claimsInWords, type Holder } from '@windlass/target/claim'
import type { Obstacle } from '../plan/plan.ts'
import { flagOf } from '../store/consent.ts'
import type { PastSigner } from '../store/signer-record.ts'
import { replicasOf, type Situation } from './situation.ts'

/** A risk that a rule has found. It blocks the plan, unless it is a warning or the user has accepted it. */
export type Risk = {
  readonly holder: Holder
  readonly isWarning?: boolean
  /** Whether the description accepts it, as `newHistoryUntil` does. */
  readonly isAccepted?: boolean
} & (
  | { readonly kind: 'lost-machine' | 'overlap' | 'older-votes' | 'removed-key' | 'retired-key' | 'more-replicas' }
  | { readonly kind: 'same-program' | 'shared-votes'; readonly other: Holder }
  /** `isRemoved` says that the holder itself was stopped and then removed, so that `start` cannot bring it back. */
  | {
      readonly kind: 'stopped-key'
      readonly other: Holder
      readonly isRemoved?: boolean
      readonly hasSharedKey?: boolean
    }
  | { readonly kind: 'outsider'; readonly pod: string; readonly claims: readonly Claim[] }
  | { readonly kind: 'moved-mount'; readonly volume: string; readonly from: string; readonly to: string }
  | { readonly kind: 'copied-state'; readonly original: string }
  | { readonly kind: 'still-running'; readonly other: Holder; readonly because: string }
  | { readonly kind: 'shared-key' | 'data-left'; readonly other: Holder; readonly claims: readonly Claim[] }
  | { readonly kind: 'foreign-signer'; readonly stranger: string; readonly key: string }
  | { readonly kind: 'lost-votes'; readonly claims: readonly Claim[] }
  | { readonly kind: 'votes-elsewhere'; readonly other: PastSigner }
)

type Words = Omit<Obstacle, 'resource'>

const consent = `pass ${flagOf('double-signing')}`
const keepVotes = `Keep its volumes and its name; a component of the stack file is renamed with \`formerName\`. If it holds no key, set \`signs: false\`. If it has another key, or you have stopped the signer and copied its last vote, ${consent}.`
const moveKeys =
  'Stop that validator with `signing: false` in a release of its own, then pass its exported history as `slashingHistory`.'

/** The code, the reason and the remedy of a risk. The codes are those that earlier releases gave for the same cause. */
export function riskInWords(risk: Risk, situation: Situation): Words {
  const { name, slashingHistory } = risk.holder
  switch (risk.kind) {
    case 'still-running':
      return stillRunning(risk.holder, risk.other, risk.because)
    case 'shared-key':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${[name, risk.other.name].toSorted().join(' and ')} both get ${claimsInWords(risk.claims.slice(0, 1))}, so one key may sign twice`,
        hint: `Give each its own, or set \`signs: false\` on the one that does not sign.${risk.isWarning ? '' : ` If their keys differ, ${consent}.`}`,
      }
    case 'foreign-signer':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${risk.stranger} signs with ${risk.key}, a key of ${name}`,
        hint: moveKeys,
      }
    case 'stopped-key':
      if (risk.hasSharedKey)
        return {
          code: 'WINDLASS_KEY_SIGNS',
          why: `${name} would start, although it was stopped after it shared a validator key with another node`,
          hint: `Once each node has a key of its own, ${consent}.`,
        }
      if (risk.holder.signs === 'undeclared')
        return {
          code: 'WINDLASS_KEY_SIGNS',
          why: `${name} would start, although you have stopped it and it may sign`,
          hint: `If it holds no key, set \`signs: false\`. If its key runs nowhere else, ${consent}.`,
        }
      if (risk.isRemoved)
        return {
          code: 'WINDLASS_KEY_SIGNS',
          why: `${name} would start, although you have stopped it`,
          hint: `If its key runs nowhere else and its last vote is in place, pass ${flagOf('start-stopped')}. That keeps the safety rules of \`windlass start\`, which ${flagOf('double-signing')} skips.`,
        }
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why:
          risk.other.name === name
            ? `${name} would start, although you have stopped it`
            : `${name} would start with the key of ${risk.other.name}, which you have stopped`,
        hint: `If its key runs nowhere else and its last vote is in place, ${consent}, which does not ask the chain.`,
      }
    case 'outsider':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `the pod ${risk.pod} runs outside this stack and gets ${claimsInWords(risk.claims)}, as ${name} does, so one key may sign twice`,
        hint: risk.isWarning
          ? 'Make sure that it does not sign.'
          : `If it is the same signer, adopt it under its present name. If it does not sign, ${consent}.`,
      }
    case 'moved-mount':
      return {
        code: 'WINDLASS_HISTORY_STAYS',
        why: `${name} may not find its last vote: it would see ${risk.volume} at ${risk.to} instead of ${risk.from}`,
        hint: `Keep the mount as it is. If its program finds the same files there, ${consent}.`,
      }
    case 'more-replicas':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} signs, and its new replicas get the same secrets and mounts`,
        hint: `Make sure that each replica has a key of its own${risk.isWarning ? '' : `, then ${consent}`}.`,
      }
    case 'same-program':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} runs the same command with the same variables as ${risk.other.name}, so it may find the same key`,
        hint: `If it holds no key, set \`signs: false\`. If it has another key, ${consent}.`,
      }
    case 'copied-state':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} may also sign in ${risk.original}, of which this state directory is a copy`,
        hint: `Use the original. To move the project, run \`windlass down\` there and move its folder. If the keys differ, ${consent}.`,
      }
    case 'lost-machine':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} may still sign on a machine that does not answer`,
        hint: `Make sure that the machine is off, then ${consent}.`,
      }
    case 'overlap':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} signs, but Kubernetes starts the next pod of a Deployment before a deleted one has ended`,
        hint: 'Run it as a StatefulSet, which a service with `storage` is. Until then, an update needs `strategy: {type: Recreate}`, which a service with `signs: true` has, and a restart `windlass stop` and `start`. If it no longer signs, deploy it with `signs: false`.',
      }
    case 'older-votes':
      return {
        code: 'WINDLASS_NODE_SIGNS',
        why: `${name} signs or may have voting power. With an older last vote, a validator can sign twice`,
        hint: 'A deployed node with `lastVote` takes its vote along. Otherwise restore with --beside, and copy all but the last vote. If no node has a key, or a remote signer keeps the vote, set `signs: false`.',
      }
    case 'shared-votes':
      return {
        code: 'WINDLASS_NODE_SIGNS',
        why: `${name} signs, and writes to data that ${risk.other.name} has too. Its last vote could be replaced with that data`,
        hint: `Mount what they share read-only in ${name}, or restore with --beside and copy the files that you need.`,
      }
    case 'lost-votes':
      return {
        code: 'WINDLASS_NODE_SIGNS',
        why: `${name} would start without its last vote, because nothing is left in ${claimsInWords(risk.claims)}`,
        hint: `Mount the disk or bring the volume back. If the data is lost, wait until the chain has passed the last vote, then ${slashingHistory ? 'set `newHistoryUntil`' : consent}.`,
      }
    case 'votes-elsewhere':
      if (slashingHistory && risk.other.slashingHistory) return historyStays(risk.holder, risk.other, situation)
      return {
        code: 'WINDLASS_HISTORY_STAYS',
        why: `${name} ${name === risk.other.name ? 'keeps its key' : `may get the key of ${risk.other.name}`}, but not its last vote, which is in ${claimsInWords(claimsExcept(risk.other.data, risk.holder.data))}`,
        hint: risk.isWarning ? 'Make sure that its key is another one.' : keepVotes,
      }
    case 'data-left': {
      const left = `the data of ${risk.other.name} is not copied, and stays in ${claimsInWords(risk.claims)}`
      const why = risk.isWarning ? left : `${name} could sign again without the last vote: ${left}`
      return { code: 'WINDLASS_HISTORY_STAYS', why, hint: risk.isWarning ? '' : keepVotes }
    }
    case 'retired-key':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} would sign again with a key that the running release does not sign with, and that may sign elsewhere by now`,
        hint: `Deploy the earlier version without that key. If the key has signed nowhere else since, ${consent}.`,
      }
    case 'removed-key':
      return {
        code: 'WINDLASS_KEY_SIGNS',
        why: `${name} would get back a secret that you have changed or removed, and its key may sign elsewhere by now`,
        hint: `Deploy the earlier version with the secrets that you want. If the key signs nowhere else, ${consent}.`,
      }
  }
}

function stillRunning(holder: Holder, other: Holder, because: string): Words {
  const ofData = holder.id.startsWith('compose/') ? 'LOCAL_TAKEOVER_REFUSED' : 'ROLLOUT_NAME_TAKEN'
  return {
    code: maySign(other.signs) && ofData === 'ROLLOUT_NAME_TAKEN' ? 'WINDLASS_KEY_SIGNS' : ofData,
    why: `${holder.name} would start while ${other.name} still runs, which must end first because ${because}`,
    hint: other.outlivesRelease
      ? `Deploy ${other.name} without \`helm.sh/resource-policy: keep\` first.`
      : `Deploy without either first, then add ${holder.name}. To stop all nodes of a chain at once, pass --accept-quorum-loss.`,
  }
}

/** Explains that a key would start without its slashing history, which each Ethereum client keeps on its own volume. */
function historyStays(next: Holder, last: PastSigner, situation: Situation): Words {
  const key = next.keys.find((own) => last.keys.includes(own)) ?? ''
  const [running] = last.id === next.id || last.isRetired ? [] : replicasOf(situation, last)
  if (running)
    return {
      code: 'WINDLASS_KEY_SIGNS',
      why: `${running.name} signs with ${key}, a key of ${next.name}`,
      hint: moveKeys,
    }
  const placeOf = ({ name, slashingHistory: history }: Holder) =>
    history?.isRemote ? 'a remote signer' : `${history?.client} in ${name}`
  const exporting =
    last.isRetired || last.slashingHistory?.isRemote
      ? 'Export it there, if you have not.'
      : `Deploy ${last.name} with client: ${last.slashingHistory?.client} and \`signing: false\` first, which exports the history.`
  const importing = next.slashingHistory?.isRemote
    ? 'Then import it into the signer.'
    : 'Then copy the exported file to a new name, and set it as `slashingHistory`.'
  return {
    code: 'WINDLASS_HISTORY_STAYS',
    why: `the slashing history of ${key.slice(0, 10)}… is with ${placeOf(last)}, and ${placeOf(next)} would sign without it`,
    hint: `${exporting} ${importing}`,
  }
}
