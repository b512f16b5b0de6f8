import { signersOf } from '@windlass/facts/clique-signers'
import { copyNames } from '@windlass/interfaces/block-removal'
import { maySign } from '@windlass/interfaces/signing'
import { claimsExcept, type Holder, secretIdsOf } from '@windlass/target/claim'
import type { Rendered } from '@windlass/target/resource'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import type { Clearance, ClearedOperation } from '../plan/clearance.ts'
import { withoutOperations } from '../plan/operation-graph.ts'
import type { Obstacle } from '../plan/plan.ts'
import { type Consents, noConsents } from '../store/consent.ts'
import type { PastSigner } from '../store/signer-record.ts'
import { reviewNewData } from './data/new-data-rule.ts'
import { asPastSigner } from './keys/past-signers.ts'
import { PlanEffects, startsReplicas } from './plan-effects.ts'
import { type Risk, riskInWords } from './risk.ts'
import { rules } from './rules.ts'
import { hasStopped, mayHaveVoted, replicasOf, type Situation } from './situation.ts'
import { mayPause, type StopRisk, stopRules, unavoidablePauses } from './stop-rules.ts'

export interface Checked {
  readonly clearance: Clearance
  /** The obstacles of the planner, and the refusals of the rules. */
  readonly obstacles: readonly Obstacle[]
  readonly refusals: readonly Obstacle[]
  /** The warnings about data that stays behind, which the result repeats. */
  readonly leftBehind: readonly string[]
}

/**
 * Applies the safety rules to a plan. Pure.
 *
 * The operations on a refused workload get no clearance, so no caller can run them. A consent
 * turns the refusals that name it into warnings.
 */
export function checkPlan<Plan extends RunnablePlan & Partial<Pick<Checked, 'obstacles'>>>(
  plan: Plan,
  situation: Situation,
  consents: Consents = noConsents,
): Plan & Checked {
  const acceptsDoubleSigning = consents.has('double-signing')
  const effects = new PlanEffects(plan, situation)
  const risks = situation.wanted.flatMap((holder) =>
    Object.values(rules).flatMap((rule) => [...rule(holder, effects, situation)]),
  )
  // The user cannot accept the risk `still-running`, because the earlier holder can always be stopped first.
  const isAccepted = (risk: Risk) =>
    risk.isAccepted ||
    (acceptsDoubleSigning && risk.kind !== 'still-running') ||
    (consents.has('start-stopped') && risk.kind === 'stopped-key' && risk.isRemoved)
  const refused = risks.filter((risk) => !risk.isWarning && !isAccepted(risk))
  const warned = risks.filter((risk) => !refused.some(({ holder }) => holder === risk.holder))
  const sentencesOf = (chosen: readonly Risk[]) => [...new Set(chosen.map((risk) => warningOf(risk, situation)))]

  const ofStops = Object.values(stopRules).flatMap((rule) => [...rule(effects, situation)])
  const isTaken = ({ isIntended, obstacle: { consent } }: StopRisk) => isIntended || (consent && consents.has(consent))
  const refusedStops = ofStops.filter((risk) => !isTaken(risk)).map(({ obstacle }) => obstacle)
  const newData = reviewNewData(effects, situation, consents)
  const isWithheld = withheldBy(refused, effects, situation)
  const operations = plan.operations.map((one) => (acceptsDoubleSigning ? one : awaitingSigners(one, situation)))
  const cleared = operations
    .filter((operation) => !isWithheld(operation) && !newData.isWithheld(operation) && refusedStops.length === 0)
    .map((operation) => [operation.id, clear(operation, { effects, situation, risks })] as const)
  const refusals = refused
    .map(
      (risk): Obstacle => ({
        resource: risk.holder.resource,
        ...riskInWords(risk, situation),
        consent: risk.kind === 'still-running' ? undefined : 'double-signing',
      }),
    )
    .concat(refusedStops, newData.refusals)
  const rewinds = consents.has('consensus-risk') ? disputedForks(situation) : undefined
  const rewound = situation.wanted.filter((holder) => rewinds?.has(holder.resource) && effects.starts(holder))
  return {
    ...plan,
    operations,
    startsEmpty: newData.startsEmpty.length > 0 ? newData.startsEmpty : undefined,
    warnings: [
      ...plan.warnings,
      ...situation.warnings,
      ...sentencesOf(warned),
      ...newData.warnings,
      ...ofStops.filter(isTaken).map(({ warning }) => warning),
      ...unavoidablePauses(effects, situation),
      ...standingVotes(plan.rendered, situation),
      ...rewound.map(
        ({ name }) =>
          `You have accepted that ${name} moves any blocks that contradict its genesis to ${copyNames.rewind} in its data directory.`,
      ),
      ...deletedVotes(plan, situation),
      ...keptKeys(plan, situation),
      ...unguardedHistories(effects, situation),
    ],
    obstacles: [...refusals, ...(plan.obstacles ?? [])],
    refusals,
    leftBehind: sentencesOf(warned.filter(({ kind }) => kind === 'data-left')),
    clearance: {
      operations: new Map(cleared),
      signers: situation.signers,
      mayLoseQuorum: consents.has('quorum-loss'),
      pausing: plan.rendered.workloads.map(({ resource }) => resource).filter((id) => mayPause(id, effects, situation)),
      rewinds,
    },
  }
}

