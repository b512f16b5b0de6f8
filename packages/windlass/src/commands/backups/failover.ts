import type { CheckResult } from '@windlass/cluster/check-result'
import { durationText } from '@windlass/interfaces/duration-text'
import type { AnyOperation } from '@windlass/rollout/action-operation'
import type { Hold } from '@windlass/rollout/change-context'
import { consentsOf, flagsOf } from '@windlass/rollout/consent'
import { checkKeys, holdClusters } from '@windlass/rollout/move-data'
import { planFence, planMarks, planProof } from '@windlass/rollout/plan-failover'
import { planRelease } from '@windlass/rollout/plan-release'
import { type Roles, unseenClusters } from '@windlass/rollout/roles'
import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { copiesOf, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../../command.ts'
import { deployResult } from '../../deploy/deploy-result.ts'
import { deployStack } from '../../deploy/deploy-stack.ts'
import { type Cluster, type Clusters, openStandbys, silentCluster, withActive } from '../../failover/clusters.ts'
import { compareChains } from '../../failover/compare-clusters.ts'
import {
  decideFailover,
  type Failover,
  type FailoverChoice,
  move,
  moveOf,
  runsOnlyIfActive,
} from '../../failover/failover-move.ts'
import { checkReplication } from '../../failover/replication.ts'
import { activeForm, checkCopies, checkPlace } from '../../failover/standby.ts'
import { withImages } from '../../images/with-images.ts'
import type { RunningFlags } from '../../load/running-release.ts'
import { runningStack } from '../../load/wanted-stack.ts'
import { operationLines } from '../../operate/action-result.ts'
import { agrees } from '../../operate/agrees.ts'
import { resultLines } from '../../reporters/check-lines.ts'
import { type StepReporter, stepReporter } from '../../reporters/rollout/step-reporter.ts'
import { sayWarningLines } from '../../reporters/warning-lines.ts'
import { sayTarget } from '../../target/open-target.ts'
import { mirrorOf } from '../preflight.ts'

interface FailoverFlags extends RunningFlags, FailoverChoice {
  readonly mirror?: readonly string[]
  readonly yes: boolean
}

/** The steps of the command share this state. */
interface Run {
  readonly options: FailoverFlags
  readonly context: CommandContext
  readonly reporter: StepReporter
}

/**
 * Makes a cluster the active one: stops the others, moves the data, and starts its release. Every step can be repeated,
 * so the same command continues an interrupted failover, and makes a standby of a cluster that has returned.
 */
export async function failover(options: FailoverFlags, context: CommandContext): Promise<CommandResult> {
  const startedMs = Date.now()
  await using clusters = await openStandbys(options, context)
  using reporter = stepReporter(context)
  const run = { options, context, reporter }
  const signal = context.interruption.drain
  const next = await activeForm(destinationOf(clusters, options), signal)
  sayTarget(next.target, context, 'failover', `to ${next.name}`)
  const decided = await decideFailover({ clusters, next, choice: options }, { say: reporter.step, signal })
  if (decided.isMoved || decided.lost.length > 0) await reviewRisks(decided, run)
  if (options.dryRun) {
    const plans = await planFailover(decided, signal)
    return done({ state: 'planned', from: decided.roles.active, to: next.name, plans }, failoverPlanLines(plans))
  }
  const refusal = decided.isNew ? await checkAndAsk(decided, run) : undefined
  if (refusal !== undefined) return refusal
  const wanted = moveOf(decided, context, reporter)
  return await holdClusters(wanted, async (hold) => {
    const { restored = [] } = await move({ ...wanted, hold })
    reporter.rest()
    const started = await deployRole(next, next.name, { options, context, hold })
    const tookMs = Date.now() - startedMs
    const releases = new Map([[next.name, started], ...(await makeStandbys(decided, run, hold))])
    const chains = await compareChains(clusters.answering, signal)
    return resultOf(decided, { releases, restored, chains, tookMs })
  })
}

/** Warns of what the failover cannot prevent, and refuses a risk to a key before any check or question. */
async function reviewRisks(decided: Failover, { options, context, reporter }: Run): Promise<void> {
  const { next, roles, lost } = decided
  const move = { from: roles.active, lost: unseenClusters(roles, lost) }
  const acceptDoubleSigning = options.acceptDoubleSigning || options.dryRun
  const risk = await checkKeys({ ...moveOf(decided, context, reporter), acceptDoubleSigning })
  reporter.rest()
  sayWarningLines([...(risk === undefined ? [] : [risk]), ...failoverWarnings(next.stack, move)], context)
}

/** The result of a failover that must not begin; `undefined` if the standby is ready and the user agrees. */
async function checkAndAsk({ next, roles }: Failover, run: Run): Promise<CommandResult | undefined> {
  const { options, context, reporter } = run
  const signal = context.interruption.drain
  const { active, moving } = roles
  const checks = [
    ...(await checkCopies(next, { say: reporter.step, signal })),
    ...(await checkReplication(next, signal)),
    // After a loss nothing is left to protect, and every minute counts.
    ...(moving?.isLost ? [] : await checkPlace(next, (options.mirror ?? []).map(mirrorOf), context)),
  ]
  if (checks.length > 0) reporter.step([...resultLines(checks), ''].join('\n'))
  reporter.rest()
  if (checks.some(({ state }) => state === 'fail'))
    return unchanged('refused', checks, `${next.name} is not ready to take over; nothing was changed`)
  if (options.at !== undefined)
    reporter.step(
      `warning: --at leaves out what was saved after the last copy up to ${new Date(options.at).toISOString()}.`,
    )
  reporter.rest()
  const how = moving?.isLost ? `What ${active} saved since then is lost.` : `Nothing serves meanwhile.`
  if (await agrees(`Move everything from ${active} to ${next.name}? ${how}`, options.yes, context)) return undefined
  return unchanged('declined', checks, 'nothing was changed')
}

async function makeStandbys({ clusters, next, lost }: Failover, { options, context, reporter }: Run, hold: Hold) {
  const releases = new Map<string, CommandResult>()
  for (const other of clusters.answering.filter(({ name }) => name !== next.name && !lost.includes(name))) {
    if (context.interruption.drain.aborted) break
    reporter.step(`${other.name}: becoming a standby`)
    reporter.rest()
    releases.set(other.name, await deployRole(other, next.name, { options, context, hold }))
  }
  return releases
}

function resultOf(
  { next, roles, lost }: Failover,
  outcome: {
    readonly releases: ReadonlyMap<string, CommandResult>
    readonly restored: NonNullable<Roles['restored']>
    readonly chains: readonly CheckResult[]
    readonly tookMs: number
  },
): CommandResult {
  const { releases, restored, chains, tookMs } = outcome
  const failed = [...releases.values()].find((release) => release.exitCode !== exitCode.done)
  const lostBlocks = chains.length > 0 ? 'blocks that only it has are lost; ' : ''
  const again = `windlass failover --to ${next.name}`
  const unverifiedChecks = [...releases.values()].flatMap(({ verdict }) => verdict?.unverified ?? [])
  return {
    // The advice of one cluster's release does not fit the whole failover.
    verdict: { ...withUnverifiedChecks(failed?.verdict ?? verified, unverifiedChecks), next: [] },
    exitCode: failed?.exitCode ?? exitCode.done,
    data: { state: failed ? 'failed' : 'active', from: roles.active, to: next.name, tookMs, restored, chains },
    lines: [
      ...[...releases].flatMap(([name, { lines }]) => lines.map((line, index) => (index ? line : `${name}: ${line}`))),
      ...restored.map(lossText),
      ...chains.map(({ title, detail }) => `${title}: ${detail}`),
      ...lost.map((name) => `${name}: ${lostBlocks}once it answers, run \`${again}\``),
      failed
        ? `not finished: correct the cause, and run \`${again}\``
        : `${next.name} is active after ${durationText(tookMs)}`,
    ],
  }
}

function unchanged(state: string, checks: readonly CheckResult[], line: string): CommandResult {
  return { exitCode: exitCode.failed, data: { state, checks }, lines: [line] }
}

/** Throws unless every cluster answers, or a person has said that it is off. */
function destinationOf({ answering, silent }: Clusters, { to, lost = [] }: FailoverFlags): Cluster {
  const names = [...answering.map(({ name }) => name), ...silent.keys()]
  const unknown = [to, ...lost].find((name) => !names.includes(name))
  if (unknown !== undefined) throw usageError(`There is no cluster ${unknown}.`, `Choose one of ${names.join(', ')}.`)
  const next = answering.find(({ name }) => name === to && !lost.includes(name))
  if (next === undefined) throw silentCluster(to, silent.get(to) ?? 'it is lost.', 'Choose another one with --to.')
  for (const [name, reason] of silent)
    if (!lost.includes(name))
      throw silentCluster(
        name,
        reason,
        `It may still serve and write. Make sure that it is off, then add --lost ${name}.`,
      )
  return next
}

/** Deploys the release of a cluster again, in its new role. A rollback would give it the former one. */
async function deployRole(
  cluster: Omit<Cluster, 'roles'>,
  active: string,
  { options, context, hold }: Omit<Run, 'reporter'> & { readonly hold: Hold },
) {
  const { target } = cluster
  const released = await runningStack(target.records, context.interruption.drain)
  const result = await deployStack({
    stack: withActive(released ?? (await withImages(cluster.stack, target, context, { build: true })).stack, active),
    target,
    command: 'failover',
    hold,
    intent: { kind: 'set', change: `the active cluster to ${active}` },
    flags: {
      ...flagsOf(consentsOf(options)),
      rollback: false,
      backup: false,
      acceptStalledNetwork: true,
      acceptReferenceMismatch: true,
      acceptPlaceholders: true,
    },
    context,
  })
  return deployResult(result, target)
}

function lossText({ component, atMs, lostMs }: NonNullable<Roles['restored']>[number]): string {
  const lost = `what was saved later is lost, up to ${durationText(lostMs)}`
  return `${component}: has the data of ${new Date(atMs).toISOString()}; ${lostMs > 0 ? lost : 'its clients had stopped by then'}`
}

/** The plan of one step of a failover in one cluster. */
interface StepPlan {
  readonly cluster: string
  readonly step: 'prove' | 'stop' | 'mark' | 'restore' | 'start' | 'stand by'
  readonly operations: readonly AnyOperation[]
  /** These parts of the step can only be planned when it begins. */
  readonly unplanned?: readonly string[] | undefined
}

/** The plans of a failover in the order in which they run, from what runs now. Changes nothing. */
async function planFailover(failover: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { clusters, next, lost } = failover
  const standbys = clusters.answering.filter(({ name }) => name !== next.name && !lost.includes(name))
  const unplanned = ['deploying its release as a standby']
  return [
    ...(await stoppingPlans(failover, signal)),
    ...(await startingPlans(failover, signal)),
    ...standbys.map(({ name }): StepPlan => ({ cluster: name, step: 'stand by', operations: [], unplanned })),
  ].filter((plan) => plan.operations.length > 0 || plan.unplanned?.length)
}

async function stoppingPlans(failover: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { clusters, next, last, isMoved, isNew, lost } = failover
  const plans: StepPlan[] = []
  for (const changeContext of clusters.answering.filter(({ name }) => isMoved || name !== next.name)) {
    const { name: cluster, target } = changeContext
    const running = (await target.observe({ isQuick: true, signal })).resources.filter(runsOnlyIfActive(changeContext))
    const own = cluster === last?.name ? last : undefined
    if (own && isNew) plans.unshift({ cluster, step: 'prove', operations: planProof(own, running).operations })
    const { operations } = planFence(running, { last: own, isLost: lost.includes(cluster) })
    plans.push({ cluster, step: 'stop', operations })
  }
  return plans
}

async function startingPlans({ next, roles, isMoved }: Failover, signal: AbortSignal): Promise<readonly StepPlan[]> {
  const { name: cluster, target, rendered, copied, stack } = next
  const observation = await target.observe({ wanted: rendered.resources, signal })
  const intent = { kind: 'set', change: `the active cluster to ${cluster}` } as const
  const restores = [
    ...Object.keys(stack.failover?.replicated ?? {}).map((name) => `waiting for the replication of ${name}`),
    ...copied.map(({ component }) => `restoring the newest copy of ${component}; only a pod can tell which that is`),
  ]
  return [
    { cluster, step: 'mark', operations: roles.moving ? planMarks(next, cluster).operations : [] },
    { cluster, step: 'restore', operations: [], unplanned: isMoved ? restores : [] },
    { cluster, step: 'start', operations: planRelease({ rendered, observation, intent }).operations },
  ]
}

/** Each step under its cluster, with its operations as other dry runs print them. */
function failoverPlanLines(plans: readonly StepPlan[]): readonly string[] {
  if (plans.length === 0) return ['Nothing to do.']
  return plans.flatMap(({ cluster, step, operations, unplanned = [] }) => [
    `${cluster}: ${step}`,
    ...[...operationLines(operations), ...unplanned.map((words) => `… ${words}`)].map((line) => `  ${line}`),
  ])
}

interface Move {
  /** The cluster that was active. */
  readonly from: string
  /** The clusters that a person has declared off. Windlass has not seen them stop. */
  readonly lost: readonly string[]
}

/** Lists what a failover leaves to the user, because it happens outside the clusters or the programs that Windlass controls. */
export function failoverWarnings(stack: Stack, { from, lost }: Move): readonly string[] {
  const isGuarded = (name: string) => stack.failover?.guard && copiesOf(stack.components[name]) !== undefined
  const unguarded = Object.keys(stack.components).filter((name) => moves(stack, name) && !isGuarded(name))
  const warnings = Object.keys(stack.failover?.replicated ?? {}).map(
    (name) =>
      `${name} stays a primary in ${from}. Make it a replica there, and keep clients from writing to it until then.`,
  )
  if (!lost.includes(from)) return warnings
  warnings.push(
    `If ${from} still runs, both clusters write, and what ${from} writes is lost. Turn it off at its provider.`,
  )
  if (unguarded.length > 0)
    warnings.push(
      `If ${from} returns, it runs ${unguarded.join(', ')} again, until you repeat this command without --lost.`,
    )
  return warnings
}
