import { CodedError } from '@windlass/errors/coded-error'
import { holdersOf } from '@windlass/target/holders-of'
import type { ObservedResource } from '@windlass/target/observation'
import { change } from '../change/change.ts'
import type { ChangeContext, Hold } from '../change/change-context.ts'
import { headingOf, holdLocks } from '../change/hold-locks.ts'
import { laterRoles, type Roles, readRoles, unseenClusters, writeRoles } from '../records/roles.ts'
import { findBackups, newestBackups, volumesOf } from '../run/choose-backups.ts'
import { doubleSigningRefusal, failoverRule } from '../safety/failover-rule.ts'
import { consentsOf } from '../store/consent.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import { type ComponentRestore, readRestore, refuseOpenRestores } from '../store/restore-record.ts'
import { readSigners } from '../store/signer-record.ts'
import { type ActionFacts, actionIntent, type WantedAction } from './action-intent.ts'
import { type ActiveRelease, planFence, planMarks, planProof } from './plan-failover.ts'
import { planRestore } from './plan-restore.ts'

/** A cluster that answers. */
export interface ClusterChangeContext {
  readonly name: string
  readonly context: ChangeContext
  /** The roles that this cluster had on record when the failover was decided. */
  readonly roles: Roles | undefined
  readonly isActiveOnly: (resource: Pick<ObservedResource, 'id' | 'component'>) => boolean
  /** Receives what the planning waits for. */
  readonly report: (wait: string) => void
}

export interface Move {
  readonly changeContexts: readonly ClusterChangeContext[]
  /** A caller that goes on to start the releases holds all clusters already. */
  readonly hold?: Hold
  /** The record of this failover. */
  readonly roles: Roles
  /** Whether an earlier command has begun this failover. */
  readonly isContinued: boolean
  readonly next: ActiveRelease & DescribedRelease & { readonly changeContext: ClusterChangeContext }
  /** The active cluster, if it takes a last backup. */
  readonly last: (ActiveRelease & { readonly changeContext: ClusterChangeContext }) | undefined
  /** Clusters that a person knows to be off. */
  readonly lost: readonly string[]
  readonly acceptDoubleSigning?: boolean | undefined
  readonly abandonMigration?: boolean | undefined
  readonly acceptMissedProposal?: boolean | undefined
  /** Restores the latest copies that are not later than this. */
  readonly atMs?: number | undefined
  /** The time of the data of each database with its own replication, once none is older than `wantedMs`. */
  readonly untilReplicated: (wantedMs: number, signal: AbortSignal) => Promise<readonly DataTime[]>
}

interface DataTime {
  readonly component: string
  readonly atMs: number
}

/** A move while it holds the locks of all clusters. */
interface LockedMove extends Move {
  /** This signal aborts when the lock of any cluster is lost. */
  readonly held: AbortSignal
  readonly hold: Hold
}

/**
 * Stops all other clusters and moves the data to the next one, in one plan for each cluster and step. From then on the
 * records name it as the active one. Every step can be repeated. Throws `ROLLOUT_FAILOVER_STOPPED` if one does not succeed.
 */
export function moveData(move: Move): Promise<Roles> {
  return holdClusters(move, (hold) => moveLocked({ ...move, hold, held: hold.lost }))
}

/** Runs `task` as one failover, with the lock of every cluster and the same record in each. */
export function holdClusters<Result>(move: Move, task: (hold: Hold) => Promise<Result>): Promise<Result> {
  const changeContexts = move.changeContexts.map(({ context }) => ({ ...context, hold: move.hold }))
  return holdLocks(changeContexts, headingOf('failover', '--to', move.next.changeContext.name), task)
}

/** Says why a move may make a key sign twice. Throws instead if the user has not accepted that, also when a move is continued. */
export async function checkKeys({
  changeContexts,
  roles,
  next,
  lost,
  acceptDoubleSigning,
}: Move): Promise<string | undefined> {
  const recorded = changeContexts.map(({ context: { target, signal } }) =>
    readSigners({ records: target.records, signal }),
  )
  const risk = failoverRule.riskOf({
    wanted: holdersOf(next),
    signers: (await Promise.all(recorded)).flatMap((signers) => signers ?? []),
    isMoved: ({ resource: id, component }) =>
      roles.active !== next.changeContext.name && next.changeContext.isActiveOnly({ id, component }),
    unseen: unseenClusters(roles, lost),
  })
  if (risk !== undefined && !acceptDoubleSigning) throw doubleSigningRefusal(risk)
  return risk
}

