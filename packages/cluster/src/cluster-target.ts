import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import type { Routes } from '@windlass/target/ingress-route'
import type { PodChoice, Rendered, Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { IPod } from 'kubernetes-models/v1'
import { evidenceOf } from './access/evidence/evidence-of.ts'
import { type ExistingObjects, existingObjects } from './access/existing-objects.ts'
import { type ForwardEvent, type ForwardOptions, forwardPort } from './access/forward/forward-port.ts'
import { ingressRoutes, lacksClassOf, lacksGateway } from './access/ingress-routes.ts'
import { inspectData } from './access/inspect-data.ts'
import { readLogs } from './access/logs/read-logs.ts'
import { readOutputs } from './access/read-outputs.ts'
import { askBackend, backendState, loadBalancerHost } from './access/route-backends.ts'
import { findExistingKeys } from './access/secret-keys/find-secret-keys.ts'
import { previewStoreKeys } from './access/secret-keys/preview-store.ts'
import { surveyNamespace } from './access/survey/survey-namespace.ts'
import { shareReads } from './api/connection/share-reads.ts'
import { listCollection } from './api/live/collection.ts'
import { KindInventory } from './api/live/kind-inventory.ts'
import { type Live, parseResourceId } from './api/live/live-object.ts'
import { ServedKinds } from './api/live/served-kinds.ts'
import { SharedInformers } from './api/live/shared-informers.ts'
import { SilentKinds } from './api/live/silent-kinds.ts'
import { WatchCache } from './api/live/watch-cache.ts'
import type { NamespaceScope } from './api/ownership.ts'
import { clusterVolumes } from './backups/cluster-volumes.ts'
import { applyResource } from './change/apply/apply-resource.ts'
import { expandClaims } from './change/apply/claim-sizes.ts'
import { completeAdoption } from './change/apply/complete-adoption.ts'
import { noteReplicas } from './change/apply/kept-replicas.ts'
import { OverwrittenValues } from './change/apply/overwritten-values.ts'
import { listSigners, runTask } from './change/ethereum-operations.ts'
import { followMigration } from './change/migrations/follow-migration.ts'
import { ClusterProbation } from './change/probation.ts'
import { removeResource } from './change/remove/remove-resource.ts'
import { replacePod, restartPod, Turns } from './change/replace/replace-replica.ts'
import { isCronJob, runCronJob } from './change/replace/scheduled-runs.ts'
import { startPods, stopPods } from './change/stop/stop-replicas.ts'
import { batchReads } from './observe/batch-reads.ts'
import { ClusterTestPods } from './observe/cluster-test-pods.ts'
import { Mirror } from './observe/mirror.ts'
import { appliedObjects, observeNamespace, readObjects } from './observe/observe-namespace.ts'
import { PodCaller } from './pods/call/pod-caller.ts'
import { podsPath } from './pods/component-pods.ts'
import { drainingPods } from './pods/draining-pods.ts'
import { killedPods } from './pods/killed-pods.ts'
import { runningPods } from './pods/pod-claims.ts'
import { missingImageOf } from './pods/pull-image.ts'
import { unseenVotes } from './pods/unseen-votes.ts'
import { readDatabaseIdentity } from './readiness/database-identity.ts'
import { Explainer } from './readiness/explainer.ts'
import type { PodLimits } from './readiness/object-index.ts'
import { probePod } from './readiness/probe-pod.ts'
import { probeService } from './readiness/probe-service.ts'
import { missingKinds } from './rights/missing-kinds.ts'
import {
  type BoundResource,
  type ForeignBounds,
  foreignBounds,
  leaveForeignBounds,
  type ReleaseInBounds,
} from './rights/namespace-bounds.ts'
import { mayWrite, missingPermissions } from './rights/rights.ts'
import { KubernetesLock, permittedWrites } from './state/lock/lease-lock.ts'
import { CachedRecords } from './state/records/cached-records.ts'
import { SecretRecords } from './state/records/secret-records.ts'
import { SharedRecords } from './state/records/shared-records.ts'
import type { SecretOptions } from './state/secrets/secret-keeper.ts'
import { SecretKeeper } from './state/secrets/secret-keeper.ts'
import { SecretValues } from './state/secrets/secret-values.ts'
import { StoredValues, withoutStoredValues } from './state/secrets/stored-values.ts'

interface ClusterTargetOptions extends NamespaceScope {
  /** Returns the time in milliseconds since the epoch. Default: the clock of the API server. */
  readonly now?: () => number
  /** How long pods may wait before they count as failed, if that differs from the defaults. */
  readonly limits?: Partial<PodLimits>
}

/** The Kubernetes target, with further operations that only a cluster needs. */
export interface ClusterTarget extends Target, Disposable {
  readonly existing: ExistingObjects
  readonly storedValues: Pick<StoredValues, 'nameOf' | 'filled' | 'setByOthers'>
  /** Gives a resource of an earlier release the secret values that it has in a later one. */
  withSecretsOf(later: Resource, earlier: Resource, signal: AbortSignal): Promise<Resource>
  /**
   * Resolves the values of a release's secrets, keeps them until they are applied, and names its Secrets after them.
   * Plan the result. With `missing: 'keep'`, a Secret whose values are not found here remains the one in use. Throws
   * `CLUSTER_SECRET_UNRESOLVED`.
   */
  prepare(rendered: Rendered, options: SecretOptions): Promise<Rendered>
  /** Reads a value of the Secret that is in use for the rendered one of this name. */
  secretValue(name: string, key: string, signal: AbortSignal): Promise<string | undefined>
  /** Omits the namespace, its quota and its limits from the release if the user may not change them. */
  leaveForeignBounds(
    rendered: Rendered,
    readRunning: () => Promise<Rendered | undefined>,
    signal: AbortSignal,
  ): Promise<ReleaseInBounds>
  /** The namespace, quota and limits among these resources that the user may not change. */
  foreignBounds(resources: readonly BoundResource[], signal: AbortSignal): Promise<ForeignBounds>
  /** The records that commands and the watcher exchange. */
  readonly shared: Readonly<Record<'summary' | 'repairs', SharedRecords>>
  /** Deletes what is left after everything was removed with its data: the history and the inventory of kinds. */
  forget(options: { readonly signal: AbortSignal }): Promise<void>
  /** Becomes part of `routes` together with a way to send requests, which this package does not have. */
  readonly ingressRoutes: Routes['ingressRoutes']
  /** Forwards a port of this host to a port of a ready replica; see `forwardPort`. */
  forward(options: ForwardOptions): AsyncIterable<ForwardEvent>
}

/**
 * Manages Kubernetes objects in one namespace of a cluster. Disposing of the target ends its pending requests to pods;
 * its connection stays open.
 */
export function createClusterTarget(options: ClusterTargetOptions): ClusterTarget {
  const { connection, namespace, stack, isWatcher, limits = {}, now = () => connection.now() } = options
  const lockOf = (name: string) =>
    new KubernetesLock(
      { connection, namespace, stack: name },
      {
        now: options.now ?? Date.now,
        randomId: randomUUID,
        delay: async (ms, signal) => void (await delay(ms, undefined, { signal })),
      },
    )
  const lock = lockOf(stack)
  const informers = new SharedInformers(connection)
  const cache = isWatcher ? undefined : new WatchCache(informers)
  const fenced = permittedWrites(connection, lock)
  const scope = { connection: cache?.trackWrites(fenced) ?? fenced, namespace, stack, isWatcher, cache }
  const caller = new PodCaller(scope, informers)
  const keeper = new SecretKeeper(scope)
  const storedValues = new StoredValues(scope)
  const secrets = new SecretValues(scope, { written: (name) => keeper.dataOf(name) })
  const explainer = new Explainer(scope, secrets, ({ pod, port, path, signal }) => {
    const { name, uid } = pod.metadata
    return caller.callPod({ name, uid, ip: pod.status?.podIP, port, request: { method: 'GET', path }, signal })
  })
  const context = {
    scope,
    kinds: new ServedKinds(connection),
    silentKinds: new SilentKinds(connection),
    informers,
    inventory: new KindInventory(scope),
    explainer,
    secrets,
    turns: new Turns(),
    overwritten: new OverwrittenValues(),
    now,
    limits,
  }
  // Test requests run concurrently and read the same lists. So does the collection of evidence.
  const sharing = { ...scope, caller, connection: shareReads(scope.connection) }
  const existing = existingObjects(scope, context.kinds)
  const mirror = new Mirror(context)
  const records = new CachedRecords(new SecretRecords(scope, { randomId: randomUUID }), lock)
  const shared = { summary: new SharedRecords(scope, 'summary'), repairs: new SharedRecords(scope, 'repairs') }
  // Every workload of a plan polls, and before the watches run, each poll lists the whole namespace.
  const poll = batchReads((signal) => observeNamespace(context, { isQuick: true, isPolled: true, signal }))
  const probation = new ClusterProbation(scope, poll)
  const apply: Target['apply'] = async (request) => {
    await keeper.write(request.resource, request.signal)
    const resource = await storedValues.write(request.resource, request.signal)
    const applied = await applyResource(context, { ...request, resource, isHeld: probation.holds(resource) })
    mirror.applied(applied)
    probation.applied(resource)
  }
  return {
    description: `kubernetes (${connection.context}, namespace ${namespace})`,
    records: {
      list: (request) => records.list(request),
      read: (request) => records.read(request),
      write: (request) => records.write(request),
      async remove(request) {
        await records.remove(request)
        await keeper.discard(records, request.signal)
      },
    },
    shared,
    lock,
    probation,
    testPods: isWatcher ? undefined : new ClusterTestPods(scope, informers),
    cluster: {
      missingPermissions: (changes, signal) => missingPermissions({ scope, kinds: context.kinds, changes, signal }),
      mayWrite: (signal) => mayWrite(scope, signal),
      missingKinds: (resources, signal) => missingKinds(resources, context.kinds, signal),
      lacksClassOf: (object, signal) => lacksClassOf(scope, object, signal),
      lacksGateway: (gateway, signal) => lacksGateway(scope, gateway, signal),
      missingImageOf: (cronJob, signal) => missingImageOf(scope, cronJob, signal),
      previewSecretKeys: (query) => previewStoreKeys(scope, query),
      async completeAdoption(request) {
        const { applied } = await readObjects(context, { isQuick: true, signal: request.signal })
        await completeAdoption(context, applied, request)
      },
    },
    services: {
      probeService: (name, signal) => probeService(scope, name, signal),
      serviceBackend: (name, port, podName) => ({
        askReplicas: (request, signal, onSent) =>
          askBackend(sharing, { backend: { name, port }, podName, request, onSent }, signal),
        backendState: (signal) => backendState(scope, { name, port }, signal),
      }),
      loadBalancerHost: (name, signal) => loadBalancerHost(scope, name, signal),
    },
    otherPods: {
      runningPods: (signal) => runningPods(scope, signal),
      askPods: (request) => askPods(scope, request),
      probePods: async (request) => (await callPods(scope, request)).map(({ status }) => status),
      podsOfOthers: (signal) => existing.podsOfOthers(signal),
    },
    endingPods: {
      drainingPods: (signal) => drainingPods(scope, signal),
      watchKills: (signal) => killedPods(scope, informers, signal),
      followMigration: (request) => followMigration(context, request),
    },
    existing,
    storedValues,
    findSecretKeys: async (query) =>
      (
        await Promise.all([storedValues.findKeys(query), keeper.findKeys(query), findExistingKeys(scope, query)])
      ).flat(),
    async observe(request) {
      if (request.isQuick && request.isPolled && !request.wanted) return poll(request.signal)
      const fill = async (one: Resource) => ({ ...one, body: await storedValues.filled(one.body, request.signal) })
      return observeNamespace(
        context,
        request.wanted ? { ...request, wanted: await Promise.all(request.wanted.map(fill)) } : request,
      )
    },
    applied: async (request) => (await appliedObjects(context, request)).map(withoutStoredValues),
    inspectData: (request) => inspectData(scope, request),
    survey: (request) => surveyNamespace(context, request),
    watch: ({ signal }) => mirror.watch(signal),
    ingressRoutes: (observation, signal) => ingressRoutes(sharing, observation, signal),
    databaseIdentity: (replica) => readDatabaseIdentity(scope, replica),
    probeReplica: (replica) => probePod(scope, caller, replica),
    unseenVotes: unseenVotes(scope),
    apply,
    volumes: clusterVolumes({
      scope,
      // No name of a stack has a dot.
      drillLock: lockOf(`${stack}.drill`),
      apply,
      dataOf: (name) => keeper.dataOf(name),
      open: (other) => createClusterTarget({ ...other, connection }),
    }),
    async remove(request) {
      if (request.isCreatedAgain) await noteReplicas(scope, request)
      const isKept = !request.restores && (await keeper.keep(request.id, request.signal))
      return isKept ? [] : removeResource(context, request)
    },
    growVolumes: (request) => expandClaims(context, request),
    async replaceReplica(request) {
      await replacePod(context, request).finally(() => mirror.renew(parseResourceId(request.id).kind))
    },
    async restartReplica(request) {
      const restart = isCronJob(request.id) ? runCronJob({ ...scope, ...request }) : restartPod(context, request)
      await restart.finally(() => mirror.renew(parseResourceId(request.id).kind))
    },
    stopReplicas: (choice) => stopPods(scope, choice).finally(() => mirror.renew(parseResourceId(choice.id).kind)),
    startReplicas: (choice) => startPods(scope, choice).finally(() => mirror.renew(parseResourceId(choice.id).kind)),
    signers: (signal) => listSigners(scope, signal),
    runTask: (task) => runTask(scope, task),
    call: (request) => caller.call(request),
    readOutputs: (request) => readOutputs(scope, request),
    logs: (request) => readLogs(scope, request),
    evidence: (request) => evidenceOf({ ...context, scope: sharing }, request),
    forward: (request) => forwardPort(scope, request),
    leaveForeignBounds: (rendered, readRunning, signal) => leaveForeignBounds({ scope, signal }, rendered, readRunning),
    foreignBounds: (resources, signal) => foreignBounds({ scope, signal }, resources),
    withSecretsOf: (later, earlier, signal) => keeper.withValuesOf(later, earlier, signal),
    prepare: (rendered, request) => keeper.prepare(rendered, request),
    secretValue: (name, key, signal) => keeper.runningValue(name, key, signal),
    async forget({ signal }) {
      for (const name of await records.list({ prefix: '', signal })) await records.remove({ name, signal })
      await keeper.discard(records, signal)
      await Promise.all([shared.summary.delete(signal), shared.repairs.delete(signal)])
      await context.inventory.remove(signal)
    },
    [Symbol.dispose]() {
      probation[Symbol.dispose]()
      caller[Symbol.dispose]()
    },
  }
}

/**
 * Reads a page of every running pod with these labels, in the order of their names. Throws `CLUSTER_CALL_FAILED` if one
 * does not answer it, and the refusal of the API server.
 */
async function askPods(scope: NamespaceScope, options: PodsRequest): Promise<readonly string[]> {
  return (await callPods(scope, options)).map(({ pod, status, body }) => {
    if (status === 200) return body
    const message = `${pod} answers ${options.path} on port ${options.pods.port} with status ${status}.`
    throw new CodedError('CLUSTER_CALL_FAILED', message, { hint: 'Check which port it exports its metrics on.' })
  })
}

interface PodsRequest {
  readonly pods: PodChoice
  readonly host?: string
  readonly path: string
  readonly signal: AbortSignal
}

async function callPods({ connection, stack }: NamespaceScope, { pods, host, path, signal }: PodsRequest) {
  const labelSelector = Object.entries(pods.labels)
    .map((pair) => pair.join('='))
    .join()
  const all = pods.namespace === undefined ? '/api/v1/pods' : podsPath({ namespace: pods.namespace })
  const { objects } = await listCollection({
    connection,
    collection: { path: all, labelSelector, detail: 'whole' },
    signal,
  })
  const running = (objects as readonly Live<IPod>[])
    .filter(({ status }) => status?.phase === 'Running')
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1))
  return Promise.all(
    running.map(async ({ metadata: { name, uid, namespace = '' } }) => {
      using caller = new PodCaller({ connection, stack, namespace })
      const headers: Record<string, string> = host === undefined ? {} : { host }
      const reply = await caller.callPod({
        name,
        uid,
        port: pods.port,
        request: { method: 'GET', path, headers },
        signal,
      })
      return { pod: `${namespace}/${name}`, ...reply }
    }),
  )
}
