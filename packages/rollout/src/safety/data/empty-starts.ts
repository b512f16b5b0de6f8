import { isDeepStrictEqual } from 'node:util'
import { blocksInWords } from '@windlass/interfaces/block-removal'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { maySign } from '@windlass/interfaces/signing'
import { isDatabaseImage } from '@windlass/stack/database-images'
import { componentsIn, type StoredComponent } from '@windlass/stack/stored-stack'
import { type Claim, claimsInWords, type Holder, movedMountPoint } from '@windlass/target/claim'
import type { Rendered } from '@windlass/target/resource'
import { processBody } from '@windlass/target/resource-body'
import { isProcessSet } from '@windlass/target/resource-id'
import { lastDeployed } from '../../records/history.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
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

type Loss = Omit<EmptyStart, 'holder' | 'isHarmless'> & Partial<Pick<EmptyStart, 'isHarmless'>>

/** Lists them for a release, whether or not its plan starts them. Pure. */
export function findEmptyStarts(situation: Situation, wanted: DescribedRelease): readonly EmptyStart[] {
  const components = componentsIn(wanted.description)
  return situation.wanted
    .filter((holder) => !holder.isJob && !mayHaveVoted(holder))
    .flatMap((holder) => {
      const losses = [
        ...vanishedPlaces(holder, situation, components[holder.component]),
        ...deletedClaims(holder, situation),
        ...leftData(holder, situation, wanted),
        ...leftBuild(holder, situation),
        ...droppedMount(holder, situation),
        ...movedMount(holder, situation),
        ...movedCluster(holder, situation, wanted),
      ]
      const isReplaceable = hasReplaceableData(holder.component, components)
      return losses.map((loss) => ({ ...loss, holder, isHarmless: isReplaceable || loss.isHarmless === true }))
    })
}

/** On one machine, the supervisor has recorded where each replica had data. */
function vanishedPlaces(
  holder: Holder,
  { observation }: Situation,
  component: StoredComponent | undefined,
): readonly Loss[] {
  const names = holder.addresses.flatMap(({ kind, name }) => (kind === 'replica' ? name : []))
  const lost = (observation.vanishedData ?? []).filter(({ replica }) => names.includes(replica))
  const isOnlyCopy = lost.length === names.length && !hasOutsidePeers(component)
  return lost.map(({ replica, places, chain }) => ({
    why: chain?.hasOlderBlocks
      ? `the ledger of ${replica} in ${places.join(', ')} has lost its newest blocks`
      : `the data of ${replica} in ${places.join(', ')} has vanished`,
    lostBlocks: isOnlyCopy && chain?.height ? { replica, what: lossInWords(replica, chain) } : undefined,
    remedy: `Mount its disk, put the data back, or run \`windlass restore ${replica}\` if it has a backup.`,
    isHarmless: lost.length < names.length,
  }))
}

function lossInWords(replica: string, chain: { readonly height: number; readonly hasOlderBlocks: boolean }): string {
  return chain.hasOlderBlocks
    ? `${replica} has lost the newest of its ${chain.height} confirmed blocks with their transactions; its log says how many`
    : `${replica} has lost ${blocksInWords(1, chain.height)} with their transactions, and has begun a new chain`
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
  const gained = dataExcept(holder.data, placesOf([...situation.present, ...situation.absent]))
  if (!gained.some((claim) => claim.kind === 'anonymous-volume' || isVacant(situation, claim))) return []
  const earlier = componentsIn(lastDeployed(situation.releases ?? [])?.description)
  return predecessorsOf(holder, situation, wanted).flatMap((other) => {
    const isSame =
      other.id === holder.id ||
      mayBeSameProgram(earlier[other.component], componentsIn(wanted.description)[holder.component])
    const files = isSame ? situation.observation.leftFiles?.[other.resource] : undefined
    const places = [claimsInWords(leftClaims(other, situation)), files].filter(Boolean)
    if (places.length === 0 || maySign(other.signs)) return []
    const isRenamed = other.component !== holder.component
    return {
      why: `${holder.name} would start empty, while the data of ${other.name} stays in ${places.join(' and ')}`,
      remedy: isRenamed
        ? `If you have renamed it, set \`formerName: ${earlier[other.component]?.formerName ?? other.component}\` on ${holder.component}.`
        : 'Keep the former volume or path, or copy the data to the new one first.',
    }
  })
}

/** A service from another directory and with another command does not miss the files beside the code of a removed one. */
function mayBeSameProgram(one: StoredComponent | undefined, other: StoredComponent | undefined): boolean {
  return one?.directory === other?.directory || isDeepStrictEqual(one?.run, other?.run)
}

