import type { Resource } from '@windlass/target/resource'
import type { IPodTemplateSpec } from 'kubernetes-models/v1'
import { cleanUpMs, createObject, readObject, requestDeletion } from '../api/live/collection.ts'
import { parseResourceId } from '../api/live/live-object.ts'
import { type NamespaceScope, temporaryLabel } from '../api/ownership.ts'
import type { SecretData } from '../state/secrets/resolve-secrets.ts'
import { type PodRun, runPod } from './run-pod.ts'

/** The kinds that a pod reads, with their plurals. */
const plurals: Readonly<Record<string, string>> = {
  ConfigMap: 'configmaps',
  ExternalSecret: 'externalsecrets',
  Secret: 'secrets',
  ServiceAccount: 'serviceaccounts',
}

interface Temporary {
  readonly kind: string
  /** Path of its collection. */
  readonly path: string
  readonly name: string
  readonly content: object
}

export interface LoneRun extends PodRun {
  /** The objects of the release that the pod would use. */
  readonly companions: readonly Resource[]
  /** The values of a Secret of the release, if they were resolved here. */
  readonly dataOf: (name: string) => SecretData | undefined
}

/**
 * Runs a pod of a release that is not applied. What it needs is created under names of its own and deleted again, so it
 * changes nothing for a release or for other pods.
 */
export async function runAlone(home: NamespaceScope, run: LoneRun): Promise<string> {
  const { connection } = home
  const { report, signal } = run
  const id = Date.now().toString(36)
  const path = `/api/v1/namespaces/${home.namespace}`
  // Without the right to read namespaces, the user has been given this one.
  const { status } = await connection.request({ method: 'GET', path, answers: [403, 404], signal })
  const scope = status === 404 ? { ...home, namespace: `${home.namespace.slice(0, 45)}-list-${id}` } : home
  const copies = await copiesOfCompanions(scope, run, id)
  const rename = <Value>(value: Value): Value =>
    JSON.parse(copies.reduce((text, { of, name }) => text.replaceAll(`"${of}"`, `"${name}"`), JSON.stringify(value)))
  const objects: readonly Temporary[] = [
    ...(status === 404 ? [{ kind: 'Namespace', path: '/api/v1/namespaces', name: scope.namespace, content: {} }] : []),
    ...copies.map((copy) => ({ ...copy, content: rename(copy.content) })),
    ownEgress(scope, run.name, id),
  ]
  const names = objects.map(({ kind, name }) => `${kind} ${name}`).join(', ')
  report(`starting the temporary pod ${run.name} with ${names}; all are deleted afterwards`)
  try {
    for (const { path: collection, name, content } of objects) {
      const object = { ...content, metadata: { name, labels: { [temporaryLabel]: id } } }
      await createObject(connection, collection, object, { answers: [409], signal })
    }
    return await runPod(scope, { ...run, template: standingAlone(rename(run.template), id) })
  } finally {
    for (const { path: collection, name } of objects.toReversed())
      await requestDeletion(connection, `${collection}/${name}`, {}, { signal: AbortSignal.timeout(cleanUpMs) })
  }
}

/** Copies of what the pod reads. An existing account, and a Secret whose values are only in the cluster, are used as they are. */
async function copiesOfCompanions(scope: NamespaceScope, { companions, dataOf, signal }: LoneRun, id: string) {
  const copies: (Temporary & { readonly of: string })[] = []
  for (const resource of companions) {
    const { apiVersion, kind, name } = parseResourceId(resource.id)
    if (plurals[kind] === undefined) continue
    const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${scope.namespace}/${plurals[kind]}`
    const body = resource.body as { readonly stringData?: object }
    const values = kind === 'Secret' ? dataOf(name) : undefined
    const isInCluster = kind === 'ServiceAccount' || (kind === 'Secret' && !values && !body.stringData)
    if (isInCluster && (await readObject({ ...scope, path: `${path}/${name}`, signal }))) continue
    const encoded = Object.entries(values ?? {}).map(([key, value]) => [key, Buffer.from(value).toString('base64')])
    const content = values === undefined ? body : { ...body, data: Object.fromEntries(encoded) }
    copies.push({ kind, path, of: name, name: `${name}-${id}`, content })
  }
  return copies
}

/** Lets only this pod reach its destination, whatever the namespace denies. */
function ownEgress({ namespace }: NamespaceScope, name: string, id: string): Temporary {
  const spec = { podSelector: { matchLabels: { [temporaryLabel]: id } }, policyTypes: ['Egress'], egress: [{}] }
  const path = `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`
  return { kind: 'NetworkPolicy', path, name, content: { spec } }
}

/** The pod needs no priority, whose class may not exist. */
function standingAlone({ metadata, spec }: IPodTemplateSpec, id: string): IPodTemplateSpec {
  const { priorityClassName: _, ...rest } = spec ?? { containers: [] }
  return { metadata: { labels: { ...metadata?.labels, [temporaryLabel]: id } }, spec: rest }
}
