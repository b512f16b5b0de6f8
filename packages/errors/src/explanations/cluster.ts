/** Explains the errors of a Kubernetes cluster. */
export const clusterErrors = {
  CLUSTER_ADMISSION_REFUSED: [
    "A policy of the cluster (Pod Security, a webhook, a limit range) rejected an object; the message is the policy's",
    'own. The object is unchanged. Change what the message names, or ask the owner of the policy.',
  ],
  CLUSTER_BACKUP_POD_FAILED: [
    'The pod that reads or restores a backup failed, for the reason in the message: a damaged copy, a wrong password,',
    'an image that cannot be pulled. No running replica was changed. Run the command again to continue, or with',
    '`--undo`.',
  ],
  CLUSTER_CALL_FAILED: [
    'A pod accepted a connection through the port-forward, but closed it before answering the request. Its process may',
    'have exited: check its logs, including those of the previous run.',
  ],
  CLUSTER_CANNOT_HOLD: [
    'The replicas of a Deployment or DaemonSet were to be updated one at a time, which their controllers cannot do.',
    'Nothing was changed. Only a StatefulSet can be updated this way.',
  ],
  CLUSTER_CANNOT_STOP: [
    'Kubernetes cannot keep these pods [stopped](reference/commands.md#stop), or would delete their volumes. The',
    'message says why.',
  ],
  CLUSTER_CLOSED: [
    'The command closed its connection to the cluster while an operation was still waiting. Changes that were already',
    'applied continue in the cluster. Run the command again to wait for them.',
  ],
  CLUSTER_COMMAND_FAILED: [
    'A command that Windlass ran in a container, such as `lag` of a replicated database, has failed. The message has',
    'what it printed.',
  ],
  CLUSTER_CONFLICT: [
    'Another client changed the object in the meantime, or another field manager owns fields that this command has to',
    'change; the message names them. This command did not change the object. Inspect it, decide who owns the field,',
    'and run the command again.',
  ],
  CLUSTER_CONTEXT_UNKNOWN: [
    'No kubeconfig has the context that the environment names. No request was sent. Correct the name, or set',
    "`KUBECONFIG` to another kubeconfig. In a pod, the context `in-cluster` is the pod's ServiceAccount.",
  ],
  CLUSTER_CREDENTIALS: [
    'The certificate, token or login plugin that the kubeconfig names provides no credentials. A plugin writes its',
    'reason to stderr, before this message. No request was sent. Log in to the cluster again.',
  ],
  CLUSTER_DATA_FAILED: [
    'The data of a sibling or an archive could not be fetched, checked or placed; the message says why. See',
    '[Rebuild a node](operate/resync.md). Or another pod mounts a volume that a restore would exchange; stop that pod',
    'first.',
  ],
  CLUSTER_DRILL_FOREIGN: [
    'A drill restores into the namespace of the release with `-drill` appended, and deletes it afterwards. That',
    'namespace exists and no drill created it. Delete or rename it.',
  ],
  CLUSTER_FIELD_CONFLICT: [
    'Another field manager (a person with kubectl, a controller) set fields that this command has to change, to other',
    'values. The message names the fields and their manager. The object is unchanged. The conflict arose after the',
    'plan was made, so the plan did not show it: run the command again.',
  ],
  CLUSTER_FORBIDDEN: [
    'The user of the context lacks a permission, which the message names. The object is unchanged. Ask for the',
    'permission, or use a context that has it.',
  ],
  CLUSTER_FORWARD_FAILED: [
    "The API server cannot reach a port of a pod: the pod's node is down, or its kubelet refuses the connection.",
    'Nothing was changed. Check the node; requests are repeated when it is back.',
  ],
  CLUSTER_FORWARD_UNANSWERED: [
    '`windlass port-forward` forwarded a local port to a replica, but got no response through it: the connection was',
    'closed, or the health endpoint did not answer with a status below 400. Check the logs of the replica, and whether',
    'you chose the right port.',
  ],
  CLUSTER_IMAGE_NOT_PULLED: [
    'A machine cannot pull the image of an upgrade, so the upgrade was not prepared. Correct `upgrade.image` or the',
    'pull secret.',
  ],
  CLUSTER_IMMUTABLE: [
    'The command had to change fields that are immutable for this kind; the message names them with both values. The',
    'object is unchanged. The difference arose after the plan was made, so the plan did not show it. Run the command',
    'again: it then makes the change in the steps that `plan` shows.',
  ],
  CLUSTER_INVALID: [
    'The API server rejected an object because of invalid fields, which the message names. The object is unchanged.',
    'Correct the stack file; `windlass render` shows the object.',
  ],
  CLUSTER_KIND_UNKNOWN: [
    'The cluster does not serve this kind: its CustomResourceDefinition, which an operator provides, is not installed',
    'or has another version. No object of this kind was applied. Install the definition, or remove the components that',
    'need it.',
  ],
  CLUSTER_KUBECONFIG_INVALID: [
    'A kubeconfig cannot be read, or lacks the cluster that its own context refers to. No request was sent. Write it',
    'again with the command of your cluster. A context whose user is missing or empty is used without credentials, as',
    'by `kubectl`.',
  ],
  CLUSTER_LEASE_FOREIGN: [
    'The Lease `windlass-<stack>`, which is the lock of the release, was not written by Windlass. Nothing was changed.',
    'Find out what uses it; if nothing does, delete it.',
  ],
  CLUSTER_LEASE_LOST: [
    'Another command took over the lock of the release because this one did not renew it before it expired, or the',
    'Lease was deleted. This command stops immediately and changes nothing more. Check what the other command did.',
  ],
  CLUSTER_NAMESPACE_TERMINATING: [
    'The namespace is being deleted and accepts no new objects. A command that is changing its release stops, because',
    'the lock is deleted too. Wait until the namespace is gone, or check its status for what blocks the deletion, then',
    'run the command again.',
  ],
  CLUSTER_NOT_FOUND: [
    'The cluster does not have this kind, namespace or object; the message says which. Install the definition of the',
    'kind, or create the namespace, and run the command again.',
  ],
  CLUSTER_NOT_LISTENING: [
    'The pod is not running yet, or no process in it listens on the port on its loopback interface: a port-forward',
    "cannot reach a process that listens only on the pod's IP address. Check the logs of the pod.",
  ],
  CLUSTER_NO_BACKUP: [
    'A component has no backups, or none that is usable and old enough for `--at`. Nothing was changed.',
    '`windlass backup list` shows what exists; `--from` chooses between snapshots and copies, and `--machine` between',
    '[servers](operate/restore.md#copies-of-another-server).',
  ],
  CLUSTER_NO_REPLICAS: [
    'The command tried to replace one replica of an object that has no replicas of its own. Nothing was changed. Apply',
    'the object as a whole.',
  ],
  CLUSTER_NO_RESTORE: [
    'There is nothing to undo: the component was not restored, or had no data before. A restore can be undone until',
    'the volumes that it replaced are deleted.',
  ],
  CLUSTER_POD_OVERDUE: [
    'An emergency rollback is waiting for a pod that should have terminated by now. Its node may be lost. Without',
    'permission to list nodes, Windlass cannot tell, and does not force-delete the pod, which may still write to its',
    'volume. Make sure that the node is off, force-delete the pod as the hint says, and run the command again. With',
    'permission to list nodes, Windlass detects lost nodes itself.',
  ],
  CLUSTER_PORT_TAKEN: [
    '`windlass port-forward` could not listen on the requested local port or, if you named none, on the port number',
    'that the replica uses. Put another local port before that of the replica, as in `8080:rpc`; `0:rpc` takes any',
    'free port.',
  ],
  CLUSTER_PORT_UNKNOWN: [
    'No container of the pod has a port of that name. The component in the stack file defines the port names; the hint',
    'lists them.',
  ],
  CLUSTER_PROBE_FAILED: [
    'The temporary pod that tests the connections of a component could not test any. The message says why: its image',
    'cannot be pulled or has no `node` program, or no cluster node has room for the pod. The pod was deleted.',
  ],
  CLUSTER_PROXY_INVALID: [
    '`HTTPS_PROXY` or `HTTP_PROXY` is not a valid proxy address. No request was sent. Write it as `http://host:port`,',
    'or list the host of the API server in `NO_PROXY`.',
  ],
  CLUSTER_QUOTA_EXCEEDED: [
    'An object needs more than the quota of its namespace has left; the message names the resource. The object is',
    'unchanged. Request less, remove what is not needed, or have the quota raised.',
  ],
  CLUSTER_RECORD_DAMAGED: [
    'A Secret that stores part of the release history was changed or deleted: its content is not what Windlass wrote.',
    'The running workloads are not affected. Restore the Secret, or delete the head Secret of the record and lose that',
    'record.',
  ],
  CLUSTER_REPLICA_NOT_STARTED: [
    'A replaced replica cannot start, and waiting will not help: its image or configuration is missing, or no node can',
    'run it, as the message says. The other replicas are unchanged. Remove the obstacle, or roll back to the previous',
    'release.',
  ],
  CLUSTER_REPLICA_UNKNOWN: [
    'The component has no replica with that number: it never existed, or has been removed in the meantime.',
    '`windlass status` lists the existing replicas.',
  ],
  CLUSTER_RESOURCE_INVALID: [
    'A release contains a resource that is not a Kubernetes object: it was rendered for another target. Nothing was',
    'changed. Use the environment that the release was rendered for.',
  ],
  CLUSTER_RUN_FAILED: [
    '`restart` ran a [scheduled job](reference/verdicts.md#scheduled-jobs), and the run failed or could not start. The',
    'schedule is unchanged. Read `windlass logs JOB`, correct the cause, and run it again.',
  ],
  CLUSTER_SECRET_GONE: [
    'A release in the history refers to a Secret that was deleted. The history never stores secret values, so Windlass',
    'cannot restore them from it. Deploy the stack file again, which reads the values from their sources.',
  ],
  CLUSTER_SECRET_UNRESOLVED: [
    'Secret values are missing from the sources that the stack file names, or are still placeholders; the message',
    'lists secret, key and source. Nothing was changed. Add the values there and run the command again.',
  ],
  CLUSTER_UNAUTHENTICATED: [
    'The API server does not accept the credentials of the context: the token or certificate has expired, or belongs',
    'to another cluster. Log in to the cluster again.',
  ],
  CLUSTER_UNAVAILABLE: [
    'The API server answers, but could not handle the request before the time limit for retries: it is overloaded, or',
    'its database is down. Check both, then run the command again: it continues where it stopped.',
  ],
  CLUSTER_UNREACHABLE: [
    'The address of the API server did not answer before the time limit for retries. Check that the cluster is running',
    'and that this machine can reach the address, then run the command again: it continues where it stopped.',
  ],
  CLUSTER_UNTRUSTED: [
    'The certificate of the API server is not signed by the certificate authority in the kubeconfig, was issued for',
    'another host, or has expired. No request was sent. Correct `server`, `certificate-authority-data` or',
    '`tls-server-name`. If the authority is replaced while a command runs, the command reads the kubeconfig again for',
    'up to a minute; a later one continues where it stopped.',
  ],
  CLUSTER_WATCH_EXPIRED: [
    'The API server no longer has the changes since the last request of a watch. The watch restarts by itself, and you',
    'should never see this error. If you do, it is a defect.',
  ],
  CLUSTER_WEBHOOK_AWAY: [
    'An admission webhook that the cluster calls for such objects does not answer. Check its pods, or remove its',
    'configuration if nothing needs it any more, then run the command again: it continues where it stopped. A plan',
    'only shows a warning.',
    '',
    'Or the conversion webhook of a custom kind does not answer. That only stops changes to objects of this kind,',
    'provided that you may read its CustomResourceDefinition and `status.storedVersions` there names one version.',
    'Otherwise repair the webhook first.',
  ],
}
