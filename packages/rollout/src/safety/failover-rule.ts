import { CodedError } from '@windlass/errors/coded-error'
import { maySign } from '@windlass/interfaces/signing'
import type { Holder } from '@windlass/target/claim'

/** The signers involved in a failover. They need their own rule, because each plan sees only one cluster. */
export interface KeysOfFailover {
  /** The holders that the next active cluster will run. */
  readonly wanted: readonly Holder[]
  /** The signers that any answering cluster has on record. */
  readonly signers: readonly Holder[]
  readonly isMoved: (holder: Holder) => boolean
  /** The clusters that the user has declared to be down, without Windlass having seen them stop. */
  readonly unseen: readonly string[]
}

/** Every failover passes this rule before it changes anything. */
export const failoverRule = {
  /** Says why a key may sign twice. There is no risk if every signer stays where it is, and every cluster answers. */
  riskOf({ wanted, signers, isMoved, unseen }: KeysOfFailover): string | undefined {
    const hasSigned = ({ id, signs }: Holder) => signs !== 'no' && signers.some((signer) => signer.id === id)
    const signing = wanted.filter((holder) => maySign(holder.signs) || hasSigned(holder))
    if (unseen.length > 0 && signing.length > 0)
      return `${namesOf(signing)} may sign, and Windlass cannot see that ${unseen.join(', ')} has stopped.`
    // Even the last backup is taken while the signer still votes.
    const moved = signing.filter(isMoved)
    return moved.length > 0 ? `${namesOf(moved)} may sign, and would start without the last vote.` : undefined
  },
}

export function doubleSigningRefusal(risk: string): CodedError {
  return new CodedError('ROLLOUT_FAILOVER_SIGNS', `${risk} A key that signs twice is punished.`, {
    hint: 'Nothing was changed. Make sure that no key runs in two places or votes again at a past height, then pass --accept-double-signing.',
  })
}

function namesOf(holders: readonly Holder[]): string {
  return [...new Set(holders.map(({ component }) => component))].join(', ')
}
