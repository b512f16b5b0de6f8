/** Explains the errors of Windlass's chain node. */
export const chainErrors = {
  CHAIN_ASSEMBLY_FAILED: [
    'The node could not build a block from its transaction pool, although it may skip transactions that cannot run. It',
    'stops mining for some seconds, then tries again; peers and imports are not affected. This is a defect: report it',
    'with the log.',
  ],
  CHAIN_BACKUP_FAILED: [
    '`windlass node backup` could not read or save the snapshot of the node. Older backups are unchanged. `--from`',
    'names the metrics port of a running node; the directory needs room for twice the size of its chain.',
  ],
  CHAIN_BLOCK_MISSING: [
    'The database refers to a block that it does not contain: the data directory is damaged. The node cannot start, or',
    'cannot follow a reorganisation. Stop it, remove its data directory and start it: it syncs the chain from its',
    'peers.',
  ],
  CHAIN_BOOTSTRAP_INVALID: [
    'An entry of `bootstrapPeers` or `announcedAddresses` is not a multiaddress, and the node does not start. Write it',
    'as `/ip4/10.0.0.1/tcp/8545` or `/dns4/node-0.example/tcp/8545`, with or without `/p2p/` and a peer ID at the end.',
  ],
  CHAIN_CALL_TIMEOUT: [
    'A call over JSON-RPC used more than 10 seconds of CPU time and was ended. The client receives the message. Split',
    'the call into smaller ones, or give it less gas.',
  ],
  CHAIN_DATA_LOCKED: [
    'Another process has the database of this data directory open, and the node does not start. The other process is',
    'not affected. Stop it, or give each node its own directory.',
  ],
  CHAIN_DATA_MISSING: [
    'The data directory contains no chain. `windlass node import` creates one from a genesis file: name the file with',
    '`--genesis`.',
  ],
  CHAIN_DATA_PRESENT: [
    'A backup is only restored into a data directory without a chain. Restore into another one, or move the old one',
    'away.',
  ],
  CHAIN_DATA_UNREADABLE: [
    'The database cannot be opened, or its head cannot be read, and the node does not start. Check the permissions of',
    'the directory and the free disk space. `windlass node check --repair` recovers what can be read of a damaged',
    'database; the node fetches the rest from its peers.',
  ],
  CHAIN_DATA_VANISHED: [
    'The files of the ledger were deleted under a running node. It accepts no more blocks, and is not ready. It saves',
    'its chain from the files that it has open, for `windlass node restore`. If that fails, restore a backup, or let',
    '`windlass resync` fetch the chain from its peers.',
  ],
  CHAIN_FILE_MALFORMED: [
    'A chain file must contain consecutive RLP-encoded blocks, as `geth export` writes them; if its name ends in',
    '`.gz`, it is compressed. The message names the byte of the problem. The blocks before it are imported; with a',
    'corrected file, the import continues after them.',
  ],
  CHAIN_FORKS_MISSING: [
    'A signer would begin a new chain whose genesis schedules a fork, but not all the earlier ones that it builds on.',
    'Those would stay off for good, and compiled contracts could fail. Add the lines in the hint to `config`. A node',
    'that syncs, imports or restores an existing chain only warns.',
  ],
  CHAIN_GENESIS_DIFFERS: [
    'The configured rules differ from the stored chain in a value that determines the genesis block (chain ID, genesis',
    'time, balances, initial difficulty), so they describe another chain. The node does not start and nothing is',
    'changed. Start with the old rules, or with an empty directory; to change the rules of a running chain, use',
    '`upgrades`. If the message counts stored blocks, the genesis file changes a fork or a transition that they have',
    'passed: see [Removed blocks](reference/node.md#removed-blocks).',
  ],
  CHAIN_GENESIS_INVALID: [
    'The genesis file cannot be read, lacks a field, or schedules a fork that this version does not support. The',
    'message lists every problem with its place and reason. Use the go-ethereum genesis file that the chain was',
    'created with.',
  ],
  CHAIN_IDENTITY_UNREADABLE: [
    "The file with the node's peer identity is damaged, and the node does not start. Restore the file, or remove it:",
    'the node then creates a new identity, and you must update peers that are configured with the old one.',
  ],
  CHAIN_ID_DIFFERS: [
    'The traffic generator was given nodes of different chains. It skips the node that differs and continues with the',
    'others. Name nodes of one chain only.',
  ],
  CHAIN_IMPORT_REFUSED: [
    'A block of a chain file breaks a rule, or does not belong to the chain. The message names the block, the rule,',
    'the expected value and the actual one. Blocks before it stay imported. Check that the genesis file belongs to',
    'this chain.',
  ],
  CHAIN_LEDGER_CLOSED: [
    'A block was to be imported or assembled after the ledger was closed. This can happen while a node stops, and',
    'nothing is lost. At any other time it is a defect.',
  ],
  CHAIN_MESSAGE_MALFORMED: [
    'A peer sent a message that violates the protocol. The message is dropped, and the node continues with its other',
    'peers. Check that the peer runs a compatible version.',
  ],
  CHAIN_MINED_REFUSED: [
    'The node rejected a block that it had mined itself, for a reason other than its timestamp. It stops mining for',
    'some seconds, then tries again. This is a defect: report it with the log.',
  ],
  CHAIN_NODE_SYNCING: [
    'A node is too far behind for the traffic generator, because it does not know the current nonces. The generator',
    'uses the other nodes, and returns to this one when it has caught up.',
  ],
  CHAIN_P2P_LISTEN_FAILED: [
    'The node cannot open its peer-to-peer port, usually because another process uses it, and does not start. Stop',
    'that process (`ss -ltnp` names it), or choose another port or address.',
  ],
  CHAIN_RANGE_INVALID: [
    '`windlass node export` was given blocks that the chain does not have, or a first block above the last. Nothing',
    'was written. The message names the head.',
  ],
  CHAIN_RPC_ANSWER_INVALID: [
    'An address given to the traffic generator is not a JSON-RPC node, or the node rejects the calls because there are',
    'too many. The generator skips that node and tries it again later. Check the address and the rate limit.',
  ],
  CHAIN_RPC_UNREACHABLE: [
    'A node does not answer the traffic generator in time. The accounts assigned to it use the next node until it is',
    'back. Check that the node is running.',
  ],
  CHAIN_SIGNER_KEY_INVALID: [
    'The node cannot read its key for signing blocks of a Clique chain; it follows the chain without signing. The key',
    'file must contain 64 hex digits, or be a go-ethereum keystore file, which also needs `signerPasswordFile`.',
  ],
  CHAIN_SNAPSHOT_INTERRUPTED: [
    'The chain was reorganised while a node streamed its snapshot. Ask for the snapshot again.',
  ],
  CHAIN_SNAPSHOT_INVALID: [
    'A backup is damaged, was cut off, breaks a rule of its chain, or ends with another block than the trusted one.',
    'The message says which. Nothing was restored. Use another backup, or start the node without one.',
  ],
  CHAIN_STATE_MISSING: [
    'Part of the chain state is missing from the database. The current block is not imported. Restart the node: it',
    'returns to the last block with a complete state and syncs the rest from its peers.',
  ],
  CHAIN_STATE_PRUNED: [
    'The call reads the accounts after a block that is older than the `stateWindowBlocks` of the node. Ask a node',
    'without that setting, which keeps all states.',
  ],
  CHAIN_WRITE_FAILED: [
    "A block could not be written, usually because the disk is full. Everything written before is intact. The node's",
    'liveness check fails until a write succeeds. Free disk space: the node then reopens its database and continues',
    'from its head.',
  ],
}
