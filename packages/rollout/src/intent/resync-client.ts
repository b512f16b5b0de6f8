import type { DataResult } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import { ledgerDirectory, reportedHeadFile } from '@windlass/interfaces/block-removal'
import { sizeText } from '@windlass/interfaces/wording'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Rendered } from '@windlass/target/resource'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { ChangeContext } from '../change/change-context.ts'
import { headingOf } from '../change/hold-locks.ts'
import type { ProposedStep } from '../change/intent.ts'
import type { AnyOperation, AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { type Action, actionJournalRecord, readActions } from '../records/action-history.ts'
import { latestRelease, readRecentReleases } from '../records/history.ts'
import { journalEntrySchema } from '../records/release.ts'
import { volumesOf } from '../run/choose-backups.ts'
import { commandOf } from '../store/command.ts'
import { refuseOpenRestores } from '../store/restore-record.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { type ActionFacts, type ActionIntent, actionIntent, type WantedAction } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { findNode } from './find-node.ts'
import { inSequence, operationOnVolumes } from './plan-restore.ts'
import { cannotResync, type DataNode, gatesOf, stateOf } from './plan-resync.ts'
import type { FilesOf } from './release/release-context.ts'
import { handOver, resyncTerms, undoTerms } from './resync-handover.ts'

/** The new database grows to about the size of the old one, and the other client keeps growing meanwhile. */
const roomFactor = 1.25

export interface ClientResync extends Pick<WantedAction, 'agrees'> {
  readonly node: string
  /** Each client of an Ethereum node has a directory of this name. If omitted, the node is Windlass's own, with its ledger. */
  readonly client?: 'execution' | 'consensus' | undefined
  readonly isUndo: boolean
  /** Whether Windlass's own node may lose blocks that no peer has. */
  readonly acceptConsensusRisk?: boolean | undefined
  readonly toolImage?: string | undefined
  /** Reads the files of the nodes that can sync again in this way from a stored stack. */
  readonly filesIn: (description: Stack | undefined) => FilesOf
}

/** Makes the intent to let Windlass's own node sync again, or one client of an Ethereum node while the other keeps its database. */
export function clientResyncIntent(context: ChangeContext, request: ClientResync): ActionIntent {
  const { client, isUndo, toolImage, agrees } = request
  const directory = client ?? ledgerDirectory
  const heading = headingOf(
    'resync',
    request.node,
    ...(client ? ['--client', client] : []),
    ...(isUndo ? ['--undo'] : []),
  )

  /** The last word with Windlass's own node, after the user has agreed to the plan. */
  let beforeFirstStep: (() => Promise<void>) | undefined

  async function plan(facts: ActionFacts): Promise<RunnablePlan> {
    const { observation, signal } = facts
    const rendered = appliedRendered(facts)
    const filesOf = request.filesIn(latestRelease(facts.releases)?.description)
    const node = findNode({ context, rendered, filesOf }, request.node)
    const {
      backedUp,
      replica: { name, ordinal },
    } = node
    await refuseOpenRestores(context.target, rendered, signal)
    const volumes = volumesOf(context.target)
    const work = { rendered, component: backedUp.component, replica: name, toolImage, report() {}, signal }
    const mayMeasure = !facts.isDryRun || volumes.listsWithoutPod
    const measured = mayMeasure
      ? await volumes.workOnData?.({
          ...work,
          task: { kind: 'measure', name: directory, heightFile: client ? undefined : reportedHeadFile },
        })
      : undefined
    const measure = measured?.measure
    const isStopped = stateOf(observation, node) === 'stopped'
    const own = client ? undefined : ownNodeOf({ ...context, signal }, rendered, node)
    const acceptsLoss = request.acceptConsensusRisk === true
    const terms = own && (await (isUndo ? undoTerms : resyncTerms)({ ...own, isStopped, measure, acceptsLoss }))
    beforeFirstStep = terms && (() => handOver(own, terms))
    const { blocks, warnings = [], awaitedHeight, givenUpHeight, unverified } = terms ?? {}
    const gates = gatesOf({ rendered, observation }, node)
    if (givenUpHeight !== undefined) return { rendered, operations: gates, warnings, givenUpHeight }
    const database = `the ${client ? `${client} database` : 'chain'} of ${name}`
    const { how, reason } = resetOf({ database, blocks, copy: `${directory}.replaced-…` }, measure, isUndo)
    if (client === undefined && how === 'delete')
      throw cannotResync(
        `The disk of ${name} has no room for its chain and a new one.`,
        'Free space, or grow the volume.',
      )
    const fields = <Kind extends AnyOperation['kind']>(kind: Kind) => operationOnVolumes(rendered, backedUp, kind)
    const ownFiles = [...(filesOf(backedUp.component)?.own ?? [])]
    const reset = {
      ...fields('reset-directory'),
      reason,
      replica: name,
      name: directory,
      how,
      own: ownFiles,
      toolImage,
    }
    if (isStopped) return { rendered, operations: [reset], warnings, awaitedHeight }
    const replicas = [{ name, ordinal }]
    const operations = inSequence([
      { ...fields('stop-replicas'), reason: `stopping ${name}`, replicas },
      reset,
      { ...fields('start-replicas'), reason: `starting ${name}`, replicas },
      ...gates,
    ])
    return { rendered, operations, warnings, awaitedHeight, unverified }
  }

  const leftStopped = {
    what: `${request.node} is stopped`,
    command: `windlass start ${request.node}`,
    kind: 'left-stopped',
  } as const
  const unverifiedChecks = async (_: unknown, { operations }: RunnablePlan) =>
    operations.every(({ kind }) => kind === 'reset-directory') ? [leftStopped] : []
  const intent = actionIntent({ ...heading, plan, agrees, before: async () => beforeFirstStep?.(), unverifiedChecks })
  return {
    ...intent,
    advise: async (changeContext, ending, verdict) =>
      ending.result.state === 'interrupted'
        ? stepsAfterReset(changeContext, ending.result.action, request.node)
        : intent.advise?.(changeContext, ending, verdict),
  }
}

/** Describes how Windlass's own node is asked, and whether its settings name another node. */
function ownNodeOf(
  context: ChangeContext,
  rendered: Rendered,
  { backedUp: { resource, component }, replica }: DataNode,
) {
  const workload = rendered.workloads.find((one) => one.resource === resource)
  const spec = chainGateOf(workload)
  if (workload === undefined || spec === undefined) return undefined
  const { target, clock, signal } = context
  const hasPeers = workload.replicas > 1 || Boolean(spec.outsidePeers?.length)
  return { target, clock, signal, component, spec, name: replica.name, ordinal: replica.ordinal, hasPeers }
}

/**
 * Whether a resync without a source concerns the ledger of Windlass's own node. An undo does so only if the node's last
 * resync had no source either.
 */
export async function concernsLedger(
  { target, signal }: TargetAccess,
  { node, isUndo }: Pick<ClientResync, 'node' | 'isUndo'>,
): Promise<boolean> {
  const stored = { records: target.records, signal }
  const release = latestRelease(await readRecentReleases(stored))
  if (release === undefined) return false
  const components = componentsIn(release.description)
  const isNamed = ({ component, replicas }: BackedUpComponent) =>
    node === component || replicas.some(({ name, ordinal }) => [name, `${component}-${ordinal}`].includes(node))
  const { component = '' } = target.volumes?.withData(release.rendered).find(isNamed) ?? {}
  if (components[component]?.client !== 'windlass') return false
  if (!isUndo) return true
  const last = (await readActions(stored))
    .flatMap(({ operations }) => operations)
    .findLast((one) => one.component === component && ['reset-directory', 'exchange-volumes'].includes(one.kind))
  return last?.kind === 'reset-directory'
}

/** Once the database is exchanged, the same command would discard the sync so far, and `--undo` would return to that part. */
async function stepsAfterReset(
  { target, signal }: ChangeContext,
  { number, operations }: Action,
  node: string,
): Promise<readonly ProposedStep[] | undefined> {
  const stored = await actionJournalRecord.read({ records: target.records, signal }, number)
  const journal = journalEntrySchema.array().parse(stored ?? [])
  const finished = journal.filter(({ finishedAtMs }) => finishedAtMs !== undefined).map(({ operation }) => operation)
  const kinds = operations.filter(({ id }) => finished.includes(id)).map(({ kind }) => kind)
  if (!kinds.includes('reset-directory')) return undefined
  const step = kinds.includes('start-replicas')
    ? { purpose: 'check the node, which goes on syncing', command: commandOf('verify') }
    : { purpose: 'finish it', command: commandOf('start', node) }
  return [{ kind: 'command', ...step, rehearse: async () => undefined }]
}

/** Returns the refusal of an `--undo` that lacks `--client`, if one client of this replica has synced again. */
export async function undoNeedsClient(
  { target, signal }: ChangeContext,
  replica: string,
): Promise<CodedError | undefined> {
  const reset = (await readActions({ records: target.records, signal }))
    .flatMap(({ operations }) => operations)
    .filter((operation) => operation.kind === 'reset-directory')
    .findLast((operation) => operation.replica === replica)
  if (reset?.how !== 'keep' || reset.name === ledgerDirectory) return undefined
  return new CodedError('CLUSTER_NO_RESTORE', `Only the ${reset.name} client of ${replica} has a resync to undo.`, {
    hint: `Run \`windlass resync ${replica} --client ${reset.name} --undo\`.`,
  })
}

function resetOf(
  { database, blocks, copy }: { readonly database: string; readonly blocks: string | undefined; readonly copy: string },
  measure: DataResult['measure'],
  isUndo: boolean,
): Pick<AnyOperationOf<'reset-directory'>, 'how' | 'reason'> {
  if (isUndo && measure?.hasKept === false)
    throw cannotResync(`No earlier version of ${database} is kept.`, 'It was deleted, or there was no resync to undo.')
  const counted = blocks ? `${database}, with ${blocks},` : database
  if (isUndo) return { how: 'undo', reason: `${counted} is exchanged for the one from before its resync` }
  if (measure === undefined || measure.bytes * roomFactor <= measure.freeBytes)
    return { how: 'keep', reason: `${counted} is set aside as ${copy}, so that --undo can bring it back` }
  const room = `it has ${sizeText(measure.bytes)}, and only ${sizeText(measure.freeBytes)} are free`
  return { how: 'delete', reason: `${database} is deleted, and no --undo can bring it back: ${room}` }
}