function disputedForks({ ownChains = new Map() }: Situation): ReadonlyMap<string, string> {
  return new Map([...ownChains].flatMap(([id, { disputedForks: forks }]) => (forks ? [[id, forks] as const] : [])))
}

function warningOf(risk: Risk, situation: Situation): string {
  const { why, hint } = riskInWords(risk, situation)
  return risk.isWarning ? `${why.replace(/^the/, 'The')}. ${hint}`.trim() : `You have accepted that ${why}.`
}

/** Warns about validators without `newHistoryUntil`. Windlass does not add it to one that runs, because that restarts it. */
function unguardedHistories(effects: PlanEffects, { wanted }: Situation): readonly string[] {
  return wanted
    .filter((one) => one.signs === 'yes' && one.slashingHistory?.isRemote === false && effects.starts(one))
    .filter(({ newHistoryUntilMs }) => newHistoryUntilMs === undefined)
    .map(
      ({ name }) =>
        `${name} could restart without its slashing history if its volume is lost. Set \`newHistoryUntil\` to a past time.`,
    )
}

function deletedVotes({ operations }: RunnablePlan, { signers }: Situation): readonly string[] {
  const deleted = operations.flatMap((one) => (one.kind === 'remove' && one.volumes === 'delete' ? one.resource : []))
  const names = signers.filter((one) => mayHaveVoted(one) && deleted.includes(one.resource)).map(({ name }) => name)
  return [...new Set(names)].map(
    (name) => `This deletes the last vote of ${name}. If its key starts again on the same chain, it can sign twice.`,
  )
}

function keptKeys({ operations }: RunnablePlan, { wanted }: Situation): readonly string[] {
  const stopped = operations.flatMap(({ kind, resource }) => (kind === 'stop-replicas' ? resource : []))
  const isOnlyStop = !operations.some(({ kind }) => startsReplicas[kind])
  return wanted
    .filter(({ signs, resource }) => isOnlyStop && signs === 'yes' && stopped.includes(resource))
    .map(
      ({ name }) => `${name} keeps its key, and other tools can start it. Remove the key before you use it elsewhere.`,
    )
}

/**
 * Returns a predicate for the operations that must not run. A refused holder and its secrets stay unchanged. So do the
 * holders that it would have replaced, and the objects that they need.
 */
function withheldBy(refused: readonly Risk[], effects: PlanEffects, { wanted }: Situation) {
  const holders = refused.flatMap((risk) => [
    risk.holder,
    ...('other' in risk ? [risk.other] : []),
    ...effects.handoversTo(risk.holder).map(({ from }) => from),
  ])
  const resources = new Set(holders.flatMap((holder) => [holder.resource, ...secretIdsOf(holder)]))
  // A holder cannot start either if it waits for a withheld resource to stop.
  for (const resource of resources)
    for (const holder of wanted)
      if (effects.handoversTo(holder).some(({ present }) => present === resource)) resources.add(holder.resource)
  const workloads = new Set(wanted.map(({ resource }) => resource))
  const components = new Set(holders.map(({ component }) => component))
  return ({ kind, resource, component }: AnyOperation): boolean =>
    resources.has(resource) || (kind === 'remove' && components.has(component) && !workloads.has(resource))
}

/** Makes the removal of a signer wait for replicas on unreachable machines, because they may still be signing. */
function awaitingSigners<Operation extends AnyOperation>(operation: Operation, { present }: Situation): Operation {
  if (operation.kind !== 'remove' || operation.replicas !== 'give-up-lost') return operation
  const stopsSigner = present.some(({ resource, signs }) => resource === operation.resource && maySign(signs))
  return stopsSigner ? { ...operation, replicas: undefined } : operation
}

