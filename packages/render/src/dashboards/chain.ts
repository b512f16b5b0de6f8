import { nodeMetrics } from '@windlass/chain/schemas/node-metrics'
import { kubeStateMetrics, prometheusMetrics } from '@windlass/interfaces/foreign-metrics'
import { beaconPeers, executionMetrics } from '../ethereum-clients.ts'
import { select } from '../promql/select.ts'
import { blocksRow, peersRow, refusalsRow, rpcRow, transactionsRow } from './chain-rows.ts'
import { named, query, type Row, stat, timeseries } from './panel.ts'
import { type PanelBounds, panelBounds } from './panel-bounds.ts'
import { processPanels, resourcePanels, volumePanels } from './resource-panels.ts'
import { claimNamesOf, objectNamesOf, type Subjects } from './subject.ts'
import { inNamespace, inPods } from './variables.ts'

/** Rows about the nodes of a chain: whether they run, agree, keep up, accept transactions and answer requests. */
export function chainRows(subjects: Subjects): Row[] {
  const bounds = panelBounds(subjects)
  if (subjects.chains.every(({ component }) => component.beacon !== undefined))
    return [
      ethereumRow(subjects, bounds),
      { title: 'Resources', panels: resourcePanels(bounds) },
      { title: 'Disk', panels: volumePanels(bounds, { matches: claimNamesOf(subjects.chains) }) },
    ]
  return [
    availabilityRow(subjects, bounds),
    blocksRow(bounds),
    peersRow(bounds),
    transactionsRow(bounds),
    rpcRow(),
    refusalsRow(bounds),
    { title: 'Resources', panels: [...resourcePanels(bounds), ...processPanels()] },
    {
      title: 'Disk',
      panels: [
        ...volumePanels(bounds, { matches: claimNamesOf(subjects.chains) }),
        timeseries('Data directory', 'Disk space used by the blocks and the state of each node.', {
          unit: 'bytes',
          queries: [query(select(nodeMetrics.dataDirectoryBytes, inPods), named)],
        }),
      ],
    },
  ]
}

function availabilityRow({ chains }: Subjects, bounds: PanelBounds): Row {
  const up = select(prometheusMetrics.up, inPods)
  return {
    title: 'Availability',
    panels: [
      stat('Nodes up', 'Nodes that answer. A chain needs at least two.', {
        bounds: bounds.nodesUp,
        queries: [query(`sum (${up})`)],
      }),
      stat('Nodes desired', 'Replicas set by the autoscaler or the stack file.', {
        queries: [
          query(
            `sum (${select(kubeStateMetrics.statefulSetReplicas, { ...inNamespace, statefulset: { matches: objectNamesOf(chains) } })})`,
          ),
        ],
      }),
      stat('Availability', 'Percentage of scrapes in the selected time range that a node answered.', {
        unit: 'percentunit',
        max: 1,
        queries: [query(`avg (avg_over_time(${up}[$__range]))`)],
      }),
      stat('Newest block', 'Age of the newest head. Red if no node produces blocks.', {
        unit: 's',
        bounds: bounds.secondsSinceBlock,
        queries: [query(`time() - max (${select(nodeMetrics.headTimestamp, inPods)})`)],
      }),
      stat('Fewest peers', 'Peers of the node with the fewest.', {
        bounds: bounds.peers,
        queries: [query(`min (${select(nodeMetrics.connectedPeers, inPods)})`)],
      }),
      stat('Forked heights', 'Heights at which nodes have different blocks. Any value above 0 is a fork.', {
        bounds: bounds.forkedHeights,
        whenEmpty: '0',
        queries: [query(forkedHeights())],
      }),
      timeseries('Up', '1 while a node answers, otherwise 0.', {
        max: 1,
        queries: [query(`max by (pod) (${up})`, named)],
      }),
      timeseries('Ready', '1 while a node is ready for requests: synced and with enough peers.', {
        max: 1,
        queries: [query(select(kubeStateMetrics.podReady, { ...inPods, condition: 'true' }), named)],
      }),
      timeseries('Synced', '1 once a node has caught up with its peers since it started.', {
        max: 1,
        queries: [query(select(nodeMetrics.synced, inPods), named)],
      }),
    ],
  }
}

function forkedHeights() {
  const hashes = select(nodeMetrics.checkpointHash, inPods)
  return `count (max by (height) (${hashes}) != min by (height) (${hashes}))`
}

/** Shows what the clients of Ethereum nodes say of their network. */
function ethereumRow({ chains }: Subjects, bounds: PanelBounds): Row {
  const byPod = (metric: string) => [query(`max by (pod) (${select({ name: metric }, inPods)})`, named)]
  const clients = [...new Set(chains.flatMap(({ component }) => executionMetrics[component.client] ?? []))]
  const executionPanels = [
    timeseries('Height', 'Newest block of each execution client.', {
      queries: clients.flatMap(({ height }) => byPod(height)),
    }),
    timeseries('Execution peers', 'Peers of each execution client.', {
      bounds: bounds.peers,
      queries: clients.flatMap(({ peers }) => byPod(peers)),
    }),
  ]
  const peerMetrics = new Map(
    chains.map(({ component }) => beaconPeers(component.beacon?.client)).map((one) => [one.name, one]),
  )
  const peerQueries = [...peerMetrics.values()].map(({ name, labels }) =>
    query(select({ name }, { ...inPods, ...labels }), named),
  )
  return {
    title: 'Ethereum',
    panels: [
      timeseries('Head', 'Slot of the newest block of each node. A flat line is a node that follows no network.', {
        queries: byPod('beacon_head_slot'),
      }),
      timeseries('Final epoch', 'It stands still while a third of the validators of the network is missing.', {
        queries: byPod('beacon_finalized_epoch'),
      }),
      timeseries('Peers', 'Peers of each consensus client.', { bounds: bounds.peers, queries: peerQueries }),
      ...(clients.length > 0 ? executionPanels : []),
    ],
  }
}
