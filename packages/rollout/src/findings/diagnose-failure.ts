import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { nodeFindings } from '@windlass/facts/chain-findings'
import { noPeersCondition, standstillCondition } from '@windlass/facts/gate-state'
import { sharedKeyCondition } from '@windlass/facts/shared-keys'
import { awaitsKeyCheck, decodeReason } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { harmCondition } from '../gates/earlier-nodes.ts'
import { undoneCondition } from '../gates/replicas-ready.ts'
import { serves } from '../plan/replica-state.ts'
import { drifted } from '../plan/resource/resource-change.ts'
import { cutOffCondition } from '../run/migration-attempts.ts'
import type { Failure } from '../run/rollout-event.ts'
import { runbookOf } from './advice.ts'
import { type Cause, hasTrait } from './causes.ts'
import { bySpecificity } from './essential-findings.ts'
import { type Finding, withSeverity } from './finding.ts'
import { explainCondition, problemOf, replicaFindings } from './subjects/replica-findings.ts'

/** Input of a diagnosis. */
export interface DiagnosisInput {
  readonly failure: Failure
  readonly rendered: Rendered
  /** There is no observation if the target could not be observed. */
  readonly observation?: Observation | undefined
  /** The chains of the release, as they were when it failed. */
  readonly chains: readonly ObservedChain[]
}

/** The cause of a failure, as one word for programs and as sentences for people. */
export interface Diagnosis extends Pick<Finding, 'parts'> {
  readonly cause: Cause | Failure['cause']
  /** The replica at fault, if there is one. */
  readonly replica?: string | undefined
  /** The observed facts, in one or two sentences. */
  readonly finding: string
  /** The last errors in the log of a replica that has not crashed. */
  readonly errors?: { readonly replica: string; readonly lines: readonly string[] } | undefined
  /** The runbook, if there is one. */
  readonly runbook?: string | undefined
}

type Explanation = Pick<Finding, 'cause' | 'facts' | 'replica' | 'parts'>

/** The condition of a failure in which a new replica runs, and fails a request that the old version passes. */
export const failedRequestCondition = 'FailsRequest'

/**
 * Names the finding that explains a failure best; if there is none, returns the detail of the failed operation.
 */
export function diagnoseFailure(input: DiagnosisInput): Diagnosis {
  const { failure } = input
  const found = refusal(failure) ?? idleKey(input) ?? stall(input) ?? explanationIn(input)
  if (found === undefined) {
    const finding = `${failure.component ?? 'The release'}: ${failure.detail}.`
    return { cause: failure.cause, replica: replicaOfFailedRequest(input), finding }
  }
  const { cause, replica, facts, parts } = found
  return { cause, replica, finding: facts, parts, runbook: runbookOf(cause) }
}

function replicaOfFailedRequest({ failure, observation }: DiagnosisInput): string | undefined {
  if (failure.condition !== failedRequestCondition) return undefined
  const replicas = observation?.resources.find(({ id }) => id === failure.resource)?.replicas
  return replicas?.find(({ ordinal }) => failure.ordinals.includes(ordinal))?.name
}

/** Causes for which a cluster could not apply an object, by error code. */
const refusals: Readonly<Record<string, readonly [cause: Cause, what: string]>> = {
  CLUSTER_ADMISSION_REFUSED: ['admission-refused', 'A policy of the cluster refuses'],
  CLUSTER_CONFLICT: ['other-manager', 'Another field manager keeps changing'],
  CLUSTER_FIELD_CONFLICT: ['other-manager', 'Another field manager manages fields of'],
  CLUSTER_KIND_UNKNOWN: ['kind-unknown', 'The cluster does not know the kind of'],
  CLUSTER_NAMESPACE_TERMINATING: ['namespace-terminating', 'The namespace is being deleted, with it'],
  CLUSTER_QUOTA_EXCEEDED: ['quota-exceeded', 'The quota of the namespace leaves no room for'],
  CLUSTER_SECRET_GONE: ['secret-missing', 'A secret no longer exists that is needed by'],
  CLUSTER_SECRET_UNRESOLVED: ['secret-missing', 'A secret has no value that is needed by'],
  CLUSTER_WEBHOOK_AWAY: ['webhook-away', 'A webhook does not answer, which blocks changes to'],
  CLUSTER_UNREACHABLE: ['target-away', 'The API server did not answer a request for'],
}

/** Explains a failure in which the cluster rejected an object. */
function refusal({ code = '', component, detail }: Failure): Explanation | undefined {
  const known = Object.hasOwn(refusals, code) ? refusals[code] : undefined
  return known && { cause: known[0], facts: `${known[1]} ${component ?? 'the release'}: ${detail}` }
}

/** Explains a failure of nodes that get no blocks while a key waits for them after a power cut. */
function idleKey(input: DiagnosisInput): Explanation | undefined {
  const idle = keyAwaitingBlocks(input)
  if (idle === undefined) return undefined
  const facts = `${input.failure.detail}. ${idle.name} is kept idle until a witness can say whether its key signs elsewhere`
  return { cause: 'key-unchecked', facts }
}