interface Review {
  readonly effects: PlanEffects
  readonly situation: Situation
  readonly risks: readonly Risk[]
}

function clear({ kind, resource }: AnyOperation, review: Review): ClearedOperation {
  const { effects, situation } = review
  const present = situation.present.filter((holder) => holder.resource === resource)
  const started = startsReplicas[kind] ? situation.wanted.filter((holder) => holder.resource === resource) : []
  const signers = started.filter(({ signs }) => maySign(signs))
  const stops = startsReplicas[kind] || kind === 'remove' || kind === 'stop-replicas'
  const running = present.filter((one) => stops && replicasOf(situation, one).length > 0)
  const stopped = running.filter(({ signs }) => maySign(signs)).map((holder) => asPastSigner(situation, holder))
  const handovers = started.flatMap((holder) => effects.handoversTo(holder))
  const isKept = situation.stops?.some((stop) => stop.resource === resource && effects.keeps(stop))
  const withStop = (signer: PastSigner) => ({
    ...signer,
    wasStopped: isKept || kind === 'stop-replicas' || (kind !== 'start-replicas' && hasStopped(situation, signer)),
  })
  return {
    requires: handovers.flatMap((handover) => effects.removalFor(handover) ?? []),
    drainMs: Math.max(0, ...present.map(({ drainMs }) => drainMs)),
    signers: [...stopped, ...signers.map((holder) => startedSigner(holder, review))].map(withStop),
  }
}

/**
 * Returns the record for a signer that the plan starts. If it starts without its votes, it begins a new history, and
 * the data that it leaves behind counts as outdated from then on.
 */
function startedSigner(holder: Holder, { situation, risks }: Review): PastSigner {
  const signer = asPastSigner(situation, holder)
  const own = risks.filter((risk) => risk.holder === holder && !risk.isWarning)
  const lost = own.flatMap((risk) => (risk.kind === 'lost-votes' ? risk.claims : []))
  const left = own.flatMap((risk) => (risk.kind === 'votes-elsewhere' || risk.kind === 'data-left' ? risk.other : []))
  const older = left.flatMap((other) => [...other.data, ...asPastSigner(situation, other).supersedes])
  const supersedes = [...signer.supersedes, ...claimsExcept(older, signer.supersedes)]
  return { ...signer, filled: claimsExcept(signer.filled, lost), supersedes }
}

/** Removes the blocked operations from a plan, so that one resource that cannot be rolled back does not hold up the others. */
export function withoutObstructed<Plan extends RunnablePlan & Checked>(plan: Plan): Plan {
  const obstructed = new Set(plan.obstacles.map(({ resource }) => resource))
  const mustNotRun = ({ id, resource }: AnyOperation) => !plan.clearance.operations.has(id) || obstructed.has(resource)
  return { ...plan, operations: withoutOperations(plan.operations, mustNotRun) }
}

/** Says why a release has left some workloads as they are, and how to go on. */
export function refusalsInWords({ refusals }: Checked): string {
  return [...new Set(refusals.map(({ why, hint }) => `${why}. ${hint}`))].join(' ')
}

/** Warns of each withdrawn vote that has not passed, because Clique goes on counting it. Pure. */
function standingVotes(
  { workloads }: Rendered,
  { chains, ownChains }: Pick<Situation, 'chains' | 'ownChains'>,
): readonly string[] {
  return workloads.flatMap(({ resource, component }) => {
    const withdrawn = ownChains?.get(resource)?.withdrawnVotes ?? []
    const chain = chains.get(resource)
    const signers = withdrawn.length > 0 && chain ? signersOf(chain) : undefined
    // The votes of a node that is no signer do not count.
    if (!signers?.some(({ replicas }) => replicas.length > 0)) return []
    return withdrawn
      .filter(([address, isFor]) => signers.some((signer) => signer.address === address) !== isFor)
      .map(
        ([address, isFor]) =>
          `If ${component} has cast its vote to ${isFor ? 'add' : 'remove'} ${address}, that vote counts until the epoch ends, also without the setting. To cancel it, run \`windlass set config ${component} signerVotes.${address}=${!isFor}\`, and keep that until each of its signers has signed a block.`,
      )
  })
}
