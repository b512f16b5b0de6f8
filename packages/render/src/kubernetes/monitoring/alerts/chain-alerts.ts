import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { alertBounds } from '@windlass/interfaces/alert-bounds'
import { kubeStateMetrics, prometheusMetrics } from '@windlass/interfaces/foreign-metrics'
import { publicNetworks } from '@windlass/stack/chain'
import type { ComponentOf } from '@windlass/stack/component'
import { slotSeconds, stalledSeconds } from '../../../chain-workload.ts'
import { beaconPeers, executionMetrics } from '../../../ethereum-clients.ts'
import { recordedMetrics } from '../../../promql/recorded-metrics.ts'
import { select } from '../../../promql/select.ts'
import type { Pods } from '../../../promql/series-labels.ts'
import type { Alert } from './alert.ts'

type Thresholds = ComponentOf<'monitoring'>['thresholds']

const { leastPeers } = alertBounds

/** Metrics that all consensus clients of Ethereum have. */
const beaconMetrics = {
  headSlot: { name: 'beacon_head_slot' },
  finalizedEpoch: { name: 'beacon_finalized_epoch' },
} as const

export function chainAlerts(pods: Pods, chain: ComponentOf<'chain'>, thresholds: Thresholds): readonly Alert[] {
  const alerts = windlassAlerts(pods, chain, thresholds)
  if (chain.beacon === undefined) return alerts
  const adapted = ethereumForms(pods, chain, thresholds)
  return alerts.flatMap((alert) => (adapted[alert.name] ? [{ ...alert, ...adapted[alert.name] }] : []))
}

/** Returns what differs in the alerts that nodes with other clients have, too. */
function ethereumForms(
  pods: Pods,
  { network, client, beacon }: ComponentOf<'chain'>,
  { syncLagBlocks }: Thresholds,
): Readonly<Record<string, Partial<Alert>>> {
  const head = select(beaconMetrics.headSlot, pods)
  const final = select(beaconMetrics.finalizedEpoch, pods)
  // On a public network the time tells the slot, even if all nodes of the stack are behind.
  const newest =
    typeof network === 'string'
      ? `floor((time() - ${publicNetworks[network].genesisSeconds}) / ${slotSeconds}) -`
      : `max by (namespace) (${head}) - on (namespace) group_right ()`
  const lag = `${newest} max by (namespace, pod) (${head})`
  const behind = [`${lag} > ${syncLagBlocks}`]
  const { name, labels } = beaconPeers(beacon?.client)
  const peers = [select({ name }, { ...pods, ...labels })]
  const execution = executionMetrics[client]
  if (execution) {
    peers.push(select({ name: execution.peers }, pods))
    // A consensus client follows the network even if its execution client is stuck. A first sync stays at height 0.
    const height = select({ name: execution.height }, pods)
    const isStuck = `changes(${height}[10m]) == 0 and ${height} > 0`
    behind.push(
      `max by (namespace, pod) (floor(delta(${head}[10m]))) > ${syncLagBlocks} and on (namespace, pod) (${isStuck})`,
    )
  }
  const lonely = peers.map((series) => `max by (namespace, pod) (${series}) < ${leastPeers}`)
  return {
    ChainNodeDown: {},
    ChainPeersLow: { expr: lonely.join(' or ') },
    ChainStalled: {
      expr: `max by (namespace) (changes(${head}[10m])) == 0 or max by (namespace) (changes(${final}[30m])) == 0`,
      summary: 'The nodes get no new blocks, or no final ones',
      description: 'They are cut off from their network, or a third of its validators is missing.',
    },
    ChainNodeBehind: {
      expr: behind.join(' or '),
      summary: 'Node {{ $labels.pod }} is {{ $value }} slots behind',
    },
  }
}

