import type { FieldOwner } from '@windlass/target/difference'
import { isItem } from './applied-fields.ts'
import type { LiveObject } from './live-object.ts'

/** Fields as `managedFields` lists them: `f:name`, `k:{"name":"main"}` or `v:"value"` → the fields below it. */
export type FieldSet = Readonly<Record<string, unknown>>

/** A field in the field set of a manager. */
export interface OwnedField {
  readonly owner: string
  /** The keys that lead to it in the field set of its owner. */
  readonly path: readonly string[]
  /** The field set below it. */
  readonly below: FieldSet
}

/** The commands of kubectl that change single fields. Nothing applies these fields again. */
const editors: ReadonlySet<string> = new Set([
  'kubectl-edit',
  'kubectl-patch',
  'kubectl-replace',
  'kubectl-rollout',
  'kubectl-set',
])

/** Field managers that write whole objects from files. After an adoption, Windlass does that in their place. */
export const appliers =
  /^(kubectl(-client-side-apply|-create)?|before-first-apply|helm|(helm|kustomize)-controller|argocd-.*|terraform-provider-helm.*)$/

/**
 * Fields with a life of their own: labels and annotations, also those of pods (`kubectl rollout restart` adds one), the
 * number of replicas, and the progress of a rolling update.
 */
const kept: ReadonlySet<string> = new Set(['f:metadata', 'f:status', 'f:replicas', 'f:updateStrategy'])

/** Finds the fields that were added to an object by hand: nothing else sets them, and `wanted` does not contain them. */
export function addedFields({ metadata }: LiveObject, wanted: unknown): readonly OwnedField[] {
  // Its values are kept out of files on purpose, and may exist nowhere else.
  if (valueAt(wanted, 'f:kind') === 'Secret') return []
  const written = (metadata.managedFields ?? []).filter(({ subresource }) => subresource === undefined)
  const byHand = written.filter(({ manager = '' }) => editors.has(manager))
  if (byHand.length === 0) return []
  const others = written.filter((entry) => !byHand.includes(entry)).map(({ fieldsV1 = {} }) => fieldsV1)
  return byHand.flatMap(({ manager = '', fieldsV1 = {} }) =>
    fieldsOnlyIn(fieldsV1, others, wanted).map((field) => ({ owner: manager, ...field })),
  )
}

/**
 * Divides the added fields into those that a deploy removes, and those that stay. In charts and manifests they stay, as under Helm,
 * except for those of `kubectl rollout pause`, with which no deploy could finish.
 */
export function sortAddedFields(live: LiveObject, wanted: unknown, isOfUserFiles: boolean) {
  const { removed = [], staying = [] } = Object.groupBy(addedFields(live, wanted), ({ owner }) =>
    isOfUserFiles && owner !== 'kubectl-rollout' ? 'staying' : 'removed',
  )
  return { removed, staying }
}

/** Items of lists, and fields that have no default: the manager that applies an object also owns its defaults. */
const neverDefault =
  /^(k:.*|f:(args|command|env|envFrom|ports|volumes|volumeMounts|initContainers|limits|requests|\w+Probe|lifecycle|nodeSelector|affinity|tolerations|imagePullSecrets))$/

/** The settings of a workload or a ConfigMap that kubectl or Helm has applied, and that `wanted` lacks. */
export function undescribedFields({ metadata }: LiveObject, wanted: { readonly kind: string }): readonly string[] {
  if (!/^(Deployment|StatefulSet|DaemonSet|CronJob|ConfigMap)$/.test(wanted.kind)) return []
  return (metadata.managedFields ?? [])
    .filter(({ manager = '', subresource }) => appliers.test(manager) && subresource === undefined)
    .flatMap(({ fieldsV1 = {} }) => fieldsOnlyIn(fieldsV1, [], wanted))
    .filter(({ path }) => (path[0] === 'f:data' && path.length > 1) || neverDefault.test(path.at(-1) ?? ''))
    .map((field) => ownerOfField({ ...field, owner: '' }).field.slice(1))
}

function fieldsOnlyIn(
  fields: FieldSet,
  others: readonly FieldSet[],
  wanted: unknown,
): readonly Omit<OwnedField, 'owner'>[] {
  return Object.entries(fields).flatMap(([key, part]) => {
    if (key === '.' || kept.has(key)) return []
    const below = part as FieldSet
    const value = valueAt(wanted, key)
    const known = others.flatMap((set) => (key in set ? [set[key] as FieldSet] : []))
    // An item belongs to its creator, also after `kubectl rollout undo` has set its value under another name.
    const isCreated = key.startsWith('k:') && ownsItself(below) && !known.some(ownsItself)
    if ((known.length === 0 || isCreated) && value === undefined) return [{ path: [key], below }]
    // A leaf owns everything below it.
    if (known.some((set) => Object.keys(set).length === 0)) return []
    return fieldsOnlyIn(below, known, value).map((field) => ({ ...field, path: [key, ...field.path] }))
  })
}

/** Whether a field set owns its field, and not only some fields below it. */
function ownsItself(fields: FieldSet): boolean {
  return '.' in fields || Object.keys(fields).length === 0
}

/** The part of a value that a key of a field set names; `undefined` if there is none. */
export function valueAt(value: unknown, key: string): unknown {
  if (Array.isArray(value)) return value.find((item) => isItem(key, item))
  if (typeof value !== 'object' || value === null || !key.startsWith('f:')) return undefined
  return (value as FieldSet)[key.slice(2)]
}

/** The object without these fields. */
export function withoutFields<Value>(value: Value, paths: readonly (readonly string[])[]): Value {
  return paths.reduce(withoutField, value)
}

function withoutField<Value>(value: Value, [key = '', ...below]: readonly string[]): Value {
  const reduced = (part: unknown) => (below.length === 0 ? [] : [withoutField(part, below)])
  if (Array.isArray(value)) return value.flatMap((item) => (isItem(key, item) ? reduced(item) : [item])) as Value
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).flatMap(([name, part]) =>
    `f:${name}` === key ? reduced(part).map((one) => [name, one]) : [[name, part]],
  )
  return Object.fromEntries(entries) as Value
}

/** Names a field as the API server does in conflicts: `.spec.template.spec.containers[name="api"].env[name="DEBUG"]`. */
export function ownerOfField({ owner, path }: OwnedField): FieldOwner {
  const field = path.map((key) => {
    if (key.startsWith('f:')) return `.${key.slice(2)}`
    if (key.startsWith('v:')) return `[=${key.slice(2)}]`
    const names = Object.entries(JSON.parse(key.slice(2)) as FieldSet)
    return `[${names.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(',')}]`
  })
  return { owner, field: field.join('') }
}

/** A field set without these fields. No empty set remains, since that would own everything below it. */
export function withoutAdded(fields: FieldSet, added: readonly OwnedField[]): FieldSet {
  return added.reduce((set, { path }) => without(set, path), fields)
}

function without(fields: FieldSet, [key = '', ...below]: readonly string[]): FieldSet {
  const { [key]: part = {}, ...rest } = fields
  const left = below.length === 0 ? {} : without(part as FieldSet, below)
  return Object.keys(left).length === 0 ? rest : { ...rest, [key]: left }
}
