import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { valueAt } from '@windlass/stack/path'
import type { ObjectSettings, Patch } from '@windlass/stack/placement'
import { bytes } from '@windlass/stack/quantity'
import { podTemplateOf } from '../object/demand.ts'
import type { KubernetesObject } from '../object/object.ts'
import { strategicMerge } from './strategic-merge.ts'

/**
 * Applies the labels, annotations and patches in a component's description to its objects.
 *
 * Throws `RENDER_PATCH_IMPOSSIBLE` for metadata or a patch that matches no object, and for a patch that does not fit
 * the object or changes a field by which Windlass finds or scales it.
 */
export function adjustObjects(
  component: string,
  settings: ObjectSettings,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  for (const kind of Object.keys(settings.metadata))
    if (kind !== 'all' && !objects.some((object) => object.kind === kind))
      throw impossible(component, `metadata.${kind}`, `it has no ${kind}`, objects)
  const labelled = objects.map((object) => withMetadata(object, settings.metadata))
  return settings.patches.reduce((all, patch, index) => patched(all, patch, component, index), labelled)
}

/** Labels set by Windlass take precedence: it finds the object by them. */
function withMetadata(object: KubernetesObject, settings: ObjectSettings['metadata']): KubernetesObject {
  const added = [settings['all'], settings[object.kind]].filter((one) => one !== undefined)
  if (added.length === 0) return object
  const { metadata } = object
  const labels = Object.assign({}, ...added.map((one) => one.labels), metadata.labels)
  const annotations = Object.assign({}, metadata.annotations, ...added.map((one) => one.annotations))
  return { ...object, metadata: { ...metadata, labels, ...omitEmpty<Partial<typeof metadata>>({ annotations }) } }
}

function patched(
  objects: readonly KubernetesObject[],
  { kind, name, merge }: Patch,
  component: string,
  index: number,
): KubernetesObject[] {
  const refuse = (reason: string) => impossible(component, `patches[${index}]`, reason, objects)
  const matches = (object: KubernetesObject) =>
    object.kind === kind && (name === undefined || object.metadata.name === name)
  if (!objects.some(matches)) throw refuse(`it has no ${kind}${name === undefined ? '' : ` \`${name}\``}`)
  const fixed = fixedFields.find((path) => valueAt(merge, path) !== undefined)
  if (fixed !== undefined) throw refuse(`\`${fixed.join('.')}\` is set by Windlass, which finds the object by it`)
  return objects.map((object) => {
    if (!matches(object)) return object
    const merged = strategicMerge(object, merge)
    if (merged.ok) return withFittingRequests(merged.value as KubernetesObject)
    const { path, reason } = merged
    throw refuse(`\`${path.join('.')}\` of ${kind} \`${object.metadata.name}\` ${reason}`)
  })
}

/** Lowers requests to the limits of a patch. Kubernetes refuses a request, such as that for scratch space, above its limit. */
function withFittingRequests(object: KubernetesObject): KubernetesObject {
  const fitted = structuredClone(object)
  const { containers = [], initContainers = [] } = podTemplateOf(fitted)?.spec ?? {}
  for (const { resources: { requests = {}, limits = {} } = {} } of [...containers, ...initContainers])
    for (const [name, limit] of Object.entries(limits))
      if (bytes(String(requests[name] ?? 0)) > bytes(String(limit))) requests[name] = limit
  return fitted
}

/** Fields by which Windlass finds and scales an object. */
const fixedFields = [
  ['apiVersion'],
  ['kind'],
  ['metadata', 'name'],
  ['metadata', 'namespace'],
  ['spec', 'selector'],
  ['spec', 'replicas'],
] as const

function impossible(
  component: string,
  place: string,
  reason: string,
  objects: readonly KubernetesObject[],
): CodedError {
  return new CodedError('RENDER_PATCH_IMPOSSIBLE', `\`${place}\` of \`${component}\` cannot be applied: ${reason}.`, {
    hint: 'Remove it and run `windlass render` to see the objects and their fields.',
    details: { component, place, objects: objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`) },
  })
}
