import { isDeepStrictEqual } from 'node:util'
import { clusterKinds } from '@windlass/stack/cluster-kinds'
import { isRecord, recordAt, valueAt } from '@windlass/stack/path'
import type { Problem } from '@windlass/stack/problem'
import type { ChartObject } from './chart-objects.ts'

/** A YAML document, with the file or the kustomize tree that it comes from. */
export interface SourceDocument {
  readonly value: unknown
  readonly file: string
  readonly line?: number | undefined
}

export interface SourceObject extends SourceDocument {
  readonly value: ChartObject
}

type Fault = readonly [message: string, hint: string]

/**
 * The objects in some documents, with the problems of those that a release cannot contain. Without a `namespace`, they may
 * be in any. No problem quotes a value, since it may be that of a Secret.
 */
export function sourceObjects(
  documents: readonly SourceDocument[],
  namespace: string | undefined,
): { readonly objects: readonly SourceObject[]; readonly problems: readonly Problem[] } {
  const objects = new Map<string, SourceObject>()
  const problems: Problem[] = []
  for (const document of documents.flatMap(itemsOf)) {
    const { file, line } = document
    const { kind, metadata } = recordAt(document.value, [])
    const path = [kind, valueAt(metadata, ['name'])].filter((part) => typeof part === 'string').join(' ')
    const report = ([message, hint]: Fault) => problems.push({ severity: 'error', file, line, path, message, hint })
    const fault = shapeFault(document.value)
    if (fault !== undefined) {
      report(fault)
      continue
    }
    const written = withoutNulls(document.value) as ChartObject
    const faults = [namespaceFault(written, namespace), ...textFaults(written)].filter((one) => one !== undefined)
    faults.forEach(report)
    const value = faults.length === 0 ? asStored(written) : written
    const id = [value.apiVersion.replace(/\/?v\d\w*$/, ''), path, namespaceOfObject(value) ?? namespace].join()
    const first = objects.get(id)
    if (first === undefined) objects.set(id, { ...document, value })
    else if (!isDeepStrictEqual(first.value, value))
      report([
        `is also defined in ${[first.file, first.line ?? []].flat().join(':')}, differently`,
        'Remove one of them.',
      ])
  }
  return { objects: [...objects.values()], problems }
}

function itemsOf(document: SourceDocument): readonly SourceDocument[] {
  const { kind, items } = recordAt(document.value, [])
  const isList = typeof kind === 'string' && kind.endsWith('List') && Array.isArray(items)
  return isList ? items.map((value: unknown) => ({ ...document, value })) : [document]
}

function shapeFault(value: unknown): Fault | undefined {
  const { apiVersion, kind, metadata } = recordAt(value, [])
  if (typeof apiVersion !== 'string' || typeof kind !== 'string')
    return ['is not a Kubernetes object: it lacks `apiVersion` or `kind`', 'Complete it, or list only the other files.']
  if (apiVersion.startsWith('kustomize.config.k8s.io/'))
    return ['is input of kustomize, not an object', 'Name the file kustomization.yaml, and its folder as `path`.']
  if (typeof valueAt(metadata, ['name']) !== 'string')
    return ['has no `metadata.name`', 'Give it a name; a release cannot find an object with a generated one.']
  if (valueAt(value, ['sops', 'mac']) !== undefined)
    return [
      'is encrypted with SOPS',
      'Decrypt it before the deploy, or leave it out: existing Secrets stay as they are.',
    ]
  return undefined
}

/** The namespace that an object names; none for an object of the cluster. */
export function namespaceOfObject({ kind, metadata }: ChartObject): string | undefined {
  return clusterKinds.has(kind) || !metadata['namespace'] ? undefined : String(metadata['namespace'])
}

function namespaceFault(object: ChartObject, namespace: string | undefined): Fault | undefined {
  const own = namespaceOfObject(object)
  if (own === undefined || namespace === undefined || own === namespace) return undefined
  return [
    `is in namespace \`${own}\`, but this environment has only \`${namespace}\``,
    'Describe each namespace in a stack or an environment of its own, and list its files under `path`.',
  ]
}

const base64 = /^[A-Za-z0-9+/]*={0,2}$/

/** Maps that Windlass reads or adds to, and whose values must be texts. */
function textFaults(object: ChartObject): readonly Fault[] {
  const ofSecret = isSecret(object) ? [['data'], ['stringData']] : []
  return [['metadata', 'labels'], ['metadata', 'annotations'], ...ofSecret].flatMap((path) =>
    Object.entries(recordAt(object, path)).flatMap(([key, value]): Fault[] => {
      const field = `\`${[...path, key].join('.')}\``
      if (typeof value !== 'string') return [[`${field} is not a text`, 'Put it in quotes.']]
      const packed = value.replaceAll(/[\r\n]/g, '')
      if (path[0] !== 'data' || (base64.test(packed) && packed.length % 4 === 0)) return []
      return [[`${field} is not base64`, 'Encode it, or move it to `stringData`.']]
    }),
  )
}

export function isSecret({ apiVersion, kind }: ChartObject): boolean {
  return apiVersion === 'v1' && kind === 'Secret'
}

/** A Secret as the API server stores it, with all of its values under `data`. */
export function asStored(object: ChartObject): ChartObject {
  if (!isSecret(object)) return object
  const { data: _, stringData: __, ...rest } = object
  const entriesOf = (field: string, encoding: BufferEncoding) =>
    Object.entries(recordAt(object, [field])).map(([key, value]) => [
      key,
      Buffer.from(String(value), encoding).toString('base64'),
    ])
  const entries = [...entriesOf('data', 'base64'), ...entriesOf('stringData', 'utf8')]
  return entries.length === 0 ? rest : { ...rest, data: Object.fromEntries(entries) }
}

/** Maps of texts, in which the API server reads a key without a value as an empty text. */
const textMaps: ReadonlySet<string> = new Set(['data', 'stringData', 'labels', 'annotations'])

/** kubectl and Helm take a field without a value as missing; server-side apply would claim or refuse it. */
export function withoutNulls(value: unknown, field = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutNulls(item))
  if (!isRecord(value)) return value
  const entries = Object.entries(value).flatMap(([key, inner]) => {
    if (inner === null) return textMaps.has(field) && !textMaps.has(key) ? [[key, '']] : []
    return [[key, withoutNulls(inner, key)]]
  })
  return Object.fromEntries(entries)
}
