import { countsPower } from '@windlass/facts/chain-spec'
import { signersOf } from '@windlass/facts/clique-signers'
import { type Member, mayServe, type Need, whyEveryRestartPauses, whyNeeded } from '@windlass/facts/quorum'
import type { Workload } from '@windlass/target/resource'
import { membersOf, quorumOf } from '../plan/members.ts'
import type { Obstacle } from '../plan/plan.ts'
import { needsQuorum } from '../plan/stops.ts'
import { flagOf } from '../store/consent.ts'
import type { LeftMigration } from './data/migration-rule.ts'
import type { PlanEffects, PlannedStop } from './plan-effects.ts'
import type { Situation } from './situation.ts'

/** The risk of stopping a replica. It blocks the whole plan unless the user accepts it, in which case `warning` is shown. */
export interface StopRisk {
  readonly obstacle: Obstacle
  readonly warning: string
  /** Whether the command explicitly asks for this effect, so that it needs no separate consent. */
  readonly isIntended?: boolean
}

type StopRule = (plan: PlanEffects, situation: Situation) => Iterable<StopRisk>

/** The rules for the replicas that a plan stops, keyed by the risk that each detects. */
export const stopRules: Record<'abandoned-migration' | 'lost-quorum', StopRule> = {
  /** A replica that may be migrating keeps running, and so does the database that it migrates. */
  *'abandoned-migration'(plan, situation) {
    for (const migration of situation.migrations ?? []) {
      // A stored release predates the migrating program, so its `migrates: false` does not apply to that program.
      if (migration.isDenied && !plan.revivesRelease) continue
      const stops = plan.stops.filter((stop) => interrupts(stop, migration, { plan, situation }))
      if (stops.length > 0)
        yield migrationRisk(
          migration,
          stops.some((stop) => givesUp(stop, situation)),
        )
    }
  },

  /** No replica stops while its chain or its clients cannot spare it. */
  *'lost-quorum'(plan, situation) {
    for (const workload of plan.rendered.workloads) {
      const stops = plan.stops.filter((stop) => needsQuorum(stop, workload))
      const risks = stops.flatMap(
        (stop, index) => quorumRisk(stop, stops.slice(0, index), { workload, plan, situation }) ?? [],
      )
      // Report only the first replica, because the others have the same risk.
      yield* risks.slice(0, 1)
    }
  },
}

function interrupts(
  { resource, ordinals, outcome }: PlannedStop,
  migration: LeftMigration,
  { plan, situation }: { readonly plan: PlanEffects; readonly situation: Situation },
): boolean {
  const observed = situation.observation.resources.find(({ id }) => id === resource)
  const isOwn = resource === migration.resource && ordinals.includes(migration.ordinal)
  if (!isOwn && !migration.others.includes(observed?.component ?? '')) return false
  // A replica that has the wanted revision already keeps running.
  const wanted = plan.rendered.resources.find(({ id }) => id === resource)?.digest
  return outcome !== 'updated' || wanted !== (isOwn ? migration.digest : observed?.digest)
}

/** Whether the replica is meant to stay stopped, its data is replaced, or the whole stack ends. */
function givesUp({ outcome }: PlannedStop, { wantsNothing }: Situation): boolean {
  return outcome === 'stay-stopped' || outcome === 'get-other-data' || wantsNothing
}

function migrationRisk({ resource, replica, lastLine }: LeftMigration, isIntended: boolean): StopRisk {
  const subject = `${replica} has not answered yet, and may be migrating its data`
  return {
    isIntended,
    warning: `${subject}. This stops it, which can ruin data that is half migrated.`,
    obstacle: {
      resource,
      code: 'ROLLOUT_MIGRATING',
      consent: 'abandon-migration',
      why: `${subject}, and this would stop it. Its last line is: ${lastLine}`,
      hint: `Wait until it answers. If it hangs, run \`windlass stop ${replica}\` first, or pass ${flagOf('abandon-migration')}. Both can ruin data that is half migrated.`,
    },
  }
}

/** Whether a plan may pause a Clique chain that lacks a signer: it is a rollback, or it begins to vote that signer out. */
export function mayPause(resource: string, plan: PlanEffects, { chains, ownChains }: Situation): boolean {
  const chain = chains.get(resource)
  const opposed = ownChains?.get(resource)?.newVotesAgainst ?? []
  const missing = (chain && signersOf(chain))?.filter(({ state }) => state !== 'signing') ?? []
  return plan.revivesRelease || missing.some(({ address }) => opposed.includes(address))
}

