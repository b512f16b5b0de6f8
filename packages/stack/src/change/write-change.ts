import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Node,
  parseDocument,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { isRecord, recordAt, valueAt } from '../path.ts'
import { expandAliases } from '../yaml-aliases.ts'
import { yamlText } from '../yaml-text.ts'
import { editOf, type StackChange } from './change.ts'

/** Limit on edits: more values than one change can share with the rest of a file. */
const maxEdits = 1_000

/**
 * Makes a change in the text of a YAML description. Only the value that the change names differs afterwards: if an
 * anchor shared it, the other places get their value written out. Comments and unaffected lines are preserved.
 *
 * The change is written where the value is defined: in the overrides of `environment` if they contain it, or if the
 * file has other environments, which must stay as they are; otherwise in the component. Throws
 * `STACK_WRITE_UNSUPPORTED` if the text cannot be edited, and the errors of {@link editOf}.
 */
export function writeChange(options: {
  readonly text: string
  readonly change: StackChange
  readonly environment?: string
}): string {
  const { change, environment } = options
  const lineEnd = /\r\n?|\n/.exec(options.text)?.[0] ?? '\n'
  let text = options.text.replaceAll(lineEnd, '\n')
  const edit = editOf(change)
  const before = valuesOf(text)
  const component = ['components', change.component]
  if (!isRecord(valueAt(before, component))) throw unsupported(`It has no editable component \`${change.component}\`.`)
  const base = [...component, ...edit.path]
  const place = placeOf(before, base, environment)
  const value = edit.operation === 'put' ? edit.value : [...listAt(before, place, base), edit.value]

  const wanted = withValue(before, place, value)
  let next: readonly string[] | undefined = place
  for (let edits = 0; next !== undefined; edits += 1) {
    if (edits > maxEdits) throw unsupported('Its anchors and aliases cannot be separated.')
    text = putValue(text, next, wanted)
    next = differenceBetween(valuesOf(text), wanted)
  }
  return text.replaceAll('\n', lineEnd)
}

/** The values of a YAML text, with shared values copied. */
function valuesOf(text: string): unknown {
  const document = parseDocument(yamlText(text), { merge: true, stringKeys: true })
  if (document.errors.length > 0) throw unsupported('It is not valid YAML.', document.errors[0])
  return JSON.parse(JSON.stringify(expandAliases(document) ?? null))
}

/** `values` with another value at a path, whose maps are created if they are missing. */
export function withValue(values: unknown, [key, ...rest]: readonly string[], value: unknown): unknown {
  if (key === undefined) return value
  const map = isRecord(values) ? values : {}
  return { ...map, [key]: withValue(map[key], rest, value) }
}

/** Path of the first value that differs or exists on one side only. */
function differenceBetween(found: unknown, wanted: unknown): readonly string[] | undefined {
  if (!isRecord(found) || !isRecord(wanted)) return isDeepStrictEqual(found, wanted) ? undefined : []
  for (const key of new Set([...Object.keys(found), ...Object.keys(wanted)])) {
    const below = differenceBetween(found[key], wanted[key])
    if (below !== undefined) return [key, ...below]
  }
  return undefined
}

function placeOf(before: unknown, base: readonly string[], environment: string | undefined): readonly string[] {
  if (environment === undefined) return base
  const overrides = ['environments', environment, 'overrides']
  const kind = String(valueAt(before, [...base.slice(0, 2), 'kind']))
  const isOverridden = valueAt(before, [...overrides, 'kinds', kind, ...base.slice(2)]) !== undefined
  const override = [...overrides, ...base]
  const others = Object.keys(recordAt(before, ['environments'])).some((name) => name !== environment)
  return valueAt(before, override) !== undefined || isOverridden || others ? override : base
}

/** The effective items of a list: an override replaces the component's whole list. */
function listAt(before: unknown, place: readonly string[], base: readonly string[]): readonly unknown[] {
  const list = valueAt(before, place) ?? valueAt(before, base)
  return Array.isArray(list) ? list : []
}

function unsupported(reason: string, cause?: unknown): CodedError {
  return new CodedError('STACK_WRITE_UNSUPPORTED', `Cannot write the change to the file. ${reason}`, {
    hint: 'Omit --write, and edit the file yourself.',
    cause,
  })
}

/**
 * Sets the value at `place` to that in `wanted`, the complete values of the document, and keeps the rest of the text as
 * written. A value there that comes from an alias or a merge key is written out.
 */
function putValue(text: string, place: readonly string[], wanted: unknown): string {
  const document = parseDocument(yamlText(text), { merge: true, stringKeys: true })
  const value = valueAt(wanted, place)
  const paths = place.map((_, position) => place.slice(0, position + 1))
  const shared = paths.find((path) => isAlias(document.getIn(path, true)))
  if (shared !== undefined) return replace(text, document.getIn(shared, true), valueAt(wanted, shared))
  if (value === undefined) return withoutInherited(text, document, place, wanted)
  return splice(text, document, place, value) ?? rewritten(document, place, value)
}

