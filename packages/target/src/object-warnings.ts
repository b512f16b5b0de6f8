import { isDeepStrictEqual } from 'node:util'
import { guardsVote, objectName } from './object-traits.ts'
import { generatedAnnotation, type Resource, setValuesSuffix, storedValuesAnnotation } from './resource.ts'

/* Warnings of losses that follow from Kubernetes objects, and that the steps of a plan do not show. */

/** The part of a stack that says where the objects of each component come from. */
interface ComponentKinds {
  readonly components: Readonly<Record<string, { readonly kind: string }>>
}

const isSecret = ({ id }: Resource) => id.startsWith('v1/Secret/')
const annotationsOf = ({ body }: Resource): Readonly<Record<string, unknown>> =>
  Object(body).metadata?.annotations ?? {}
const isKept = (resource: Resource) => annotationsOf(resource)['helm.sh/resource-policy'] === 'keep'

/**
 * Warns when a release overwrites the Secrets of a chart or manifests. The plan would not show this, as it hides their
 * values.
 */
export function replacedSecrets(
  { components }: ComponentKinds,
  applied: readonly Resource[],
  running: readonly Resource[],
): readonly string[] {
  const valuesOf = (one: Resource) => [Object(one.body).data, annotationsOf(one)[storedValuesAnnotation]]
  return applied.filter(isSecret).flatMap((secret) => {
    const kind = components[secret.component]?.kind
    const before = running.find(({ id }) => id === secret.id)
    if (before === undefined || (kind !== 'chart' && kind !== 'manifests') || secret.id.endsWith(setValuesSuffix))
      return []
    // The API server reports no conflict for these keys.
    const written = Object.keys(Object(secret.body).stringData ?? {})
    if (written.length > 0)
      return `${objectName(secret.id)} gets ${written.join(', ')} from its \`stringData\`, which overwrites a value that was set by hand.`
    if (kind !== 'chart' || isDeepStrictEqual(valuesOf(before), valuesOf(secret))) return []
    return `The values of ${objectName(secret.id)} change. If you have not changed them, the chart makes one from the time: set it in the values.`
  })
}

/** Warns when a removed custom resource has storage. Its operator owns the volumes, so Windlass cannot retain them. */
export function operatorVolumes(removed: readonly Resource[]): readonly string[] {
  return removed.flatMap((resource) => {
    const [group = ''] = resource.id.split('/')
    const spec = JSON.stringify(Object(resource.body).spec ?? {})
    const isCustom = group.includes('.') && !group.endsWith('.k8s.io')
    const hasStorage = /"(\w*storage\w*|\w*volumeClaim\w*|persistence|volume)":/i.test(spec)
    if (!isCustom || !hasStorage || isKept(resource) || spec.includes('"deleteClaim":false')) return []
    return `Removing ${objectName(resource.id)} may make its operator delete its volumes. The annotation helm.sh/resource-policy: keep leaves such an object in place.`
  })
}

/**
 * Warns that `down` may delete a password that a chart generated. Windlass up to format 4 did not annotate such
 * Secrets, so `down` cannot recognise them and retain them with the data.
 */
export function unmarkedSecrets({ components }: ComponentKinds, removed: readonly Resource[]): readonly string[] {
  if (!removed.some(({ id }) => /\/(StatefulSet|PersistentVolumeClaim)\//.test(id))) return []
  const secrets = removed.filter((one) => isSecret(one) && !isKept(one) && components[one.component]?.kind === 'chart')
  return [...Map.groupBy(secrets, ({ component }) => component).values()]
    .filter((ofChart) => ofChart.every((one) => annotationsOf(one)[generatedAnnotation] === undefined))
    .map(
      (ofChart) =>
        `A password that a chart has generated in ${ofChart.map(({ id }) => objectName(id)).join(', ')} may be left only in the history, from which the next deploy restores it.`,
    )
}

/**
 * Warns about pods that still run the failover guard of 0.1.0, which mistakes a rejected key for a missing repository.
 * Pods keep their original script when Windlass is upgraded.
 */
export function outdatedGuards(resources: readonly Resource[]): readonly string[] {
  return resources.flatMap(({ component, body }) => {
    const guard = Object(body).spec?.template?.spec?.initContainers?.[0] ?? {}
    const script = String(guard.command)
    if (guard.name !== 'guard' || !script.includes('restic') || script.includes('no_repository')) return []
    return `${component} has the failover guard of Windlass 0.1.0, which lets it start if the key of its copies is revoked. Change one of its variables to renew the guard.`
  })
}

/** Warns when a release removes `lastVote` from nodes in a cluster. The local target has its own warning, with the height. */
export function unguardedVotes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  return running
    .filter(({ id }) => id.startsWith('apps/v1/'))
    .filter((before) => guardsVote(before) && wanted.some((next) => next.id === before.id && !guardsVote(next)))
    .map(({ component }) => `Without \`lastVote\`, ${component} can start with an older vote and sign twice.`)
}

/** Warns about a new or changed `lastVote` path in a cluster, where a wrong path can disable the guard unnoticed. */
export function uncheckedVotes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  return wanted.flatMap((next) => {
    const path = guardedPath(next)
    if (path === undefined || running.some((before) => before.id === next.id && guardedPath(before) === path)) return []
    return `In a cluster, a deploy does not check that ${objectName(next.id)} writes its votes to ${path}. Read that file with \`windlass exec\` once it votes, because a wrong \`lastVote\` guards nothing.`
  })
}

/** Returns the path of the vote file, which is the first argument of the guard script. */
function guardedPath(resource: Resource): string | undefined {
  if (!guardsVote(resource)) return undefined
  const containers: { command?: string[] }[] = Object(resource.body).spec?.template?.spec?.containers ?? []
  const words = containers.flatMap(({ command = [] }) => command)
  return words.find((_, index) => words[index - 1] === 'guard-last-vote')
}
