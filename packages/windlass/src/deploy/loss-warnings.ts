import { isDeepStrictEqual } from 'node:util'
import type { DescribedRelease } from '@windlass/rollout/described-release'
import { changedGenesisFiles } from '@windlass/rollout/genesis-rule'
import { latestRelease } from '@windlass/rollout/history'
import { lateMigrationsOf } from '@windlass/rollout/may-migrate'
import type { Precaution } from '@windlass/rollout/release-context'
import { checkedWorkloads } from '@windlass/stack/checked-workloads'
import type { Component } from '@windlass/stack/component'
import { backupWarnings } from '@windlass/stack/loss-warnings'
import type { CheckedWorkload } from '@windlass/stack/resolved-checks'
import type { Stack } from '@windlass/stack/stack'
import { replacedSecrets } from '@windlass/target/data-warnings'
import { uncheckedVotes, unguardedVotes } from '@windlass/target/guard-warnings'
import { givenNameOf, selectorOfAdoptedService, serviceSelects } from '@windlass/target/object-traits'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { objectName } from '@windlass/target/resource-id'
import { changedRoutes, danglingIngresses, droppedRoutes } from '@windlass/target/route-warnings'
import { isSetValuesSecret } from '../load/set-values.ts'
import { keepSecretsAdvice } from './kept-secrets.ts'

/** Names the charts whose values are known to be unchanged. The content of values files is not recorded. */
export function chartsWithSameValues({ components }: Stack, earlier: Stack | undefined): readonly string[] {
  const valuesOf = (component: Component | undefined) =>
    component?.kind === 'chart' && !component.valuesFiles?.length
      ? [component.values, component.objects?.find(isSetValuesSecret)]
      : undefined
  return Object.entries(components).flatMap(([name, component]) => {
    const values = valuesOf(component)
    return values && isDeepStrictEqual(values, valuesOf(earlier?.components[name])) ? name : []
  })
}

/** Warns, in a plan and before a release begins, of what it may lose for good. */
export function lossWarnings(stack: Stack, warn: (text: string) => void, keepsSecrets = false): Precaution {
  return ({ plan, releases, current, rendered, observation, isDryRun, say }) => {
    const latest = latestRelease(releases)?.description
    const running = current?.rendered.resources ?? []
    const known = latest ? backupWarnings(latest) : []
    const removed = running.filter(({ id }) =>
      plan.operations.some((one) => one.kind === 'remove' && !one.givesBack && one.resource === id),
    )
    const applied = plan.rendered.resources.filter(({ id }) =>
      plan.operations.some((one) => one.kind === 'apply' && one.resource === id),
    )
    const restarted = plan.operations.filter(
      ({ resource, difference }) =>
        running.some(({ id }) => id === resource) && difference.some(({ path }) => path.startsWith('spec.template')),
    )
    const restartedIds = restarted.map(({ resource }) => resource)
    const ofRollback = keepsSecrets ? [] : keepSecretsAdvice(plan)
    const warnings = [
      ...backupWarnings(stack).filter((text) => !known.includes(text)),
      ...(plan.intent.kind === 'rollback'
        ? ofRollback
        : replacedSecrets(stack, applied, running, chartsWithSameValues(stack, latest))),
      ...changedGenesisFiles({ rendered, observation }),
      ...unguardedVotes(running, rendered.resources),
      ...uncheckedVotes(running, rendered.resources),
      ...droppedRoutes(running, rendered.resources),
      ...changedRoutes(running, rendered.resources),
      ...droppedBalancerPorts(
        { resources: running, workloads: (current?.rendered ?? rendered).workloads },
        rendered.resources,
      ),
      ...uncheckedBalancers(rendered, restartedIds, checkedWorkloads(stack.components)),
      ...(plan.intent.kind === 'rollback' ? [] : lateMigrationWarnings({ rendered, description: stack }, restartedIds)),
      ...danglingIngresses(removed, plan.rendered.resources),
    ]
    const tell = isDryRun ? say : warn
    for (const warning of warnings) tell(warning)
  }
}

/** Warns of each migration in a post-upgrade hook that follows restarted pods, because it switches off two safeguards. */
function lateMigrationWarnings(release: DescribedRelease, restartedIds: readonly string[]): readonly string[] {
  return lateMigrationsOf(release)
    .filter(({ needs }) => needs.some((id) => restartedIds.includes(id)))
    .map(givenNameOf)
    .map(
      (name) =>
        `The hook ${name} migrates after the update. All pods are therefore replaced before they are tested, and a rollback is not known to work. Make it a pre-upgrade hook, or set \`migrates: {${name}: false}\` if both versions work before and after it.`,
    )
}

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
