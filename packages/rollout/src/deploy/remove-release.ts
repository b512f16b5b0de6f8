import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { sentence } from '../findings/finding.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Plan } from '../plan/plan.ts'
import { planRemoval } from '../plan/plan-removal.ts'
import {
  adoptedResources,
  type DamagedRecord,
  expectedRelease,
  lastDeployed,
  readHistory,
  readUsableReleases,
  type UsableHistory,
  unfinishedReleases,
} from '../releases/history.ts'
import { Journal } from '../releases/journal.ts'
import { upgradesWhileDown } from '../releases/missed-halts.ts'
import type { Release } from '../releases/release.ts'
import { withLock } from '../releases/with-lock.ts'
import type { Failure } from '../run/rollout-event.ts'
import { runPlan } from '../run/run-plan.ts'
import { checkPlan } from '../safety/check-plan.ts'
import { readSituation } from '../safety/read-situation.ts'
import { confirm } from './confirm.ts'
import { finishRelease, startRelease } from './record-release.ts'
import type { LockedContext, Precondition, ProcedureOptions } from './release-context.ts'
import { remarksOn } from './run-release.ts'

export interface RemoveOptions extends ProcedureOptions {
  readonly volumes: 'keep' | 'delete'
  /** Lets go of the resources instead of removing them: they keep running, and belong to no release. */
  readonly leaves?: boolean
  /** Resources to leave as they are because others manage them, and a warning that names them. */
  readonly findForeign?:
    | ((resources: readonly Pick<Resource, 'id' | 'component'>[], signal: AbortSignal) => Promise<ForeignObjects>)
    | undefined
  readonly preconditions?: readonly Precondition[]
}

interface ForeignObjects {
  readonly ids: ReadonlySet<string>
  readonly warnings: readonly string[]
}

export type RemoveResult =
  /** There was nothing to remove. */
  | { readonly state: 'unchanged'; readonly plan: Plan }
  | { readonly state: 'removed'; readonly plan: Plan; readonly release: Release }
  | { readonly state: 'failed'; readonly plan: Plan; readonly release: Release; readonly failure: Failure }
  | { readonly state: 'interrupted'; readonly plan: Plan; readonly release: Release }

/**
 * Removes all resources of the last release, and any that unfinished ones may have created, in reverse order.
 *
 * The removal is a release of its own in the history, which is kept. Throws `ROLLOUT_LOCKED` and the errors of
 * preconditions, with nothing changed.
 */
export async function removeRelease(options: RemoveOptions): Promise<RemoveResult> {
  const { target, signal } = options
  const prepared = await prepareRemoval(options, signal)
  const { plan } = prepared
  // Taking the lock would create the place that stores it, such as a namespace.
  if (isRemoved(prepared) && !(await target.lock.inspect({ signal }))) return { state: 'unchanged', plan }
  return withLock({ ...options, task: (lost) => removeLocked({ ...options, lost }) })
}

