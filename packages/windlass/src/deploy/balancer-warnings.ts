import type { CheckedWorkload } from '@windlass/stack/checked-workloads'
import { selectorOfAdoptedService, serviceSelects } from '@windlass/target/object-traits'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { objectName } from '@windlass/target/resource-id'

/* The LoadBalancer Services of charts and manifests may carry any protocol, so they get no default test request. */

function balancersAmong(resources: readonly Resource[]): readonly Resource[] {
  return resources.filter(({ body }) => objectBody(body).spec?.type === 'LoadBalancer')
}

/** Warns of each port that a load balancer stops serving. */
export function droppedBalancerPorts(running: Rendered, wanted: readonly Resource[]): readonly string[] {
  const portsOf = (service: Resource | undefined) =>
    objectBody(service?.body).spec?.ports?.map(({ port }) => port) ?? []
  return balancersAmong(running.resources)
    .filter((service) => selectorOfAdoptedService(service, running))
    .flatMap((old) => {
      const kept = portsOf(balancersAmong(wanted).find(({ id }) => id === old.id))
      return portsOf(old)
        .filter((port) => !kept.includes(port))
        .map(
          (port) => `The load balancer of ${objectName(old.id)} stops serving port ${port}, so its clients will fail.`,
        )
    })
}

/** Warns of each load balancer without a check whose pods a release replaces. Nodes have their gates instead. */
export function uncheckedBalancers(
  { resources, workloads }: Rendered,
  restartedIds: readonly string[],
  checked: readonly CheckedWorkload[],
): readonly string[] {
  const restarted = resources.filter(
    ({ id }) => restartedIds.includes(id) && !workloads.some(({ resource }) => resource === id),
  )
  return balancersAmong(resources).flatMap(({ id, component, body }) => {
    const service = id.slice(id.lastIndexOf('/') + 1)
    const { checks = [], uncheckedServices = [] } = checked.find(({ name }) => name === component) ?? {}
    if (checks === false || uncheckedServices.includes(service)) return []
    if (checks.some(({ services }) => services?.some(({ name }) => name === service))) return []
    if (!restarted.some((workload) => serviceSelects(body, workload.body))) return []
    return `The load balancer of Service ${service} is not tested, so a version that returns only errors may pass. Add \`checks: {${service}: [{get: /PATH}]}\` to ${component}, or \`checks: {${service}: false}\` if it does not serve HTTP.`
  })
}
