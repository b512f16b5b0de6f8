import { collectChainFacts } from '@windlass/facts/chain-facts'
import { countsPower } from '@windlass/facts/chain-spec'
import { sourceOf } from '@windlass/facts/node-source'
import { maySign } from '@windlass/interfaces/signing'
import { valueAt } from '@windlass/stack/path'
import { componentsIn } from '@windlass/stack/stored-stack'
import { type Claim, claimId, claimsExcept, type Holder, sharedClaims } from '@windlass/target/claim'
import { holdersOf } from '@windlass/target/holders-of'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { Target } from '@windlass/target/target'
import { askMembers } from '../gates/ask-members.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Clearance } from '../plan/clearance.ts'
import { membersOf } from '../plan/members.ts'
import { lastDeployed, readHistory } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import { type PastSigner, readSigners, withLatest, writeSigners } from '../store/signer-record.ts'
import { readStopRecord } from '../store/stop-record.ts'
import type { TargetContext } from '../store/target-context.ts'
import { keptClaims } from './data/empty-starts.ts'
import { findLeftMigrations } from './data/migration-rule.ts'
import { decodeStops } from './decode-stops.ts'
import { asPastSigner } from './keys/past-signers.ts'
import { ownChainChanges } from './own-chain-changes.ts'
import { dataOf, isVacant, keySources, replicasOf, type Situation } from './situation.ts'

interface Known {
  readonly wanted: DescribedRelease
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  readonly observation: Observation
}

/** The wanted state of a removal is an empty release. */
const nothing: DescribedRelease = { rendered: { resources: [], workloads: [] }, description: undefined }

/** Finds out who holds which claims, which keys have voted, and which data exists. Changes nothing. */
export async function readSituation(
  context: TargetContext,
  {
    wanted: described = nothing,
    releases,
    observation,
    ignoresMigrations,
  }: Omit<Known, 'wanted'> & {
    readonly wanted?: DescribedRelease | undefined
    readonly ignoresMigrations?: boolean | undefined
  },
): Promise<Situation> {
  const { target, signal } = context
  const known = { wanted: described, releases, observation }
  const stored = await readSigners({ records: target.records, signal })
  const recorded = stored ?? []
  const good = lastDeployed(releases)
  const later = releases.filter(({ number }) => number > (good?.number ?? 0))
  const asItRan = (holder: Holder) => withKnown(withKeyFiles(target, holder, recorded), recorded)
  const deployed = (good ? holdersOf(good) : []).map(asItRan)
  const found = (await presentHolders(context, known)).map(asItRan)
  const [present, chains] = await Promise.all([
    Promise.all(found.map((holder) => withAnswers(context, holder, known))),
    askChains(context, known),
  ])
  const wanted = holdersOf(known.wanted).map((holder) =>
    withKnown(withKeyFiles(target, holder, []), [...recorded, ...present]),
  )
  const isSameStack = good?.description?.name === known.wanted.description?.name
  const absent = deployed.filter(({ id }) => isSameStack && !present.some((holder) => holder.id === id))

  const data = await inspectData(context, {
    before: [...present, ...absent],
    wanted,
    recorded,
    kept: wanted.flatMap((holder) => keptClaims({ absent, releases }, holder)),
  })
  // Signers that the record lacks are inferred from the last release.
  const unrecorded = [...absent, ...present].filter(({ id }) => !recorded.some((signer) => signer.id === id))
  const running = present.filter((holder) => replicasOf(known, holder).length > 0)
  const entriesOf = (holders: readonly Holder[]) =>
    holders.filter(({ signs }) => maySign(signs)).map((holder) => asPastSigner({ data, signers: recorded }, holder))
  const signers = withLatest([...entriesOf(unrecorded), ...recorded], entriesOf(running))
  const retired = deployed.filter((one) => one.signs === 'no' && !running.some((now) => signsAs(now, one)))

  const latest = releases.findLast(({ intent }) => intent.kind === 'deploy' || intent.kind === 'set') ?? good
  const others = wanted.some(({ slashingHistory }) => slashingHistory) ? await target.signers(signal) : undefined
  const startsAnew = (holder: Holder) =>
    maySign(holder.signs) &&
    !running.some(({ id, inputs }) => id === holder.id && claimsExcept(holder.inputs, inputs).length === 0)
  const stops = await readStopRecord(context)
  const lastSigners = signers.flatMap((signer) => afterRetirement(signer, retired))
  const pods = (wanted.some(startsAnew) && (await target.otherPods?.runningPods(signal))) || []
  return {
    releases,
    unread: [
      ...(stops ? [] : ['the record of stops']),
      ...(stored ? [] : ['the record of past signers']),
      ...(pods === 'unknown' ? ['the list of pods'] : []),
    ],
    stops: await decodeStops(context, stops ?? [], { observation, present, absent, wanted, signers: lastSigners }),
    pods: pods === 'unknown' ? [] : pods,
    wanted,
    wantsNothing: described.rendered.resources.length === 0,
    deployed,
    chains,
    ownChains: ownChainChanges(described, { deployed: good, later }, observation),
    present,
    absent,
    latest: latest ? holdersOf(latest) : [],
    signers: lastSigners,
    whyStrangersUnseen: others?.whyIncomplete,
    strangers: (others?.signers ?? []).filter(({ component }) => component === undefined),
    data,
    migrations: ignoresMigrations ? [] : await findLeftMigrations(context, known),
    observation,
    warnings: stored
      ? []
      : ['The record of past signers cannot be read, so only the keys of the last release are protected.'],
  }
}

