import { component, kubectl, replica, row, run, task, workload } from './cause-row.ts'

/** The causes for which a replica does not start or does not become ready. */
export const replicaCauses = {
  'image-not-found': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The name or the tag of the image is misspelt, or the image was never pushed.',
    run(
      'Set an image that exists in its registry. For manifests, a chart or compose, correct their files instead.',
      'set',
      'image',
      component,
      'IMAGE',
    ),
    run('Or roll back to the previous release.', 'rollback'),
  ),
  'image-denied': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The pull secret is missing, or its password is no longer valid.',
    kubectl('List the pull secrets.', 'get secrets --field-selector type=kubernetes.io/dockerconfigjson'),
    task('Create a valid pull secret; the image is then pulled without a new deploy.'),
  ),
  'registry-away': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The node cannot reach the registry. It retries the pull at least every five minutes.',
    kubectl('Read the response of the registry.', (it) => `describe pod ${it.replica}`),
    task('Once the registry answers, delete the pod to retry at once.'),
  ),
  crash: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'container-restarting', traits: ['follows-dependency'] },
    'The program ends by itself; its last lines say why. Often a setting or a dependency is missing.',
    run('Read the log up to the crash.', 'logs', workload, '--previous'),
    run('See what the last releases changed.', 'history'),
    run('Or roll back to the previous release.', 'rollback'),
  ),
  'migration-interrupted': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The machine went down during a migration job, which may have changed a part of the data.',
    run('Read how far it got, and check the data.', 'logs', workload),
    run('Then run it again from its beginning.', 'deploy'),
  ),
  'run-failed': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, effectRank: 5 },
    'The program ended with an error, or ran out of time. This is reported until a later run succeeds.',
    run('Read the log of the run.', 'logs', workload),
    kubectl('List the runs.', 'get jobs'),
  ),
  'out-of-memory': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'container-memory-high' },
    'The memory limit is too low, or the program leaks memory.',
    run('Measure which limit it needs.', 'capacity', '--for', '60s'),
    task((it) => `Raise \`resources.limits.memory\` of ${it.component} in the stack file, and deploy.`),
  ),
  'probe-fails': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'pod-not-ready',
      effectRank: 1,
      traits: ['follows-dependency'],
    },
    'It runs and reports that it cannot serve yet: it is still starting, or a dependency is missing.',
    run('Read its log.', 'logs', workload),
    task('Fix the dependency that it names; it then becomes ready without a new deploy.'),
  ),
  'not-ready': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, effectRank: 5 },
    'It is still starting, or waits for what the finding names.',
    run('Check again.', 'status'),
  ),
  stopped: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Its supervisor has ended, as at a reboot, so nothing starts it again.',
    run('Start it; the data is kept.', 'up'),
  ),
  'stopped-outside': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, topic: 'separate' },
    'Someone ran `docker stop`, `docker compose stop` or `docker compose down`.',
    run('Start it again, unless it signs and its key runs elsewhere.', 'start', replica),
    run('Or confirm the stop.', 'stop', replica),
  ),
  'replaced-by-compose': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, topic: 'separate' },
    'Someone ran `docker compose up`. Its containers may serve, but Windlass does not supervise them.',
    run('Take them over again.', 'up', '--detach'),
  ),
  'container-paused': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Someone ran `docker pause` or `docker compose pause`.',
    task('Run `docker unpause` for its container, unless it signs and its key runs elsewhere.'),
  ),
  missing: row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null, topic: 'outside-change' },
    'It was deleted.',
    run('Deploy again to recreate it.', 'deploy'),
  ),
  unschedulable: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'It requests more than any node has left, or a placement rule or its volume ties it to nodes that are full.',
    run('Compare its requests with its use and with the free capacity.', 'capacity'),
    kubectl('Inspect the nodes.', 'describe nodes'),
    task('Lower `resources.requests`, or add a node.'),
  ),
  'quota-exceeded': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The pods of the namespace together request more than its quota. An update needs room for one more pod.',
    kubectl('Compare the use with the quota.', 'describe resourcequota'),
    task('Lower `resources.requests`, remove what is not needed, or have the quota raised.'),
  ),
  'limit-range': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'A container requests more or less than the limit range of the namespace allows.',
    kubectl('Read the limits.', 'describe limitrange'),
    task('Change its `resources`, or have the limit range changed; then deploy again.'),
  ),
  'admission-refused': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'A webhook or the Pod Security level of the namespace forbids part of it.',
    kubectl('Read the full message.', 'get events --field-selector reason=FailedCreate'),
    task('Change what the message names, or ask the owner of the policy.'),
  ),
  'webhook-away': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The pods of the webhook do not run, or the API server cannot reach them.',
    kubectl('List the webhooks.', 'get validatingwebhookconfigurations,mutatingwebhookconfigurations'),
    task('Start its pods, or delete its configuration if it is no longer needed; then deploy again.'),
  ),
  refused: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The API server refuses the pods that the controller creates.',
    kubectl('Read the refusals.', 'get events --field-selector reason=FailedCreate'),
    run('Change what they name, and deploy again.', 'deploy'),
  ),
  'secret-missing': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The Secret does not exist, or lacks the key that the stack file names.',
    kubectl('List the Secrets.', 'get secrets'),
    run('Add the value, and deploy again.', 'deploy'),
  ),
  'config-missing': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The ConfigMap does not exist, or lacks the key that the pod reads.',
    kubectl('List the ConfigMaps.', 'get configmaps'),
    run('Add the value, and deploy again.', 'deploy'),
  ),
  'cannot-start': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'A file, setting or program that it needs does not exist, or its image has no command.',
    kubectl('See what is missing.', (it) => `describe pod ${it.replica}`),
    run('Add it, and deploy again.', 'deploy'),
  ),
  'port-taken': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Another program listens on this port.',
    task('Stop that program, or change the port in the stack file.'),
  ),
  'stuck-rollout': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The controller replaces pods in order and waits for each, even for one that cannot recover.',
    run('Deploy again: this deletes a broken pod of an older revision.', 'deploy'),
    kubectl('Or delete the broken pod; its volume is kept.', (it) => `delete pod ${it.replica}`),
  ),
  'node-lost': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The node is down or cut off from the network. Its pods may still run, so their volumes are not moved yet.',
    kubectl('Inspect the nodes.', 'get nodes'),
    task('Bring the node back; its pods then recover without a new deploy.'),
    kubectl(
      'Only if the node is off for good: mark it as out of service, which releases its pods and volumes.',
      'taint node NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    ),
  ),
  evicted: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'It wrote more to its disk than its limit allows, or its machine ran out of disk or memory.',
    kubectl('Read the reason.', 'get events --field-selector reason=Evicted'),
    task((it) => `Raise \`ephemeral-storage\` of ${it.component}, write less, or free space on the machine.`),
  ),
}
