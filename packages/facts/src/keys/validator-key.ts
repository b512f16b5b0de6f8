import { elapsedText } from '@windlass/interfaces/duration-text'
import { firstListed } from '@windlass/interfaces/wording'

/** The state that its chain gives a key. */
export type KeyState =
  /** The chain does not know the key, as while its deposit is queued. */
  | 'unknown'
  | 'pending'
  | 'active'
  /** The key has too little stake for the active set. */
  | 'inactive'
  | 'exiting'
  | 'exited'
  | 'jailed'
  | 'tombstoned'
  | 'slashed'

/** A key of a validator, on any kind of chain. */
export interface ValidatorKey {
  readonly component: string
  /** This is the public key on Ethereum, and the consensus address on CometBFT. */
  readonly id: string
  /** The node that votes with it, if that is known. */
  readonly replica?: string | undefined
  /** Whether that node was stopped. */
  readonly isStopped?: boolean | undefined
  /** Whether the chain gets votes of the key although its node is stopped. */
  readonly votesElsewhere?: boolean | undefined
  /** The height at which the key has voted twice, if a recent block has evidence of that. */
  readonly duplicateVoteHeight?: number | undefined
  readonly state: KeyState
  readonly jailedUntilMs?: number | undefined
  /** Whether the newest block is past that time. */
  readonly canUnjail?: boolean | undefined
  readonly duties?: DutyRecord | undefined
  /** The chain jails the key after this many further misses, which take at least this long. */
  readonly allowance?: { readonly misses: number; readonly leftMs: number } | undefined
}

/** The recent duties of a key: the blocks of the slashing window, or the attestations of the epochs that were read. */
export interface DutyRecord {
  readonly kind: 'blocks' | 'attestations'
  readonly done: number
  readonly missed: number
  /** Whether the key misses more than chance explains, and has not recovered. */
  readonly isFailing: boolean
  /** Whether an outage has just ended. */
  readonly signsAgain?: boolean | undefined
}

/** Whether the chain has punished a key for good, because it has signed twice. */
export function isPunished({ state }: Pick<ValidatorKey, 'state'>): boolean {
  return state === 'slashed' || state === 'tombstoned'
}

/** `jailed until 2027-03-01 13:21 UTC` */
export function stateInWords({
  state,
  jailedUntilMs,
  canUnjail,
  votesElsewhere,
  duplicateVoteHeight,
}: ValidatorKey): string {
  if (duplicateVoteHeight && state === 'active') return `active, and has voted twice at height ${duplicateVoteHeight}`
  if (votesElsewhere && state === 'active') return 'active, and votes elsewhere'
  if (state === 'unknown') return 'unknown to the chain'
  if (state === 'inactive') return 'outside the active set'
  if (!jailedUntilMs) return state
  if (canUnjail) return 'jailed, and can be unjailed now'
  // The time is rounded up, because the chain refuses an early unjail.
  const untilMs = Math.ceil(jailedUntilMs / 60_000) * 60_000
  return `jailed until ${new Date(untilMs).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

const namedKeys = 3

/** `0x8f2a41c7…, 0x90b1e3d2…, 0xa4c07d19… and 5 more` */
export function keysInWords(ids: readonly string[]): string {
  const short = ids.map((id) => `${id.slice(0, 10)}…`)
  return firstListed(short, namedKeys)
}

/** Groups the keys that have the same component, node and state. */
export function alikeKeys(keys: readonly ValidatorKey[]): readonly (readonly [ValidatorKey, ...ValidatorKey[]])[] {
  const groups = Map.groupBy(keys, (key) => [key.component, key.replica, stateInWords(key)].join())
  return [...groups.values()] as [ValidatorKey, ...ValidatorKey[]][]
}

/** Says which state a group of {@link alikeKeys} has: `the key 0x8f2a41c7… of validators is slashed`. */
export function groupInWords(keys: readonly [ValidatorKey, ...ValidatorKey[]]): string {
  const [first] = keys
  const [noun, verb] = keys.length === 1 ? ['key', 'is'] : ['keys', 'are']
  const names = keysInWords(keys.map(({ id }) => id))
  return `the ${noun} ${names} of ${first.replica ?? first.component} ${verb} ${stateInWords(first)}`
}

/** Sums up the duties that a group of keys has `missed`, and gives the least that one of them `mayMiss`. */
export function missesInWords(keys: readonly ValidatorKey[]): Record<'missed' | 'mayMiss', string | undefined> {
  const records = keys.flatMap(({ duties }) => duties ?? [])
  const total = (count: 'done' | 'missed') => records.reduce((sum, record) => sum + record[count], 0)
  const [least] = keys.flatMap(({ allowance }) => allowance ?? []).toSorted((one, other) => one.misses - other.misses)
  return {
    missed: records[0] && `${total('missed')} of ${total('done') + total('missed')} ${records[0].kind}`,
    mayMiss: least && `${least.misses} (${elapsedText(least.leftMs)})`,
  }
}
