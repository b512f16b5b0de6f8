import { component, replica, row, run, task, workload } from './cause-row.ts'

/** The causes that concern the nodes of a chain. */
export const chainCauses = {
  forked: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'chain-forked', topic: 'running-replica' },
    'It was started with other rules: a different `consensus` setting, or without an upgrade of the others.',
    run('Compare the heights of the nodes.', 'status'),
    run(
      (it) => `Give ${it.component} the rules of the others and deploy: it returns to the fork and follows them.`,
      'deploy',
    ),
  ),
  diverged: row(
    {
      severity: 'degraded',
      notify: 'late',
      runbook: 'chain-forked',
      topic: 'running-replica',
      effectRank: 4,
      traits: ['inconclusive'],
    },
    'Two blocks compete for the same height, which the next blocks settle. If it lasts, the rules differ.',
    run('Check again.', 'health'),
  ),
  'reference-differs': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-forked',
      whileHealthy: 'note',
      topic: 'separate',
      traits: ['inconclusive'],
    },
    'The reference is faulty or on a wrong branch, or all of your nodes are.',
    task(
      'Look the block up in an explorer. If the reference is wrong, change `reference`; a list of three decides by majority.',
    ),
    run('If your nodes are wrong, deploy the fix.', 'deploy', '--accept-reference-mismatch'),
  ),
  'no-blocks': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: 'chain-node-behind', traits: ['reason-in-log'] },
    'The node is stuck, has lost its signer or has missed an upgrade, or else the whole network stands still.',
    run('Read its last error.', 'logs', workload),
    task('Compare its height with an explorer, and set `reference`.'),
  ),
  'stalled-network': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: 'chain-stalled', traits: ['reason-in-log'] },
    'No node mines, the difficulty is too high for those that do, too few signers run, or too few nodes are connected.',
    run('Read the logs of the nodes.', 'logs', workload),
    run('Deploy the fix; a stalled chain needs this option.', 'deploy', '--accept-stalled-network'),
  ),
  'signer-absent': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'chain-stalled', topic: 'separate', effectRank: 4 },
    'Its node is stopped, cut off or removed, or runs with another key.',
    task('Have its node started, or vote it out with `config.signerVotes` on more than half of the signers.'),
    run('See who signs.', 'status'),
  ),
  'awaits-head': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-node-behind',
      topic: 'running-replica',
      traits: ['explains-lag', 'not-serving'],
    },
    'It still syncs, or no peer that has these blocks is connected.',
    task('Start a peer that has them. The node then continues by itself.'),
    run('Or, after a resync, return to its former chain.', 'resync', replica, '--undo'),
    task(
      (it) => `Only if they exist nowhere, give them up: \`windlass resync ${it.replica} --accept-consensus-risk\`.`,
    ),
  ),
  'not-joined': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'chain-peers-low', topic: 'separate' },
    'The outside peers are down, their addresses are wrong, or their peer ports are closed.',
    task(
      'Compare `peers` with what `windlass status` prints for the other stack, which needs `p2pHost` on one machine.',
    ),
    run('See why the connections fail.', 'logs', workload),
  ),
  'other-chain': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'chain-peers-low', whileHealthy: 'note', topic: 'separate' },
    'The two stacks differ in `genesis` or `consensus`, or the address belongs to another network.',
    task(
      'Correct `peers`, or give both stacks the same `genesis` or `consensus`. The one that changes needs empty data.',
    ),
  ),
  'transaction-omitted': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'chain-pool-stuck', topic: 'separate' },
    'The nodes that produce blocks never received it, or their pools are full.',
    task('Send the transaction to one of the nodes that produce blocks.'),
    run('Look for errors of these nodes.', 'logs', workload),
  ),
  'blocks-missed': row(
    { severity: 'degraded', notify: 'at-once', runbook: null, topic: 'running-replica' },
    'Its signer fails or is slow, its clock is wrong, or its votes reach the network too late.',
    run('Read its log.', 'logs', replica),
  ),
  'key-jailed': row(
    { severity: 'unhealthy', notify: 'at-once', runbook: null, topic: 'running-replica', traits: ['not-serving'] },
    'It has missed too many blocks, or its own stake has fallen below its minimum.',
    run('Make sure that its node follows the chain.', 'status'),
    task(
      'Once its node follows the chain and its time in jail is over, send `tx slashing unjail` with the key of its operator. If it is no longer meant to vote, set `signs: false`.',
    ),
  ),
  // Slashing never ends, so the watcher reports it once, as a change of the key.
  'key-slashed': row(
    { severity: 'unhealthy', notify: 'never', runbook: null, traits: ['not-serving'] },
    'The key has signed in two places. Stop the keys that run with it until you know the second place.',
    run(
      'If Windlass runs the node with this key, stop it. That also stops any keys that run with it.',
      'stop',
      component,
    ),
    task('Find the second signer and end it. Then take the key out of the stack: it can never sign again.'),
  ),
  'foreign-vote': row(
    { severity: 'unhealthy', notify: 'at-once', runbook: null },
    'A spare runs with its key. If this node recovers, both sign.',
    run('Stop this node now, and start it only after the other signer has ended.', 'stop', replica),
  ),
  doppelganger: row(
    { severity: 'unhealthy', notify: 'at-once', runbook: null, topic: 'running-replica' },
    'One of its keys signs in another place too, such as the machine that it has moved from.',
    run('See which keys sign.', 'status'),
    run('End the other signer for good, or deploy without those keys. Only then start it.', 'start', component),
    run('A client of Ethereum logs the keys that it has found.', 'logs', replica),
  ),
  'key-unchecked': row(
    { severity: 'unhealthy', notify: 'at-once', runbook: null },
    'A spare may have taken over while the machine was down. The node starts by itself once a witness clears its key.',
    task('Give the sentries their peers back, or deploy a `reference` that answers.'),
    run(
      'Only if you have made sure that no spare runs with the key, start it now.',
      'restart',
      replica,
      '--accept-double-signing',
    ),
  ),
  'key-idle': row(
    { severity: 'healthy', notify: 'if-lasting', runbook: null, whileHealthy: 'note' },
    'The chain gives the key no duties yet, or it is leaving.',
    run('See its state.', 'status'),
  ),
  'vote-unseen': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The path is wrong, the home of the node is outside its data directory, or a remote signer keeps the vote.',
    task('Correct or remove `lastVote`, or move the home into the data directory of the node.'),
  ),
  'duties-missed': row(
    {
      severity: 'degraded',
      notify: 'late',
      runbook: 'validator-misses-attestations',
      whileHealthy: 'note',
      topic: 'running-replica',
    },
    'It has just started and looks for a doppelganger, cannot reach its signer, or its nodes are behind.',
    run('Read its log.', 'logs', workload),
  ),
  'key-shared': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null, whileHealthy: 'note', topic: 'running-replica' },
    'Its start script, a secret or a copied volume gives two nodes the same key.',
    task('Stop one of the two nodes, and give it a key of its own before it starts again.'),
  ),
  'cannot-peer': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-peers-low',
      topic: 'running-replica',
      traits: ['explains-lag', 'reason-in-log'],
    },
    'Its peers are down, or it cannot reach them: wrong names or P2P port, a network policy, or another genesis block.',
    run('See which peers it tries.', 'logs', replica),
    run('Test the connections.', 'go-live', '--probe'),
  ),
  behind: row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-node-behind',
      topic: 'running-replica',
      traits: ['explains-lag', 'reason-in-log'],
    },
    'It is fetching blocks that it missed, is stuck at one that it refuses, or its CPU limit or disk is too slow.',
    run('Check whether the gap shrinks.', 'status'),
    run('Find out whether it stands still, which takes more than one look.', 'verify'),
    run('Compare its use with its limits.', 'capacity', '--for', '60s'),
  ),
  'stands-still': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-node-behind',
      topic: 'running-replica',
      traits: ['explains-lag', 'reason-in-log'],
    },
    'It has missed an upgrade, has computed another state than its network, or is cut off by peers that hang.',
    run('Read its last error.', 'logs', replica),
    run('If its log shows no error, its peers may hang. Restart it.', 'restart', replica),
    task(
      'If it needs an upgrade, deploy the new program. After a wrong app hash, rebuild its data with `windlass resync`: a rollback keeps it.',
    ),
  ),
  'power-lost': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null, topic: 'running-replica' },
    'The chain has jailed the validator or dropped it from the active set, or the node has started with another key.',
    run('Read its log, and look the validator up on the chain.', 'logs', replica),
    task('If it is no longer meant to vote, set `signs: false` and deploy.'),
  ),
  'not-answering': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'chain-node-down',
      effectRank: 3,
      traits: ['not-serving', 'reason-in-log'],
    },
    'It is still starting, or hangs.',
    run('Read its log.', 'logs', replica),
  ),
}
