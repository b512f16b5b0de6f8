import type { CheckResult } from '@windlass/cluster/check-result'
import { withLock } from '@windlass/rollout/with-lock'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { agrees } from '../release/agrees.ts'
import {
  type Cluster,
  type Clusters,
  openStandbys,
  type Roles,
  readRoles,
  silentCluster,
  withActive,
  writeRoles,
} from '../release/clusters.ts'
import { compareChains } from '../release/compare-clusters.ts'
import { deployResult } from '../release/deploy-result.ts'
import { deployStack } from '../release/deploy-stack.ts'
import { fence, markedCluster, takeOver } from '../release/move-data.ts'
import { procedureOf } from '../release/procedure.ts'
import { checkReplication } from '../release/replication.ts'
import type { RunningFlags } from '../release/running-release.ts'
import { type ActiveForm, activeForm, checkCopies, checkPlace, type Steps } from '../release/standby.ts'
import { runningStack } from '../release/wanted-stack.ts'
import { checkLines } from '../reporters/check-lines.ts'
import { durationText } from '../reporters/duration-text.ts'
import { sayTarget } from '../target/open-target.ts'
import { mirrorOf } from './preflight.ts'

interface FailoverFlags extends RunningFlags {
  readonly mirror?: readonly string[]
  readonly to: string
  /** Clusters that a person knows to be off. */
  readonly lost?: readonly string[]
  /** Milliseconds since the epoch. */
  readonly at?: number | undefined
  readonly yes: boolean
}

/**
 * Makes a cluster the active one: stops the others, moves the data, and starts its release. Every step can be repeated,
 * so the same command continues an interrupted failover, and makes a standby of a cluster that has returned.
 */