/** Returns the earlier version of a workload. For a new one, it returns those of its kind that the release removes. */
function predecessorsOf(holder: Holder, situation: Situation, wanted: DescribedRelease): readonly Holder[] {
  const former = [...situation.present, ...situation.absent]
  const own = former.filter(({ id }) => id === holder.id)
  if (own.length > 0) return own
  const earlier = componentsIn(lastDeployed(situation.releases ?? [])?.description)
  const { formerName = holder.component, kind } = componentsIn(wanted.description)[holder.component] ?? {}
  // `renameRule` judges a component that has dropped its first name.
  if (earlier[formerName]?.formerName !== undefined) return []
  return former.filter(
    ({ id, isJob, component }) =>
      !isJob && earlier[component]?.kind === kind && !situation.wanted.some((one) => one.id === id),
  )
}

/** Returns the filled places of a workload that nothing in the release uses. */
function leftClaims(holder: Holder, situation: Situation): readonly Claim[] {
  return filledExcept(situation, holder, placesOf(situation.wanted))
}

/** Returns the filled places of a workload that are not among `others`. */
export function filledExcept(situation: Situation, holder: Holder, others: readonly Claim[]): readonly Claim[] {
  return dataExcept(dataOf(situation, holder), others).filter((one) => isFilled(situation, one))
}

function placesOf(holders: readonly Holder[]): readonly Claim[] {
  return holders.flatMap(({ data, inputs }) => [...data, ...inputs])
}

function leftBuild({ name, resource }: Holder, { observation }: Situation): readonly Loss[] {
  const directory = observation.leftFiles?.[resource]
  if (directory === undefined) return []
  return [
    {
      why: `${name} would run without \`prepare\`, while the files that it has written stay in ${directory}`,
      remedy: 'Keep `prepare`, or stop it and copy those files to its directory first.',
    },
  ]
}

/** A workload loses a volume, and gets nothing at its path. A directory of the machine is often code that moves into the image. */
function droppedMount(holder: Holder, situation: Situation): readonly Loss[] {
  const earlier = situation.deployed.find(({ id }) => id === holder.id)
  const isCovered = (at: string) => holder.mountPoints.some((one) => `${at}/`.startsWith(`${one.at}/`))
  const isMoved = (volume: string) => holder.mountPoints.some((one) => one.volume === volume)
  const dropped = earlier?.mountPoints.filter(({ at, volume }) => !isCovered(at) && !isMoved(volume)) ?? []
  const left = earlier && dropped.length > 0 ? leftClaims(earlier, situation) : []
  if (left.length === 0) return []
  return [
    {
      why: `${holder.name} would have no volume at ${dropped.map(({ at }) => at).join(', ')}, while its data stays in ${claimsInWords(left)}`,
      remedy: 'Keep the volume.',
      isHarmless: left.every(({ kind }) => kind === 'path'),
    },
  ]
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

/** The official image of PostgreSQL creates a new database wherever PGDATA points. */
function movedCluster(holder: Holder, { releases = [] }: Situation, wanted: DescribedRelease): readonly Loss[] {
  const [from, to] = [lastDeployed(releases), wanted].map((release) => pgdataOf(holder, release))
  if (from === undefined || to === undefined || from === to) return []
  return [
    {
      why: `${holder.name} would get another PGDATA, so it may start empty`,
      remedy: 'Keep the former value, unless you have moved the files.',
    },
  ]
}

/** Returns the PGDATA of a compose service, which is empty for the default of the image. */
function pgdataOf(holder: Holder, release: DescribedRelease | undefined): string | undefined {
  const container = databaseContainerOf(holder, release?.rendered)
  if (container === undefined) return undefined
  return (container.variables['PGDATA'] ?? '').replace(/^\/var\/lib\/postgresql\/(data|\d+\/docker)\/?$|\/$/, '')
}

/** Returns the container of a compose service, if it has the image of a database. */
export function databaseContainerOf({ name, resource }: Holder, rendered: Rendered | undefined) {
  if (!isProcessSet(resource)) return undefined
  const { replicas = [] } = processBody(rendered?.resources.find(({ id }) => id === resource)?.body)
  const container = replicas.find(({ compose }) => compose?.service === name)?.compose
  return container && isDatabaseImage(container.image) ? container : undefined
}

/** Whether a component gets its data back by itself, or is a development chain. Nodes of other clients sync from their network. */
function hasReplaceableData(name: string, components: Readonly<Record<string, StoredComponent>>): boolean {
  const component = components[name]
  if (component?.kind === 'ingress' || component?.kind === 'watcher') return true
  if (component?.kind !== 'chain') return false
  return component.client !== 'windlass' || hasOutsidePeers(component) || component.consensus.developmentAccounts > 0
}

function hasOutsidePeers(component: StoredComponent | undefined): boolean {
  if (component?.kind !== 'chain') return false
  const { peers = [], p2pHost, env } = component
  return peers.length > 0 || p2pHost !== undefined || variableOfKey('bootstrapPeers') in env
}
