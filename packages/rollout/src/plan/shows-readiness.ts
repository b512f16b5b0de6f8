import { processSetSchema } from '@windlass/target/process-set'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'

/** Whether a component's readiness is based on a probe or gate, and not only on its process running. */
export function showsReadiness(rendered: Rendered, name: string): boolean {
  const workload = rendered.workloads.find(({ component }) => component === name)
  if (workload === undefined) return false
  if (isJobWorkload(rendered, workload.resource) || workload.gates.some(({ kind }) => kind !== 'replicas-ready'))
    return true
  const set = processSetSchema.safeParse(rendered.resources.find(({ id }) => id === workload.resource)?.body).data
  return Boolean(set?.probes.command ?? set?.replicas[0]?.compose?.health)
}