async function removeLocked(context: LockedContext & RemoveOptions): Promise<RemoveResult> {
  const { target, clock, lost } = context
  const prepared = await prepareRemoval(context, AbortSignal.any([context.signal, lost]))
  const { plan, history, observation } = prepared
  const { releases } = history
  if (isRemoved(prepared)) return { state: 'unchanged', plan }
  for (const precondition of context.preconditions ?? [])
    await precondition({ plan, rendered: plan.rendered, observation, releases, chains: async () => [] })
  // A record that cannot be read must not keep a stack from being stopped.
  const upgrades = await upgradesWhileDown({ target, signal: lost }, releases).catch(() => [])
  const situation = await readSituation({ target, clock, signal: lost }, { releases, observation })
  const checked = checkPlan({ ...plan, warnings: [...plan.warnings, ...upgrades] }, situation)
  const release = await startRelease(context, {
    releases,
    number: history.nextNumber,
    intent: { kind: 'remove' },
    description: null,
    rendered: { resources: [], workloads: [] },
    operations: [...plan.operations],
  })

  // Objects that a good release has adopted stay as it left them.
  const ids = new Set(context.leaves ? lastDeployed(releases)?.rendered.resources.map(({ id }) => id) : [])
  if (ids.size > 0) await target.completeAdoption?.({ ids, signal: lost })
  const journal = new Journal({ records: target.records, clock, signal: lost, release: release.number })
  const ran = await runPlan({ ...context, plan: checked, stage: 'removal', journal })
  lost.throwIfAborted()
  const result = await confirm(context, { ...plan, ran, left: prepared.left })
  const end = (changes: Partial<Release>) => finishRelease(context, { ...release, ...changes })
  if (result.state === 'interrupted')
    return { state: 'interrupted', plan, release: await end({ status: 'interrupted' }) }
  if (result.state === 'completed')
    return { state: 'removed', plan, release: await end({ status: 'removed', ...remarksOn(result.left) }) }
  const { failure } = result
  const advice = failure.hint ?? 'Run the command again; it continues with the rest.'
  const paragraph = `The removal stopped: ${sentence(failure.detail)} ${advice}`
  return { state: 'failed', plan, failure, release: await end({ status: 'failed', failure, paragraph }) }
}

interface PreparedRemoval {
  readonly plan: Plan
  readonly history: UsableHistory
  readonly observation: Observation
  /** Ids of the resources that stay because others manage them. */
  readonly left: ReadonlySet<string>
}

/**
 * Whether nothing is left to do. An interrupted removal must still be recorded as finished, even if everything is gone.
 */
function isRemoved({ plan, history }: PreparedRemoval): boolean {
  const { releases, damaged } = history
  // External nodes have no operation, but are watched until their release is removed.
  if (expectedRelease(releases)?.rendered.workloads.some((one) => chainGateOf(one)?.external)) return false
  return plan.operations.length === 0 && unfinishedReleases(releases).length === 0 && damaged.length === 0
}

async function prepareRemoval(options: RemoveOptions, signal: AbortSignal): Promise<PreparedRemoval> {
  const { target, volumes } = options
  const stored = { records: target.records, signal }
  const history = await readUsableReleases(stored)
  // Volumes outlive their resource, so their deletion must include the resources of earlier releases.
  const { releases, damaged } =
    volumes === 'delete' ? await readHistory({ ...stored, known: history.releases }) : history
  const observation = await target.observe({ signal })
  const resourcesOf = (chosen: readonly (Release | undefined)[]) =>
    chosen.flatMap((release) => release?.rendered.resources ?? [])
  const deployed = lastDeployed(releases)
  const ever = volumes === 'delete' ? resourcesOf(releases.toReversed()) : []
  const unfinished = unfinishedReleases(releases)
  const known = [...resourcesOf([deployed, ...unfinished]), ...ever]
  const meant = new Map(
    [...observation.resources, ...resourcesOf(unfinished), ...ever].map(({ id, component }) => [id, { id, component }]),
  )
  const foreign = await options.findForeign?.([...meant.values()], signal)
  const { ids: left, warnings }: ForeignObjects = foreign ?? { ids: new Set(), warnings: [] }
  const ids = [...meant.keys()].filter((id) => !left.has(id))
  const adopted = options.leaves ? new Set(ids) : adoptedResources(releases, observation)
  const plan = planRemoval({ ids, observation, known, volumes, adopted, leaves: options.leaves })
  const unread = damaged.map((record) => unreadWarning(record, volumes))
  return {
    plan: { ...plan, warnings: [...unread, ...warnings, ...plan.warnings] },
    history: { ...history, releases },
    observation,
    left,
  }
}

function unreadWarning({ record }: DamagedRecord, volumes: 'keep' | 'delete'): string {
  const rest = volumes === 'delete' ? ' Volumes of components that only this release had may remain.' : ''
  return `The record ${record} cannot be read. Everything that runs here is removed nevertheless.${rest}`
}
