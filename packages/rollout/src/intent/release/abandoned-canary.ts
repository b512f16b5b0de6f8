import type { Observation } from '@windlass/target/observation'
import type { RecordStore } from '@windlass/target/record-store'
import type { Canary, Resource, Workload } from '@windlass/target/resource'
import type { RunnablePlan } from '../../plan/action-operation.ts'
import { operationOn } from '../../plan/plan-context.ts'
import { readActions } from '../../records/action-history.ts'
import { brokenOffRelease, currentRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'

/** A new version that runs beside the old one, although its release has not finished. */
export interface OpenCanary {
  readonly release: Release
  readonly workload: Workload & { readonly trial: Canary }
  /** The route as it is without a canary. */
  readonly route: Resource
  /** The share of the requests that it gets; `undefined` if the route is not divided. */
  readonly percent: number | undefined
  /** Whether the old version is still there and ready, so that it could take all requests. */
  readonly canReturn: boolean
}

/** The canaries of the newest unfinished release, whether its command still runs or not. Pure. */
export function openCanaries(releases: readonly Release[], { resources }: Observation): readonly OpenCanary[] {
  const release = brokenOffRelease(releases)
  const observed = new Map(resources.map((resource) => [resource.id, resource]))
  return (release?.rendered.workloads ?? []).flatMap(({ trial: canary, ...workload }) => {
    const route = release?.rendered.resources.find(({ id }) => id === canary?.steps[0]?.route.id)
    if (!release || !canary || !route || !observed.has(canary.resource)) return []
    const old = observed.get(workload.resource)
    const before = currentRelease(releases)?.rendered.resources.find(({ id }) => id === workload.resource)
    const isOld =
      old !== undefined && old.digest === before?.digest && old.replicas.every(({ digest }) => digest === old.digest)
    return {
      release,
      workload: { ...workload, trial: canary },
      route,
      percent: canary.steps.find((step) => step.route.digest === observed.get(route.id)?.digest)?.percent,
      canReturn: isOld && old.readiness.state === 'ready' && old.replicas.length > 0,
    }
  })
}

/** Plans to send all requests to the old version. The new one keeps running until the next deploy or rollback. Pure. */
export function planReturn({ release, workload: { component }, route }: OpenCanary): RunnablePlan {
  const reason = `all requests go to ${component}`
  const operation = {
    id: `apply:${route.id}`,
    kind: 'apply',
    ...operationOn(route, []),
    reason,
    replicas: 'all',
  } as const
  return { rendered: release.rendered, operations: [operation], warnings: [] }
}

/** The name of that action in the history. */
export function returnText({ release, workload }: { readonly release: Release; readonly workload: Workload }): string {
  return `send all requests back from ${workload.component} of release ${release.number}`
}

/** Says that the requests of an unfinished release were sent back; empty if they were not. */
export async function returnWarnings(
  stored: { readonly records: RecordStore; readonly signal: AbortSignal },
  releases: readonly Release[],
): Promise<readonly string[]> {
  const release = brokenOffRelease(releases)
  if (!release?.rendered.workloads.some(({ trial: canary }) => canary)) return []
  const names = release.rendered.workloads.map((workload) => returnText({ release, workload }))
  return (await readActions(stored))
    .filter(({ what, status }) => status === 'done' && names.includes(what))
    .map(
      ({ createdAtMs, number }) =>
        `Release ${release.number} was abandoned, and the watcher sent all requests back at ${new Date(createdAtMs).toISOString()} (action ${number}). A new version begins again at its first step.`,
    )
}
