import type { AskedChain } from '@windlass/facts/voting-power'
import { maySign } from '@windlass/interfaces/signing'
import {
  type Claim,
  claimId,
  claimsExcept,
  type DataState,
  type Holder,
  type RunningPod,
  sharedClaims,
} from '@windlass/target/claim'
import type { Signer } from '@windlass/target/ethereum-operations'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Release } from '../records/release.ts'
import type { PastSigner } from '../store/signer-record.ts'
import type { ReplicaStop } from '../store/stop-record.ts'
import type { LeftMigration } from './data/migration-rule.ts'
import type { OwnChainChange } from './own-chain-changes.ts'

/** Everything that the safety rules know besides the plan. */
export interface Situation {
  /** The holders in the desired state. A holder is a workload together with the keys, data and ports that it claims. */
  readonly wanted: readonly Holder[]
  /** Whether the plan removes the whole stack. */
  readonly wantsNothing: boolean
  /** The holders of the last good release. */
  readonly deployed: readonly Holder[]
  /** The holders that the target has, in each revision that a replica runs. They may be stopped, or about to end. */
  readonly present: readonly Holder[]
  /** The holders of the last good release that the target no longer has, as after `down`. */
  readonly absent: readonly Holder[]
  /** The holders of the newest release, whether it succeeded or not. */
  readonly latest: readonly Holder[]
  /** The signers in the order in which they last ran. */
  readonly signers: readonly PastSigner[]
  /** Every stop, including those of signers that the target no longer has. */
  readonly stops?: readonly ReplicaStop[] | undefined
  /** The validators of other stacks. */
  readonly strangers: readonly Signer[]
  /** Why `strangers` may be incomplete. */
  readonly whyStrangersUnseen?: string | undefined
  /** All pods, including those deployed by other tools. Listed only if a signer is about to start. */
  readonly pods: readonly RunningPod[]
  /** The state of the data of each claim, by claim id. */
  readonly data: ReadonlyMap<string, DataState>
  /** What a release must not start unless the user accepts new data. Actions have none. */
  readonly emptyStarts?: readonly EmptyStart[] | undefined
  readonly dataMoves?: readonly DataMove[] | undefined
  readonly migrations?: readonly LeftMigration[] | undefined
  /** The nodes' responses by resource id, for chains where readiness alone does not show which nodes the quorum needs. */
  readonly chains: ReadonlyMap<string, AskedChain>
  /** What the desired state changes in the chains of Windlass's own node that have a genesis, by resource id. */
  readonly ownChains?: ReadonlyMap<string, OwnChainChange> | undefined
  readonly observation: Observation
  /** The recent history, oldest first. */
  readonly releases?: readonly Release[]
  /** Descriptions of the sources that could not be read while looking for other holders of keys. */
  readonly unread?: readonly string[]
  readonly warnings: readonly string[]
}

/** A workload that would start without the data that it had. */
export interface EmptyStart {
  readonly holder: Holder
  /** One clause that says what it would lack. */
  readonly why: string
  readonly remedy: string
  /** Whether the data can come back by itself, or has no value, so that a warning suffices. */
  readonly isHarmless: boolean
  /** The confirmed blocks that such a start gives up, because no other node can have them. */
  readonly lostBlocks?: { readonly replica: string; readonly what: string } | undefined
}

/** A workload that a release switches from one filled place to another. */
export interface DataMove {
  readonly holder: Holder
  readonly from: readonly Claim[]
  readonly to: readonly Claim[]
}

export function stateOf({ data }: Pick<Situation, 'data'>, claim: Claim): DataState {
  return data.get(claimId(claim)) ?? 'unknown'
}

export function isFilled(situation: Pick<Situation, 'data'>, claim: Claim): boolean {
  return ['filled', 'present'].includes(stateOf(situation, claim))
}

export function isVacant(situation: Pick<Situation, 'data'>, claim: Claim): boolean {
  return ['empty', 'missing'].includes(stateOf(situation, claim))
}

/** Returns a holder's data: what it mounts or declares, plus its data directory if not empty. All rules use this definition. */
export function dataOf(situation: Pick<Situation, 'data'>, { data, declaresData }: Holder): readonly Claim[] {
  return data.filter((claim) => claim.kind !== 'directory' || declaresData || stateOf(situation, claim) === 'filled')
}

/** The replicas of a holder that run, or that the target may start by itself. */
export function replicasOf(
  { observation }: Pick<Situation, 'observation'>,
  holder: Holder,
): readonly ObservedReplica[] {
  const replicas = observation.resources.find(({ id }) => id === holder.resource)?.replicas ?? []
  const names = holder.addresses.filter(({ kind }) => kind === 'replica').map(({ name }) => name)
  return replicas.filter(({ name }) => names.length === 0 || names.includes(name))
}

/** Whether a holder may have votes to protect: it is a signer, or a possible signer that may have voting power. */
export function mayHaveVoted({ signs, mayHavePower, keepsVotes }: Holder): boolean {
  return keepsVotes && (signs === 'yes' || (signs === 'maybe' && mayHavePower))
}

