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
 * Updates each node's baseline from its current state. Lost peers and voting power stay in the baseline, so that a later release cannot
 * hide the loss. Only a release with `signs: false` accepts lost power.
 */
export function nodeBaselines(
  known: Baseline['nodes'],
  { chains, observation }: { readonly chains: readonly ObservedChain[]; readonly observation: Observation | undefined },
  occasion: 'release' | 'look',
): Baseline['nodes'] {
  const all = chains.flatMap(keyedNodes)
  const hadKey = hadKeyIn(known)
  const stopped = stoppedNames(observation)
  // Keep a key out of the baseline if it belongs to another node, running or stopped.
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
      const totalPower = power ? facts.voters?.reduce((sum, voter) => sum + voter.power, 0) : undefined
      return [node.name, { id, network, power, totalPower, peers: now.peers === 0 ? before.peers : now.peers }]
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

/** How long a release waits for disk usage measurements. */
const surveyMs = 2_000

/**
 * Records the baseline of a running release's nodes and disks. With `first` (nothing was running before), earlier nodes are dropped
 * unless they are stopped. With `unchanged`, the existing disk measurements are kept.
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