/** Records the keys and the data that signers have after a release, while their nodes still answer. */
export async function rememberSigners(context: TargetContext, release: Release, known: Clearance): Promise<void> {
  if (known.signers.length === 0 && !holdersOf(release).some(({ signs }) => maySign(signs))) return
  const { target, signal } = context
  const observation = await target.observe({ isQuick: true, signal })
  const { signers } = await readSituation(context, { wanted: release, releases: [release], observation })
  await writeSigners({ records: target.records, signal }, signers)
}

/** Returns the holders that currently exist on the target, using the newest source that describes each revision. */
async function presentHolders({ target, signal }: TargetContext, known: Known): Promise<readonly Holder[]> {
  const { wanted, releases, observation } = known
  const sources: DescribedRelease[] = releases.toReversed()
  const isUnknown = ({ id, replicas }: ObservedResource) =>
    replicas.length > 0 && !sources.some(({ rendered }) => rendered.resources.some((resource) => resource.id === id))
  if (observation.resources.some(isUnknown))
    sources.push(...(await readHistory({ records: target.records, signal, known: releases })).releases.toReversed())
  if (observation.resources.some(isUnknown)) {
    const applied = await target.applied({ signal })
    const resources = applied.map((resource) => ({ ...resource, phase: 'core' as const, needs: [] }))
    sources.push({ description: wanted.description, rendered: { ...wanted.rendered, resources } })
  }
  const versions = sources.map((source) => Map.groupBy(holdersOf(source), ({ resource }) => resource))
  return observation.resources.flatMap(({ id, digest, replicas }) => {
    const candidates = versions.map((holders) => holders.get(id) ?? []).filter((holders) => holders.length > 0)
    const revisions = [...new Set([...replicas.map((replica) => replica.digest), digest])]
    const exact = revisions.flatMap((revision) => candidates.find(([first]) => first?.digest === revision) ?? [])
    return exact.length > 0 ? exact : (candidates[0] ?? [])
  })
}

/** Adds the keys found in a signer's files to its inputs. A `recorded` signer keeps the keys that it was started with. */
function withKeyFiles(target: Target, holder: Holder, recorded: readonly Holder[]): Holder {
  if (!maySign(holder.signs) || holder.slashingHistory) return holder
  const { inputs = [] } = recorded.findLast(({ id, digest }) => id === holder.id && digest === holder.digest) ?? {}
  const earlier = inputs.filter(({ kind }) => kind === 'key-file')
  const paths = keySources(holder).flatMap(({ kind, name }) => (kind === 'path' ? name : []))
  const keysIn = (path: string) => target.keys?.findKeys(path) ?? []
  const keys =
    earlier.length > 0
      ? earlier
      : [...paths.flatMap(keysIn), ...holder.namedKeys.flatMap(keysIn).filter(({ kind }) => kind === 'key-file')]
  return { ...holder, inputs: [...holder.inputs, ...keys] }
}

/**
 * Adds what earlier records know about a holder. A workload that has signed remains a signer until it has
 * `signs: false`, and is assumed to have the same keys as long as its secrets and data are unchanged.
 */
function withKnown(holder: Holder, earlier: readonly Holder[]): Holder {
  if (holder.signs === 'no' || holder.slashingHistory) return holder
  const hasItsData = ({ data }: Holder) => data.length > 0 && claimsExcept(data, holder.data).length === 0
  const signers = earlier.filter(({ signs, slashingHistory }) => maySign(signs) && !slashingHistory)
  const same = signers.findLast(({ id }) => id === holder.id)
  const before = same ?? (holder.signs === 'maybe' ? signers.findLast(hasItsData) : undefined)
  if (before === undefined) return holder
  const keepsData = sharedClaims(holder.data, before.data).length > 0
  const isUnchanged = keepsData && claimsExcept(holder.inputs, before.inputs).length === 0
  return {
    ...holder,
    signs: holder.signs === 'yes' ? 'yes' : before.signs,
    declaresData: true,
    keys: isUnchanged ? before.keys : [],
    mayHavePower: isUnchanged ? before.mayHavePower : holder.mayHavePower,
  }
}