/** Whether the public keys of both holders are known, and they have none in common. */
export function haveOtherKeys(one: Holder, other: Holder): boolean {
  return one.keys.length > 0 && other.keys.length > 0 && !one.keys.some((key) => other.keys.includes(key))
}

/** Matches files that all nodes of a network commonly share, and that are not signing keys. */
const commonFile = /(genesis|jwt)[^/]*$|\.(sh|toml|crt)$|(^|[/._-])(ca|cert|cacert)\.pem$/i

/** The secrets and mounts through which a holder may get its key. */
export function keySources({ inputs }: Holder): readonly Claim[] {
  return inputs.filter(({ name }) => !commonFile.test(name))
}

/** The public keys that two holders share, or else the secrets and mounts through which they may get the same key. */
export function sharedKeys(one: Holder, other: Holder): readonly Claim[] {
  const signs = [one.signs, other.signs]
  if (signs.includes('no') || !signs.some(maySign) || haveOtherKeys(one, other)) return []
  const known = sharedClaims(publicKeys(one), publicKeys(other))
  return known.length > 0 ? known : sharedClaims(keySources(one), keySources(other))
}

/** Matches secret names that suggest a signing key. Windlass cannot read most secrets, so it relies on their names. */
const keyName = /(?<!(api|access|secret|encryption|license|tls)[-_.]?)key|mnemonic|seed|wallet|validator|signer/i

/** Whether an input of a signer is known to hold a key, or is a volume, which may hold anything. */
export function holdsKey(signer: Holder, claim: Claim): boolean {
  if (claim.kind === 'secret') return keyName.test(claim.name)
  if (claim.kind !== 'path') return true
  const keyFiles = signer.inputs
    .filter(({ kind }) => kind === 'key-file')
    .map(({ name }): Claim => ({ kind: 'path', name }))
  return (
    sharedClaims([claim], [...keyFiles, ...signer.data]).length > 0 || keyName.test(claim.name.split('/').at(-1) ?? '')
  )
}

export function publicKeys({ keys }: Holder): readonly Claim[] {
  return keys.map((name) => ({ kind: 'key', name }))
}

/** Returns the claims in `data` that `others` lacks. Ignores the volumes of added replicas, because scaling moves no key. */
export function dataExcept(data: readonly Claim[], others: readonly Claim[]): readonly Claim[] {
  const seriesOf = (claim: Claim) =>
    claim.kind === 'directory' || claim.kind === 'volume-claim' ? claimId(claim).replace(/-\d+$/, '') : claimId(claim)
  const lacking = claimsExcept(data, others)
  const continued = new Set(claimsExcept(data, lacking).map(seriesOf))
  return lacking.filter((claim) => !continued.has(seriesOf(claim)))
}

/** Whether a user has moved directories: the old paths are gone, and the new ones have files that no signer has left there. */
export function wasMoved(situation: Situation, from: readonly Claim[], to: readonly Claim[]): boolean {
  const known = situation.signers.flatMap(({ data }) => data)
  const arrived = claimsExcept(to, known).filter((claim) => claim.kind === 'path' && isFilled(situation, claim))
  const left = from.filter((claim) => claim.kind === 'path' && stateOf(situation, claim) === 'missing')
  return left.length === from.length && arrived.length > 0
}

/** Whether the source of a holder's key is unknown, because it has no secret or mount, besides its data, that could hold one. */
export function hidesKey(holder: Holder): boolean {
  return claimsExcept(keySources(holder), holder.data).length === 0
}

/** Whether `holder` gets every secret and mount that could hold the signer's key, as a copy of its definition would. */
export function getsAllKeysOf(signer: Holder, holder: Holder): boolean {
  const sources = claimsExcept(keySources(signer), signer.data).filter(({ kind }) => kind !== 'key-file')
  return signer.signs === 'yes' && sources.length > 0 && claimsExcept(sources, holder.inputs).length === 0
}

/** Lists the pods deployed by other tools that share a secret or volume with a holder, and what each one shares. */
export function outsidersOf({ pods, wanted, observation }: Situation, holder: Holder) {
  const own = new Set([...wanted.map(({ resource }) => resource), ...observation.resources.map(({ id }) => id)])
  return pods
    .filter(({ resource }) => !own.has(resource))
    .map(({ name, inputs }) => ({ pod: name, claims: sharedClaims(keySources(holder), inputs) }))
    .filter(({ claims }) => claims.length > 0)
}

/** Whether a user has stopped a replica of a holder. */
export function hasStopped({ observation }: Situation, holder: Holder): boolean {
  return Boolean(observation.resources.find(({ id }) => id === holder.resource)?.stopped?.length)
}

/** Whether a replica had to stop because it had the validator key of another node. */
export function hadToStopForKey({ stops = [] }: Situation, replica: string): boolean {
  return stops.some(({ name, by }) => name === replica && by === 'key-guard')
}
