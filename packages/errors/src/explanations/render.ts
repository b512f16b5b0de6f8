/** Explains the errors of rendering a stack. */
export const renderErrors = {
  RENDER_BACKUP_UNUSABLE: [
    'An entry under `backups` names no StatefulSet of its files, or one whose claims cannot be backed up. See',
    '[Adopted workloads](operate/backups.md#adopted-workloads).',
  ],
  RENDER_CHAIN_UNUSABLE: [
    'An entry of [`chains`](setup/adopt.md#chains) names a StatefulSet or a port that the files do not have, or a',
    'consensus client that does not fit its nodes. Nothing was changed. The message lists the names that exist.',
  ],
  RENDER_LAST_VOTE: [
    'In a cluster, [`lastVote`](concepts/keys.md#the-last-vote) is checked by a script that then starts the node. Set',
    '`pod.command`, or the `command` of an adopted container, to the entry point of the image. The file must be in a',
    'volume that the node writes to.',
  ],
  RENDER_NAME_TOO_LONG: [
    'The name of an object would exceed the limit of its kind, or leave no room for the names that its controller',
    'derives from it. Nothing was changed. Shorten the name of the component or the stack; for an object of',
    '`manifests`, its own name.',
  ],
  RENDER_NO_CLUSTER_FORM: [
    'Kubernetes objects were requested, but the environment runs on this machine, or no environment of the file runs',
    'on Kubernetes. Nothing was written. Use `--env` to name an environment whose target is `kubernetes`.',
  ],
  RENDER_NO_LOCAL_FORM: [
    'A component that needs a cluster cannot run as local processes. Nothing was started. `windlass check` names it;',
    'disable it in the local environment with `enabled: false`.',
  ],
  RENDER_NO_SERVICE: [
    'The stack file refers to a port that the component does not have, or to a component without ports. Nothing was',
    'applied. `windlass check` names the place; name an existing port there.',
  ],
  RENDER_OBJECT_TWICE: [
    'Two components would create an object of the same kind and name, and one would replace the other. Nothing was',
    'rendered. Rename one of the components, or the object if it comes from `manifests`.',
  ],
  RENDER_PATCH_IMPOSSIBLE: [
    '`metadata` or a patch of a component names an object that the component does not have, does not fit the object',
    'that it changes, or sets a field that Windlass manages. Nothing was rendered. `windlass render` without the patch',
    'shows the objects and their fields.',
  ],
  RENDER_SIGNER_UNKNOWN: [
    '`signs` names a compose service or an object that the files do not have, usually after a rename. Nothing was',
    'changed. Correct the name, so that the signer stays protected.',
  ],
  RENDER_WORKFLOW_IMPOSSIBLE: [
    'A pipeline cannot deploy this stack file: none of its environments runs on Kubernetes, or a variable with a',
    'secret has a name that GitHub does not allow for repository secrets. Nothing was written. Add an environment, or',
    'rename the variable.',
  ],
}
