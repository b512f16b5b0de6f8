import { mayFail } from '@windlass/errors/may-fail'
import type { Resource } from '@windlass/target/resource'
import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { IPod, IPodSpec, IResourceRequirements } from 'kubernetes-models/v1'
import { createObject, requestDeletion } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { hasEnded, type Live } from '../api/live/live-object.ts'
import { type NamespaceScope, probeLabel } from '../api/ownership.ts'
import { podsPath } from './component-pods.ts'
import { withoutMesh } from './without-mesh.ts'

const cleanUpMs = 10_000
/** A registry denies an image within seconds, so a release does not wait for a long download. */
const scheduledPullMs = 15_000

/** Returns the image of a CronJob if a machine, with its own mirrors and logins, finds that the registry lacks it. */
export async function missingImageOf(
  scope: NamespaceScope,
  { body }: Resource,
  signal: AbortSignal,
): Promise<string | undefined> {
  const cronJob = body as ICronJob
  const spec = cronJob.spec?.jobTemplate.spec?.template.spec
  if (spec === undefined || cronJob.spec?.suspend) return undefined
  // The quota of the namespace has room for a run of the job, and may have no more.
  const resources = spec.containers[0]?.resources
  const pull = { owner: cronJob.metadata?.name ?? 'job', spec, resources, timeoutMs: scheduledPullMs }
  // Missing rights, a full quota and a slow registry prove nothing about the image.
  const pod = await pullImage(scope, pull, signal).catch(mayFail())
  const isMissing = pod && /: not found|manifest unknown|name unknown/.test(pullError(pod) ?? '')
  return isMissing ? spec.containers[0]?.image : undefined
}

interface ImagePull {
  /** The name of the temporary pod begins with this. */
  readonly owner: string
  readonly spec: IPodSpec
  readonly resources: IResourceRequirements | undefined
  readonly nodeName?: string | undefined
  readonly timeoutMs: number
}

/** Pulls the first image of `spec` with a temporary pod that has no volume, and returns the last state of that pod. */
export async function pullImage(
  scope: NamespaceScope,
  { owner, spec, resources, nodeName, timeoutMs }: ImagePull,
  signal: AbortSignal,
): Promise<Live<IPod> | undefined> {
  const { connection } = scope
  const path = podsPath(scope)
  const { image, imagePullPolicy, securityContext } = spec.containers[0] ?? {}
  const name = `${owner}-image-${Date.now().toString(36)}`
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, ...withoutMesh({ [probeLabel]: 'image' }) },
    spec: {
      nodeName,
      nodeSelector: nodeName ? undefined : spec.nodeSelector,
      restartPolicy: 'Never',
      serviceAccountName: spec.serviceAccountName,
      automountServiceAccountToken: false,
      imagePullSecrets: spec.imagePullSecrets,
      securityContext: spec.securityContext,
      tolerations: spec.tolerations,
      // In an image without this program the container fails, which proves the pull just as well.
      containers: [{ name: 'image', image, imagePullPolicy, securityContext, command: ['true'], resources }],
    },
  }
  await createObject(connection, path, pod, { signal })
  try {
    const is = (seen: Live<IPod> | undefined) =>
      seen === undefined || hasEnded(seen) || isPulled(seen) || pullError(seen) !== undefined
    const limited = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)])
    return await untilObject<Live<IPod>>({ connection, path, name, is, signal: limited })
  } finally {
    await requestDeletion(
      connection,
      `${path}/${name}`,
      { gracePeriodSeconds: 0 },
      { signal: AbortSignal.timeout(cleanUpMs) },
    )
  }
}

export function isPulled({ status }: Live<IPod>): boolean {
  return Boolean(status?.containerStatuses?.[0]?.imageID)
}

export function pullError({ status }: Live<IPod>): string | undefined {
  const { reason = '', message = reason } = status?.containerStatuses?.[0]?.state?.waiting ?? {}
  return reason.includes('Image') ? message : undefined
}