/** Expands a merge key that brings in an unwanted value at `place`. */
function withoutInherited(text: string, document: Document.Parsed, place: readonly string[], wanted: unknown): string {
  for (let depth = place.length - 1; depth >= 0; depth -= 1) {
    const path = place.slice(0, depth)
    const map: unknown = document.getIn(path, true)
    const merged = isMap(map) ? map.items.find(({ key }) => isScalar(key) && key.value === '<<') : undefined
    if (!isMap(map) || merged === undefined) continue
    const own = new Set(map.items.map(({ key }) => (isScalar(key) ? String(key.value) : '')))
    const inherited = Object.entries(recordAt(wanted, path)).filter(([key]) => !own.has(key))
    return replace(text, merged.value, Object.fromEntries(inherited))
  }
  return text
}

function splice(text: string, document: Document.Parsed, place: readonly string[], value: unknown): string | undefined {
  const present: unknown = document.getIn(place, true)
  if (isScalar(present) && !isCollection(value)) return replace(text, present, value)
  if (isSeq(present) && present.range && Array.isArray(value)) {
    const added = value.slice(present.items.length)
    if (present.flow) return insertInside(text, present, added.map(flowText).join(', '))
    const indent = columnOf(text, present.range[0])
    return insertBelow({ text, above: present, indent, lines: added.map((item) => `- ${flowText(item)}`) })
  }
  const depth = place.findLastIndex((_, taken) => isMap(document.getIn(place.slice(0, taken))))
  if (present !== undefined || depth < 0) return undefined
  const map = document.getIn(place.slice(0, depth)) as YAMLMap
  const nested = withValue({}, place.slice(depth), value)
  // Strip the surrounding braces.
  if (map.flow) return insertInside(text, map, flowText(nested).slice(2, -2))
  const first = map.items[0]?.key
  if (!isNode(first) || !first.range) return undefined
  const lines = stringify(nested, { lineWidth: 0 }).trimEnd().split('\n')
  return insertBelow({ text, above: map, indent: columnOf(text, first.range[0]), lines })
}

/** Serialises the whole document again, if its text cannot be edited in place. */
function rewritten(document: Document.Parsed, place: readonly string[], value: unknown): string {
  document.setIn(place, document.createNode(value))
  return document.toString({ lineWidth: 0 })
}

function replace(text: string, node: unknown, value: unknown): string {
  const range = isNode(node) ? node.range : undefined
  if (!range) return text
  return text.slice(0, range[0]) + (isCollection(value) ? flowText(value) : inlineText(value)) + text.slice(range[1])
}

/** Appends to a flow collection, `[…]` or `{…}`. */
function insertInside(text: string, collection: YAMLMap | YAMLSeq, added: string): string {
  const last: unknown = collection.items.at(-1)
  const node: unknown = isPair(last) ? (last.value ?? last.key) : last
  const start = (collection.range?.[0] ?? 0) + 1
  if (!isNode(node) || !node.range) return `${text.slice(0, start)} ${added} ${text.slice(start).trimStart()}`
  return `${text.slice(0, node.range[1])}, ${added}${text.slice(node.range[1])}`
}

function insertBelow(options: {
  readonly text: string
  readonly above: Node
  readonly indent: number
  readonly lines: readonly string[]
}): string | undefined {
  const { text, above, indent, lines } = options
  const end = lastLeaf(above)?.range?.[1]
  if (end === undefined) return undefined
  // The comment after the last value stays on its line; a block scalar ends after its own line break.
  const lineEnd = text.indexOf('\n', text[end - 1] === '\n' ? end - 1 : end)
  const at = lineEnd < 0 ? text.length : lineEnd
  return text.slice(0, at) + lines.map((line) => `\n${' '.repeat(indent)}${line}`).join('') + text.slice(at)
}

/** The last node of a block: the range of an outer block may include comments after it. */
function lastLeaf(node: unknown): Node | undefined {
  if (isSeq(node) && !node.flow) return lastLeaf(node.items.at(-1))
  if (!isMap(node) || node.flow) return isNode(node) ? node : undefined
  const pair = node.items.at(-1)
  return lastLeaf(pair?.value) ?? lastLeaf(pair?.key)
}

function columnOf(text: string, offset: number): number {
  return offset - (text.lastIndexOf('\n', offset - 1) + 1)
}

/** Formats a scalar so that it is valid both in a block and in a flow collection. */
function inlineText(value: unknown): string {
  const plain = stringify(value, { lineWidth: 0 }).trimEnd()
  return /[,[\]{}\n]/.test(plain) ? JSON.stringify(value) : plain
}

function flowText(value: unknown): string {
  return stringify(value, { collectionStyle: 'flow', lineWidth: 0 }).trimEnd()
}

function isCollection(value: unknown): boolean {
  return typeof value === 'object' && value !== null
}
