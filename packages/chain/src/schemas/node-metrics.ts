import { counter, gauge, histogram } from '@windlass/interfaces/metric'

const latencyBucketsSeconds = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5] as const

/** Metrics that a chain node exports at `/metrics` of its metrics port, besides `process_*` and `nodejs_*`. */
export const nodeMetrics = {
  chainHeight: gauge('blockchain_chain_height', 'Height of the canonical head'),
  connectedPeers: gauge('blockchain_connected_peers', 'Connected peers'),
  knownPeers: gauge('blockchain_known_peers', 'Peers known to be reachable'),
  peersRefused: counter('blockchain_peers_refused_total', 'Peers disconnected by this node, by reason', 'reason'),
  syncLag: gauge('blockchain_block_sync_lag', 'Blocks between this head and the best head that a peer announced'),
  synced: gauge('blockchain_synced', '1 once this node has caught up with its peers since it started, 0 before'),
  peersOnRefusedChain: gauge(
    'blockchain_peers_on_refused_chain',
    "Connected peers whose chain contains a block that is invalid under this node's rules",
  ),
  checkpointHash: gauge(
    'blockchain_checkpoint_hash',
    'First 48 bits of the hash of the canonical block at a height, for the last 8 multiples of 16',
    'height',
  ),
  txPoolSize: gauge('blockchain_tx_pool_size', 'Pending transactions in the pool'),
  txProcessed: counter('blockchain_tx_processed_total', 'Transactions executed in canonical blocks'),
  blocksMined: counter('blockchain_blocks_mined_total', 'Blocks mined by this node'),
  blocksImported: counter('blockchain_blocks_imported_total', 'Blocks accepted by this node, by origin', 'source'),
  headTimestamp: gauge('blockchain_head_timestamp_seconds', 'Unix time of the canonical head'),
  miningDifficulty: gauge('blockchain_mining_difficulty', 'Difficulty of the canonical head, in expected hashes'),
  hashes: counter('blockchain_hashes_total', 'Proof-of-work hashes computed'),
  reorgs: counter('blockchain_reorgs_total', 'Reorganizations of the canonical chain'),
  reorgDepth: histogram(
    'blockchain_reorg_depth_blocks',
    'Canonical blocks dropped by reorganizations',
    [1, 2, 3, 5, 8, 13, 21, 64],
  ),
  validationErrors: counter(
    'blockchain_validation_errors_total',
    'Rejected blocks and transactions, by reason',
    'reason',
  ),
  consensusFailures: counter(
    'blockchain_consensus_failures_total',
    'Blocks rejected because of their proof of work, signer or difficulty',
  ),
  rpcDuration: histogram(
    'blockchain_rpc_request_duration_seconds',
    'Time to answer a JSON-RPC call',
    latencyBucketsSeconds,
    'method',
  ),
  webSocketDuration: histogram(
    'blockchain_websocket_request_duration_seconds',
    'Time to answer a JSON-RPC call over WebSocket',
    latencyBucketsSeconds,
    'method',
  ),
  webSocketConnections: gauge('blockchain_websocket_connections', 'Open WebSocket connections'),
  rpcErrors: counter('blockchain_rpc_errors_total', 'JSON-RPC calls answered with an error', 'method', 'code'),
  dataDirectoryBytes: gauge('blockchain_data_directory_bytes', 'Size of the data directory in bytes'),
}
