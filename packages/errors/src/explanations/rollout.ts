/** Explains the errors of planning, checking and running a change. */
export const rolloutErrors = {
  ROLLOUT_BACKUP_FAILED: [
    'A backup that stops replicas has failed; the message has the cause, and `history` the evidence. The replicas run',
    'again.',
  ],
  ROLLOUT_BALANCER_UNDECIDED: [
    'A chain has a public load balancer for peers, and the stack file does not ask for it. Nothing was changed, because',
    'a deleted load balancer loses its address. Set `loadBalancers.p2p` to `true` or `false`.',
  ],
  ROLLOUT_BUILD_TIMEOUT: [
    'The commands under `prepare` took longer than `--timeout`, and were killed. Nothing was replaced. Allow more',
    'time, and check that no command starts a server or waits for changes.',
  ],
  ROLLOUT_CANNOT_RESYNC: [
    'A name is not that of one node, the donor is not ready, or a node may sign and has no list of',
    '[its own files](reference/data.md#what-a-node-keeps). A validator that runs without a vote in its data directory',
    "has its home elsewhere, and is refused too. So is a resync of Windlass's own node that would",
    '[lose blocks](operate/resync.md#from-the-network) which no peer has. Nothing was changed.',
  ],
  ROLLOUT_CODE_DAMAGED: [
    'A rollback needs the stored copy of a file that you have changed since, and that copy is damaged or missing.',
    'Nothing was changed. Roll back to another release, or check out the commit of that one and deploy it.',
  ],
  ROLLOUT_DATA_MISSING: [
    'A component would [start without the data that it had](reference/data.md#a-component-keeps-its-data).',
    'Bring the data back as the hint says, or pass `--accept-new-data`.',
  ],
  ROLLOUT_FAILOVER_SIGNS: [
    'The stack may sign, and the [failover](operate/fail-over.md) cannot see a cluster stop, or would start a signer',
    'without its last vote. Nothing was changed. Pass `--accept-double-signing` only when you know that no key can',
    'sign twice.',
  ],
  ROLLOUT_FAILOVER_STOPPED: [
    'A step of a [failover](operate/fail-over.md) did not succeed. `windlass history` lists the step in its cluster.',
    'Correct the cause and run the same command again, or go back with `--to` and the former cluster.',
  ],
  ROLLOUT_FIELD_OWNED: [
    'Another field manager keeps fields of the release at other values: a controller, or a tool that also describes',
    'them. The message names the fields and their manager. Nothing was changed. Remove these fields from the stack',
    'file, have the other manager give them up, or take them over with `--force-conflicts`. Fields that were only',
    'changed by hand with kubectl are reverted without that option.',
  ],
  ROLLOUT_HALT_HEIGHT: [
    'An [upgrade at a halt height](operate/upgrade.md#upgrades-at-a-halt-height) cannot go on, or a release would go',
    'back past one. Nothing was changed. The chain must stop at `upgrade.height` while a node answers; afterwards only',
    'the new program can follow it.',
  ],
  ROLLOUT_IMMUTABLE: [
    'The change cannot be made without losing data or availability: a volume would have to shrink or be replaced, or',
    'all replicas of a chain would be down at once. The message names the fields. Nothing was changed. The hint says',
    'what to do.',
  ],
  ROLLOUT_KIND_HIDDEN: [
    "The release would change an object whose kind you may not list, such as the watcher's Role. Nothing was changed.",
    'Use an account with more [permissions](reference/kubernetes.md#permissions).',
  ],
  ROLLOUT_LAST_VOTE_UNSTATED: [
    'New nodes of CometBFT may sign, and the stack file does not say where they keep their',
    '[last vote](concepts/keys.md#the-last-vote). Nothing was changed. Set `lastVote` to that file, or to `false` to go',
    'without the guard. Nodes without a key take `signs: false`.',
  ],
  ROLLOUT_LATER_FORMAT: [
    'A later version of Windlass has changed this stack, and this one cannot read its records. Nothing was changed.',
    'Upgrade Windlass wherever commands for the stack run. `stop`, `down` and `logs` still work.',
  ],
  ROLLOUT_LOCKED: [
    'Another command is changing this release; the message says who runs it, where and since when. Nothing was done',
    '(exit code 4). Wait for it to finish. If that command has died, its lock is taken over automatically. If the',
    'watcher holds the lock for a backup or a repair, the command has [waited](concepts/changes.md) until its time',
    'limit. `deploy --component` waits for every holder, and ends with this error if one has changed its component.',
  ],
  ROLLOUT_MIGRATING: [
    'An unfinished release has left a replica running that may be [migrating its data](concepts/migrations.md), and',
    'this command would stop it. Wait until it answers. If it hangs, `windlass stop` it first, or run',
    '`windlass rollback --abandon-migration`.',
  ],
  ROLLOUT_NAME_TAKEN: [
    'The cluster already has an object with the name of an object of the release, and it does not belong to this',
    'release; the message names its owner. Nothing was changed. Remove the existing object, or rename yours. If the',
    'existing object belongs to no release and can be changed to match the stack file, `--force-conflicts` adopts it:',
    'fields that the stack file does not set are kept. If that release fails, the object is restored to its former',
    'state; once a release has succeeded, the object is removed with the release. Objects from your own files are',
    '[adopted without the option](reference/adoption.md#what-is-refused) if they run as the files say; those that Argo',
    'CD or Flux reconcile never are.',
  ],
  ROLLOUT_NOT_STOPPABLE: [
    '`stop` or `start` names a job without a schedule, a backup, or a component without replicas. Nothing was changed.',
    'To switch a job off, set `enabled: false` and deploy. `stop` also takes only one component with chain nodes at a',
    'time, because several may share a quorum. After `down`, it takes only signers.',
  ],
  ROLLOUT_MIGRATED_DATA: [
    'A later release has migrated the data, and the version before it then failed its test requests. Nothing was changed.',
    'Deploy a correction, or roll back with `--restore`. If you have reverted the migration yourself, add `--accept-migrated-data`.',
  ],
  ROLLOUT_NO_DESTINATION: [
    'There is no earlier successful release to roll back to, or the requested one never ran successfully, or the same',
    '`rollback --restore` has just completed. Nothing was done. Choose a deployed release from `windlass history`.',
  ],
  ROLLOUT_NO_OPEN_CHECK: [
    '`verify --checked` names a component that has no [open check](reference/verdicts.md#open-checks) which you can',
    'close by hand. Nothing was closed. Run `windlass verify` to see the open checks and their next steps.',
  ],
  ROLLOUT_NO_RELEASE: ['There is no running release to verify. Start one with `windlass up`.'],
  ROLLOUT_NO_VOLUMES: [
    'The target keeps no backups of volumes, so nothing can be backed up or restored there. Name an environment on a',
    'cluster with `--file` and `--env`.',
  ],
  ROLLOUT_OBJECT_INVALID: [
    'In a dry run, the API server has rejected an object from your manifests or your chart; the message has its',
    'reason. Nothing was changed. Correct the object in its file.',
  ],
  ROLLOUT_OPEN_CANARY: [
    'A command that changes single components has found the canary of another one, which an unfinished release has left.',
    'Nothing was done. Roll that component back with `rollback --component`, or deploy it again.',
  ],
  ROLLOUT_ORDER: [
    'Components depend on each other in a cycle, or one depends on a component of a later phase. Nothing was done.',
    'Correct `needs` and `phase` of the components that the message names.',
  ],
  ROLLOUT_PODS_HELD: [
    'The update strategy `OnDelete`, a `partition` or `paused` would keep a change from the pods, so that no gate',
    'could verify it. Nothing was changed. Remove the setting, or name a StatefulSet of nodes under',
    '[`chains`](setup/adopt.md#chains). To replace the pods yourself, deploy with `--wait=false`, then run',
    '`windlass verify`.',
  ],
  ROLLOUT_PROGRAM_MISSING: [
    'The release would start [programs that this machine lacks](reference/programs.md#builds); the message',
    'lists them all. Nothing was changed. Install them, or correct `run` or `prepare`. If another component installs',
    'them, deploy that one first with `--component`.',
  ],
  ROLLOUT_QUORUM: [
    'Replacing or stopping these chain nodes would leave fewer nodes, or less voting power, than the quorum needs.',
    'Nothing was done. Scale the chain up first, bring the missing nodes back, or pass `--accept-quorum-loss`. See',
    '[Quorum](concepts/quorum.md).',
  ],
  ROLLOUT_OUTDATED_WORKLOAD: [
    'A workload runs an image or a script of an outdated Windlass, with which a resync or a failover could lose data.',
    'Nothing was changed. Run `windlass deploy --update-images`, or restart a node on one machine.',
  ],
  ROLLOUT_RECORD_INVALID: [
    'A record of the release history is damaged. The running workloads are not',
    'affected. Deploy the stack file again: Windlass then reads the running state from the',
    'target, and keeps it if the deploy fails. You can remove the record afterwards.',
  ],
  ROLLOUT_REFERENCE_DIFFERS: [
    'The nodes and their [reference](chains/ethereum.md#a-reference-node) have different blocks, and either may be',
    'right. Nothing was changed. Correct `reference`, or pass `--accept-reference-mismatch` if the release repairs the',
    'nodes.',
  ],
  ROLLOUT_RELEASE_PRUNED: [
    'The release is still in the history, but its directory has been [pruned](reference/programs.md#pruning), or its',
    'image was deleted and cannot be pulled. Nothing was changed. Roll back to a later release, or check out the',
    'commit of that one and deploy it.',
  ],
  ROLLOUT_RELEASE_UNKNOWN: [
    'The history has no release with this number: it never existed, or was pruned. The hint lists the releases that',
    'are kept.',
  ],
  ROLLOUT_RESTORE_OPEN: [
    'A restore was interrupted, so the component may lack its volumes and would start with empty ones. Nothing was',
    'changed. Finish it with `windlass restore COMPONENT`, or go back with `--undo`. If it is a part of an',
    '[unfinished](concepts/changes.md#an-unfinished-change) `rollback --restore`, run that again.',
  ],
  ROLLOUT_RESTORE_PARTIAL: [
    'One replica of a replicated cache cannot be restored alone, because it would copy the newer data of the others.',
    'Nothing was changed. Restore the whole cache. If the backup has fewer replicas, scale the cache down to them first.',
  ],
  ROLLOUT_SOURCE_LACKS: [
    'The node has [directories that the source lacks](operate/resync.md#directories-that-the-source-lacks). The',
    'download waits for your choice.',
  ],
  ROLLOUT_TIMEOUT_TOO_SHORT: [
    'A [switch of validator client](reference/keys.md#switching-the-validator-client) must wait longer than',
    '`--timeout` allows. Nothing was changed. Raise or omit the time limit.',
  ],
  ROLLOUT_UNFINISHED: [
    'A replica runs another revision than the last release describes, because that release was interrupted or not',
    'rolled back. It could start in either revision, so nothing was restarted. Deploy again or roll back first.',
  ],
  ROLLOUT_DIFFICULTY_TOO_HIGH: [
    'At the present hash rate, a scheduled minimum difficulty would make blocks take more than ten times their target.',
    'Nothing was done. Schedule a lower one, or add hash rate first; `--accept-consensus-risk` deploys it anyway.',
  ],
  ROLLOUT_UPGRADE_TOO_SOON: [
    'A rule change is scheduled at a height that the chain may reach before every node has the new rule; the remaining',
    'nodes would fork. Nothing was done. The hint names the earliest safe height; `--accept-consensus-risk` deploys',
    'the change anyway.',
  ],
  ROLLOUT_VOTE_MISSING: [
    'A signer has its new data, but its previous data had no last vote, or one that was reset. It stays stopped until',
    'you [put the vote back](concepts/keys.md#the-last-vote) and run `windlass start`.',
  ],
  ROLLOUT_WATCHER_OUTDATED: [
    'The watcher runs an earlier version of Windlass, and would be blind after this deploy. Windlass could not',
    '[replace it](upgrading.md), so it made no release. A rollback, a stop and a restore still work.',
  ],
}
