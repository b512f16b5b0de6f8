import type { Upload } from '@windlass/data/upload'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { isBlockedBy } from '@windlass/target/condition'
import type { Rendered } from '@windlass/target/resource'
import type { DataSource } from '@windlass/target/volumes'
import { type ChangeOptions, change } from '../change/change.ts'
import type { ChangeContext, Hold } from '../change/change-context.ts'
import { headingOf, holdLocks } from '../change/hold-locks.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { latestRelease } from '../records/history.ts'
import { forgetMissedHalts, missedHeightOf, refuseOlderData, upgradedSince } from '../records/missed-halts.ts'
import { volumesOf } from '../run/choose-backups.ts'
import { deletedVolumes, discardFilled, noRestore, requireReplaced } from '../run/volume-operations.ts'
import { type ConsentFlags, consentsOf } from '../store/consent.ts'
import { keptDirectories } from '../store/lacking-directories.ts'
import type { KeptFiles } from '../store/restore-record.ts'
import { openRestore, type Restore, readRestore } from '../store/restore-record.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { type ActionFacts, type ActionResult, actionIntent, type WantedAction } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { findNode } from './find-node.ts'
import { keptFilesOf } from './kept-files.ts'
import { planUndo } from './plan-restore.ts'
import { cannotResync, type DataNode, planResync, stateOf } from './plan-resync.ts'
import type { FilesOf } from './release/release-context.ts'
import { undoNeedsClient } from './resync-client.ts'

type ArchiveSource = Extract<DataSource, { kind: 'archive' }>

export interface ResyncRequest extends ConsentFlags, Pick<WantedAction, 'agrees'>, Pick<ChangeOptions, 'isDryRun'> {
  readonly node: string
  /** The name of a sibling, or an archive. Without it and without `choices`, the last resync is undone. */
  readonly from?: string | ArchiveSource | undefined
  /** An archive that has no URL is read from here. */
  readonly upload?: Upload | undefined
  readonly choices?: Restore['choices']
  readonly dataPath?: string | undefined
  readonly toolImage?: string | undefined
  /** Reads the files of nodes from a stored stack. */
  readonly filesIn: (description: Stack | undefined) => FilesOf
}

export interface ResyncOutcome {
  readonly result: ActionResult
  /** The resync as far as it has come; `undefined` if the data of the node was not touched. */
  readonly restore?: Restore | undefined
  /** The return to the old data after a failure. */
  readonly undone?: ActionResult | undefined
}

/**
 * Gives one node the data of a sibling or of an archive. If it then fails its gates, it gets its old data back. Throws, with
 * nothing changed: `ROLLOUT_CANNOT_RESYNC`, `ROLLOUT_LOCKED`, `ROLLOUT_QUORUM`, `ROLLOUT_RESTORE_OPEN`, `CLUSTER_NO_RESTORE`
 * and the refusals of the safety rules.
 */
export async function resyncNode(context: ChangeContext, request: ResyncRequest): Promise<ResyncOutcome> {
  const { target } = context
  const { node, from, isDryRun, agrees } = request
  const consents = consentsOf(request)
  const undo = (keeps?: KeptFiles): WantedAction => ({
    ...headingOf('resync', node, '--undo'),
    plan: (facts) => planReturn(planningOf(context, request, facts), keeps),
  })
  if (from === undefined && request.choices === undefined)
    return { result: await change(context, actionIntent({ ...undo(), agrees }), { consents, isDryRun }) }
  const plan = (facts: ActionFacts) => planRebuild(planningOf(context, request, facts))
  // The address of an archive may be secret, so no command is recorded.
  const wanted = actionIntent({ what: `resync ${node}`, plan, agrees, unverifiedChecks: unverifiedSource })
  if (isDryRun) return { result: await change(context, wanted, { consents, isDryRun }) }

  async function task(hold: Hold): Promise<ResyncOutcome> {
    const { lost } = hold
    const result = await change({ ...context, hold }, wanted, { consents })
    const exchange = result.plan.operations.find((operation) => operation.kind === 'exchange-volumes')
    if (!('action' in result) || exchange === undefined) return { result }
    const { component, keeps, replicas } = exchange

    // No command can resume a transfer, and its volume would block deploys. A download that waits for a choice stays.
    if (result.action.failure?.code === 'ROLLOUT_SOURCE_LACKS') return { result }
    await discardFilled(result.plan, target, lost)
    const rebuilt = replicas.map(({ name }) => name)
    if (result.state === 'done') await forgetMissedHalts({ target, signal: lost }, rebuilt)
    const restore = await readRestore({ records: target.records, purpose: 'restore', component, signal: lost })
    const fill = result.plan.operations.find((operation) => operation.kind === 'fill-volumes')
    if (restore === undefined || (fill && fill.restore.id !== restore.id)) return { result }
    const hadData = restore.volumes.every(({ replaced }) => replaced !== undefined)
    const hasFailed = result.state === 'failed' && result.action.failure?.code !== 'ROLLOUT_VOTE_MISSING'
    const returns = hasFailed && hadData && !(await waitsForVote({ ...context, signal: lost }, rebuilt))
    // With the wrong data, the node may report no voting power. The undo therefore reuses `keeps` from the first
    // exchange.
    return {
      result,
      restore,
      undone: returns
        ? await change({ ...context, hold }, actionIntent(undo(keeps)), { consents: new Set(['quorum-loss']) })
        : undefined,
    }
  }
  return holdLocks([context], wanted, task)
}

