import { isRecord } from '@windlass/interfaces/json-text'
import { looksSecret, namesSecret } from '@windlass/interfaces/secret-names'
import { holdsSecrets } from '@windlass/target/object-traits'
import type { FieldChange } from './plan.ts'
import { jsonDocument, masked, maskedLines, maskedValue } from './secrets.ts'

/** One value in two bodies; `undefined` in a body that has no such field. */
interface Sides<Value = unknown> {
  readonly from: Value
  readonly to: Value
}

/**
 * Lists the values that differ between two bodies, in order of path.
 *
 * A text that is a JSON document is compared by field, `data.config.json: mining.enabled`; any other text of several
 * lines is compared by line, `data.redis.conf: line 3`. Values whose names look like those of secrets are masked, and
 * those of a Kubernetes Secret.
 */
export function fieldDifference(sides: Sides): FieldChange[] {
  return compare(sides, '', 'shown')
}

/** `named`: all below is secret, except for the names of secrets. */
type Masking = 'shown' | 'named' | 'all'

function compare({ from, to }: Sides, path: string, masking: Masking): FieldChange[] {
  if (from === to) return []
  const maskingOf = (name: string): Masking => {
    if (masking === 'all' || holdsSecrets(from, name) || holdsSecrets(to, name)) return 'all'
    return (masking === 'named' && !namesSecret(name)) || looksSecret(name) ? 'named' : 'shown'
  }
  if (isRecord(from) && isRecord(to))
    return [...new Set([...Object.keys(from), ...Object.keys(to)])].toSorted().flatMap((name) => {
      const below = path === '' ? name : `${path}.${name}`
      return compare({ from: fieldOf(from, name), to: fieldOf(to, name) }, below, maskingOf(name))
    })
  if (Array.isArray(from) && Array.isArray(to)) {
    const run = insertedWords({ from, to })
    if (run) return compare(run, `${path}[${run.index}]`, masking)
    const [before, after] = [elementsByName(from), elementsByName(to)]
    return [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
      return compare({ from: before.get(name), to: after.get(name) }, `${path}[${name}]`, maskingOf(name))
    })
  }
  if (typeof from === 'string' && typeof to === 'string' && masking === 'shown') {
    const inside = textDifference({ from, to })
    if (inside) return inside.map((change) => ({ ...change, path: `${path}: ${change.path}` }))
  }
  const shown = (value: unknown) => (masking !== 'shown' ? masked : JSON.stringify(maskedValue(value)))
  return [{ path, from: from !== undefined ? shown(from) : undefined, to: to !== undefined ? shown(to) : undefined }]
}

/** More inserted words than this are shown as one change. */
const fewWords = 4

/** Finds a long run of words that only one of two lists has, and that would shift all words after it. */
function insertedWords({ from, to }: Sides<readonly unknown[]>): (Sides & { readonly index: number }) | undefined {
  const [short, long] = from.length < to.length ? [from, to] : [to, from]
  const count = long.length - short.length
  const index = short.findIndex((word, at) => word !== long[at])
  if (count <= fewWords || index < 0 || !long.every((word) => typeof word === 'string')) return undefined
  if (!long.toSpliced(index, count).every((word, at) => word === short[at])) return undefined
  const words = long.slice(index, index + count)
  return long === to ? { index, from: undefined, to: words } : { index, from: words, to: undefined }
}

/** Ignores inherited properties. */
function fieldOf(fields: Readonly<Record<string, unknown>>, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined
}

/**
 * Elements by `name` if all have a unique one, so that an inserted element does not shift the others; else by index.
 */
function elementsByName(list: readonly unknown[]): ReadonlyMap<string, unknown> {
  const names = list.map((element) => (isRecord(element) && typeof element['name'] === 'string' ? element['name'] : ''))
  const named = names.every((name) => name !== '') && new Set(names).size === names.length
  return new Map(list.map((element, index) => [named ? (names[index] ?? '') : String(index), element]))
}

/** Differences inside two texts; `undefined` if they are to be compared as a whole. */
function textDifference(texts: Sides<string>): FieldChange[] | undefined {
  const documents = { from: jsonDocument(texts.from), to: jsonDocument(texts.to) }
  if (documents.from && documents.to && Array.isArray(documents.from) === Array.isArray(documents.to)) {
    const changes = fieldDifference(documents)
    return changes.length > 0 ? changes : [{ path: 'layout', from: '(the same values)', to: '(written differently)' }]
  }
  const hasLines = [texts.from, texts.to].some((text) => text.trimEnd().includes('\n'))
  return hasLines ? lineDifference(texts) : undefined
}

