import type { ObservedChain } from '@windlass/facts/ask-chains'
import { withDeadline } from '@windlass/facts/clock'
import { baselineOf, type NodeBaseline } from '@windlass/facts/node-baseline'
import { hadKeyIn, keyedNodes, whySharingKey, whyUsingStoppedKey } from '@windlass/facts/shared-keys'
import { holdersOf } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { Survey } from '@windlass/target/survey'
import { type Baseline, updateBaseline } from '../gates/baseline-record.ts'
import { stoppedNames } from '../gates/reported-keys.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Release } from '../records/release.ts'
import type { TargetContext } from '../store/target-context.ts'
import { observeChains } from './observe-chains.ts'

/**
 * Updates the baseline of each node with its current state. A node that has lost its peers or its voting power keeps them
 * here, so that no release hides the loss. Only a release with `signs: false` accepts lost power.
 */
export function nodeBaselines(
  known: Baseline['nodes'],
  { chains, observation }: { readonly chains: readonly ObservedChain[]; readonly observation: Observation | undefined },
  occasion: 'release' | 'look',
): Baseline['nodes'] {
  const all = chains.flatMap(keyedNodes)
  const hadKey = hadKeyIn(known)
  const stopped = stoppedNames(observation)
  // A key that a node must not have never becomes its usual state.
  const sharing = new Set(
    all
      .filter((node) => whySharingKey(node, all, hadKey) ?? whyUsingStoppedKey(node, stopped, known))
      .map(({ name }) => name),
  )
  const entries = chains.flatMap(({ spec: { custom }, facts }) =>
    (custom ? facts.nodes : []).map((node): [string, NodeBaseline] => {
      const before = known[node.name] ?? {}
      if (node.state === 'silent' || sharing.has(node.name)) return [node.name, before]
      const now = baselineOf(node, facts.nodes.length)
      const isRetired = occasion === 'release' && custom?.signs === false
      const { id, power } = before.power && !now.power && !isRetired ? before : now
      const network = id && node.status.network
      return [node.name, { id, network, power, peers: now.peers === 0 ? before.peers : now.peers }]
    }),
  )
  const stoppedKeys = Object.entries(known)
    .filter(([name]) => stopped.includes(name))
    .map(([name, { id, network }]): [string, NodeBaseline] => [name, { id, network }])
  return { ...(occasion === 'look' ? known : Object.fromEntries(stoppedKeys)), ...Object.fromEntries(entries) }
}

export function diskBaselines({ atMs, volumes }: Survey): Baseline['disks'] {
  return Object.fromEntries(
    volumes.flatMap(({ name, capacityBytes, availableBytes }) =>
      capacityBytes && availableBytes !== undefined
        ? [[name, { atMs, usedBytes: capacityBytes - availableBytes }]]
        : [],
    ),
  )
}

/** A release does not wait longer for the usage of its disks. */
const surveyMs = 2_000

/**
 * Records the nodes and disks of a release that runs. `first` is a release that follows no running one, and forgets the nodes
 * of earlier ones, unless they are stopped. `unchanged` keeps the measurements of the disks.
 */
export async function recordBaseline(
  context: TargetContext,
  release: Release,
  kind: 'first' | 'changed' | 'unchanged',
): Promise<void> {
  const { target, clock, signal } = context
  const workloads = release.rendered.workloads.filter((workload) => chainGateOf(workload)?.custom)
  const hasData = holdersOf(release).some(({ id, declaresData }) => declaresData || id.startsWith('compose/'))
  if (workloads.length === 0 && (!hasData || kind === 'unchanged')) return
  const observation = workloads.length > 0 ? await target.observe({ isQuick: true, signal }) : undefined
  const rendered = { ...release.rendered, workloads }
  const chains = observation ? await observeChains({ target, clock, signal, rendered, observation }) : []
  const task = (limited: AbortSignal) => target.survey({ parts: ['volumes'], signal: limited })
  const survey = kind === 'unchanged' ? undefined : await withDeadline({ clock, ms: surveyMs, signal, task })
  const ofStopped = (nodes: Baseline['nodes']) =>
    Object.fromEntries(Object.entries(nodes).filter(([name]) => stoppedNames(observation).includes(name)))
  await updateBaseline(target.records, signal, (known) => ({
    firstAtMs: kind === 'first' ? release.createdAtMs : known.firstAtMs,
    nodes: nodeBaselines(kind === 'first' ? ofStopped(known.nodes) : known.nodes, { chains, observation }, 'release'),
    disks: survey?.state === 'done' ? diskBaselines(survey.value) : known.disks,
  }))
}
