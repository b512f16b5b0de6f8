import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { type BackupPlace, type Drill, drillPrefix } from '@windlass/target/drill'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import { createObject, patchObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilGone, untilObject } from '../api/live/informer.ts'
import type { Place } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { secretsOfPods } from '../pods/referenced.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { claimOf } from './backed-up.ts'
import { bindVolumes } from './bind-volumes.ts'
import { fillVolumes, lastRestore, planRestore, type RestoreOptions, undoRestore } from './restore.ts'

export interface DrillOptions extends Omit<RestoreOptions, 'purpose'> {
  /** Defaults to the copy outside, which the worst day depends on. */
  readonly from?: BackupPlace | undefined
  readonly allowedTookMs: number
  readonly allowedLostMs: number
  /** Command that must succeed in the restored replica. */
  readonly check?: readonly string[] | undefined
  /** Runs only `check`, for a program that cannot start without its other replicas. */
  readonly isIdle?: boolean
  /** Judges the restored replica once it runs, and returns what proves it. If omitted, it must become ready. */
  readonly judge?: ((restored: Place, backupMs: number, signal: AbortSignal) => Promise<string>) | undefined
}

/** Annotation on the namespace of a drill: the namespace whose release it restores. */
const drillAnnotation = 'windlass.dev/drill-of'

/**
 * Restores one replica into a namespace of its own, from which nothing else can be reached, and checks it there. The
 * result is recorded, and everything is deleted again, also what an interrupted drill left.
 */
export async function drill(options: DrillOptions): Promise<Drill> {
  const { place, target, backedUp, allowedTookMs, allowedLostMs, signal, say } = options
  const from = options.from ?? (backedUp.copies ? 'copy' : backedUp.method)
  const { connection, namespace } = place
  const there: Place = { ...place, namespace: `${namespace}-drill` }
  const restoring: RestoreOptions = { ...options, purpose: 'drill' }
  const cleanUp = async (during: AbortSignal) => {
    await deleteNamespace(there, namespace, during)
    const left = { ...restoring, signal: during }
    if ((await lastRestore(left)) !== undefined) await undoRestore(left)
  }
  await cleanUp(signal)
  const startedMs = connection.now()
  let backupMs = startedMs
  const resultOf = (isProven: boolean, detail: string): Drill => ({
    component: backedUp.component,
    atMs: startedMs,
    from,
    isProven,
    detail,
    allowedTookMs,
    allowedLostMs,
    tookMs: connection.now() - startedMs,
    lostMs: Math.max(0, startedMs - backupMs),
  })
  let result: Drill
  try {
    const { volumes } = await fillVolumes(restoring, await planRestore({ ...restoring, from }))
    backupMs = volumes[0]?.atMs ?? backupMs
    await createNamespace(options, there)
    const claim = claimOf(backedUp, 0)
    const bindings = volumes.map(({ restored = '' }) => ({ claim, volume: restored, labels: backedUp.claim.labels }))
    await bindVolumes(there, bindings, signal, 'Delete')
    say(`${backedUp.component}: starting it in ${there.namespace}`)
    await start(options, there)
    const limit = AbortSignal.any([signal, AbortSignal.timeout(Math.max(allowedTookMs, 600_000))])
    result = resultOf(true, await (options.judge ?? untilReady(options))(there, backupMs, limit))
  } catch (error) {
    if (signal.aborted) await cleanUp(AbortSignal.any([connection.closed, AbortSignal.timeout(120_000)]))
    signal.throwIfAborted()
    result = resultOf(false, isCodedError(error) ? error.message : 'it did not pass its checks in time')
  }
  await target.records.write({ name: `${drillPrefix}${backedUp.component}`, value: result, signal })
  await cleanUp(signal)
  return result
}

