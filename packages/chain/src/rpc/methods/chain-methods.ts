import { crc32 } from 'node:zlib'
import type { Common } from '@ethereumjs/common'
import { bigIntToAddressBytes, bigIntToHex, intToHex } from '@ethereumjs/util'
import type { ScheduledFork } from '../../consensus/fork-schedule.ts'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { precompileAddresses } from '../../ledger/precompiles.ts'
import { type MethodContext, syncProgress } from '../find-block.ts'
import { dataSchema } from '../json/json-schema.ts'
import { plainRpcMethod, type RpcMethod, rpcMethod } from '../server/rpc-method.ts'

/** Names of the precompiled contracts in EIP-7910, by address. */
const precompileNames: Readonly<Record<number, string>> = {
  1: 'ECREC',
  2: 'SHA256',
  3: 'RIPEMD160',
  4: 'ID',
  5: 'MODEXP',
  6: 'BN254_ADD',
  7: 'BN254_MUL',
  8: 'BN254_PAIRING',
  9: 'BLAKE2F',
  10: 'KZG_POINT_EVALUATION',
  11: 'BLS12_G1ADD',
  12: 'BLS12_G1MSM',
  13: 'BLS12_G2ADD',
  14: 'BLS12_G2MSM',
  15: 'BLS12_PAIRING_CHECK',
  16: 'BLS12_MAP_FP_TO_G1',
  17: 'BLS12_MAP_FP2_TO_G2',
  256: 'P256VERIFY',
}

/** Returns the current, the next and the last fork that is scheduled by time (EIP-7910). */
function chainConfig(ledger: Ledger) {
  const { header } = ledger.head
  const timed = ledger.forks.scheduled.filter((fork) => fork.timestamp !== undefined)
  const upcoming = timed.filter(({ timestamp = 0 }) => BigInt(timestamp) > header.timestamp)
  const current = timed.findLast(({ timestamp = 0 }) => BigInt(timestamp) <= header.timestamp)
  const [next, last] = [upcoming.at(0), upcoming.at(-1)]
  return {
    current: forkConfig(ledger, current?.timestamp ?? 0),
    next: next === undefined ? null : forkConfig(ledger, next.timestamp ?? 0),
    last: last === undefined ? null : forkConfig(ledger, last.timestamp ?? 0),
  }
}

function forkConfig(ledger: Ledger, activationTime: number) {
  const { number, difficulty } = ledger.head.header
  const common = ledger.forks.at({ number, difficulty, timestamp: BigInt(activationTime) })
  return {
    activationTime,
    blobSchedule: common.isActivatedEIP(4844)
      ? {
          target: Number(common.param('target')),
          max: Number(common.param('max')),
          baseFeeUpdateFraction: Number(common.param('blobGasPriceUpdateFraction')),
        }
      : null,
    chainId: bigIntToHex(common.chainId()),
    forkId: forkId(ledger.genesis.hash(), ledger.forks.scheduled, activationTime),
    precompiles: Object.fromEntries(
      precompileAddresses(common).map((address) => [
        precompileNames[Number(`0x${address}`)] ?? address,
        `0x${address}`,
      ]),
    ),
    systemContracts: systemContracts(common, ledger.forks.depositContract),
  }
}

function systemContracts(common: Common, depositContract: string) {
  const address = (eip: number, parameter: string) =>
    common.isActivatedEIP(eip) ? bytesToHex(bigIntToAddressBytes(common.param(parameter))) : undefined
  return {
    BEACON_ROOTS_ADDRESS: common.isActivatedEIP(4788) ? '0x000f3df6d732807ef1319fb7b8bb8522d0beac02' : undefined,
    BUILDER_DEPOSIT_CONTRACT_ADDRESS: address(8282, 'builderDepositContractAddress'),
    BUILDER_EXIT_CONTRACT_ADDRESS: address(8282, 'builderExitContractAddress'),
    CONSOLIDATION_REQUEST_PREDEPLOY_ADDRESS: address(7251, 'consolidationRequestPredeployAddress'),
    DEPOSIT_CONTRACT_ADDRESS: common.isActivatedEIP(6110) ? depositContract : undefined,
    HISTORY_STORAGE_ADDRESS: address(2935, 'historyStorageAddress'),
    WITHDRAWAL_REQUEST_PREDEPLOY_ADDRESS: address(7002, 'withdrawalRequestPredeployAddress'),
  }
}

/** Returns the checksum that identifies the forks of a chain up to a time (EIP-2124). */
function forkId(genesisHash: Uint8Array, scheduled: readonly ScheduledFork[], timestamp: number): string {
  const heights = scheduled.map(({ block }) => block ?? 0)
  const times = scheduled.map((fork) => fork.timestamp ?? 0).filter((time) => time <= timestamp)
  let checksum = crc32(genesisHash)
  // Forks that are active at genesis are skipped, and forks that start together count once.
  for (const start of new Set([...heights, ...times])) {
    if (start === 0) continue
    const encoded = Buffer.alloc(8)
    encoded.writeBigUInt64BE(BigInt(start))
    checksum = crc32(encoded, checksum)
  }
  return `0x${checksum.toString(16).padStart(8, '0')}`
}

/** Creates the methods that describe the chain and the node. */
export function chainMethods(context: MethodContext): RpcMethod[] {
  const { ledger, clientVersion, peerCount } = context
  const chainId = () => ledger.common.chainId()
  return [
    plainRpcMethod('eth_chainId', 'The chain ID, which is part of signatures.', () => bigIntToHex(chainId())),
    plainRpcMethod('eth_blockNumber', 'The height of the head.', () => bigIntToHex(ledger.head.header.number)),
    plainRpcMethod(
      'eth_syncing',
      'The progress of the sync; false if the node is at the head.',
      () => syncProgress(context) ?? false,
    ),
    plainRpcMethod('eth_config', 'The current, the next and the last fork (EIP-7910).', () => chainConfig(ledger)),
    plainRpcMethod('eth_capabilities', 'The oldest block for which each kind of data is available.', () => {
      const complete = { disabled: false, oldestBlock: '0x0' }
      const state = { disabled: false, oldestBlock: bigIntToHex(ledger.stateStart) }
      const { header } = ledger.head
      const head = { number: bigIntToHex(header.number), hash: bytesToHex(header.hash()) }
      return { head, state, tx: complete, logs: complete, receipts: complete, blocks: complete, stateproofs: state }
    }),
    plainRpcMethod('net_version', 'The network ID, which is the decimal chain ID.', () => String(chainId())),
    plainRpcMethod('net_listening', 'Whether the node accepts peers.', () => true),
    plainRpcMethod('net_peerCount', 'The number of connected peers.', () => intToHex(peerCount())),
    plainRpcMethod('web3_clientVersion', 'Name and version of the node.', () => clientVersion),
    rpcMethod('web3_sha3', 'The Keccak-256 hash of bytes.', { data: dataSchema }, ({ data }) =>
      bytesToHex(keccak256(data)),
    ),
  ]
}
