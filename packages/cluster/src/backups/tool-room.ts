import { quantityOf } from '@windlass/interfaces/quantities'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { VolumeRequest } from '@windlass/target/volumes'
import type { ILimitRange, IResourceQuota } from 'kubernetes-models/v1'
import { cleanUpMs } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { type Live, parseResourceId } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'

const requests = { cpu: '10m', memory: '32Mi' }
const limits = { cpu: '1', memory: '512Mi' }
/** One serves the data of a donor, and one receives it. */
const transferPods = 2

/** The resources of a pod of the data tool, within the limits of the namespace. */
export function toolResources({ resources }: Rendered) {
  const range = resources.find(({ id }) => id.startsWith('v1/LimitRange/'))?.body as ILimitRange | undefined
  const allowed = (key: keyof typeof limits) => {
    const most = String(range?.spec?.limits[0]?.max?.[key] ?? limits[key])
    return quantityOf(most) < quantityOf(limits[key]) ? most : limits[key]
  }
  return { requests, limits: { cpu: allowed('cpu'), memory: allowed('memory') } }
}

/** Raises the quota of the release by the pods of a transfer, until the result is disposed or the next deploy. */
export async function makeRoomForTransfer(
  scope: NamespaceScope,
  { rendered, apply, signal }: VolumeRequest & Pick<Target, 'apply'>,
): Promise<AsyncDisposable | undefined> {
  const quota = rendered.resources.find(({ id, isGuest }) => id === `v1/ResourceQuota/${scope.stack}` && !isGuest)
  if (quota === undefined) return undefined
  const body = quota.body as IResourceQuota
  const ofPod = {
    'requests.cpu': requests.cpu,
    'requests.memory': requests.memory,
    'limits.cpu': limits.cpu,
    'limits.memory': limits.memory,
    pods: '1',
  }
  const hard = Object.fromEntries(
    Object.entries(ofPod).map(([key, amount]) => {
      const present = quantityOf(String(body.spec?.hard?.[key] ?? 0))
      return [key, String(Math.ceil(present + transferPods * quantityOf(amount)))]
    }),
  )
  await apply({ resource: { ...quota, body: { ...body, spec: { hard } } }, replicas: 'all', signal })
  // Pods are admitted by the status of a quota.
  const path = `/api/v1/namespaces/${scope.namespace}/resourcequotas`
  const is = (live: Live<IResourceQuota> | undefined) => live?.status?.hard?.['pods'] === live?.spec?.hard?.['pods']
  await untilObject({ connection: scope.connection, path, name: parseResourceId(quota.id).name, is, signal })
  return {
    async [Symbol.asyncDispose]() {
      await apply({ resource: quota, replicas: 'all', signal: AbortSignal.timeout(cleanUpMs) })
    },
  }
}
