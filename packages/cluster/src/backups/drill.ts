import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Target } from '@windlass/target/target'
import type { DrillRequest, VolumeRequest } from '@windlass/target/volumes'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IPodSpec } from 'kubernetes-models/v1'
import { createObject, patchObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilGone, untilObject } from '../api/live/informer.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { secretsOfPods } from '../pods/referenced.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { type BackedUp, claimOf } from './backed-up.ts'
import { bindVolumes } from './bind-volumes.ts'
import { lastWarning } from './run-pod.ts'

interface DrillOptions extends DrillRequest<Target> {
  readonly scope: NamespaceScope
  readonly backedUp: BackedUp
}

/** Annotation on the namespace of a drill: the namespace whose release it restores. */
const drillAnnotation = 'windlass.dev/drill-of'

function drillScope(scope: NamespaceScope): NamespaceScope {
  return { ...scope, namespace: `${scope.namespace}-drill` }
}

/** Starts one replica with a restored volume in a namespace of its own, from which nothing can be reached, and checks it. */
export async function startDrill(
  scope: NamespaceScope,
  backedUp: BackedUp,
  request: DrillRequest<Target> & { readonly open: (scope: NamespaceScope) => Target & Disposable },
): Promise<string> {
  const { volume, allowedMs, judge, report, signal } = request
  const options = { ...request, scope, backedUp }
  const there = drillScope(scope)
  refuseOpenPod(backedUp)
  await createNamespace(options, there)
  await bindVolumes(there, [{ claim: claimOf(backedUp, 0), volume, labels: backedUp.claim.labels }], signal, 'Delete')
  report(`starting it in ${there.namespace}`)
  await start(options, there)
  const limit = AbortSignal.any([signal, AbortSignal.timeout(Math.max(allowedMs, 600_000))])
  if (judge === undefined) return untilReady({ ...options, signal: limit }, there)
  using restored = request.open(there)
  return await judge(restored, limit)
}

