import { counter, gauge } from '@windlass/interfaces/metric'

/** Metrics that a traffic generator exports at `/metrics` of its metrics port, besides `process_*` and `nodejs_*`. */
export const trafficMetrics = {
  transfersSent: counter('traffic_transfers_sent_total', 'Transfers accepted by a node, by node', 'node'),
  transferFailures: counter('traffic_transfer_failures_total', 'Transfers rejected by every node, by reason', 'reason'),
  nodesAvailable: gauge('traffic_nodes_available', 'Nodes that receive transfers'),
}
