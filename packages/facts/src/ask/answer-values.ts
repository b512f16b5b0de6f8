import type { AnswerValue } from '@windlass/interfaces/chain-requests'

/**
 * The values at a path into a JSON answer. Its steps are separated by dots: a key, an index, `*` for all items of a list,
 * or `key=text` for the items that have it.
 */
export function valuesAt(answer: unknown, value: AnswerValue): unknown[] {
  const path = typeof value === 'string' ? value : value.path
  const steps = path === '.' ? [] : path.split('.')
  const found = steps.reduce<unknown[]>((values, step) => values.flatMap((one) => stepInto(one, step)), [answer])
  if (typeof value === 'string') return found
  const { match, add } = value
  const matched = match === undefined ? found : found.flatMap((one) => new RegExp(match).exec(String(one))?.[1] ?? [])
  return add === undefined ? matched : matched.map((one) => (countOf(one) ?? Number.NaN) + add)
}

function stepInto(value: unknown, step: string): unknown[] {
  if (Array.isArray(value) && step === '*') return value
  const [key = '', text] = step.split('=')
  if (Array.isArray(value) && text !== undefined) return value.filter((item) => String(stepInto(item, key)) === text)
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return []
  const inner = (value as Readonly<Record<string, unknown>>)[step]
  return inner === null ? [] : [inner]
}

/** A number, its decimal or hex digits, or the length of a list; undefined for anything else. */
export function countOf(value: unknown): number | undefined {
  if (Array.isArray(value)) return value.length
  const count = typeof value === 'string' && /^(\d+|0x[0-9a-f]+)$/i.test(value) ? Number(value) : value
  return typeof count === 'number' && count >= 0 ? Math.floor(count) : undefined
}

export function textOf(value: unknown): string | undefined {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined
}

/** One spelling for a hash in hex: clients differ in its case and in `0x`. Other alphabets depend on the case. */
export function comparableHash(hash: string): string {
  return /^(?:0x)?([0-9a-f]+)$/i.exec(hash)?.[1]?.toLowerCase() ?? hash
}

/** As seconds, this would be the year 5138. */
const mostSeconds = 1e11

/** Seconds since 1970 of a date, or of a number of seconds or smaller units. */
export function secondsOf(value: unknown): number | undefined {
  let time = countOf(value) ?? Date.parse(String(value)) / 1000
  if (!Number.isFinite(time)) return undefined
  while (time > mostSeconds) time /= 1000
  return Math.max(0, Math.floor(time))
}