/** Prometheus cannot read records. It sees when a Lease was renewed: at the last drill, or long ago if that failed. */
export async function publishDrill(
  scope: NamespaceScope,
  backedUp: BackedUp,
  { isGood, signal }: VolumeRequest & { readonly isGood: boolean },
): Promise<void> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/${scope.namespace}/leases`
  const name = `${backedUp.setName}-backup-drill`
  const spec = { renewTime: new Date(isGood ? scope.connection.now() : 1_000).toISOString().replace('Z', '000Z') }
  await createObject(scope.connection, path, { metadata: { name } }, { answers: [409], signal })
  await patchObject(scope.connection, `${path}/${name}`, { spec }, { signal })
}

/** Deletes the namespace of an earlier drill. Throws `CLUSTER_DRILL_FOREIGN` if the namespace is another's. */
export async function endDrill(scope: NamespaceScope, signal: AbortSignal): Promise<void> {
  const { connection, namespace } = drillScope(scope)
  const path = '/api/v1/namespaces'
  const found = await readObject({ connection, path: `${path}/${namespace}`, signal })
  if (found === undefined) return
  if (found.metadata.annotations?.[drillAnnotation] !== scope.namespace)
    throw new CodedError('CLUSTER_DRILL_FOREIGN', `The namespace ${namespace} exists and belongs to no drill.`, {
      hint: 'Rename or delete it: a drill needs this namespace for itself.',
    })
  await requestDeletion(connection, `${path}/${namespace}`, {}, { signal })
  await untilGone({ connection, path, name: namespace, uid: found.metadata.uid, signal })
}

/** No network policy closes the network of a machine, and the namespace of a drill has no other claims. */
function refuseOpenPod({ set, setName }: BackedUp): void {
  const { hostNetwork, containers = [], volumes = [] } = (set.body as IStatefulSet).spec?.template.spec ?? {}
  const usesHost = hostNetwork || containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort))
  const shared = volumes.find(({ hostPath, persistentVolumeClaim }) => hostPath ?? persistentVolumeClaim)
  if (!usesHost && shared === undefined) return
  const what = shared ? `the shared volume ${shared.name}` : 'the network of its machine'
  throw new CodedError('CLUSTER_BACKUP_POD_FAILED', `${setName} cannot run closed off, because it uses ${what}`, {
    hint: 'Restore it with --beside, and look at the data.',
  })
}

async function createNamespace(
  { scope, backedUp, signal }: DrillOptions,
  { connection, namespace: name }: NamespaceScope,
): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': backedUp.set.isGuest ? 'baseline' : 'restricted' }
  const metadata = { name, labels, annotations: { [drillAnnotation]: scope.namespace } }
  await createObject(connection, '/api/v1/namespaces', { apiVersion: 'v1', kind: 'Namespace', metadata }, { signal })
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'closed-off' },
    spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
  }
  const path = `/apis/networking.k8s.io/v1/namespaces/${name}/networkpolicies`
  await createObject(connection, path, policy, { signal })
}

/** Runs a replicated cache as a single server. Where no network policy is enforced, it would otherwise join the live one. */
function withoutSentinel(containers: IPodSpec['containers']): IPodSpec['containers'] {
  const [main] = containers
  const env = main?.env?.filter(({ name }) => name !== 'WINDLASS_MASTER_NAME')
  return main && env && env.length !== main.env?.length ? [{ ...main, env }] : containers
}

/** Starts one replica as it is described, with the configuration and the secrets of the live one. */
async function start({ scope, backedUp, check, isIdle, signal }: DrillOptions, there: NamespaceScope): Promise<void> {
  const { connection } = scope
  const { spec, metadata } = backedUp.set.body as IStatefulSet
  const template = spec?.template
  const pod = template?.spec ?? { containers: [] }
  const needed = [
    ['serviceaccounts', [pod.serviceAccountName]],
    ['configmaps', configMapsOf(pod)],
    ['secrets', secretsOfPods([{ spec: pod }])],
  ] as const
  for (const [kind, names] of needed)
    for (const name of names.filter((one) => one !== undefined)) {
      const path = ({ namespace }: NamespaceScope) => `/api/v1/namespaces/${namespace}/${kind}`
      const live = await readObject({ connection, path: `${path(scope)}/${name}`, signal })
      if (live) await createObject(connection, path(there), { ...live, metadata: { name } }, { answers: [409], signal })
    }
  const [main, ...others] = withoutSentinel(pod.containers)
  const proof = check && { readinessProbe: checkProbe(check) }
  const idle = isIdle && {
    command: ['sleep', '86400'],
    args: [],
    startupProbe: undefined,
    livenessProbe: undefined,
  }
  const containers = [{ ...main, ...proof, ...idle }, ...others]
  // As the first process of a container, `sleep` ignores the signal to stop.
  const terminationGracePeriodSeconds = isIdle ? 1 : pod.terminationGracePeriodSeconds
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: metadata?.name, labels: metadata?.labels },
    spec: {
      ...spec,
      replicas: 1,
      minReadySeconds: 0,
      template: { ...template, spec: { ...pod, containers, terminationGracePeriodSeconds } },
    },
  }
  await createObject(connection, `/apis/apps/v1/namespaces/${there.namespace}/statefulsets`, set, { signal })
}

function configMapsOf({ volumes = [], containers, initContainers = [] }: IPodSpec): readonly (string | undefined)[] {
  const mounted = volumes.flatMap((volume) => [volume, ...(volume.projected?.sources ?? [])])
  const read = [...containers, ...initContainers].flatMap(({ env = [], envFrom = [] }) => [
    ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef?.name),
    ...envFrom.map(({ configMapRef }) => configMapRef?.name),
  ])
  return [...mounted.map(({ configMap }) => configMap?.name), ...read]
}

/** The kubelet turns `$$` into `$`, which breaks SQL and shell scripts. `$(NAME)` and `$$(NAME)` keep their meaning. */
export function checkProbe(check: readonly string[]) {
  const command = check.map((word) => word.replaceAll(/\$\$(?!\()/g, (dollars) => dollars.repeat(2)))
  return { exec: { command }, periodSeconds: 2, timeoutSeconds: 30 }
}

/** Only the program itself must become ready: its sidecars may wait for what cannot be reached. */
async function untilReady(
  { backedUp, check, allowedMs, signal }: DrillOptions,
  there: NamespaceScope,
): Promise<string> {
  const mainOf = (pod?: LivePod) =>
    pod?.status?.containerStatuses?.find(({ name }) => name === pod.spec?.containers[0]?.name)
  const hasEnded = (pod?: LivePod) => mainOf(pod)?.ready === true || (mainOf(pod)?.restartCount ?? 0) >= 3
  const until = (is: (pod: LivePod | undefined) => boolean, during: AbortSignal) =>
    untilObject({ ...there, path: podsPath(there), name: `${backedUp.setName}-0`, is, signal: during })
  const started = await until((pod) => hasEnded(pod) || mainOf(pod)?.started === true, signal)
  // A database may replay its log before it answers. A check that fails for longer does so because of the data.
  const patienceMs = Math.ceil(Math.max(allowedMs / 10, 30_000))
  const patience = check === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
  const pod = await until(hasEnded, patience).catch(mayFail({ signal }))
  if (pod && mainOf(pod)?.ready) return check === undefined ? 'it became ready' : `\`${check.join(' ')}\` succeeded`
  const output = started && (await lastWarning(there, started, signal))?.replace(/^Readiness probe failed:\s*/, '')
  const reason = pod
    ? 'it crashes with the restored data'
    : `\`${check?.join(' ')}\` failed for ${Math.round(patienceMs / 1_000)} s: ${output || 'it printed nothing'}`
  throw new CodedError('CLUSTER_BACKUP_POD_FAILED', reason, { hint: 'Drill again, and read its log.' })
}