/** Asks the nodes of a holder for their keys and their voting power. */
async function withAnswers(context: TargetContext, holder: Holder, known: Known): Promise<Holder> {
  const workloads = [known.wanted, ...known.releases].flatMap(({ rendered }) => rendered.workloads)
  const spec = chainGateOf(workloads.findLast(({ resource }) => resource === holder.resource))
  const replicas = replicasOf(known, holder)
  if (!maySign(holder.signs) || spec?.custom?.requests.power === undefined || replicas.length === 0) return holder
  const { component } = known.observation.resources.find(({ id }) => id === holder.resource) ?? holder
  const { nodes } = await collectChainFacts({
    ...context,
    component,
    spec: { ...spec, reference: undefined },
    replicas,
  })
  const answers = nodes.map((node) => (node.state === 'silent' ? undefined : node.status.custom))
  const keys = answers.flatMap((answer) => answer?.id ?? [])
  return {
    ...holder,
    signs: answers.some((answer) => answer?.power) ? 'yes' : holder.signs,
    keys: keys.length === nodes.length ? keys : holder.keys,
    mayHavePower: answers.some((answer) => answer?.power !== 0),
  }
}

/** Queries which nodes of each running chain vote and serve. For Windlass's own node, readiness already shows this. */
async function askChains(
  context: TargetContext,
  { wanted, releases, observation }: Known,
): Promise<Situation['chains']> {
  const asked = wanted.rendered.workloads.map(async (workload) => {
    const observed = observation.resources.find(({ id }) => id === workload.resource)
    const spec = chainGateOf(workload)
    const isClique = valueAt(componentsIn(wanted.description)[workload.component]?.genesis, ['config', 'clique'])
    if (!spec || !observed?.replicas.length || (sourceOf(spec).knowsReadiness && !isClique)) return []
    // A node that has yet to be created has signed nothing.
    const running = lastDeployed(releases)?.rendered.workloads.find(({ resource }) => resource === observed.id)
    const members = membersOf(running ?? workload, observed)
    if (members.length === 1 && !countsPower(spec) && !isClique) return []
    const chain = await askMembers(context, { ...workload, component: observed.component }, members)
    return chain ? [[observed.id, chain] as const] : []
  })
  return new Map((await Promise.all(asked)).flat())
}

interface InspectedData extends Readonly<Record<'before' | 'wanted' | 'recorded', readonly Holder[]>> {
  readonly kept: readonly Claim[]
}

/** Looks only at the data of signers, at the data that the release drops or adds, and at the claims that `down` has `kept`. */
async function inspectData(
  { target, signal }: TargetContext,
  { before, wanted, recorded, kept }: InspectedData,
): Promise<Situation['data']> {
  const placesOf = (holders: readonly Holder[]): readonly Claim[] => holders.flatMap(({ data }) => data)
  const dropped = wanted.length === 0 ? [] : claimsExcept(placesOf(before), placesOf(wanted))
  const added = dropped.length === 0 ? [] : claimsExcept(placesOf(wanted), placesOf(before))
  const ofSigners = placesOf([...before, ...wanted, ...recorded].filter(({ signs }) => maySign(signs)))
  return statesOf({ target, signal }, [...dropped, ...added, ...ofSigners, ...kept])
}

interface Inspector {
  readonly target: Pick<Target, 'inspectData'>
  readonly signal: AbortSignal
}

/** Whether a component of a release has data now. */
export async function hasData(context: Inspector, release: DescribedRelease, component: string): Promise<boolean> {
  const holders = holdersOf(release).filter((holder) => holder.component === component)
  const data = await statesOf(
    context,
    holders.flatMap((holder) => holder.data),
  )
  return holders.some((holder) => dataOf({ data }, holder).length > 0)
}

/** Whether every place for the data of a component is known to be empty or missing. */
export async function isWithoutData(
  context: Inspector,
  release: DescribedRelease,
  component: string,
): Promise<boolean> {
  const places = holdersOf(release).flatMap((holder) => (holder.component === component ? holder.data : []))
  const data = await statesOf(context, places)
  return places.every((claim) => isVacant({ data }, claim))
}

async function statesOf({ target, signal }: Inspector, places: readonly Claim[]): Promise<Situation['data']> {
  const claims = new Map(places.map((claim) => [claimId(claim), claim]))
  const states = [...claims].map(async ([id, claim]) => [id, await target.inspectData({ claim, signal })] as const)
  return new Map(await Promise.all(states))
}

function signsAs(signer: Holder, { id, slashingHistory }: Holder): boolean {
  return maySign(signer.signs) && signer.id === id && signer.slashingHistory?.client === slashingHistory?.client
}

/**
 * Updates the record of a signer that may have been retired. `signs: false` drops the record. `signing: false` keeps
 * it, because the exported slashing history is still needed.
 */
function afterRetirement(signer: PastSigner, retired: readonly Holder[]): readonly PastSigner[] {
  if (!retired.some((holder) => signsAs(signer, holder))) return [signer]
  return signer.slashingHistory ? [{ ...signer, isRetired: true }] : []
}
