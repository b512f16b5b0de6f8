import type { DataResult, DataTask } from '@windlass/data/data-task'
import { dataToolSources } from '@windlass/data/data-tool-sources'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { VolumeRequest } from '@windlass/target/volumes'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { INodeSelector, IPodTemplateSpec } from 'kubernetes-models/v1'
import { cleanUpMs, createObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilGone } from '../api/live/informer.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { withoutMesh } from '../pods/without-mesh.ts'
import type { DataSet } from './backed-up.ts'
import { runPod } from './run-pod.ts'
import { toolResources } from './tool-room.ts'

/** The base of Windlass's own images. */
const defaultImage = 'docker.io/library/node:24-bookworm-slim'
const program = `import task from './task.json' with { type: 'json' }
import { runDataTool } from './data-tool/run-task.ts'
process.on('SIGTERM', () => process.exit(1))
await runDataTool(task)
`

/** Label of the pods that run the data tool. */
export const toolLabels = { 'windlass.dev/data-tool': 'true' }

export interface ToolRun extends Pick<VolumeRequest, 'rendered' | 'report' | 'signal'> {
  readonly name: string
  /** The pod has the user and the tolerations of these replicas. */
  readonly like: DataSet
  readonly task: DataTask
  /** The claims to mount, by the name of their directory below the root. */
  readonly claims: Readonly<Record<string, string>>
  /** A pod that only reads leaves the owners of the files alone, which `fsGroup` would change. */
  readonly isReadOnly?: boolean
  readonly nodes?: INodeSelector | undefined
  readonly toolImage?: string | undefined
}

const secretsPath = ({ namespace }: NamespaceScope) => `/api/v1/namespaces/${namespace}/secrets`

/** Runs a task of the data tool in a pod. Throws `CLUSTER_DATA_FAILED` and `CLUSTER_BACKUP_POD_FAILED`. */
export async function runTool(scope: NamespaceScope, run: ToolRun): Promise<DataResult> {
  const { name, task, report, signal } = run
  // The pod of a killed command may have seen other files.
  await deleteTool(scope, name, signal)
  // A Secret holds them, because the URL in a task may be one.
  const files = new Map([...dataToolSources(), ['main.mjs', program], ['task.json', JSON.stringify(task)]])
  const stringData = Object.fromEntries([...files].map(([path, text]) => [keyOf(path), text]))
  try {
    await createObject(scope.connection, secretsPath(scope), { metadata: { name }, stringData }, { signal })
    const output = await runPod(scope, { name, template: templateOf(run, [...files.keys()]), report, signal })
    const result = jsonIn(output.split('\n').findLast((line) => line.startsWith('{')) ?? '') as DataResult | undefined
    if (result !== undefined && result.problem === undefined) return result
    const { message = `The pod ${name} has printed no result.`, hint = 'Run the command again.' } =
      result?.problem ?? {}
    throw new CodedError('CLUSTER_DATA_FAILED', message, { hint })
  } finally {
    await deleteTool(scope, name, AbortSignal.timeout(cleanUpMs)).catch(mayFail())
  }
}

/** Deletes the pod of a task and its Secret, if they exist. */
export async function deleteTool(scope: NamespaceScope, name: string, signal: AbortSignal): Promise<void> {
  await requestDeletion(scope.connection, `${secretsPath(scope)}/${name}`, {}, { signal })
  await deleteNamed(scope, { path: podsPath(scope), name, signal })
}

/** Deletes an object if it exists, and waits until its name is free. */
export async function deleteNamed(
  { connection }: NamespaceScope,
  { path, name, signal }: { readonly path: string; readonly name: string; readonly signal: AbortSignal },
): Promise<void> {
  const live = await readObject({ connection, path: `${path}/${name}`, signal })
  if (live === undefined) return
  await requestDeletion(connection, `${path}/${name}`, {}, { signal })
  await untilGone({ connection, path, name, uid: live.metadata.uid, signal })
}

function keyOf(path: string): string {
  return path.replace('/', '.')
}

function templateOf(
  { name, like, claims, isReadOnly = false, nodes, toolImage, rendered }: ToolRun,
  paths: readonly string[],
): IPodTemplateSpec {
  const { containers = [], ...pod } = (like.set.body as IStatefulSet).spec?.template.spec ?? { containers: [] }
  const writer = containers.find(({ volumeMounts }) => volumeMounts?.some((mount) => mount.name === like.volume))
  const volumes = [
    { name: 'tool', secret: { secretName: name, items: paths.map((path) => ({ key: keyOf(path), path })) } },
    ...Object.entries(claims).map(([directory, claimName]) => ({
      name: directory,
      persistentVolumeClaim: { claimName, readOnly: isReadOnly },
    })),
  ]
  const required = nodes ?? pod.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  const container = {
    name: 'data-tool',
    image: toolImage ?? defaultImage,
    command: ['node', '/tool/main.mjs'],
    resources: toolResources(rendered),
    securityContext: writer?.securityContext ?? {},
    volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` })),
  }
  return {
    metadata: withoutMesh(toolLabels),
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: pod.securityContext ?? {},
      imagePullSecrets: pod.imagePullSecrets ?? [],
      nodeSelector: pod.nodeSelector ?? {},
      tolerations: pod.tolerations ?? [],
      affinity: required ? { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } : {},
      containers: [container],
      volumes,
    },
  }
}
