import { shellQuoted } from '@windlass/interfaces/shell-quoted'
import { isOfUserFiles } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { type FieldSet, type OwnedField, ownerOfField, sortAddedFields } from '../../api/live/added-fields.ts'
import { parseResourceId, resourceIdOf } from '../../api/live/live-object.ts'
import type { AppliedObject } from '../../readiness/object-index.ts'

/** Names each field that was added by hand to a chart or manifests, with the command that removes it. Pure. */
export function keptFieldNotes(
  applied: readonly AppliedObject[],
  wanted: readonly Resource[],
  { context, namespace }: { readonly context: string; readonly namespace: string },
): readonly string[] {
  const live = new Map(
    applied.map(({ kind, object }) => [resourceIdOf({ ...kind, name: object.metadata.name }), object]),
  )
  const kubectl = `kubectl --context ${quoted(context)} -n ${namespace}`
  return wanted.filter(isOfUserFiles).flatMap(({ id, body }) => {
    const object = live.get(id)
    if (object === undefined) return []
    const { kind, name } = parseResourceId(id)
    return sortAddedFields(object, body, true)
      .staying.flatMap(itemsOf)
      .map((added) => {
        const { what, command } = removalOf(id, added)
        return `${kind} ${name} keeps ${what}, which ${added.owner} has added and its files lack. To remove it: ${kubectl} ${command}`
      })
  })
}

/** Splits a whole list or the data of a ConfigMap into its entries, because the files may add others to it. */
function itemsOf(field: OwnedField): readonly OwnedField[] {
  const isData = field.path.join() === 'f:data'
  const keys = Object.keys(field.below).filter((key) => key.startsWith(isData ? 'f:' : 'k:'))
  if (keys.length === 0) return [field]
  return keys.map((key) => ({ ...field, path: [...field.path, key], below: field.below[key] as FieldSet }))
}

function removalOf(id: string, added: OwnedField): { readonly what: string; readonly command: string } {
  const { apiVersion, kind, name } = parseResourceId(id)
  const object = `${kind.toLowerCase()}/${name}`
  const { field } = ownerOfField(added)
  const [, container, variable] = /\.containers\[name="([^"]+)"\]\.env\[name="([\w.]+)"\]$/.exec(field) ?? []
  // Only the built-in kinds know a patch that removes one item of a list.
  const isBuiltIn = /^(\w+|\w+\/\w+|[\w.]+\.k8s\.io\/\w+)$/.test(apiVersion) && !apiVersion.startsWith('gateway.')
  if (variable !== undefined && isBuiltIn)
    return { what: `the variable ${variable}`, command: `set env ${object} -c ${container} ${variable}-` }
  const what = field.slice(1)
  const passesList = added.path.some((key) => !key.startsWith('f:'))
  if (passesList && (!isBuiltIn || added.path.some((key) => key.startsWith('v:'))))
    return { what, command: `edit ${object}` }
  const patch = quoted(JSON.stringify(removingPatch(added.path)))
  return { what, command: `patch ${object} ${passesList ? '' : '--type merge '}-p ${patch}` }
}

/** Builds the patch that removes the field or the item at the end of a path. */
function removingPatch([key = '', ...below]: readonly string[]): object {
  const inner = below.length === 0 ? undefined : removingPatch(below)
  if (key.startsWith('f:')) return { [key.slice(2)]: inner ?? null }
  return [{ ...JSON.parse(key.slice(2)), ...(inner ?? { $patch: 'delete' }) }]
}

function quoted(word: string): string {
  return /^[\w@:/.-]+$/.test(word) ? word : shellQuoted(word)
}
