import { variableOfKey } from '@windlass/interfaces/process-environment'
import { maySign } from '@windlass/interfaces/signing'
import { type StoredComponent, storedStack } from '@windlass/stack/stored-stack'
import { type Claim, claimsInWords, type Holder, movedMountPoint } from '@windlass/target/claim'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { lastDeployed } from '../../records/history.ts'
import {
  dataExcept,
  dataOf,
  type EmptyStart,
  isFilled,
  isVacant,
  mayHaveVoted,
  type Situation,
  stateOf,
} from '../situation.ts'

/* Finds the workloads that would start without the data that they had. Signers have stricter rules of their own. */

type Loss = Omit<EmptyStart, 'holder' | 'isHarmless'> & { readonly hasCopy?: boolean }

/** Lists them for a release, whether or not its plan starts them. Pure. */
export function findEmptyStarts(situation: Situation, wanted: DescribedRelease): readonly EmptyStart[] {
  const { components } = storedStack(wanted.description)
  return situation.wanted
    .filter((holder) => !holder.isJob && !mayHaveVoted(holder))
    .flatMap((holder) => {
      const losses = [
        ...vanishedPlaces(holder, situation),
        ...deletedClaims(holder, situation),
        ...leftData(holder, situation, wanted),
        ...movedMount(holder, situation),
      ]
      const isReplaceable = hasReplaceableData(holder.component, components)
      return losses.map(({ hasCopy, ...loss }) => ({ ...loss, holder, isHarmless: isReplaceable || hasCopy === true }))
    })
}

/** On one machine, the supervisor has recorded where each replica had data. */
function vanishedPlaces(holder: Holder, { observation }: Situation): readonly Loss[] {
  const names = holder.addresses.flatMap(({ kind, name }) => (kind === 'replica' ? name : []))
  const lost = (observation.vanishedData ?? []).filter(({ replica }) => names.includes(replica))
  return lost.map(({ replica, places }) => ({
    why: `the data of ${replica} in ${places.join(', ')} has vanished`,
    remedy: `Mount its disk, put the data back, or run \`windlass restore ${replica}\` if it has a backup.`,
    hasCopy: lost.length < names.length,
  }))
}

/** In a cluster, only the claims that `down` has kept can be missed. Kubernetes creates those of a running workload again by itself. */
function deletedClaims(holder: Holder, situation: Situation): readonly Loss[] {
  const claims = keptClaims(situation, holder)
  if (claims.length === 0 || claims.some((claim) => stateOf(situation, claim) !== 'missing')) return []
  return [
    {
      why: `${holder.name} has lost ${claimsInWords(claims)} since \`down\``,
      remedy: 'If it has a backup, run `windlass restore`.',
    },
  ]
}

/** Returns the volume claims that a holder had when `down` kept its data, and that it would use again. */
export function keptClaims(
  { absent, releases = [] }: Pick<Situation, 'absent' | 'releases'>,
  { id, data }: Holder,
): readonly Claim[] {
  const removals = releases.filter(({ number }) => number > (lastDeployed(releases)?.number ?? 0))
  const operations = removals.flatMap(({ intent, operations }) => (intent.kind === 'remove' ? operations : []))
  if (operations.length === 0 || operations.some((one) => one.kind === 'remove' && one.volumes === 'delete')) return []
  const former = absent.find((one) => one.id === id)?.data ?? []
  return former.filter((claim) => claim.kind === 'volume-claim' && data.some(({ name }) => name === claim.name))
}

/** A workload gets a new, empty place while the release drops a filled one: its own, or that of a removed one of the same kind. */
function leftData(holder: Holder, situation: Situation, wanted: DescribedRelease): readonly Loss[] {
  const former = [...situation.present, ...situation.absent]
  const placesOf = (holders: readonly Holder[]) => holders.flatMap(({ data, inputs }) => [...data, ...inputs])
  const gained = dataExcept(holder.data, placesOf(former))
  if (gained.length === 0 || !gained.some((claim) => isVacant(situation, claim))) return []
  const { components } = storedStack(wanted.description)
  const earlier = storedStack(lastDeployed(situation.releases ?? [])?.description).components
  const { formerName = holder.component, kind } = components[holder.component] ?? {}
  const isNew = !former.some(({ id }) => id === holder.id)
  // `renameRule` judges a component that has dropped its first name.
  if (isNew && earlier[formerName]?.formerName !== undefined) return []
  const isReplaced = (other: Holder) =>
    !other.isJob && earlier[other.component]?.kind === kind && !situation.wanted.some(({ id }) => id === other.id)
  const isPredecessor = (other: Holder) => (isNew ? isReplaced(other) : other.id === holder.id)
  return former.filter(isPredecessor).flatMap((other) => {
    const left = dataExcept(dataOf(situation, other), placesOf(situation.wanted)).filter((one) =>
      isFilled(situation, one),
    )
    if (left.length === 0 || maySign(other.signs)) return []
    const isRenamed = other.component !== holder.component
    return {
      why: `${holder.name} would start empty, while the data of ${other.name} stays in ${claimsInWords(left)}`,
      remedy: isRenamed
        ? `If you have renamed it, set \`formerName: ${earlier[other.component]?.formerName ?? other.component}\` on ${holder.component}.`
        : 'Keep the former volume or path, or copy the data to the new one first.',
    }
  })
}

function movedMount(holder: Holder, { deployed }: Situation): readonly Loss[] {
  const earlier = deployed.find(({ id }) => id === holder.id)
  const moved = earlier && movedMountPoint(earlier, holder)
  if (moved === undefined) return []
  return [
    {
      why: `${holder.name} would see ${moved.volume} at ${moved.to} instead of ${moved.from}, so it may start empty`,
      remedy: 'Keep the former path, unless the program looks for its data at the new one.',
    },
  ]
}

/** Whether a component gets its data back by itself, or is a development chain. Nodes of other clients sync from their network. */
function hasReplaceableData(name: string, components: Readonly<Record<string, StoredComponent>>): boolean {
  const component = components[name]
  if (component?.kind === 'ingress' || component?.kind === 'watcher') return true
  if (component?.kind !== 'chain') return false
  const { client, consensus, peers = [], p2pHost, env } = component
  const hasPeers = peers.length > 0 || p2pHost !== undefined || variableOfKey('bootstrapPeers') in env
  return client !== 'windlass' || hasPeers || consensus.developmentAccounts > 0
}