export async function failover(options: FailoverFlags, context: CommandContext): Promise<CommandResult> {
  const startedMs = Date.now()
  await using clusters = await openStandbys(options, context)
  const signal = context.interruption.drain
  const say = (step: string) => void context.terminal.stderr.write(`${step}\n`)
  const next = await activeForm(destinationOf(clusters, options), signal)
  sayTarget(next.target, context, 'failover', `to ${next.name}`)
  const roles = await wantedRoles(clusters.roles, next, options, signal)
  const { active, moving } = roles
  const isMoved = moving !== undefined && active !== next.name
  const former = isMoved && !moving.isLost ? clusters.answering.find(({ name }) => name === active) : undefined
  const last = former && (await activeForm(former, signal))
  if (isMoved && clusters.roles.moving?.to !== next.name) {
    const checks = [
      ...(await checkCopies(next, signal)),
      ...(await checkReplication(next, signal)),
      // After a loss nothing is left to protect, and every minute counts.
      ...(moving.isLost ? [] : await checkPlace(next, (options.mirror ?? []).map(mirrorOf), context)),
    ]
    if (checks.length > 0) say(checkLines(checks).slice(0, -1).join('\n'))
    if (checks.some(({ state }) => state === 'fail'))
      return unchanged('refused', checks, `${next.name} is not ready to take over; nothing was changed`)
    const how = moving.isLost ? `What ${active} saved since then is lost.` : `Nothing serves meanwhile.`
    if (!(await agrees(`Move everything from ${active} to ${next.name}? ${how}`, options.yes, context)))
      return unchanged('declined', checks, 'nothing was changed')
  }
  const { restored = [] } = await withLocks(clusters.answering, context, signal, (locked) =>
    move({ clusters, last, next, roles, flags: options }, { signal: locked, say }),
  )
  const started = await deployRole(next, next.name, context)
  const tookMs = Date.now() - startedMs
  const releases = new Map([[next.name, started]])
  for (const other of clusters.answering.filter(({ name }) => name !== next.name && !options.lost?.includes(name))) {
    if (signal.aborted) break
    say(`${other.name}: becoming a standby`)
    releases.set(other.name, await deployRole(other, next.name, context))
  }
  const chains = await compareChains(clusters.answering, signal)
  const failed = [...releases.values()].find((release) => release.exitCode !== exitCode.done)
  const lostBlocks = chains.length > 0 ? 'blocks that only it has are lost; ' : ''
  const again = `windlass failover --to ${next.name}`
  return {
    exitCode: failed?.exitCode ?? exitCode.done,
    data: { state: failed ? 'failed' : 'active', from: active, to: next.name, tookMs, restored, chains },
    lines: [
      ...[...releases].flatMap(([name, { lines }]) => lines.map((line, index) => (index ? line : `${name}: ${line}`))),
      ...restored.map(lossText),
      ...chains.map(({ title, detail }) => `${title}: ${detail}`),
      ...(options.lost ?? []).map((name) => `${name}: ${lostBlocks}once it answers, run \`${again}\``),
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

/** The record of this failover: that of an interrupted one, a new one, or no failover if `next` has the newest data. */
async function wantedRoles(known: Roles, next: ActiveForm, flags: FailoverFlags, signal: AbortSignal): Promise<Roles> {
  // A cluster that was lost still believes that it is active.
  const isBelieved = known.moving === undefined && known.active === next.name
  const active = (isBelieved && (await markedCluster(next, signal))) || known.active
  if (isBelieved && active === next.name) return later(known, known)
  const open = known.moving?.to === next.name ? known.moving : undefined
  const isLost = (open?.isLost ?? false) || (flags.lost?.includes(active) ?? false)
  const moving = { to: next.name, startedAtMs: open?.startedAtMs ?? Date.now(), isLost }
  return later(known, { active, moving })
}

/** A record that replaces `known`, and those of lost clusters that were made before now. */
function later(known: Roles, roles: Omit<Roles, 'version' | 'atMs'>): Roles {
  return { ...roles, version: 1, atMs: Math.max(known.atMs + 1, Date.now()) }
}

/** Fences all other clusters, and moves the data to the next one. From then on, the records name it as the active one. */
async function move(
  plan: {
    readonly clusters: Clusters
    /** The active cluster, if it takes a last backup. */
    readonly last: ActiveForm | undefined
    readonly next: ActiveForm
    readonly roles: Roles
    readonly flags: FailoverFlags
  },
  steps: Steps,
): Promise<Roles> {
  const { clusters, last, next, roles, flags } = plan
  const { active, moving } = roles
  const record = async (value: Roles) => {
    await Promise.all(clusters.answering.map(({ target }) => writeRoles(target, value, steps.signal)))
    return value
  }
  for (const { target, roles: before } of clusters.answering)
    if ((await readRoles(target, steps.signal))?.atMs !== before?.atMs)
      throw usageError('Another failover was made meanwhile; this one changed nothing.', 'See `windlass health`.')
  await record(roles)
  const restore = moving && active !== next.name ? { ...moving, atMs: flags.at } : undefined
  // The next one too: if it was lost before, it may still have the replicas of its time as the active one.
  for (const cluster of clusters.answering.filter(({ name }) => restore || name !== next.name)) {
    const isLost = flags.lost?.includes(cluster.name) ?? false
    await fence(cluster, { ...steps, last: cluster.name === last?.name ? last : undefined, isLost })
  }
  if (moving === undefined) return roles
  return record(later(roles, { active: next.name, restored: await takeOver(next, { ...steps, restore }) }))
}

function withLocks<Result>(
  [first, ...rest]: readonly Cluster[],
  context: CommandContext,
  signal: AbortSignal,
  task: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  if (first === undefined) return task(signal)
  const procedure = procedureOf('failover', first.target, context, { emit: () => undefined })
  return withLock({ ...procedure, task: (lost) => withLocks(rest, context, AbortSignal.any([signal, lost]), task) })
}

/** Deploys the release of a cluster again, in its new role. A rollback would give it the former one. */
async function deployRole(cluster: Omit<Cluster, 'roles'>, active: string, context: CommandContext) {
  const { target } = cluster
  const released = await runningStack(target.records, context.interruption.drain)
  const result = await deployStack({
    stack: withActive(released ?? cluster.stack, active),
    target,
    command: 'failover',
    intent: { kind: 'set', change: `the active cluster to ${active}` },
    flags: { rollback: false, backup: false, acceptStalledNetwork: true },
    context,
  })
  return deployResult(result, target)
}

function lossText({ component, atMs, lostMs }: NonNullable<Roles['restored']>[number]): string {
  const lost = `what was saved later is lost, up to ${durationText(lostMs)}`
  return `${component}: has the data of ${new Date(atMs).toISOString()}; ${lostMs > 0 ? lost : 'its clients had stopped by then'}`
}
