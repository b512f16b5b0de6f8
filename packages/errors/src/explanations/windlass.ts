/** Explains the errors of the commands. */
export const windlassErrors = {
  WINDLASS_BACKUP_FAILED: [
    'The release may migrate data, and the [backup before it](concepts/migrations.md#before-a-migration) failed.',
    'Nothing was changed. Correct the cause that the message names, or pass `--no-backup`.',
  ],
  WINDLASS_CHART_UNUSABLE: [
    'A Helm chart renders no objects, or renders an object in a namespace other than that of the release. Nothing was',
    'changed. Adjust the values of the chart, or install the chart with Helm if it must own other namespaces.',
    '',
    'Or a value has changed so much that its random part, such as a password, cannot be kept. Write the new value into',
    'the Secret or ConfigMap in the cluster, and deploy again.',
  ],
  WINDLASS_CLASS_MISSING: [
    'A release changes the class of an Ingress or a Gateway to one that the cluster does not have, so no controller',
    'would serve it. Nothing was changed. Install the controller with its class first, or keep the present class.',
  ],
  WINDLASS_CLUSTER_SILENT: [
    'A cluster of the environment does not answer, and the command cannot go on without it. Nothing was changed. A',
    'cluster that does not answer may still serve and write: pass `--lost` to `failover` only when you know that it is',
    'off.',
  ],
  WINDLASS_CONSENSUS_CHANGE: [
    'The deploy would change a shared rule at or below the current head of the chain, where nodes with the old and the',
    'new rule would fork. Nothing was done. Schedule the change in `consensus.upgrades` at a height above the head.',
    'For a genesis or a `network`, see [Changing the genesis](operate/upgrade.md#changing-the-genesis). Another',
    'network of Ethereum needs empty data. So do `chainId`, `alloc`, `developmentAccounts` and',
    '`genesisTimestampSeconds`, which no upgrade can change: `windlass down --volumes` deletes all data of the stack,',
    'and the next deploy starts a new chain.',
  ],
  WINDLASS_COPIES_CLOSED: [
    'The release changes the password or the credentials of copies, and these do not open them. Nothing was changed.',
    'See [how to change the password](operate/backups.md#changing-the-password); `--no-backup` skips this safety rule.',
  ],
  WINDLASS_DECLINED: [
    'You did not agree to a change, such as taking over the containers of compose. Nothing was changed.',
  ],
  WINDLASS_DETECTOR_SILENT: [
    'The detector did not answer a request of `windlass models`, `windlass labels` or the web page, or not as a',
    'detector does. Nothing changed. `windlass health` shows its state.',
  ],
  WINDLASS_DIRECTORY_TAKEN: [
    '`windlass render` was asked to write files into a directory that holds others, which are neither a git repository',
    'nor an earlier rendering, or a file that Windlass did not write is in the way. Nothing was changed. Choose',
    'another directory, or move the named file.',
  ],
  WINDLASS_DRILL_OTHER_CHAIN: [
    'The last block of a restored node has another hash than the live chain has at that height. The backup is of',
    'another chain, or the live nodes have left it. Restore nothing from it before `windlass diagnose` has explained',
    'the difference.',
  ],
  WINDLASS_FAILOVER_OPEN: [
    'A failover was interrupted before it had moved the data, so no release can be made. Run `windlass failover`',
    'again, with the same `--to` to finish it, or with the former cluster to go back.',
  ],
  WINDLASS_FEE_RECIPIENT: [
    'A new fee recipient on a public network is the zero address or a precompiled contract, or has a wrong checksum.',
    'Nothing was changed. Copy the address from your wallet.',
  ],
  WINDLASS_FILE_EXISTS: [
    '`windlass init` found an existing file with this name and left it unchanged. Name another file, or overwrite it',
    'with `--force`. Only an unedited example is replaced without that flag.',
  ],
  WINDLASS_GATEWAY_MISSING: [
    'A release moves an HTTPRoute to a Gateway that the cluster does not have, so no controller would serve it.',
    'Nothing was changed. Correct the name or the namespace in `parentRefs`, or create the Gateway first.',
  ],
  WINDLASS_HAND_BACK_REFUSED: [
    '`down --leave` cannot [return the project to compose](setup/compose.md#return-to-compose): a release is',
    'unfinished, a signer is stopped, or compose would run other files, images or volumes than the release. Nothing',
    'was changed. Follow the hint, and leave again.',
  ],
  WINDLASS_HEAD_UNKNOWN: [
    'A deploy or a rollback would change a shared rule of a chain, but none of its nodes answers, so Windlass cannot',
    'tell whether the chain has passed the height of the change. Nothing was done. Start the chain with its previous',
    'rules, then deploy the change. If you know that the chain has not reached that height, use',
    '`--accept-consensus-risk`.',
  ],
  WINDLASS_HISTORY_STAYS: [
    'A key would sign under another name, with another client or on another volume, without what it has signed before.',
    'It was not started. [Move the key](operate/move-a-key.md) with its history.',
  ],
  WINDLASS_HOME_UNWRITABLE: [
    'The state directory of the local release cannot be used: the file system is read-only or full, the user lacks',
    'permission, or another user, who is named, has started the release. Run the command as that user, or name another',
    'directory with `--home` or `WINDLASS_HOME`.',
  ],
  WINDLASS_INTERRUPTED: [
    'The command was interrupted (exit code 130). A deploy keeps its progress in its journal. Run the command again to',
    'continue; `windlass health` shows the current state. A scan stores nothing, and starts from the beginning.',
  ],
  WINDLASS_KEYSTORE_PASSWORD: [
    'The `password` of a validator does not open one of its keystores, or that file is damaged. Nothing was changed.',
    'Correct the password. Keystores with another password need a validator of their own.',
  ],
  WINDLASS_KEY_INVALID: [
    'A file in which `windlass keys` keeps a node key exists, but contains no valid key. No key was created and the',
    'file was left unchanged. Restore it from a backup, or move it away to have a new key created: its peers then see',
    'the node as a different one.',
  ],
  WINDLASS_KEY_SIGNS: [
    'A key could sign in two places: in another workload or stack, on a machine that does not answer, or after a',
    'rollback has brought it back. It was not started. See',
    '[what happens to a change](reference/keys.md#what-happens-to-a-change).',
  ],
  WINDLASS_KEY_UNCHECKED: [
    'A key was not started, because no witness could say whether it signs elsewhere. The message gives the reason for',
    'each. A witness that adds no block cannot say that. After a power cut, the key starts by itself once one can. See',
    '[Before a key starts](reference/keys.md#before-a-key-starts).',
  ],
  WINDLASS_KINDS_MISSING: [
    'A release has objects of kinds that the cluster does not support; the message lists them with the components that',
    'need them. Nothing was changed. Install the software that the hint names, or remove these components.',
    '`windlass preflight` checks everything that a release needs.',
  ],
  WINDLASS_LEAVE_REFUSED: [
    'The last release was interrupted or not rolled back. Its pods may be held at two versions, by an update strategy',
    'that kubectl and Helm would not take back. Roll back or deploy again, then run `down --leave`.',
  ],
  WINDLASS_LOGIN_MISSING: [
    'The variable or file that `facts.auth` names is missing, empty or has several lines, so the nodes of a',
    '[custom chain](chains/other-chains.md#presets) cannot be asked. Provide it wherever the command runs.',
  ],
  WINDLASS_MIXED_ARCHITECTURES: [
    'A component whose [image](setup/images.md) Windlass builds may run on machines of several architectures. Nothing',
    'was changed. Choose one with `pod.nodeSelector`.',
  ],
  WINDLASS_NEW_PROGRAM: [
    'The program of an [upgrade at a halt height](operate/upgrade.md#upgrades-at-a-halt-height) is missing or not',
    'executable. Nothing was changed. Install it or correct `upgrade.run`, and deploy again before the chain halts.',
  ],
  WINDLASS_NODE_SIGNS: [
    'A validator would start with an older last vote after a restore, or with none because its data has vanished, and',
    'could sign twice. It was not started. See [Put a last vote back](operate/move-a-key.md#put-a-last-vote-back).',
  ],
  WINDLASS_NOT_FOLLOWING: [
    'A database under `failover.replicated` has no recent data in a standby. Repair its replication and run the',
    'command again. If a failover has already stopped the clients, `windlass failover --to` the former cluster starts',
    'them again.',
  ],
  WINDLASS_NOT_PACKAGED: [
    'The images of Windlass are built from its package, and the command runs from the TypeScript sources. Use the one',
    'that `npm run build` makes.',
  ],
  WINDLASS_NOT_STOPPED: [
    'A failover could not stop a program in the former cluster, often because its machine does not answer. Nothing was',
    'started elsewhere. Run the command again, with `--lost` if the machines are certainly off.',
  ],
  WINDLASS_NOT_TRAINED: [
    'The detector did not train the model that `windlass models train` asked for; the message says why. The models in',
    'use stay active. Ask again when the detector has seen more transactions or labels.',
  ],
  WINDLASS_NO_RELEASE: [
    'Without a file, the command uses the last release, but there is none here. Name a stack file, as in',
    '`windlass up stacks/local.yaml`.',
  ],
  WINDLASS_NO_WATCHER: [
    'Events and messages come from a [watcher](operate/watcher.md), and the release has none. Add a component with',
    '`kind: watcher`, and deploy.',
  ],
  WINDLASS_OLD_PROGRAM: [
    'The stack file names the program that an [upgrade at a halt height](operate/upgrade.md#upgrades-at-a-halt-height)',
    'has replaced, which cannot follow the chain any more. Nothing was changed. Keep `upgrade`, or move its program to',
    'the component.',
  ],
  WINDLASS_ONLY_STARTED: [
    'After a power cut, `up` neither repeats an unfinished migration, nor deploys files that were rolled back. It has started',
    'what ran before. Check the data or fix the files, and run `windlass deploy`.',
  ],
  WINDLASS_OTHER_ACTIVE: [
    'The release was made before a failover, and would start or stop programs in the wrong cluster. Nothing was',
    'changed. To return to its version, deploy the stack file of that time. A cluster that has returned becomes a',
    'standby by `windlass failover --to` the active one.',
    '',
    'Or the stack file does not list the active cluster. Nothing was changed. List it again under `clusters`, and rename',
    'or remove a cluster only while it is a standby.',
  ],
  WINDLASS_OTHER_STACK: [
    'Another stack is running here, or has its data here. Nothing was done. Stop it with `windlass down`, or use',
    'another directory for this one with `--home`.',
    '',
    'Or the state directory belongs to another stack or environment than the one that you named. Nothing was changed.',
    'Pass the right `--home`, or name no stack file and no environment.',
  ],
  WINDLASS_OUTPUT_UNUSABLE: [
    'A job has completed, but an [output](setup/programs.md#outputs-of-jobs) of it is gone or does not fit the setting',
    'that uses it. Those components are unchanged.',
  ],
  WINDLASS_PAGE_BUSY: [
    'An action that was started from the web page is still running, and another one was requested. Nothing was',
    'started. Wait until the first one has ended.',
  ],
  WINDLASS_PAGE_READ_ONLY: [
    'The web page was asked to change something, but only reads. Nothing was changed. Start `windlass dashboard` or',
    '`windlass up` with `--allow-changes`.',
  ],
  WINDLASS_PASSWORD_IN_ADDRESS: [
    'The destination of copies contains a password, which everyone who may read pods would see. Remove it from `to`,',
    'and set `restic-rest-username` and `restic-rest-password` under `secrets`. A release that already runs with it',
    'can still be deployed and restored.',
  ],
  WINDLASS_PERMISSIONS_MISSING: [
    'The user of the kubeconfig context lacks permissions for the changes that a release plans; the message lists',
    'them. Nothing was changed. Request these permissions; `windlass preflight` lists everything that a release needs.',
  ],
  WINDLASS_PLAN_CHANGED: [
    'The release has changed since the web page showed the plan that was to be run, so that something else would have',
    'been done. Nothing was changed. Open the plan again.',
  ],
  WINDLASS_PROGRAM_UNKNOWN: [
    'An image starts with `builtin:`, but names no program that ships with Windlass. Nothing was started. The hint',
    'lists the available programs.',
  ],
  WINDLASS_QUORUM: [
    'Stopping this node to resync or prune it would leave none that serves. Nothing was changed. Wait for the other',
    'nodes, or pass `--accept-quorum-loss`.',
  ],
  WINDLASS_REFERENCE_SILENT: [
    'The [reference node](chains/ethereum.md#a-reference-node) of a chain cannot be called from this machine, so gates',
    'and `health` go on without it. Check its URL, or the variable or file that holds it.',
  ],
  WINDLASS_REGISTRY_UNUSABLE: [
    'The deploy needs an image that the last release does not have, and the [registry](setup/images.md#the-registry)',
    'does not answer or needs a login. Nothing was built or changed.',
  ],
  WINDLASS_RENAME_REFUSED: [
    'A [renamed component](setup/programs.md#renaming-and-moving) would lose its data because `formerName` is not its',
    'first name, or a chain would be renamed and changed in one release. Nothing was changed; the hint says what to',
    'write.',
  ],
  WINDLASS_RULES_IMPOSED: [
    'The first release would impose a security level, network policies, a quota or limits on pods that already run in',
    'its namespace. Nothing was changed. Set each of the [`rules`](reference/adoption.md#rules-of-the-namespace) of',
    'the environment, to keep it or to turn it off.',
  ],
  WINDLASS_SCAN_INCOMPLETE: [
    '[`windlass/detect`](reference/libraries.md#windlassdetect) could not analyse everything, and its caller has no',
    '`onNote` that would learn of it.',
  ],
  WINDLASS_SECRET_CUT: [
    'An unquoted value in an env file ends at its first `#`, so a secret would get only a part of it. Nothing was changed.',
    'Put the value in single quotes. If data or backups already use the part before the `#`, quote only that.',
  ],
  WINDLASS_SECRET_ENCODING: [
    'A value in an env file is not valid UTF-8, so a secret would lose some of its characters. Nothing was changed.',
    'Save the file as UTF-8.',
  ],
  WINDLASS_SIGNER_RUNS: [
    '`exec --new` would give a second container the key of a service that may sign. Stop the service with',
    '`windlass stop` first.',
  ],
  WINDLASS_TASK_FAILED: [
    'The client of a node failed to prune or delete its data, and the node starts again as it is. The message has the',
    'last lines of `task.log` in its data directory. Correct the arguments, and run the command again.',
  ],
  WINDLASS_UPGRADE_PREPARED: [
    'The command would drop a [prepared upgrade](reference/chains.md#changes-while-an-upgrade-is-prepared), or make it',
    'impossible. Keep `upgrade` in the stack file, or pass `--cancel-upgrade`.',
  ],
  WINDLASS_UPGRADE_UNPREPARED: [
    'The watcher could not perform this [upgrade](chains/cosmos.md#prepare-the-upgrade), so it was not stored. The',
    'message names the obstacle.',
  ],
  WINDLASS_USAGE: [
    'The command cannot work as it was called: an argument is wrong, or does not fit what is there (exit code 64).',
    'Nothing was done. The message says what is wrong.',
  ],
  WINDLASS_VOLUME_EXTERNAL: [
    '`down --volumes` would delete a volume that the compose files have called external since the last deploy. Deploy',
    'them first.',
  ],
  WINDLASS_WATCHER_SILENT: [
    'The watcher of the release does not answer, so it probably sends no messages either. `windlass status` and its',
    'log say why.',
  ],
}
