import { randomUUID } from 'node:crypto'
import type { DataResult, UnpackTask } from '@windlass/data/data-task'
import { withUpload } from '@windlass/data/upload'
import type { DataSource, FetchedVolume, SourceRequest } from '@windlass/target/volumes'
import { createObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { startPods, stopPods } from '../change/stop/stop-replicas.ts'
import { openPortForward } from '../pods/call/port-forward.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { isStoppedPod } from '../pods/stopped-pods.ts'
import { dataSetOf } from './backed-up.ts'
import { claimsPath, deleteWithClaim, nodesOfClaim } from './bind-volumes.ts'
import { cloneClaim, snapshotsPath } from './donor-snapshot.ts'
import { stageVolume } from './fill-volume.ts'
import { deleteNamed, deleteTool, runTool, toolLabels } from './tool-pod.ts'

const toolPort = 8080
/** Time to start a donor again and to delete what was temporary, also after an interruption. */
const tidyMs = 120_000

const policiesPath = ({ namespace }: NamespaceScope) =>
  `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`
const donorName = (claim: string) => `${claim}-donor`

type Receive = (source: Omit<UnpackTask, 'kind' | 'to' | 'files'>, signal: AbortSignal) => Promise<unknown>

/** Fills a new claim from a sibling or an archive. Its volume is where that of the node is, so that one pod can mount both. */
export async function fillFromSource(scope: NamespaceScope, request: SourceRequest): Promise<FetchedVolume> {
  const { claim, replica, source, files, signal } = request
  const like = dataSetOf(request)
  const present = `${like.volume}-${replica}`
  await deleteTransfer(scope, claim, signal)
  await deleteNamed(scope, { path: claimsPath(scope), name: claim, signal })
  const nodes = await nodesOfClaim(scope, present, signal)
  let fetched: DataResult = {}
  const receive: Receive = async (archive, during) => {
    const task = { ...archive, kind: 'unpack', to: '/staged', files } as const
    fetched = await runTool(scope, {
      ...request,
      name: claim,
      like,
      task,
      claims: { staged: claim },
      nodes,
      signal: during,
    })
  }
  try {
    await allowTransfer(scope, request)
    const filled = await stageVolume(scope, like, {
      name: claim,
      present,
      signal,
      fill: () =>
        source.kind === 'archive'
          ? fromArchive(scope, { ...request, source }, receive)
          : fromSibling(scope, { ...request, source }, receive),
    })
    return { ...fetched, ...filled }
  } finally {
    await deleteTransfer(scope, claim, AbortSignal.timeout(tidyMs))
  }
}

/** The namespace may deny all traffic. The pods of the tool may call each other, or the server of an archive. */
async function allowTransfer(scope: NamespaceScope, { claim: name, source, signal }: SourceRequest): Promise<void> {
  const tools = { podSelector: { matchLabels: toolLabels } }
  const egress = [source.kind === 'archive' ? {} : { to: [tools] }]
  const spec = { ...tools, policyTypes: ['Ingress', 'Egress'], ingress: [{ from: [tools] }], egress }
  await createObject(scope.connection, policiesPath(scope), { metadata: { name }, spec }, { signal })
}

/** A file or standard input reaches the pod through a forwarded port. */
function fromArchive(
  scope: NamespaceScope,
  { source, upload, claim, signal }: SourceRequest & { readonly source: Extract<DataSource, { kind: 'archive' }> },
  receive: Receive,
): Promise<unknown> {
  if (upload === undefined) return receive(source, signal)
  const listen = { host: '127.0.0.1', port: toolPort }
  const is = (pod: LivePod | undefined) => pod?.status?.phase === 'Running'
  const connect = async (during: AbortSignal) => {
    await untilObject<LivePod>({ ...scope, path: podsPath(scope), name: claim, is, signal: during })
    return openPortForward(scope.connection, { ...scope, pod: claim, port: toolPort }, during)
  }
  return withUpload({ upload, connect, signal }, (during) => receive({ ...source, listen }, during))
}

type SiblingRequest = SourceRequest & { readonly source: Extract<DataSource, { kind: 'sibling' }> }

async function fromSibling(scope: NamespaceScope, request: SiblingRequest, receive: Receive): Promise<void> {
  const { source, claim, report, signal } = request
  if (source.isSnapshot) {
    report(`taking a snapshot of ${source.name}`)
    await cloneClaim(scope, { claim: source.claim, name: donorName(claim), signal })
    return transfer(scope, { ...request, donated: donorName(claim) }, receive)
  }
  const pod = await readObject<LivePod>({ ...scope, path: `${podsPath(scope)}/${source.name}`, signal })
  const runs = pod !== undefined && !isStoppedPod(pod)
  const donor = { id: dataSetOf({ ...request, component: source.component }).set.id, ordinals: [source.ordinal] }
  try {
    if (runs) report(`stopping ${source.name}; if this command is killed, run \`windlass start ${source.name}\``)
    if (runs) await stopPods(scope, { ...donor, signal })
    await transfer(scope, { ...request, donated: source.claim }, receive)
  } finally {
    if (runs) await startPods(scope, { ...donor, signal: AbortSignal.timeout(tidyMs) })
  }
}

/** One pod serves the claim `donated`, and another one receives it. The first failure ends both. */
async function transfer(
  scope: NamespaceScope,
  request: SiblingRequest & { readonly donated: string },
  receive: Receive,
) {
  const { source, files, donated } = request
  const name = donorName(request.claim)
  const token = randomUUID()
  const ended = new AbortController()
  const signal = AbortSignal.any([request.signal, ended.signal])
  const serving = runTool(scope, {
    ...request,
    name,
    like: dataSetOf({ ...request, component: source.component }),
    task: { kind: 'serve', from: '/donor', port: toolPort, token, files },
    claims: { donor: donated },
    nodes: await nodesOfClaim(scope, source.claim, signal),
    signal,
  })
  const is = (pod: LivePod | undefined) => pod?.status?.phase === 'Running' && pod.status.podIP !== undefined
  const receiving = untilObject<LivePod>({ ...scope, path: podsPath(scope), name, is, signal }).then((pod) => {
    const address = pod?.status?.podIP ?? ''
    return receive({ url: `http://${address.includes(':') ? `[${address}]` : address}:${toolPort}/${token}` }, signal)
  })
  try {
    await Promise.race([serving, receiving])
  } finally {
    ended.abort()
    await Promise.allSettled([serving, receiving])
  }
}

/** Deletes what a transfer into `claim` has needed, if one was begun. Its network policy goes last, and so marks it. */
export async function deleteTransfer(scope: NamespaceScope, claim: string, signal: AbortSignal): Promise<void> {
  const policy = `${policiesPath(scope)}/${claim}`
  if ((await readObject({ ...scope, path: policy, signal })) === undefined) return
  const name = donorName(claim)
  await Promise.all([claim, name].map((pod) => deleteTool(scope, pod, signal)))
  await deleteWithClaim(scope, name, signal)
  await deleteNamed(scope, { path: claimsPath(scope), name, signal })
  await deleteNamed(scope, { path: snapshotsPath(scope), name, signal })
  await requestDeletion(scope.connection, policy, {}, { signal })
}