/** A node whose last vote was reset starts on no data at all, so its failure says nothing against the new data. */
async function waitsForVote({ target, signal }: ChangeContext, names: readonly string[]): Promise<boolean> {
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail())
  const replicas = observation?.resources.flatMap((resource) => resource.replicas) ?? []
  return replicas.some((replica) => names.includes(replica.name) && isBlockedBy(replica, 'vote-lost'))
}

interface Planning extends Omit<ResyncRequest, 'isDryRun'>, ActionFacts {
  readonly context: ChangeContext
  readonly rendered: Rendered
  readonly description: Stack | undefined
  readonly filesOf: FilesOf
}

function planningOf(context: ChangeContext, request: ResyncRequest, facts: ActionFacts): Planning {
  const description = latestRelease(facts.releases)?.description
  const filesOf = request.filesIn(description)
  return { ...request, ...facts, context, rendered: appliedRendered(facts), description, filesOf }
}

async function planRebuild(planning: Planning): Promise<RunnablePlan> {
  const { observation, from, upload } = planning
  const node = findNode(planning, planning.node)
  const { backedUp } = node
  const last = await lastRestore(planning, node)
  const open = last?.state === 'restored' ? undefined : last
  if (open && (open.state === 'undoing' || !isResyncOf(open, node))) throw openRestore(backedUp.component, open)
  const keeps = await listedFiles(planning, node)
  const continued = open && (await continuedResync(planning, open))
  const donor = typeof from === 'string' && !continued ? findNode(planning, from) : undefined
  const restore = continued ?? (await newResync(planning, { node, donor, keeps, last }))
  const isStoppedForCopy = restore.source?.kind === 'sibling' && !restore.source.isSnapshot
  const stoppedDonor = donor && isStoppedForCopy && stateOf(observation, donor) === 'ready' ? donor : undefined
  const resync = { backedUp, restore, keeps: { ...keeps, own: restore.files?.own ?? keeps.own } }
  const plan = planResync({ ...planning, resync, node, stoppedDonor })
  const fetching = {
    url: typeof from === 'object' ? from.url : undefined,
    upload,
    expectsVote: keeps.needsVote && stateOf(observation, node) === 'ready',
    optionalDirectories: planning.filesOf(backedUp.component)?.optionalDirectories,
  }
  return { ...plan, fetching }
}

/** Returns an unfinished resync with the user's new choices, unless its source must be fetched again. */
async function continuedResync(planning: Planning, open: Restore): Promise<Restore | undefined> {
  const {
    from,
    upload,
    choices = { keep: [], drop: [] },
    context: { target },
    signal,
  } = planning
  if (open.state === 'filled') return open
  // A file or a pipe may have other contents under the same name.
  const isSame = from === undefined || (upload === undefined && keyOf(from) === open.sourceKey)
  if (!isSame || !open.fetched || (await deletedVolumes(open, { target, signal })).size > 0) return undefined
  const isEarlier = (path: string) => !choices.keep.includes(path) && !choices.drop.includes(path)
  const all = (kind: 'keep' | 'drop') => [...(open.choices?.[kind].filter(isEarlier) ?? []), ...choices[kind]]
  return { ...open, choices: { keep: all('keep'), drop: all('drop') } }
}

function keyOf(from: string | ArchiveSource): string {
  return digestOf(from).slice(-8)
}

interface NewResync {
  readonly node: DataNode
  readonly donor: DataNode | undefined
  readonly keeps: KeptFiles
  readonly last: Restore | undefined
}

async function newResync(planning: Planning, { node, donor, keeps, last }: NewResync): Promise<Restore> {
  const { context, from, upload, choices, dataPath, toolImage } = planning
  if (from === undefined) throw cannotResync(`No download for ${node.replica.name} waits for a choice.`, 'Add --from.')
  const source =
    typeof from === 'string'
      ? await siblingSource(planning, node, findNode(planning, from))
      : { ...from, url: upload ? from.url : publicPart(from.url) }
  const ofDonor =
    donor && donor.backedUp.resource !== node.backedUp.resource ? await listedFiles(planning, donor) : keeps
  const atMs = volumesOf(context.target).nowMs()
  // If a command was killed while it filled volumes, its id is reused, so that its partial data is deleted.
  const killed = last?.state === 'filling' ? last : undefined
  return {
    version: 2,
    id: killed?.id ?? atMs.toString(36),
    startedAtMs: atMs,
    state: 'filling',
    isDeployed: true,
    volumes: [
      { claim: node.replica.claim, from: 'archive', id: source.kind === 'archive' ? source.url : source.name, atMs },
    ],
    previous: killed ? killed.previous : last,
    node: node.replica.name,
    source,
    sourceKey: keyOf(from),
    choices,
    missedHeight: await missedHeightOf(context, node.replica.name),
    files: {
      own: [...new Set([...keeps.own, ...ofDonor.own])],
      votes: [...new Set([...keeps.votes, ...ofDonor.votes])],
    },
    dataPath,
    toolImage,
  }
}