async function moveLocked(move: LockedMove): Promise<Roles> {
  const { changeContexts, roles, next, last, isContinued } = move
  const { active, moving } = roles
  const isMoved = moving !== undefined && active !== next.changeContext.name
  await refuseOtherFailover(move)
  await checkKeys(move)
  if (last !== undefined && !isContinued) {
    await refuseOpenRestores(last.changeContext.context.target, last.rendered, move.held)
    await runStep(move, last.changeContext, 'prove', (facts) => planProof(last, activeOnly(last.changeContext, facts)))
  }
  await move.hold.open()
  await recordRoles(move, roles)
  // If data moves, the destination cluster is stopped too: it may still run replicas from when it was last active.
  for (const changeContext of changeContexts.filter((other) => isMoved || other !== next.changeContext)) {
    const how = {
      last: changeContext === last?.changeContext ? last : undefined,
      isLost: move.lost.includes(changeContext.name),
    }
    await runStep(move, changeContext, 'stop', (facts) => planFence(activeOnly(changeContext, facts), how))
  }
  if (moving === undefined) return roles
  const { clock, signal } = next.changeContext.context
  // All clients have stopped by now. The active cluster still sends what they wrote, unless it is lost.
  const wantedMs = moving.isLost ? 0 : clock.nowMs()
  const replicated = isMoved ? await move.untilReplicated(wantedMs, AbortSignal.any([signal, move.held])) : []
  await runStep(move, next.changeContext, 'mark', () => planMarks(next, next.changeContext.name))
  const copied = isMoved ? await restoreCopies(move, moving.startedAtMs) : []
  // The time of a copy is in whole seconds.
  const lostMs = ({ atMs }: DataTime) => Math.max(0, moving.startedAtMs - atMs - 1_000)
  const restored = [...replicated, ...copied].map((data) => ({ ...data, lostMs: lostMs(data) }))
  return recordRoles(move, laterRoles(roles, { active: next.changeContext.name, restored }, clock.nowMs()))
}

async function refuseOtherFailover({ changeContexts, held }: LockedMove): Promise<void> {
  for (const { context, roles } of changeContexts)
    if ((await readRoles(context.target, held))?.atMs !== roles?.atMs)
      throw new CodedError(
        'ROLLOUT_FAILOVER_STOPPED',
        'Another failover was made meanwhile; this one changed nothing.',
        {
          hint: 'See `windlass health`.',
          details: { step: 'begin' },
        },
      )
}

async function recordRoles({ changeContexts, held }: LockedMove, roles: Roles): Promise<Roles> {
  await Promise.all(changeContexts.map(({ context }) => writeRoles(context.target, roles, held)))
  return roles
}

function activeOnly({ isActiveOnly }: ClusterChangeContext, { observation }: ActionFacts): readonly ObservedResource[] {
  return observation.resources.filter(isActiveOnly)
}

/** Fills the volumes of the next cluster from the copies. The restores of one failover have its time as their ID. */
async function restoreCopies(move: LockedMove, startedAtMs: number): Promise<readonly DataTime[]> {
  const { changeContext, rendered, copied } = move.next
  const { target } = changeContext.context
  const id = startedAtMs.toString(36)
  const restores: ComponentRestore[] = []
  await runStep(move, changeContext, 'restore', async ({ observation, signal }) => {
    const choices = copied.map(async (backedUp): Promise<ComponentRestore> => {
      const { component, replicas } = backedUp
      const begun = await readRestore({ records: target.records, purpose: 'restore', component, signal })
      if (begun?.id === id) return { backedUp, restore: begun }
      const request = { rendered, component, isApplied: true, report: changeContext.report, signal }
      const claims = replicas.map(({ claim }) => claim)
      const volumes = [...newestBackups(await findBackups(volumesOf(target), ['copy'], request), claims, move)]
      return { backedUp, restore: { version: 2, id, startedAtMs, state: 'filling', isDeployed: false, volumes } }
    })
    restores.push(...(await Promise.all(choices)))
    const open = restores.filter(({ restore }) => restore.state !== 'restored')
    return planRestore({ rendered, observation, restores: open })
  })
  return restores.map(({ backedUp: { component }, restore }) => ({
    component,
    atMs: Math.min(...restore.volumes.map(({ atMs }) => atMs)),
  }))
}

async function runStep(
  { next, roles, hold, acceptDoubleSigning, abandonMigration, acceptMissedProposal }: LockedMove,
  changeContext: ClusterChangeContext,
  step: 'prove' | 'stop' | 'mark' | 'restore',
  plan: WantedAction['plan'],
): Promise<void> {
  const to = next.changeContext.name
  const intent = actionIntent({ what: `failover to ${to}: ${step}`, plan })
  const result = await change({ ...changeContext.context, hold }, intent, {
    consents: consentsOf({ acceptDoubleSigning, abandonMigration, acceptMissedProposal, acceptQuorumLoss: true }),
  })
  changeContext.context.signal.throwIfAborted()
  if (result.state !== 'failed') return
  const { failure, operations } = result.action
  const { kind } = operations.find(({ id }) => id === failure?.operation) ?? {}
  const again = `Correct the cause, and run \`windlass failover --to ${to}\` again.`
  const back =
    roles.active === to ? '' : ` To serve from ${roles.active} again, run \`windlass failover --to ${roles.active}\`.`
  const lost = ` If the machines of ${changeContext.name} are certainly off, add --lost ${changeContext.name}.`
  const hints = { prove: `Nothing was stopped. ${again}${lost}`, stop: `${again}${lost}${back}` }
  throw new CodedError(
    'ROLLOUT_FAILOVER_STOPPED',
    `The failover stopped in ${changeContext.name}: ${failure?.detail}`,
    {
      hint: step === 'prove' || step === 'stop' ? hints[step] : `${again}${back}`,
      details: { step, cluster: changeContext.name, kind, resource: failure?.resource, code: failure?.code },
    },
  )
}