function windlassAlerts(pods: Pods, chain: ComponentOf<'chain'>, thresholds: Thresholds): readonly Alert[] {
  // A single node has its peers in other clusters, or in a public network.
  const leastNodes = Math.min(alertBounds.leastNodes, chain.replicas)
  const up = select(prometheusMetrics.up, pods)
  // A pod without an address is no scrape target, so only its phase shows that it is waiting.
  const homeless = select(kubeStateMetrics.podPhase, { ...pods, phase: { matches: 'Pending|Failed|Unknown' } })
  const hash = select(nodeMetrics.checkpointHash, pods)
  const waiting = `max by (namespace) (min_over_time(${select(nodeMetrics.txPoolSize, pods)}[10m]))`
  const processed = `sum by (namespace) (increase(${select(nodeMetrics.txProcessed, pods)}[10m]))`
  const refused = `sum by (namespace, pod) (rate(${select(nodeMetrics.validationErrors, pods)}[5m]))`
  return [
    {
      name: 'ChainNodeDown',
      expr: `max by (namespace, pod) (${up} == 0) or max by (namespace, pod) (${homeless} == 1)`,
      forMinutes: 2,
      severity: 'critical',
      summary: 'Node {{ $labels.pod }} does not answer',
      description:
        'Its metrics have been unavailable for 2 minutes, or its pod is not running. Losing another node may lose the quorum.',
    },
    {
      name: 'ChainPartitioned',
      expr: `sum by (namespace) (max by (namespace, pod) (${up})) < ${leastNodes} or absent(${up})`,
      forMinutes: 5,
      severity: 'critical',
      summary: `Fewer than ${leastNodes} nodes of the chain are up`,
      description: 'The remaining node has no peers: its blocks may be discarded when the others return.',
    },
    {
      name: 'ChainPeersLow',
      expr: `max by (namespace, pod) (${select(nodeMetrics.connectedPeers, pods)}) < ${leastPeers}`,
      forMinutes: 5,
      summary: 'Node {{ $labels.pod }} has {{ $value }} peers',
      description: `With fewer than ${leastPeers} peers, losing one connection isolates the node.`,
    },
    {
      name: 'ChainStalled',
      expr: `time() - max by (namespace) (${select(nodeMetrics.headTimestamp, pods)}) > ${stalledSeconds(chain)}`,
      forMinutes: 1,
      severity: 'critical',
      summary: 'No block for {{ humanizeDuration $value }}',
      description: 'No node has a newer block, so no transactions are confirmed.',
    },
    {
      name: 'ChainForked',
      // Counted, so that it stays one alert while the compared heights move on.
      expr: `count by (namespace) (max by (namespace, height) (${hash}) != min by (namespace, height) (${hash}))`,
      forMinutes: 2,
      severity: 'critical',
      summary: 'Nodes have different blocks at {{ $value }} of the compared heights',
      description: 'The chain has forked: a transaction confirmed on one branch may be missing on the other.',
    },
    {
      name: 'ChainNodeBehind',
      expr: `max by (namespace, pod) (${select(recordedMetrics.syncedLag, pods)}) > ${thresholds.syncLagBlocks}`,
      forMinutes: 10,
      summary: 'Node {{ $labels.pod }} is {{ $value }} blocks behind',
      description: 'The node was synced and has fallen behind, so its answers are out of date.',
    },
    {
      name: 'ChainPoolStuck',
      expr: `${waiting} >= ${thresholds.stuckPoolTransactions} and on (namespace) ${processed} == 0`,
      forMinutes: 5,
      summary: '{{ $value }} transactions are pending, and none was executed for 10 minutes',
      description: 'No block includes the pending transactions.',
    },
    {
      name: 'ChainValidationErrors',
      expr: `${refused} * 60 > ${thresholds.validationErrorsPerMinute}`,
      forMinutes: 10,
      summary: 'Node {{ $labels.pod }} rejects {{ $value | humanize }} blocks and transactions per minute',
      description: 'A peer or client sends invalid data, or this node has different rules than the others.',
    },
    {
      name: 'ChainConsensusFailures',
      expr: `sum by (namespace, pod) (increase(${select(nodeMetrics.consensusFailures, pods)}[10m])) > 0`,
      forMinutes: 1,
      severity: 'critical',
      summary: 'Node {{ $labels.pod }} rejected blocks because of their proof of work or difficulty',
      description: 'A peer mines with different consensus rules, by mistake or as an attack: the chain may fork.',
    },
  ]
}
