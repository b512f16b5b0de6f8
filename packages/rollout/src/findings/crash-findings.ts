import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'
import type { Finding } from './finding.ts'

const repeatedCrashes = 3
/** A program that ends sooner is in a crash loop, which its readiness shows. One that lasts longer has no series of crashes. */
const runMs = { least: 5_000, most: 3_600_000 }

/** The effects of crashes on replicas that are ready at this moment. */
export function crashFindings(rendered: Rendered, observation: Observation): readonly Finding[] {
  const repeated = observation.resources.flatMap(({ component, replicas }) =>
    replicas.flatMap((replica): readonly Finding[] => {
      const facts = whyCrashing(replica, observation.atMs)
      return facts ? [{ cause: 'crash', state: 'degraded', component, replica: replica.name, facts }] : []
    }),
  )
  return [...repeated, ...lostNetworks(rendered, observation)]
}

/** A replica has overcome its crashes once it has run for twice as long as its last run. */
function whyCrashing(replica: ObservedReplica, nowMs: number): string | undefined {
  const { name, restarts, readiness, lastEnd, lastRunMs = 0 } = replica
  if (readiness.reason !== 'Ready' || restarts < repeatedCrashes || lastEnd === undefined) return undefined
  if (lastRunMs < runMs.least || lastRunMs > runMs.most || nowMs - lastEnd.atMs > 2 * lastRunMs) return undefined
  return `${name} keeps crashing: it was restarted ${restarts} times, and after ${Math.round(lastRunMs / 1000)} s its last run ${lastEnd.detail}`
}

/** With `network_mode: service:`, a container loses its network when the other one ends. Only a restart gives it the new one. */
function lostNetworks(rendered: Rendered, { resources }: Observation): readonly Finding[] {
  const observed = resources.flatMap(({ replicas }) => replicas)
  if (observed.every(({ lastEnd }) => lastEnd === undefined)) return []
  const containers = rendered.resources.flatMap(({ component, body }) =>
    (processSetSchema.safeParse(body).data?.replicas ?? []).flatMap(({ name, compose }) => {
      const replica = observed.find((one) => one.name === name)
      return compose && replica ? { component, compose, replica } : []
    }),
  )
  return containers.flatMap(({ component, compose, replica: { name, readiness } }): readonly Finding[] => {
    const owner = containers.find((other) => compose.options.includes(`--network=container:${other.compose.name}`))
    if (readiness.reason !== 'Ready' || !owner || (owner.replica.lastEnd?.atMs ?? 0) <= readiness.sinceMs) return []
    const facts = `${name} has no network: it used that of ${owner.replica.name}, which has crashed since`
    return [{ cause: 'network-lost', state: 'degraded', component, replica: name, facts }]
  })
}
