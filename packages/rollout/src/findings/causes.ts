import { advice, type StepTemplate } from './cause-advice.ts'
import { chainCauses } from './chain-causes.ts'
import { entryCauses } from './entry-causes.ts'

const growVolume: readonly StepTemplate[] = [
  ['Raise `storage.size` of {component} in the stack file; its claims grow, and no data is lost.', 'windlass deploy'],
  [
    'Or grow only this claim, at once.',
    `kubectl patch pvc {subject} -p '{"spec":{"resources":{"requests":{"storage":"SIZE"}}}}'`,
  ],
  ['Or delete data that is no longer needed, such as old backups and logs.'],
]

const raiseLimit: readonly StepTemplate[] = [
  ['Measure which requests, limits and replicas it needs.', 'windlass capacity --for 60s'],
  ['Raise the limit of {component} in the stack file and deploy, or run more replicas if they share the load.'],
]

/**
 * Every cause that findings name, with its runbook, its likely reason and what to do. The keys are stable, for programs.
 */
export const causes = {
  // Replicas that do not start or do not become ready
  'image-not-found': advice(
    'pod-not-ready',
    'The name or the tag of the image is misspelt, or the image was never pushed.',
    [
      'Set an image that exists in its registry. For manifests, a chart or compose, correct their files instead.',
      'windlass set image {component} IMAGE',
    ],
    ['Or roll back to the previous release.', 'windlass rollback'],
  ),
  'image-denied': advice(
    'pod-not-ready',
    'The pull secret is missing, or its password is no longer valid.',
    ['List the pull secrets.', 'kubectl get secrets --field-selector type=kubernetes.io/dockerconfigjson'],
    ['Create a valid pull secret; the image is then pulled without a new deploy.'],
  ),
  'registry-away': advice(
    'pod-not-ready',
    'The node cannot reach the registry. It retries the pull at least every five minutes.',
    ['Read the answer of the registry.', 'kubectl describe pod {replica}'],
    ['Once the registry answers, delete the pod to retry at once.'],
  ),
  crash: advice(
    'container-restarting',
    'The program ends by itself; its last lines say why. Often a setting or a dependency is missing.',
    ['Read the log up to the crash.', 'windlass logs {component} --previous'],
    ['See what the last releases changed.', 'windlass history'],
    ['Or roll back to the previous release.', 'windlass rollback'],
  ),
  'out-of-memory': advice(
    'container-memory-high',
    'The memory limit is too low, or the program leaks memory.',
    ['Measure which limit it needs.', 'windlass capacity --for 60s'],
    ['Raise `resources.limits.memory` of {component} in the stack file, and deploy.'],
  ),
  'probe-fails': advice(
    'pod-not-ready',
    'It runs and reports that it cannot serve yet: it is still starting, or a dependency is missing.',
    ['Read its log.', 'windlass logs {component}'],
    ['Fix the dependency that it names; it then becomes ready without a new deploy.'],
  ),
  'not-ready': advice(null, 'It is still starting, or waits for what the finding names.', [
    'Check again.',
    'windlass status',
  ]),
  stopped: advice(null, 'Its supervisor has ended, as at a reboot, so nothing starts it again.', [
    'Start it; the data is kept.',
    'windlass up',
  ]),
  'stopped-outside': advice(
    null,
    'Someone ran `docker stop`, `docker compose stop` or `docker compose down`.',
    ['Start it again, unless it signs and its key runs elsewhere.', 'windlass start {replica}'],
    ['Or confirm the stop.', 'windlass stop {replica}'],
  ),
  'container-paused': advice(null, 'Someone ran `docker pause` or `docker compose pause`.', [
    'Run `docker unpause` for its container, unless it signs and its key runs elsewhere.',
  ]),
  missing: advice(null, 'It was deleted.', ['Deploy again to recreate it.', 'windlass deploy']),
  unschedulable: advice(
    'pod-not-ready',
    'It requests more than any node has left, or a placement rule or its volume ties it to nodes that are full.',
    ['Compare its requests with its use and with the free capacity.', 'windlass capacity'],
    ['Inspect the nodes.', 'kubectl describe nodes'],
    ['Lower `resources.requests`, or add a node.'],
  ),
  'quota-exceeded': advice(
    'pod-not-ready',
    'The pods of the namespace together request more than its quota. An update needs room for one more pod.',
    ['Compare the use with the quota.', 'kubectl describe resourcequota'],
    ['Lower `resources.requests`, remove what is not needed, or have the quota raised.'],
  ),
  'limit-range': advice(
    'pod-not-ready',
    'A container requests more or less than the limit range of the namespace allows.',
    ['Read the limits.', 'kubectl describe limitrange'],
    ['Change its `resources`, or have the limit range changed; then deploy again.'],
  ),
  'admission-refused': advice(
    'pod-not-ready',
    'A webhook or the Pod Security level of the namespace forbids part of it.',
    ['Read the full message.', 'kubectl get events --field-selector reason=FailedCreate'],
    ['Change what the message names, or ask the owner of the policy.'],
  ),
  'webhook-away': advice(
    'pod-not-ready',
    'The pods of the webhook do not run, or the API server cannot reach them.',
    ['List the webhooks.', 'kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations'],
    ['Start its pods, or delete its configuration if it is no longer needed; then deploy again.'],
  ),
  refused: advice(
    'pod-not-ready',
    'The API server refuses the pods that the controller creates.',
    ['Read the refusals.', 'kubectl get events --field-selector reason=FailedCreate'],
    ['Change what they name, and deploy again.', 'windlass deploy'],
  ),
  'secret-missing': advice(
    'pod-not-ready',
    'The Secret does not exist, or lacks the key that the stack file names.',
    ['List the Secrets.', 'kubectl get secrets'],
    ['Add the value, and deploy again.', 'windlass deploy'],
  ),
  'cannot-start': advice(
    'pod-not-ready',
    'A file, setting or program that it needs does not exist, or its image has no command.',
    ['See what is missing.', 'kubectl describe pod {replica}'],
    ['Add it, and deploy again.', 'windlass deploy'],
  ),
  'port-taken': advice(null, 'Another program listens on this port.', [
    'Stop that program, or change the port in the stack file.',
  ]),
  'stuck-rollout': advice(
    null,
    'The controller replaces pods in order and waits for each, even for one that cannot recover.',
    ['Deploy again: this deletes a broken pod of an older revision.', 'windlass deploy'],
    ['Or delete the broken pod; its volume is kept.', 'kubectl delete pod {replica}'],
  ),
  'node-lost': advice(
    'pod-not-ready',
    'The node is down or cut off from the network. Its pods may still run, so their volumes are not moved yet.',
    ['Inspect the nodes.', 'kubectl get nodes'],
    ['Bring the node back; its pods then recover without a new deploy.'],
    [
      'Only if the node is off for good: mark it as out of service, which releases its pods and volumes.',
      'kubectl taint node NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
    ],
  ),
  evicted: advice(
    'pod-not-ready',
    'It wrote more to its disk than its limit allows, or its machine ran out of disk or memory.',
    ['Read the reason.', 'kubectl get events --field-selector reason=Evicted'],
    ['Raise `ephemeral-storage` of {component}, write less, or free space on the machine.'],
  ),

  // Volumes, CPU, memory and network
  'volume-not-bound': advice(
    'pod-not-ready',
    'The storage class does not exist or cannot create the volume, or the volume waits for its first pod.',
    ['Read the events of the claim.', 'kubectl describe pvc {subject}'],
    ['List the storage classes.', 'kubectl get storageclasses'],
    ['Set `storage.class` to one of them, and deploy again.'],
  ),
  'volume-not-mounted': advice(
    'pod-not-ready',
    'A volume, ConfigMap or Secret does not exist yet, or the volume is still attached to another node.',
    ['See what it waits for.', 'kubectl describe pod {replica}'],
    ['Check again.', 'windlass status'],
  ),
  'held-back': advice(null, 'A disk is not mounted, or its data was deleted or replaced, as by a snapshot.', [
    'Put the missing files back. It then starts by itself.',
  ]),
  'volume-lost': advice(
    null,
    'The volume of the claim was deleted. Its data is gone unless the storage system still has it.',
    ['List the snapshots.', 'kubectl get volumesnapshots'],
    ['Restore the last backup into a new claim.'],
  ),
  'volume-full': advice(
    'volume-almost-full',
    'The data grows over time. Programs that write to a full volume stop.',
    ...growVolume,
  ),
  'volume-filling': advice('volume-filling-up', 'The data grows over time.', ...growVolume),
  'volume-full-fixed': advice(
    'volume-almost-full',
    'The data grows over time, and this volume cannot be expanded.',
    ['Delete data that is no longer needed, such as old backups and logs.'],
    ['Or restore a backup of {component} into a larger claim, of a storage class that can expand volumes.'],
  ),
  'memory-high': advice(
    'container-memory-high',
    'The limit is close to what it needs, or it leaks memory. It is killed at the limit.',
    ...raiseLimit,
  ),
  'cpu-high': advice(
    'container-cpu-high',
    'It has more work than its limit allows, and answers late. A single measurement may be a peak; on a mining node this is expected.',
    ...raiseLimit,
  ),
  'endpoint-silent': advice(
    'component-unavailable',
    'The probe checks another path than this one, or the program hangs while it handles requests.',
    ['Read its log.', 'windlass logs {component}'],
    ['See what the last releases changed.', 'windlass history'],
  ),
  'edge-cut': advice(
    null,
    'A network policy that was added or changed by hand blocks the connection, or the address is wrong.',
    ['List the network policies.', 'kubectl get networkpolicies'],
    ['Test every declared connection from a pod with the labels of the caller.', 'windlass go-live --probe'],
    ['Restore the policies of the stack file.', 'windlass deploy'],
  ),
  ...entryCauses,
  'service-leads-nowhere': advice(
    null,
    'It has no address yet, or its selector matches no ready pod.',
    ['Compare its selector with the labels of the pods.', 'kubectl get services,endpointslices -o wide'],
    ['Restore what the stack file describes.', 'windlass deploy'],
  ),
  'machine-pressure': advice(
    'pod-not-ready',
    'The machine runs out of disk, memory or process IDs: Kubernetes evicts pods there and starts no new ones.',
    ['See what it reports.', 'kubectl describe nodes'],
    ['Free space there, or move its pods with `kubectl drain`.'],
  ),

  ...chainCauses,

  // Detectors
  'cache-lost': advice(
    'cache-down',
    'The cache is down or cannot be reached.',
    ['Read the log of the cache.', 'windlass logs {subject}'],
    ['See why its pods do not serve.', 'kubectl describe pods -l app.kubernetes.io/name={subject}'],
    ['Once it serves, the detectors reconnect; with persistence it still has its data.'],
  ),
  'detector-impaired': advice(
    null,
    'Something that it depends on answers, but refuses requests.',
    ['Read its log.', 'windlass logs {component}'],
    ['Fix what the finding names; the detector then continues by itself.'],
  ),
  'monitor-blind': advice(
    null,
    'A monitor names the wrong contract, or its source is late or lacks what it needs.',
    ['See what each monitor sees.', 'windlass status'],
    ['Correct the monitor, or give the detector a better source.'],
  ),
  'receiver-down': advice(
    null,
    'The receiver is down, or its address or its key is wrong.',
    ['Read why the deliveries fail.', 'windlass logs {component}'],
    ['Repair the receiver, or correct its address and deploy. The waiting messages are then sent.'],
  ),
  'source-away': advice(
    null,
    'The source is down or gives incomplete answers, or the detector cannot reach it.',
    ['Read its log.', 'windlass logs {component}'],
    ['Fix the source; the detector then continues where it stopped.'],
  ),
  'consumer-lag': advice(
    'detector-consumer-lag-high',
    'Messages arrive faster than they are scored.',
    ['Check again later: if the lag shrinks, the consumers are catching up.', 'windlass diagnose'],
    ['Compare the CPU use of {component} with its limit, and raise that.', 'windlass capacity --for 60s'],
  ),
  'hit-rate-low': advice(
    'detector-cache-hit-rate-low',
    'The cache was emptied recently or is too small, or the look-ups rarely repeat.',
    ['Check again later: an empty cache fills by itself.', 'windlass diagnose'],
    [
      'If keys are evicted (`redis_evicted_keys_total` grows): raise `config.maxMemoryMiB` of the cache, and set its memory limit a quarter higher.',
    ],
    ['If the look-ups never repeat, a cache cannot help; nothing needs to change.'],
  ),

  // The release as a whole
  'release-failed': advice(
    null,
    'The finding says what stopped it.',
    ['Read the evidence of the failure.', 'windlass history --json'],
    ['Roll back to the last good release, or deploy a fix.', 'windlass rollback'],
  ),
  'cut-off': advice(
    null,
    'Its command was killed.',
    ['Deploy again to continue it.', 'windlass deploy'],
    ['Or roll back.', 'windlass rollback'],
  ),
  'under-way': advice(null, 'A deploy is running; what is not ready may still be starting.', [
    'Check again once it has finished.',
    'windlass history',
  ]),
  unfinished: advice(null, 'The release did not finish.', ['Deploy again.', 'windlass deploy']),
  'no-release': advice(
    null,
    'Nothing was deployed yet, or the release was removed.',
    ['Deploy the stack file.', 'windlass deploy'],
    ['If you mean another project or a cluster, pass --file or --env.'],
  ),
  drifted: advice(
    null,
    'It was changed by hand or by another tool.',
    ['See the differences.', 'windlass plan'],
    ['Restore what the stack file describes.', 'windlass deploy'],
  ),
  'left-over': advice(null, 'An earlier release created it and was killed before it could remove it.', [
    'Deploy again to remove it.',
    'windlass deploy',
  ]),
  'replicas-missing': advice(
    null,
    'Replicas were lost and are being recreated, or their controller does not work.',
    ['Read the latest events.', 'kubectl get events --sort-by=.lastTimestamp'],
    ['Check again.', 'windlass status'],
  ),
  'kind-unknown': advice(
    null,
    'The CustomResourceDefinition is not installed, or only in another version.',
    ['List the installed definitions.', 'kubectl get crds'],
    ['Install the operator that defines the kind, or remove what needs it; then deploy again.'],
  ),
  'other-manager': advice(
    null,
    'Another tool or a person set the same field to another value.',
    ['See which field it is, and who manages it.', 'windlass plan'],
    ['Remove the field from the other tool, or describe its present value; then deploy again.'],
  ),
  'namespace-terminating': advice(
    null,
    'The namespace was deleted. Objects with finalizers that no controller removes keep it from ending.',
    ['See which objects are left.', 'kubectl get namespace -o yaml'],
    ['Once it is gone, deploy again to recreate it.', 'windlass deploy'],
  ),
  'history-lost': advice(null, 'The release records were deleted. The running workloads are not affected.', [
    'Deploy the stack file again; if that fails, the running state is restored.',
    'windlass deploy',
  ]),
  'record-damaged': advice(
    null,
    'The record was edited, or written by another version of Windlass. The running workloads are not affected.',
    ['Use the version that wrote it, if there is one.'],
    ['Or deploy the stack file again; if that fails, the running state is restored.', 'windlass deploy'],
  ),
  'access-refused': advice(
    null,
    'Your user lacks this permission, or your login has expired. The running workloads are not affected.',
    ['Log in again, or ask for the permission; then check again.', 'windlass health'],
  ),
  'target-away': advice(
    null,
    'The API server is down, or this machine cannot reach it. The running workloads are not affected.',
    ['Check again once it answers.', 'windlass health'],
  ),
  'not-seen': advice(null, 'A request was not answered this time.', ['Check again.', 'windlass diagnose']),
  unknown: advice(
    null,
    'No known cause matches.',
    ['Read the log.', 'windlass logs {component}'],
    ['Check all parts of the release.', 'windlass health --verbose'],
  ),
}

export type Cause = keyof typeof causes

export function isCause(cause: string): cause is Cause {
  return Object.hasOwn(causes, cause)
}