/** Announces the Clique chains that have too few signers to get through any restart without a pause. */
export function unavoidablePauses(plan: PlanEffects, { chains, observation }: Situation): readonly string[] {
  return plan.rendered.workloads.flatMap((workload) => {
    const members = membersOf(
      workload,
      observation.resources.find(({ id }) => id === workload.resource),
    )
    const group = { members, chain: chains.get(workload.resource), quorum: quorumOf(workload) }
    const [why] = plan.stops
      .filter((stop) => needsQuorum(stop, workload))
      .flatMap((stop) => whyEveryRestartPauses(group, stop) ?? [])
    return why === undefined ? [] : `The chain of ${workload.component} halts while a signer restarts, because ${why}.`
  })
}

/** Judges a stop in the state that the `earlier` stops of its workload will leave. */
function quorumRisk(
  stop: PlannedStop,
  earlier: readonly PlannedStop[],
  {
    workload,
    plan,
    situation,
  }: { readonly workload: Workload; readonly plan: PlanEffects; readonly situation: Situation },
): StopRisk | undefined {
  const members = membersOf(
    workload,
    situation.observation.resources.find(({ id }) => id === stop.resource),
  )
  const chain = situation.chains.get(stop.resource)
  const removed = earlier.flatMap(({ outcome, ordinals }) => (outcome === 'removed' ? ordinals : []))
  const ordinals = [...stop.ordinals, ...removed]
  const repaired = earlier.flatMap((one) => one.ordinals)
  // An update waits for every replica that can come back. Absent voting power is refused before anything has changed.
  const isAwaited = ({ state }: Member) =>
    stop.outcome === 'updated' && (chain && countsPower(chain.spec) ? state === 'missing' : state !== 'stopped')
  const returning = members
    .filter((member) => !ordinals.includes(member.ordinal) && (repaired.includes(member.ordinal) || isAwaited(member)))
    .map(({ ordinal }) => ordinal)
  // A user who runs a single node expects no quorum of nodes.
  const quorum = members.length === 1 ? 0 : quorumOf(workload)
  const need = whyNeeded({ members, chain, returning, quorum }, { ...stop, ordinals })
  // The runner waits for a signer that is about to sign again.
  if (need?.of === 'signers' && need.mayPass) return undefined
  // Do not refuse a release over one failed request. The runner checks again before each stop.
  if (need === undefined || (need.of === 'unknown-power' && stop.outcome === 'updated')) return undefined
  const risk = quorumInWords(need, { ...stop, ordinals }, { workload, members })
  if (need.of === 'signers' && mayPause(stop.resource, plan, situation))
    return { ...risk, isIntended: true, warning: `The chain pauses during the restart, because ${risk.obstacle.why}.` }
  // Scripts expect a separate error code when a task on an Ethereum node is refused.
  const isTask = stop.operation.kind === 'restart-replica' && stop.operation.task !== undefined
  return isTask ? { ...risk, obstacle: { ...risk.obstacle, code: 'WINDLASS_QUORUM' } } : risk
}

function remedyOf({ of, mayPass }: Need, members: readonly Member[]): string {
  if (of === 'signers') return 'Have the absent signer started or vote it out first'
  const isAnyAbsent = mayPass || !members.every(mayServe)
  return isAnyAbsent ? 'Bring back the absent nodes or add others first' : 'Keep more nodes running'
}

function quorumInWords(
  need: Need,
  { resource, ordinals }: PlannedStop,
  { workload, members }: { readonly workload: Workload; readonly members: readonly Member[] },
): StopRisk {
  const { component, replicas } = workload
  const leaving = members.filter(({ ordinal }) => ordinals.includes(ordinal))
  const loss = need.of === 'power' || need.of === 'signers' ? 'would halt' : 'would lose its quorum'
  const why = `${component} ${loss}: without ${leaving.map(({ name }) => name).join(', ')}, ${need.reason}`
  const serving = members.filter((member) => mayServe(member) && !leaving.includes(member)).length
  return {
    warning: `You have accepted that ${why}.`,
    obstacle: {
      resource,
      code: 'ROLLOUT_QUORUM',
      consent: 'quorum-loss',
      why,
      hint: `${remedyOf(need, members)}, or pass ${flagOf('quorum-loss')}.`,
      details: { component, replicas, ordinals, serving, quorum: quorumOf(workload) },
    },
  }
}
