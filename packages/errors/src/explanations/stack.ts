/** Explains the errors of loading a stack file. */
export const stackErrors = {
  STACK_AUTOSCALED: [
    '`windlass scale` was given a minimum number of replicas for an autoscaled component that is below one or above',
    "the autoscaler's maximum (exit code 64). Nothing was done. Choose a number within these limits, or change them in",
    'the stack file.',
  ],
  STACK_COMPONENT_UNKNOWN: [
    'The command, such as `windlass set`, named a component that the release does not have (exit code 64). Nothing was',
    'done. The hint lists the components.',
  ],
  STACK_COMPOSE_UNSUPPORTED: [
    'A compose file has settings that Windlass cannot keep; the message names each. Nothing was changed.',
  ],
  STACK_CONSENSUS_UNSCHEDULED: [
    '`windlass set config` was asked to change a rule that all nodes share (exit code 64). Rolled out node by node,',
    'the change would split the chain, so nothing was done. Schedule an upgrade at a future height:',
    '`consensus.upgrades={height: …, KEY: …}`.',
  ],
  STACK_IMAGE_UNUSED: [
    '`--image` was given a reference whose repository no component of the environment uses (exit code 64). Nothing was',
    'done. Correct the reference; to use an image from another repository, run `windlass set image` or edit the stack',
    'file.',
  ],
  STACK_INVALID: [
    'The stack file is invalid (exit code 64). Nothing was done. The message lists every problem with file, line,',
    'allowed values and the nearest valid name.',
  ],
  STACK_QUORUM: [
    '`windlass scale` was asked to remove more nodes of a chain at once than its quorum allows (exit code 64). Nothing',
    'was done. The hint names the next step.',
  ],
  STACK_RECORD_INVALID: [
    'This version cannot read the stack file that is stored with a release. The running workloads are not affected.',
    'Deploy the file again: that stores a stack file that this version can read.',
  ],
  STACK_UNREADABLE: [
    'The stack file cannot be read (exit code 64). Name an existing file, or create one with `windlass init`.',
  ],
  STACK_WRITE_UNSUPPORTED: [
    '`set` with `--write` cannot write the change to the file: the file is not valid YAML, or does not have this',
    'component. Nothing was changed. Omit `--write` and edit the file by hand.',
  ],
}
