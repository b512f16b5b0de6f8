import { z } from 'zod'

export const ownFileSchema = z
  .string()
  .refine(
    (pattern) => /[^*/.]/.test(pattern) && !pattern.split('/').includes('..'),
    'expected a name or a path inside the data of a node, such as keys or *.pem',
  )

export const ownFilesSchema = z
  .array(ownFileSchema)
  .optional()
  .describe(
    'Keys and settings among the data of a node, beyond those of the preset; `resync` keeps them and never copies them',
  )

/** The keys, identities and settings that the nodes of each preset keep among their data. */
export const presetOwnFiles = {
  cometbft: ['config', 'priv_validator_key.json*', 'node_key.json', 'keyring-*', 'cosmovisor'],
  bitcoin: ['wallets', 'wallet.dat', '*.conf', 'settings.json', '.cookie', '*_private_key'],
  evm: ['keystore', 'nodekey', 'key', '*.key', 'discovery-secret', 'jwt*', 'password*', '*.toml', '*-nodes.json'],
} as const

/** The slashing histories of Lighthouse and Nimbus, Teku, Prysm and Lodestar. */
const slashingHistories = ['slashing_protection.sqlite*', 'slashprotection', 'validator.db', 'validator-db']

/** The identities and slashing histories of the consensus clients, and the record of the last `resync` or `prune`. */
export const beaconOwnFiles = [
  'enr',
  'enr.dat',
  'peer-id.json',
  'peer_id.json',
  'network-keys',
  'kvstore',
  '/task.*',
  ...slashingHistories,
]

/** CometBFT creates its write-ahead log and its transaction index if they are missing, so many snapshots omit them. */
export const cometbftOptionalDirectories = ['cs.wal', 'tx_index.db']