/** The login, the query and the directories of a URL may be secret. */
function publicPart(url: string): string {
  const { origin, pathname } = new URL(url)
  return `${origin}${pathname.replace(/^\/.*\//, '/…/')}`
}

async function siblingSource(planning: Planning, node: DataNode, donor: DataNode): Promise<DataSource> {
  const { context, observation, signal } = planning
  const { name, ordinal, claim } = donor.replica
  if (claim === node.replica.claim) throw cannotResync(`${name} cannot be its own donor.`, 'Name another node.')
  const state = stateOf(observation, donor)
  if (state === 'stopped') refuseOlderData(`The data of ${name}`, await missedHeightOf(context, name))
  if (state === 'other')
    throw cannotResync(
      `${name} is not ready, so its data may be damaged too.`,
      `Name another node. To use this one anyway, run \`windlass stop ${name}\` first.`,
    )
  const isSnapshot = state === 'ready' && (await volumesOf(context.target).canSnapshot?.({ claim, signal })) === true
  const observed = observation.resources.find(({ id }) => id === donor.backedUp.resource)
  if (!isSnapshot && observed?.replicas.some((one) => one.name === name && one.digest !== observed.digest))
    throw cannotResync(
      `${name} would start again with the revision of an unfinished release.`,
      'Deploy again or roll back first.',
    )
  return { kind: 'sibling', component: donor.backedUp.component, name, ordinal, claim, isSnapshot }
}

async function planReturn(planning: Planning, earlier: KeptFiles | undefined): Promise<RunnablePlan> {
  const node = findNode(planning, planning.node)
  const restore = await lastRestore(planning, node)
  if (restore === undefined || !isResyncOf(restore, node))
    throw (await undoNeedsClient(planning.context, node.replica.name)) ?? noRestore(node.replica.name)
  const { target } = planning.context
  if (restore.state === 'restored') requireReplaced(restore, await deletedVolumes(restore, { ...planning, target }))
  // The return after a failed or unfinished resync only restores the state before it.
  if (restore.state === 'restored' && earlier === undefined) {
    const height =
      restore.missedHeight ?? (await upgradedSince(planning.context, node.backedUp.component, restore.startedAtMs))
    refuseOlderData(`The old data of ${node.replica.name}`, height)
  }
  const { keeps } = await keptBy(planning, node)
  const needsVote = keeps.needsVote || earlier?.needsVote === true
  return planUndo({ ...planning, restores: [{ backedUp: node.backedUp, restore, keeps: { ...keeps, needsVote } }] })
}

function lastRestore({ context, signal }: Planning, { backedUp: { component } }: DataNode) {
  return readRestore({ records: context.target.records, purpose: 'restore', component, signal })
}

function isResyncOf({ node }: Restore, { replica }: DataNode): boolean {
  return node === replica.name
}

function keptBy(planning: Planning, { backedUp: { resource, component } }: DataNode) {
  const files = planning.filesOf(component) ?? { own: [], votes: [] }
  return keptFilesOf(planning.context, { ...planning, wanted: planning }, { resource, files })
}

/** Without a list of its own files, a signer would lose its key, or give it away. */
async function listedFiles(planning: Planning, node: DataNode): Promise<KeptFiles> {
  const { keeps, mayHaveKey } = await keptBy(planning, node)
  if (!mayHaveKey || planning.filesOf(node.backedUp.component)?.isListed) return keeps
  throw cannotResync(
    `${node.replica.name} may sign, and nothing says which of its files are its keys.`,
    'List them under `ownFiles` or with --keep. If no node has a key, set `signs: false`.',
  )
}

/** Says what the gates cannot prove about the data that the plan of a resync has given its node. */
async function unverifiedSource(
  { target, signal }: TargetAccess,
  { operations }: RunnablePlan,
): Promise<readonly Unverified[]> {
  const component = operations.find(({ kind }) => kind === 'exchange-volumes')?.component ?? ''
  const restore = await readRestore({ records: target.records, purpose: 'restore', component, signal })
  if (restore?.fetched === undefined) return []
  const { source, fetched, node, volumes } = restore
  const unverifiedChecks = keptDirectories(restore).map(
    (path) => `${path} is from the old data, and may lack what newer blocks need`,
  )
  if (source?.kind === 'archive' && source.sha256 === '')
    unverifiedChecks.push('no digest from its publisher confirms the archive')
  if (fetched.lacking === undefined && fetched.directories.length > 0 && volumes[0]?.replaced !== undefined)
    unverifiedChecks.push('the old data could not be read, so the source may lack some of its directories')
  return unverifiedChecks.map((what) => ({ what, command: `windlass logs ${node}`, kind: 'restored-data' }))
}