/**
 * The lines that differ between two texts, as `line 3`, with secrets masked.
 *
 * If as many lines were removed as added, they are paired. A line that was only removed has its old number, every other
 * line its new number.
 */
export function lineDifference(options: { readonly from: string; readonly to: string }): FieldChange[] {
  const [from, to] = [options.from.split('\n'), options.to.split('\n')]
  const quoted = (lines: readonly string[]) => maskedLines(lines).map((line) => JSON.stringify(line))
  const [shownFrom, shownTo] = [quoted(from), quoted(to)]
  /** Indices of each line of `to`, for fast lookup: two long texts may have nothing in common. */
  const places = Map.groupBy(to.keys(), (index) => to[index] ?? '')
  /** Counts the lines to skip in each text until both continue with the same line, with the smallest total. */
  const untilAgreement = (old: number, now: number): [went: number, came: number] => {
    let [went, came] = [from.length - old, to.length - now]
    for (let passed = 0; passed < went + came && old + passed < from.length; passed++) {
      const next = places.get(from[old + passed] ?? '')?.find((index) => index >= now)
      if (next !== undefined && passed + next - now < went + came) [went, came] = [passed, next - now]
    }
    return [went, came]
  }
  const changes: FieldChange[] = []
  for (let [old, now] = [0, 0]; old < from.length || now < to.length; old++, now++) {
    const [went, came] = untilAgreement(old, now)
    const removed = shownFrom.slice(old, old + went).map((line, at) => ({ path: `line ${old + at + 1}`, from: line }))
    const added = shownTo.slice(now, now + came).map((line, at) => ({ path: `line ${now + at + 1}`, to: line }))
    const opposite = went === came
    changes.push(...(opposite ? added.map((line, at) => ({ ...removed[at], ...line })) : [...removed, ...added]))
    old += went
    now += came
  }
  return changes
}

const maxLength = 120
/** Number of common characters shown before the first difference of two long values. */
const leadLength = 30

/** A change shortened for people: long values are shown from shortly before their first difference. */
export function shortenedChange({ path, from, to }: FieldChange): FieldChange {
  const isShort = [from, to].every((value = '') => value.length <= maxLength)
  const start = isShort || from === undefined || to === undefined ? 0 : Math.max(0, alikeLength(from, to) - leadLength)
  const shown = (value: string) => {
    const rest = `${start > 0 ? '…' : ''}${value.slice(start)}`
    return rest.length > maxLength ? `${rest.slice(0, maxLength - 1)}…` : rest
  }
  return { path, from: from !== undefined ? shown(from) : undefined, to: to !== undefined ? shown(to) : undefined }
}

/** Length of the common prefix. */
function alikeLength(one: string, other: string): number {
  let length = 0
  while (length < one.length && one[length] === other[length]) length++
  return length
}

/** Replaces the digests in the changes of a local program with what they stand for. */
export function withoutDigests(changes: readonly FieldChange[]): readonly FieldChange[] {
  const changed = (path: string) => ({ path, from: 'previous', to: 'new' })
  return changes.flatMap((change) => {
    if (change.path === 'content') return changes.length > 1 ? [] : changed('code or build')
    const parts = changedRevisionParts(change)
    return parts.length === 0 ? change : parts.map((name) => changed(partInWords(name)))
  })
}

/** On one machine, a variable lists the parts of a revision that are neither settings nor code, as `NAME@FINGERPRINT`. */
export function changedRevisionParts({ path, from, to }: FieldChange): readonly string[] {
  if (path !== 'environment.WINDLASS_REVISION') return []
  const partsIn = (value = '') => [...(value.match(/[^" ]+@[^" ]+/g) ?? [])]
  const [before, now] = [partsIn(from), partsIn(to)]
  const changed = [...before, ...now].filter((part) => before.includes(part) !== now.includes(part))
  return [...new Set(changed.map((part) => part.slice(0, part.indexOf('@'))))]
}

function partInWords(part: string): string {
  return part
    .replace(/^for:/, 'version of ')
    .replace(/^program:/, 'program ')
    .replace(/^(.+)\/.*/, 'secret $1')
}
