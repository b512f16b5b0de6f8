import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import type { PlannedChange } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { hasKindName, kindInId, nameInId } from '@windlass/target/resource-id'
import type { ReleaseFacts, ReleaseRule } from './release-facts.ts'

/** Refuses a release with objects that the cluster does not support, because it would fail halfway. */
export const kindRule: ReleaseRule = {
  warnsInDryRun: true,
  async riskOf({ plan, rendered, changeContext: { target, signal } }) {
    const applied = new Set(plan.operations.flatMap(({ kind, resource }) => (kind === 'apply' ? [resource] : [])))
    const planned = rendered.resources.filter(({ id }) => applied.has(id))
    const missing = ((await target.cluster?.missingKinds(planned, signal)) ?? []).filter(({ mayArrive }) => !mayArrive)
    if (missing.length === 0) return undefined
    const needed = missing.map(({ apiVersion, kind, component }) => `${apiVersion} ${kind}, needed by ${component}`)
    const message = `The cluster does not support ${needed.join('; ')}.`

    const providers = missing.map(({ provider, kind }) => provider ?? `the CustomResourceDefinition of ${kind}`)
    const software = [...new Set(providers)].join(' and ')
    return new CodedError('WINDLASS_KINDS_MISSING', message, {
      hint: `Install ${software}, or remove the components that need it. \`windlass preflight\` checks everything that a release needs.`,
      details: { missing },
    })
  },
}

/** Refuses to move an ingress to a class that the cluster lacks, because its controller would drop it and none would take it. */
export const ingressClassRule: ReleaseRule = {
  warnsInDryRun: true,
  async riskOf({ rendered, current, changeContext: { target, signal } }) {
    const running = ingressesOf(current?.rendered.resources ?? [])
    const warnings: string[] = []
    for (const ingress of ingressesOf(rendered.resources)) {
      const former = running.filter(({ component }) => component === ingress.component).map(classOf)
      if (former.length === 0 || former.includes(classOf(ingress))) continue
      const answer = await target.cluster?.lacksClassOf(ingress.body, signal)
      if (answer?.state === 'unknown')
        warnings.push(`Windlass could not check that the new class of ${ingress.component} exists: ${answer.reason}.`)
      if (answer?.state !== 'yes') continue
      const absent = answer.name
      // The release may bring the class along, with its controller.
      if (rendered.resources.some(({ id }) => kindInId(id).endsWith('Class') && nameInId(id) === absent)) continue
      const message = `${ingress.component} would go offline, because the cluster has no class ${absent}.`
      return new CodedError('WINDLASS_CLASS_MISSING', message, {
        hint: 'Nothing was changed. Install its controller first, or choose a class of `kubectl get ingressclasses,gatewayclasses`.',
      })
    }
    // The gate of the ingress settles what is unknown here.
    return { unverified: [], warnings: [...new Set(warnings)] }
  },
}

/** Refuses to move an HTTPRoute to Gateways of which none exists, because no controller would serve it or report on it. */
export const gatewayRule: ReleaseRule = {
  warnsInDryRun: true,
  async riskOf({ rendered, current, changeContext: { target, signal } }) {
    const isInRelease = (name: string) =>
      rendered.resources.some(({ id }) => hasKindName(id, 'Gateway') && nameInId(id) === name)
    for (const route of rendered.resources.filter(({ id }) => hasKindName(id, 'HTTPRoute'))) {
      const former = current?.rendered.resources.find(({ id }) => id === route.id)
      const parents = parentsOf(route)
      if (former === undefined || parents.length === 0 || isDeepStrictEqual(parents, parentsOf(former))) continue
      const ownNamespace = objectBody(route.body).metadata?.namespace ?? ''
      const answers = parents.map(({ kind = 'Gateway', name, namespace = ownNamespace }) =>
        kind !== 'Gateway' || (namespace === ownNamespace && isInRelease(name))
          ? undefined
          : target.cluster?.lacksGateway({ name, namespace }, signal),
      )
      // The gate of the ingress settles what is unknown here.
      if (!(await Promise.all(answers)).every((answer) => answer?.state === 'yes')) continue
      const names = parents.map(({ name, namespace = ownNamespace }) => `${namespace}/${name}`).join(' or ')
      return new CodedError(
        'WINDLASS_GATEWAY_MISSING',
        `${route.component} would go offline, because the cluster has no Gateway ${names}.`,
        {
          hint: 'Nothing was changed. In `parentRefs`, name one of `kubectl get gateways --all-namespaces`.',
        },
      )
    }
    return undefined
  },
}

function parentsOf({ body }: Resource): readonly { kind?: string; name: string; namespace?: string }[] {
  return objectBody(body).spec?.parentRefs ?? []
}

const ingressesOf = (resources: readonly Resource[]) =>
  resources.filter(({ id }) => hasKindName(id, 'Ingress', 'Gateway'))

function classOf({ body }: Resource): string {
  const { kind, spec } = objectBody(body)
  return `${kind} ${spec?.ingressClassName ?? spec?.gatewayClassName}`
}

/**
 * Refuses a release for which the user lacks permissions, because it would fail halfway.
 */
export const permissionRule: ReleaseRule<Pick<ReleaseFacts, 'changeContext' | 'plan' | 'observation'>> = {
  // The watcher's rights are limited to named objects, which this query would report as missing.
  exempts: ['halt'],
  warnsInDryRun: true,
  async riskOf(facts) {
    const missing =
      (await facts.changeContext.target.cluster?.missingPermissions(changesOf(facts), facts.changeContext.signal)) ?? []
    if (missing.length === 0) return undefined
    const message = `You do not have the permissions for this release: ${missing.join('; ')}.`

    return new CodedError('WINDLASS_PERMISSIONS_MISSING', message, {
      hint: 'Request these permissions; `windlass preflight` lists everything that a release needs.',
      details: { missing },
    })
  },
}

function changesOf({ plan, observation }: Pick<ReleaseFacts, 'plan' | 'observation'>): readonly PlannedChange[] {
  const removed = new Set(plan.operations.flatMap(({ kind, resource }) => (kind === 'remove' ? [resource] : [])))
  // A resource that is removed first is created again.
  const present = new Set(observation.resources.map(({ id }) => id).filter((id) => !removed.has(id)))
  return plan.operations.flatMap((operation): readonly PlannedChange[] => {
    const id = operation.resource
    if (operation.kind === 'apply') return [{ id, change: present.has(id) || operation.joins ? 'update' : 'create' }]
    return operation.kind === 'remove' && !operation.givesBack ? [{ id, change: 'delete' }] : []
  })
}