/** Finds a signer that waits for a witness, if the failure is that nodes are cut off or stand still. */
export function keyAwaitingBlocks({
  failure,
  observation,
}: Pick<DiagnosisInput, 'failure' | 'observation'>): ObservedReplica | undefined {
  const { code, condition, excuse } = failure
  const lacksBlocks =
    condition === noPeersCondition || condition === standstillCondition || excuse === 'stalled-network'
  if (code !== undefined || !lacksBlocks) return undefined
  return observation?.resources.flatMap(({ replicas }) => replicas).find(awaitsKeyCheck)
}

/** Explains a failure in which all nodes stalled at the same head, so that no single node is at fault. */
function stall({ failure, chains }: DiagnosisInput): Explanation | undefined {
  const chain = chains.find(({ resource }) => resource === failure.resource)
  if (chain === undefined || failure.excuse !== 'stalled-network') return undefined
  const nodes = answeringNodes(chain.facts).map(({ name, status }) => `${name} at ${status.height}`)
  const facts = `The rollout stopped because the chain is stalled: ${failure.detail} (${nodes.join(', ')})`
  return { cause: 'stalled-network', facts }
}

const hadPeers = 'It had peers before. If it is meant to run alone, deploy with --accept-stalled-network'

function explanationIn(input: DiagnosisInput): Explanation | undefined {
  const { failure, rendered, observation, chains } = input
  // The node has only just started, so it may also lack peers or blocks.
  if (failure.condition === harmCondition) return undefined
  if ([cutOffCondition, failedRequestCondition, undoneCondition].includes(failure.condition ?? '')) return undefined
  if (failure.condition === sharedKeyCondition) return { cause: 'key-shared', facts: failure.detail }
  const observed = observation?.resources.find(({ id }) => id === failure.resource)
  const chain = chains.find(({ resource }) => resource === failure.resource)
  const replicas = failedFirst(input, observed?.replicas ?? [])
  // Ignore transient findings, such as competing blocks or a starting replica. The failed operation is a better explanation.
  const isPassing = ({ cause, replica }: Finding) =>
    hasTrait({ cause }, 'inconclusive') ||
    (cause === 'not-ready' && replicas.some(({ name, readiness }) => name === replica && readiness.state !== 'failed'))
  const findings = [
    ...(observed ? replicaFindings(rendered, observed, replicas) : []),
    ...(chain ? nodeFindings(chain, failure.ordinals).map(withSeverity) : []),
  ].filter((finding) => !isPassing(finding))
  const found =
    findings.find(({ cause }) => cause === 'stuck-rollout') ??
    conditionIn({ failure, rendered }, replicas, observed) ??
    findings.toSorted(bySpecificity)[0]
  // A single observation cannot show that a node has stalled or lost its peers, so use the gate's result.
  const replica = found?.replica ?? replicas[0]?.name
  if (failure.condition === standstillCondition && found?.cause === 'behind' && chain?.spec.custom)
    return { cause: 'stands-still', replica, facts: failure.detail }
  if (failure.condition === noPeersCondition && chain?.spec.minPeers === 0)
    return { cause: 'cannot-peer', replica, facts: `${failure.detail}. ${hadPeers}` }
  if (found?.cause !== 'cannot-peer') return found
  // Something that the node needs to reach the others may have been changed, such as a policy.
  const changes = drifted(rendered, observation)
    .filter(({ component }) => component === failure.component)
    .map(({ facts: change }) => `. ${change}`)
  return { ...found, facts: [found.facts, ...changes].join('') }
}

/** Explains a failure from the condition that the gate saw, because the cluster may since have started another attempt. */
function conditionIn(
  { failure, rendered }: Pick<DiagnosisInput, 'failure' | 'rendered'>,
  replicas: readonly ObservedReplica[],
  observed: ObservedResource | undefined,
): Explanation | undefined {
  const { condition: reason, component = 'the release' } = failure
  if (reason === undefined || explainCondition(decodeReason(reason)) === undefined) return undefined
  // A replica that has crashed may be running again by now.
  const hasCrashed = decodeReason(reason).kind === 'crashed'
  const replica =
    replicas.find(({ readiness }) => readiness.reason === reason) ??
    replicas.find((one) => (hasCrashed ? one.restarts > 0 : !serves(one) && observed?.readiness.reason !== reason))
  const seen = [replica, observed].find((candidate) => candidate?.readiness.reason === reason)
  const { detail, condition } = seen?.readiness ?? { detail: failure.detail, condition: decodeReason(reason) }
  const isJob = observed !== undefined && isJobWorkload(rendered, observed.id)
  return {
    ...problemOf(replica?.name ?? component, { state: 'failed', reason, detail, condition }, { isJob }),
    replica: replica?.name,
  }
}

/** Sorts the replicas that were being replaced or checked first, followed by those on the failed revision. */
function failedFirst({ failure, rendered }: DiagnosisInput, replicas: readonly ObservedReplica[]): ObservedReplica[] {
  const wanted = rendered.resources.find(({ id }) => id === failure.resource)?.digest
  const rank = ({ ordinal, digest }: ObservedReplica) =>
    failure.ordinals.includes(ordinal) ? 0 : digest === wanted ? 1 : 2
  return replicas.toSorted((a, b) => rank(a) - rank(b) || a.ordinal - b.ordinal)
}
