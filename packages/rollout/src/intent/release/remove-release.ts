import { mayFail } from '@windlass/errors/may-fail'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { isSetValuesId, type Resource } from '@windlass/target/resource'
import { type Changed, change } from '../../change/change.ts'
import type { ChangeContext } from '../../change/change-context.ts'
import { headingOf } from '../../change/hold-locks.ts'
import type { IntentDraft, Recorded } from '../../change/intent.ts'
import { sentence } from '../../findings/finding.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { Plan } from '../../plan/plan.ts'
import { planRemoval } from '../../plan/release/plan-removal.ts'
import { hiddenRemovalWarnings } from '../../plan/resource/hidden-resources.ts'
import {
  adoptedResources,
  type DamagedRecord,
  expectedRelease,
  lastDeployed,
  readHistory,
  readUsableReleases,
  type UsableHistory,
  unfinishedReleases,
} from '../../records/history.ts'
import { Journal } from '../../records/journal.ts'
import { upgradesWhileDown } from '../../records/missed-halts.ts'
import type { Release } from '../../records/release.ts'
import { verified } from '../../records/verdict-schema.ts'
import type { Failure } from '../../run/rollout-event.ts'
import { forgetKeyChecks } from '../../safety/keys/unchecked-keys.ts'
import { readSituation } from '../../safety/read-situation.ts'
import { removalRules } from '../../safety/release/removal-rules.ts'
import { endedStopWarnings } from '../../safety/unnamed-starts.ts'
import { remarksOn } from './end-release.ts'
import { finishRelease, startRelease } from './record-release.ts'
import type { LockedContext } from './release-context.ts'
import { settledObservation } from './settled-observation.ts'

export interface RemoveOptions extends ChangeContext {
  readonly environment: string
  readonly volumes: 'keep' | 'delete'
  /** Lets go of the resources instead of removing them: they keep running, and belong to no release. The Secret of `--set` is removed. */
  readonly leaves?: boolean
  /** Resources to leave as they are because others manage them, and a warning that names them. */
  readonly findForeign?:
    | ((resources: readonly Pick<Resource, 'id' | 'component'>[], signal: AbortSignal) => Promise<ForeignObjects>)
    | undefined
}

interface ForeignObjects {
  readonly ids: ReadonlySet<string>
  readonly warnings: readonly string[]
}

type RemovalEnd =
  /** There was nothing to remove. */
  | { readonly state: 'unchanged' }
  | { readonly state: 'removed' | 'interrupted'; readonly release: Release }
  | { readonly state: 'failed'; readonly release: Release; readonly failure: Failure }

export type RemoveResult = Changed<Plan, RemovalEnd, false>

/**
 * Removes all resources of the last release, and any that unfinished ones may have created, in reverse order.
 *
 * The removal is a release of its own in the history, which is kept. Throws `ROLLOUT_LOCKED` and the refusals of
 * its rules, with nothing changed.
 */
export async function removeRelease(options: RemoveOptions): Promise<RemoveResult> {
  const { target, signal } = options
  const prepared = await prepareRemoval(options, signal)
  const { plan } = prepared
  // Taking the lock would create the place that stores it, such as a namespace.
  if (isRemoved(prepared) && !(await target.lock.inspect({ signal })))
    return { state: 'unchanged', plan, verdict: verified }
  // The removal must remember a stop that Docker has only just made.
  if (prepared.observation.resources.some(({ replicas }) => replicas.some((one) => hasCondition(one, 'exited'))))
    await settledObservation(options, [])
  const { what, command } = headingOf('down', options.volumes === 'delete' && '--volumes', options.leaves && '--leave')
  const draft = (changeContext: ChangeContext) => draftRemoval({ ...options, ...changeContext })
  return change(options, { what, command, draft, isWayOut: true })
}

async function draftRemoval(options: RemoveOptions): Promise<IntentDraft<Plan, RemovalEnd>> {
  const prepared = await prepareRemoval(options, options.signal)
  const {
    plan,
    history: { releases },
    observation,
  } = prepared
  // A record that cannot be read must not keep a stack from being stopped.
  const upgrades = await upgradesWhileDown(options, releases).catch(mayFail({ fallback: [] }))
  const situation = await readSituation(options, { releases, observation })
  const hidden = hiddenRemovalWarnings(observation, lastDeployed(releases)?.rendered.resources ?? [])
  const endedStops = options.leaves || options.volumes === 'delete' ? [] : endedStopWarnings(situation)
  return {
    plan: { ...plan, warnings: [...plan.warnings, ...hidden, ...upgrades, ...endedStops] },
    situation,
    rules: removalRules({ changeContext: options, observation, releases }, options.leaves),
    record: async (changeContext) => {
      if (isRemoved(prepared)) return { result: { state: 'unchanged' }, verdict: verified }
      await forgetKeyChecks(changeContext).catch(mayFail({ signal: changeContext.signal }))
      return recordRemoval({ ...options, ...changeContext }, prepared)
    },
  }
}

async function recordRemoval(
  context: LockedContext & RemoveOptions,
  { plan, history, left }: PreparedRemoval,
): Promise<Recorded<RemovalEnd>> {
  const { target, lost, locked } = context
  const { releases } = history
  const release = await startRelease(context, {
    releases,
    number: history.nextNumber,
    intent: { kind: 'remove' },
    description: undefined,
    rendered: { resources: [], workloads: [] },
    operations: [...plan.operations],
  })

  // Objects that a good release has adopted stay as it left them.
  const ids = new Set(context.leaves ? lastDeployed(releases)?.rendered.resources.map(({ id }) => id) : [])
  if (ids.size > 0) await target.cluster?.completeAdoption({ ids, signal: lost })
  const journal = new Journal({ ...locked, release: release.number })
  const recordEnd = (changes: Partial<Release>) => finishRelease(context, { ...release, ...changes })
  return {
    settings: { stage: 'removal', release, previous: expectedRelease(releases), journal, confirms: { ...plan, left } },
    async finish({ ran }) {
      if (ran.state === 'completed') {
        const entry = await recordEnd({ status: 'removed', ...remarksOn(ran.left) })
        return { result: { state: 'removed', release: entry }, entry }
      }
      if (ran.state === 'interrupted') {
        const entry = await recordEnd({ status: 'interrupted' })
        return { result: { state: 'interrupted', release: entry }, entry }
      }
      const { failure } = ran
      const hint = failure.hint ?? 'Run the command again; it continues with the rest.'
      const entry = await recordEnd({
        status: 'failed',
        failure,
        paragraph: `The removal stopped: ${sentence(failure.detail)} ${hint}`,
      })
      return { result: { state: 'failed', failure, release: entry }, entry }
    },
  }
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
  const adopted = options.leaves
    ? new Set(ids.filter((id) => !isSetValuesId(id)))
    : adoptedResources(releases, observation)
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
