import { component, kubectl, row, run, subject, type Trait, task, workload } from './cause-row.ts'
import { chainCauses } from './chain-causes.ts'
import { replicaCauses } from './replica-causes.ts'

const growVolume = [
  run(
    (it) => `Raise \`storage.size\` of ${it.component} in the stack file; its claims grow, and no data is lost.`,
    'deploy',
  ),
  kubectl(
    'Or grow only this claim, at once.',
    (it) => `patch pvc ${it.subject} -p '{"spec":{"resources":{"requests":{"storage":"SIZE"}}}}'`,
  ),
  task('Or delete data that is no longer needed, such as old backups and logs.'),
] as const

const raiseLimit = [
  run('Measure which requests, limits and replicas it needs.', 'capacity', '--for', '60s'),
  task(
    (it) =>
      `Raise the limit of ${it.component} in the stack file and deploy, or run more replicas if they share the load.`,
  ),
] as const

const startOneReplica = kubectl(
  'Start one replica; its autoscaler then adds the others.',
  (it) => `scale ${it.subject} --replicas 1`,
)

/** Every cause that findings name. The keys are stable, for programs. */
export const causes = {
  ...replicaCauses,
  ...chainCauses,

  // Volumes, CPU, memory and network
  'volume-not-bound': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'The storage class does not exist or cannot create the volume, or the volume waits for its first pod.',
    kubectl('Read the events of the claim.', (it) => `describe pvc ${it.subject}`),
    kubectl('List the storage classes.', 'get storageclasses'),
    task('Set `storage.class` to one of them, and deploy again.'),
  ),
  'volume-not-mounted': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'pod-not-ready' },
    'A volume, ConfigMap or Secret does not exist yet, or the volume is still attached to another node.',
    kubectl('See what it waits for.', (it) => `describe pod ${it.replica}`),
    run('Check again.', 'status'),
  ),
  'held-back': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'A disk is not mounted, or its data was deleted or replaced, as by a snapshot.',
    task('Put the missing files back. It then starts by itself.'),
  ),
  'volume-lost': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'The volume of the claim was deleted. Its data is gone unless the storage system still has it.',
    kubectl('List the snapshots.', 'get volumesnapshots'),
    task('Restore the last backup into a new claim.'),
  ),
  'volume-full': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'volume-almost-full', traits: ['critical'] },
    'The data grows over time. Programs that write to a full volume stop.',
    ...growVolume,
  ),
  'volume-filling': row(
    {
      severity: 'healthy',
      notify: 'if-lasting',
      runbook: 'volume-filling-up',
      whileHealthy: 'notify',
      topic: 'separate',
    },
    'The data grows over time.',
    ...growVolume,
  ),
  'volume-full-fixed': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: 'volume-almost-full', traits: ['critical'] },
    'The data grows over time, and this volume cannot be expanded.',
    task('Delete data that is no longer needed, such as old backups and logs.'),
    task(
      (it) => `Or restore a backup of ${it.component} into a larger claim, of a storage class that can expand volumes.`,
    ),
  ),
  'memory-high': row(
    { severity: 'healthy', notify: 'late', runbook: 'container-memory-high', topic: 'running-replica' },
    'The limit is close to what it needs, or it leaks memory. It is killed at the limit.',
    ...raiseLimit,
  ),
  'cpu-high': row(
    { severity: 'healthy', notify: 'never', runbook: 'container-cpu-high' },
    'It has more work than its limit allows, and answers late. A single measurement may be a peak; on a mining node this is expected.',
    ...raiseLimit,
  ),
  'endpoint-silent': row(
    {
      severity: 'degraded',
      notify: 'if-lasting',
      runbook: 'component-unavailable',
      effectRank: 2,
      traits: ['not-serving'],
    },
    'The probe checks another path than this one, or the program hangs while it handles requests.',
    run('Read its log.', 'logs', workload),
    run('See what the last releases changed.', 'history'),
  ),
  'edge-cut': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'A network policy that was added or changed by hand blocks the connection, or the address is wrong.',
    kubectl('List the network policies.', 'get networkpolicies'),
    run('Test every declared connection from a pod with the labels of the caller.', 'go-live', '--probe'),
    run('Restore the policies of the stack file.', 'deploy'),
  ),
  'route-fails': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'Nothing answers HTTP on the routed port, or the ingress cannot reach it.',
    run('Compare the port of the route with the one that the program listens on.', 'status'),
    run('Or roll back to the previous release.', 'rollback'),
  ),
  'version-outdated': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'A command was killed while its test pod migrated the data, so the new version was never applied.',
    run('Deploy again.', 'deploy'),
  ),
  'requests-fail': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null, effectRank: 9 },
    'The application, or something that it calls, is broken although its replicas are ready.',
    run('Read its log.', 'logs', workload),
    task('If the response is intended, describe the right one under `checks`, and deploy.'),
  ),
  // The watcher pages for the open check.
  'client-errors': row(
    { severity: 'degraded', notify: 'never', runbook: null },
    'The last release has broken a request that no check covers, or a client provokes errors.',
    run('Read its log.', 'logs', workload),
    run('If the release is not at fault, confirm that.', 'verify', '--checked', component),
  ),
  'settings-not-in-effect': row(
    { severity: 'degraded', notify: 'never', runbook: null },
    'The last release has changed a ConfigMap or Secret, but not the pods that read it.',
    run('Restart the pods.', 'restart', workload),
  ),
  'certificate-missing': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'The DNS record of the host leads elsewhere, the ports 80 and 443 are closed, or the issuer is out of reach or not trusted.',
    run(
      (it) => `Correct the DNS record of ${it.subject}, or the firewall. The order is repeated by itself.`,
      'preflight',
    ),
    task(
      (it) =>
        `If the error is about the issuer itself, correct \`tls\` of ${it.component}. With \`acme\`, a private one needs \`roots\`.`,
    ),
  ),
  'entry-untaken': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Its controller is not installed, or has another class.',
    kubectl('List the classes.', 'get ingressclasses'),
    run((it) => `Set \`class\` of ${it.component} to one of them.`, 'deploy'),
  ),
  'service-leads-nowhere': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'It has no address yet, or its selector matches no ready pod.',
    kubectl('Compare its selector with the labels of the pods.', 'get services,endpointslices -o wide'),
    run('Restore what the stack file describes.', 'deploy'),
  ),
  'machine-pressure': row(
    { severity: 'healthy', notify: 'if-lasting', runbook: 'pod-not-ready', whileHealthy: 'notify', topic: 'separate' },
    'The machine runs out of disk, memory or process IDs: Kubernetes evicts pods there and starts no new ones.',
    kubectl('See what it reports.', 'describe nodes'),
    task('Free space there, or move its pods with `kubectl drain`.'),
  ),

  // Services that follow a chain
  'follower-behind': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, whileHealthy: 'note', topic: 'running-replica' },
    'It has lost its node or its database, fails on a block, or is too slow.',
    run('Read its log.', 'logs', workload),
    task('If it only waits for finality, raise `follows.maxLagBlocks`.'),
  ),

  // Detectors
  'cache-lost': row(
    { severity: 'healthy', notify: 'never', runbook: 'cache-down' },
    'The cache is down or cannot be reached.',
    run('Read the log of the cache.', 'logs', subject),
    kubectl('See why its pods do not serve.', (it) => `describe pods -l app.kubernetes.io/name=${it.subject}`),
    run('If its password has changed, see which pods must restart.', 'status'),
    task('Once it serves, the detectors reconnect; with persistence it still has its data.'),
  ),
  'rows-skipped': row(
    { severity: 'healthy', notify: 'never', runbook: null, whileHealthy: 'note', topic: 'separate' },
    'A value is invalid, a quote is missing, or the file was cut off.',
    task('Correct the row, or export the file again.'),
    run('Let the detector read the file again.', 'restart', workload),
  ),
  'detector-impaired': row(
    { severity: 'healthy', notify: 'late', runbook: null, whileHealthy: 'notify', topic: 'separate' },
    'Something that it depends on answers, but refuses requests.',
    run('Read its log.', 'logs', workload),
    task('Fix what the finding names; the detector then continues by itself.'),
  ),
  'monitor-blind': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'A monitor names the wrong contract, or its source is late or lacks what it needs.',
    run('See what each monitor sees.', 'status'),
    task('Correct the monitor or the producer of its topic, or give the detector a better source.'),
  ),
  'receiver-down': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, topic: 'separate' },
    'The receiver is down, or its address or its key is wrong.',
    run('Read why the deliveries fail.', 'logs', workload),
    task('Repair the receiver, or correct its address and deploy. The waiting messages are then sent.'),
  ),
  'watcher-blind': row(
    { severity: 'degraded', notify: 'never', runbook: null, topic: 'separate' },
    'A command could not replace it. It takes no backups, performs no upgrade, and misses problems.',
    run('Replace it.', 'deploy'),
  ),
  'source-away': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The source is down or gives incomplete responses, or the detector cannot reach it.',
    run('Read its log.', 'logs', workload),
    task('Fix the source; the detector then continues where it stopped.'),
  ),
  'consumer-lag': row(
    { severity: 'healthy', notify: 'never', runbook: 'detector-consumer-lag-high' },
    'Messages arrive faster than they are scored.',
    run('Check again later: if the lag shrinks, the consumers are catching up.', 'diagnose'),
    run((it) => `Compare the CPU use of ${it.component} with its limit, and raise that.`, 'capacity', '--for', '60s'),
  ),
  'hit-rate-low': row(
    { severity: 'healthy', notify: 'never', runbook: 'detector-cache-hit-rate-low' },
    'The cache was emptied recently or is too small, or the look-ups rarely repeat.',
    run('Check again later: an empty cache fills by itself.', 'diagnose'),
    task(
      'If keys are evicted (`redis_evicted_keys_total` grows): raise `config.maxMemoryMiB` of the cache, and set its memory limit a quarter higher.',
    ),
    task('If the look-ups never repeat, a cache cannot help; nothing needs to change.'),
  ),

  // The release as a whole
  'release-failed': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The finding says what stopped it.',
    run('Read the evidence of the failure.', 'history', '--json'),
    run('Roll back to the last good release, or deploy a fix.', 'rollback'),
  ),
  'cut-off': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Its command was killed.',
    run('Deploy again to continue it.', 'deploy'),
    run('Or roll back.', 'rollback'),
  ),
  'under-way': row(
    { severity: 'degraded', notify: 'never', runbook: null },
    'A deploy is running; what is not ready may still be starting.',
    run('Check again once it has finished.', 'history'),
  ),
  unfinished: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The release did not finish.',
    run('Deploy again.', 'deploy'),
  ),
  'no-release': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'Nothing was deployed yet, or the release was removed.',
    run('Deploy the stack file.', 'deploy'),
    task('If you mean another project or a cluster, pass --file or --env.'),
  ),
  drifted: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, topic: 'outside-change' },
    'It was changed by hand or by another tool.',
    run('See the differences.', 'plan'),
    run('Restore what the stack file describes.', 'deploy'),
  ),
  'left-over': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, topic: 'outside-change' },
    'An earlier release created it and was killed before it could remove it.',
    run('Deploy again to remove it.', 'deploy'),
  ),
  'replicas-missing': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null, effectRank: 6 },
    'Replicas were lost and are being recreated, or their controller does not work.',
    kubectl('Read the latest events.', 'get events --sort-by=.lastTimestamp'),
    run('Check again.', 'status'),
  ),
  'scaled-to-zero': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: 'component-missing', effectRank: 6 },
    'It was scaled to zero, and nothing starts it again, not even an autoscaler.',
    // `kubectl` bypasses all safety checks. Do not suggest it during an unfinished restore, or for a workload with a rollout (its
    // finding has no subject), which may be a signer.
    (it) => (it.subject && !it.continuedBy ? startOneReplica : run('Deploy again to start it.', 'deploy'))(it),
    run('Check again.', 'status'),
  ),
  'kind-unknown': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The CustomResourceDefinition is not installed, or only in another version.',
    kubectl('List the installed definitions.', 'get crds'),
    task('Install the operator that defines the kind, or remove what needs it; then deploy again.'),
  ),
  'other-manager': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'Another tool or a person set the same field to another value.',
    run('See which field it is, and who manages it.', 'plan'),
    task('Remove the field from the other tool, or describe its present value; then deploy again.'),
  ),
  'namespace-terminating': row(
    { severity: 'unhealthy', notify: 'if-lasting', runbook: null },
    'The namespace was deleted. Objects with finalizers that no controller removes keep it from ending.',
    kubectl('See which objects are left.', 'get namespace -o yaml'),
    run('Once it is gone, deploy again to recreate it.', 'deploy'),
  ),
  'history-lost': row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'The release records were deleted. The running workloads are not affected.',
    run('Deploy the stack file again; if that fails, the running state is restored.', 'deploy'),
  ),
  'record-damaged': row(
    { severity: 'unknown', notify: 'if-lasting', runbook: null },
    'The record was edited or truncated. The running workloads are not affected.',
    run('Deploy the stack file again; if that fails, the running state is restored.', 'deploy'),
  ),
  'later-format': row(
    { severity: 'unknown', notify: 'if-lasting', runbook: null },
    'This version of Windlass is older than one that has changed the stack. The running workloads are not affected.',
    task('Upgrade Windlass.'),
  ),
  'access-refused': row(
    { severity: 'unknown', notify: 'if-lasting', runbook: null },
    'Your user lacks this permission, or your login has expired. The running workloads are not affected.',
    run('Log in again, or ask for the permission; then check again.', 'health'),
  ),
  'target-away': row(
    { severity: 'unknown', notify: 'if-lasting', runbook: null },
    'The API server is down, or this machine cannot reach it. The running workloads are not affected.',
    run('Check again once it answers.', 'health'),
  ),
  'not-seen': row(
    {
      severity: 'healthy',
      notify: 'if-lasting',
      runbook: null,
      whileHealthy: 'note',
      effectRank: 7,
      traits: ['inconclusive'],
    },
    'A request was not answered this time.',
    run('Check again.', 'diagnose'),
  ),
  unknown: row(
    { severity: 'degraded', notify: 'if-lasting', runbook: null },
    'No known cause matches.',
    run('Read the log.', 'logs', workload),
    run('Check all parts of the release.', 'health', '--verbose'),
  ),
}

export type Cause = keyof typeof causes

export function isCause(cause: string): cause is Cause {
  return Object.hasOwn(causes, cause)
}

export function hasTrait({ cause }: { readonly cause: Cause }, trait: Trait): boolean {
  return causes[cause].traits?.includes(trait) ?? false
}
