import type { ChainRequests, QuorumRule } from '@windlass/interfaces/chain-requests'

export interface ChainPreset {
  readonly requests: ChainRequests
  readonly quorum: QuorumRule
  readonly blockSeconds: number
  readonly maxLagBlocks: number
  readonly ports: { readonly rpc: number; readonly p2p: number }
}

/** No preset asks whether a node "is syncing": nodes that are cut off, forked or halted all deny it. */
export const chainPresets = {
  evm: {
    quorum: 'majority',
    blockSeconds: 12,
    maxLagBlocks: 5,
    ports: { rpc: 8545, p2p: 30303 },
    requests: {
      head: {
        rpc: 'eth_getBlockByNumber',
        params: ['latest', false],
        height: 'result.number',
        hash: 'result.hash',
        time: 'result.timestamp',
      },
      hash: { rpc: 'eth_getBlockByNumber', params: ['{hexHeight}', false], value: 'result.hash' },
      peers: { rpc: 'net_peerCount', value: 'result' },
      target: { rpc: 'eth_syncing', value: 'result.highestBlock' },
      network: { rpc: 'eth_chainId', value: 'result' },
    },
  },
  bitcoin: {
    quorum: 'none',
    blockSeconds: 600,
    maxLagBlocks: 1,
    ports: { rpc: 8332, p2p: 8333 },
    requests: {
      head: { rpc: 'getblockchaininfo', height: 'result.blocks', hash: 'result.bestblockhash' },
      hash: { rpc: 'getblockhash', params: ['{height}'], value: 'result' },
      time: { rpc: 'getblockheader', params: ['{hash}'], value: 'result.time' },
      peers: { rpc: 'getconnectioncount', value: 'result' },
      target: { rpc: 'getblockchaininfo', value: 'result.headers' },
      rejected: { rpc: 'getchaintips', value: 'result.status=invalid.height' },
      network: { rpc: 'getblockchaininfo', value: 'result.chain' },
      forkBlocks: 1,
    },
  },
  cometbft: {
    quorum: 'two-thirds',
    blockSeconds: 6,
    maxLagBlocks: 3,
    ports: { rpc: 26657, p2p: 26656 },
    requests: {
      head: {
        get: '/status',
        height: 'result.sync_info.latest_block_height',
        hash: 'result.sync_info.latest_block_hash',
        time: 'result.sync_info.latest_block_time',
      },
      hash: { get: '/blockchain?minHeight={height}&maxHeight={height}', value: 'result.block_metas.0.block_id.hash' },
      peers: { get: '/net_info', value: 'result.n_peers' },
      network: { get: '/status', value: 'result.node_info.network' },
      power: { get: '/status', value: 'result.validator_info.voting_power', id: 'result.validator_info.address' },
      // This is the largest page. The further pages are read too.
      validators: {
        get: '/validators?per_page=100',
        value: 'result.validators.*.voting_power',
        id: 'result.validators.*.address',
      },
      signers: { get: '/commit?height={height}', value: 'result.signed_header.commit.signatures.*.validator_address' },
      forkBlocks: 0,
    },
  },
} as const satisfies Readonly<Record<string, ChainPreset>>

export type PresetName = keyof typeof chainPresets
export const presetNames = Object.keys(chainPresets) as PresetName[]
export const presetsInWords = `${presetNames.slice(0, -1).join(', ')} or ${presetNames.at(-1)}`