/** Prometheus cannot read records. It sees when a Lease was renewed: at the last drill, or long ago if that failed. */
export async function publishDrill({ place, backedUp, signal }: DrillOptions, isGood: boolean): Promise<void> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/${place.namespace}/leases`
  const name = `${backedUp.setName}-backup-drill`
  const spec = { renewTime: new Date(isGood ? place.connection.now() : 1_000).toISOString().replace('Z', '000Z') }
  await createObject(place.connection, path, { metadata: { name } }, { answers: [409], signal })
  await patchObject(place.connection, `${path}/${name}`, { spec }, { signal })
}

/** Deletes the namespace of an earlier drill. Throws `CLUSTER_DRILL_FOREIGN` if the namespace is another's. */
async function deleteNamespace({ connection, namespace }: Place, owner: string, signal: AbortSignal): Promise<void> {
  const path = '/api/v1/namespaces'
  const found = await readObject({ connection, path: `${path}/${namespace}`, signal })
  if (found === undefined) return
  if (found.metadata.annotations?.[drillAnnotation] !== owner)
    throw new CodedError('CLUSTER_DRILL_FOREIGN', `The namespace ${namespace} exists and belongs to no drill.`, {
      hint: 'Rename or delete it: a drill needs this namespace for itself.',
    })
  await requestDeletion(connection, `${path}/${namespace}`, {}, { signal })
  await untilGone({ connection, path, name: namespace, uid: found.metadata.uid, signal })
}

async function createNamespace({ place, signal }: DrillOptions, { connection, namespace: name }: Place): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  const metadata = { name, labels, annotations: { [drillAnnotation]: place.namespace } }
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

/** Starts one replica as it is described, with the configuration and the secrets of the live one. */
async function start({ place, backedUp, check, isIdle, signal }: DrillOptions, there: Place): Promise<void> {
  const { connection } = place
  const { spec, metadata } = backedUp.set.body as IStatefulSet
  const template = spec?.template
  const pod = template?.spec ?? { containers: [] }
  const needed = [
    ['serviceaccounts', [pod.serviceAccountName]],
    ['configmaps', (pod.volumes ?? []).map(({ configMap }) => configMap?.name)],
    ['secrets', secretsOfPods([{ spec: pod }])],
  ] as const
  for (const [kind, names] of needed)
    for (const name of names.filter((one) => one !== undefined)) {
      const path = ({ namespace }: Place) => `/api/v1/namespaces/${namespace}/${kind}`
      const live = await readObject({ connection, path: `${path(place)}/${name}`, signal })
      if (live) await createObject(connection, path(there), { ...live, metadata: { name } }, { answers: [409], signal })
    }
  const [main, ...others] = pod.containers
  const proof = check && { readinessProbe: { exec: { command: check }, periodSeconds: 2, timeoutSeconds: 30 } }
  const idle = isIdle && {
    command: ['sh', '-c', 'trap exit TERM; sleep 86400 & wait'],
    args: [],
    startupProbe: undefined,
    livenessProbe: undefined,
  }
  const containers = [{ ...main, ...proof, ...idle }, ...others]
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: metadata?.name, labels: metadata?.labels },
    spec: {
      ...spec,
      replicas: 1,
      minReadySeconds: 0,
      template: { ...template, spec: { ...pod, containers } },
    },
  }
  await createObject(connection, `/apis/apps/v1/namespaces/${there.namespace}/statefulsets`, set, { signal })
}

/** Only the program itself must become ready: its sidecars may wait for what cannot be reached. */
function untilReady({ backedUp, check }: DrillOptions) {
  return async (there: Place, _: number, signal: AbortSignal): Promise<string> => {
    const mainOf = (pod?: LivePod) =>
      pod?.status?.containerStatuses?.find(({ name }) => name === pod.spec?.containers[0]?.name)
    const is = (pod: LivePod | undefined) => mainOf(pod)?.ready === true || (mainOf(pod)?.restartCount ?? 0) >= 3
    const pod = await untilObject({
      connection: there.connection,
      path: podsPath(there),
      name: `${backedUp.setName}-0`,
      is,
      signal,
    })
    if (mainOf(pod)?.ready) return check === undefined ? 'it became ready' : `\`${check.join(' ')}\` succeeded`
    throw new CodedError('CLUSTER_BACKUP_POD_FAILED', 'it crashes with the restored data', {
      hint: 'Drill again, and read its log.',
    })
  }
}
