import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { json } from 'node:stream/consumers'
import { lastVoteVolume } from '@windlass/data/vote'
import { CodedError } from '@windlass/errors/coded-error'
import { clientLabel } from '@windlass/interfaces/watcher-config'
import type { Resource } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IPod } from 'kubernetes-models/v1'
import { type ApiReply, type ApiRequest, type Connection, openConnection } from './api/connection.ts'
import { listObjects, patchObject } from './api/live/collection.ts'
import { type Live, timeMs } from './api/live/live-object.ts'
import type { NamespaceScope } from './api/ownership.ts'
import { findBackupCronJob } from './backups/backup-cron-job.ts'
import { createClusterTarget } from './cluster-target.ts'
import { podsPath } from './pods/component-pods.ts'

type VolumeUsage = 'none' | 'verified' | 'unverified'

const accountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount'
const kubeletPort = 10_250
/** The paths that a watcher may not read unless it makes releases. It does not try: an audit log would show that as an attack. */
const neverRead = /\/namespaces\/[^/]+\/(secrets(\/[^/]+)?|pods\/[^/]+\/log)$/
const volumeStats = /^\/api\/v1\/nodes\/([^/]+)\/proxy\/stats\/summary$/
/** How long a refusal of objects outside the namespace is believed. */
const refusedMs = 3_600_000

/** Opens the namespace from the pod of its watcher, with the ServiceAccount of that pod. */
export async function openAsWatcher(options: {
  readonly namespace: string
  readonly stack: string
  readonly volumeUsage: VolumeUsage
  /** Whether it may read the history, which is in Secrets, and the logs of nodes. */
  readonly makesReleases?: boolean | undefined
  readonly environment: NodeJS.ProcessEnv
}) {
  const { namespace, stack, environment } = options
  const opened = await openConnection({ kubeconfigs: [], context: 'in-cluster', environment })
  const scope = { connection: watcherConnection(opened, options), namespace, stack, isWatcher: true }
  const target = createClusterTarget(scope)
  return {
    target,
    backedUpAtMs: (component: string, signal: AbortSignal) => backedUpAtMs(scope, component, signal),
    withVolumeSize,
    withdrawPod: (name: string, isWithdrawn: boolean, signal: AbortSignal) =>
      withdrawPod(scope, name, isWithdrawn, signal),
    [Symbol.dispose]() {
      target[Symbol.dispose]()
      opened[Symbol.dispose]()
    },
  }
}

/**
 * The connection of a watcher. It refuses by itself what the API server would refuse, and asks kubelets directly: their
 * statistics have a right of their own, while `nodes/proxy` would also open a shell in every pod.
 */
function watcherConnection(
  connection: Connection,
  { namespace, volumeUsage: usage, makesReleases }: Parameters<typeof openAsWatcher>[0],
): Connection {
  const refused = new Map<string, number>()
  const refusal: ApiReply = { status: 403, body: {}, warnings: [], serverTimeMs: Number.NaN }
  const request = async (asked: ApiRequest): Promise<ApiReply> => {
    const { path, answers = [], signal } = asked
    const [, node] = volumeStats.exec(path) ?? []
    if (node !== undefined) return askKubelet({ connection, namespace }, { node, usage, signal })
    const expectsRefusal = answers.includes(403)
    const isClosed = !makesReleases && neverRead.test(path)
    if (isClosed && !expectsRefusal) throw forbidden('a watcher reads neither Secrets nor logs')
    if (expectsRefusal && (isClosed || (refused.get(path) ?? 0) > performance.now())) return refusal
    const reply = await connection.request(asked)
    if (reply.status === 403 && !path.includes('/namespaces/')) refused.set(path, performance.now() + refusedMs)
    return reply
  }
  return { ...connection, request }
}

function forbidden(why: string): CodedError {
  return new CodedError('CLUSTER_FORBIDDEN', why, { hint: '`windlass health` sees it with your own rights.' })
}

async function askKubelet(
  { connection, namespace }: Omit<NamespaceScope, 'stack'>,
  { node, usage, signal }: { readonly node: string; readonly usage: VolumeUsage; readonly signal: AbortSignal },
): Promise<ApiReply> {
  if (usage === 'none') throw forbidden('the watcher asks for it only with `volumeUsage`')
  const fieldSelector = `spec.nodeName=${node},status.phase=Running`
  const [pod] = await listObjects<Live<IPod>>({ connection, path: podsPath({ namespace }), fieldSelector, signal })
  const host = pod?.status?.hostIP
  if (host === undefined) throw forbidden(`no pod shows the address of ${node}`)
  const [token, ca] = await Promise.all(
    ['token', 'ca.crt'].map((file) => readFile(`${accountDirectory}/${file}`, 'utf8')),
  )
  const headers = { authorization: `Bearer ${token}` }
  const trust = { ca, rejectUnauthorized: usage === 'verified' }
  const asking = httpsRequest({ host, port: kubeletPort, path: '/stats/summary', headers, ...trust, signal }).end()
  const [reply] = (await once(asking, 'response')) as [IncomingMessage]
  asking.on('error', () => undefined)
  if (reply.statusCode === 200) return { status: 200, body: await json(reply), warnings: [], serverTimeMs: Number.NaN }
  reply.resume()
  throw forbidden(`its kubelet answers with status ${reply.statusCode}`)
}

/** When the backups of a component last succeeded, or else were scheduled; `undefined` if they have no CronJob. */
async function backedUpAtMs(
  scope: NamespaceScope,
  component: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const found = await findBackupCronJob(scope, component, signal)
  return found && timeMs(found.status?.lastSuccessfulTime ?? found.metadata.creationTimestamp)
}

/** A StatefulSet whose claims have this size, for the target to grow them. */
function withVolumeSize(resource: Resource, bytes: number): Resource {
  const body = structuredClone(resource.body) as IStatefulSet
  const resources = { requests: { storage: `${Math.floor(bytes / 2 ** 20)}Mi` } }
  for (const claim of body.spec?.volumeClaimTemplates ?? [])
    if (claim.metadata?.name !== lastVoteVolume) claim.spec = { ...claim.spec, resources }
  return { ...resource, body }
}

const prefix = 'withdrawn-'

/** Takes a pod out of the Services that clients use, or puts it back. It keeps running, and its successor is in them. */
async function withdrawPod(
  scope: NamespaceScope,
  name: string,
  isWithdrawn: boolean,
  signal: AbortSignal,
): Promise<void> {
  const path = `${podsPath(scope)}/${name}`
  const { body } = await scope.connection.request({ method: 'GET', path, answers: [404], signal })
  const present = (body as IPod).metadata?.labels?.[clientLabel]
  if (present === undefined || present.startsWith(prefix) === isWithdrawn) return
  const labels = { [clientLabel]: isWithdrawn ? prefix + present : present.slice(prefix.length) }
  await patchObject(scope.connection, path, { metadata: { labels } }, { answers: [404], signal })
}
