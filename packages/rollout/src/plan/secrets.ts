import { isRecord, jsonIn } from '@windlass/contract/json-text'
import { looksSecret, passwordOfAddress } from '@windlass/contract/secret-names'
import { holdsSecrets, isSecretObject, secretNamesOf } from '@windlass/target/object-traits'
import type { Rendered } from '@windlass/target/resource'

/** Parses a text that is a JSON object or array; returns `undefined` for any other text. */
export function jsonDocument(text: string): object | undefined {
  return /^\s*[[{]/.test(text) ? (jsonIn(text) as object | undefined) : undefined
}

/** This text is shown in place of a secret. */
export const masked = '(hidden)'

/** Masks the secrets in a value, wherever their names are: in fields, in named list elements, in texts. */
export function maskedValue(value: unknown): unknown {
  if (typeof value === 'string') return maskedText(value)
  if (Array.isArray(value)) return value.map(maskedValue)
  if (!isRecord(value)) return value
  const { name } = value
  const isSecret = typeof name === 'string' && looksSecret(name)
  const entries = Object.entries(value).map(([key, field]) => {
    const hides = looksSecret(key) || (isSecret && key !== 'name') || holdsSecrets(value, key)
    return [key, hides && field !== '' ? masked : maskedValue(field)]
  })
  return Object.fromEntries(entries)
}

function maskedText(text: string): string {
  const document = jsonDocument(text)
  return document ? JSON.stringify(maskedValue(document)) : maskedLines(text.split('\n')).join('\n')
}

/**
 * Masks the rest of a line after the name of a secret, and all lines indented below such a line. The password of an
 * address is masked whatever its name.
 */
export function maskedLines(lines: readonly string[]): string[] {
  const showsSecret = lines.some((line) => /^\s*(- )?["']?kind["']?:\s*["']?Secret\b/.test(line))
  let secretIndent = Number.POSITIVE_INFINITY
  return lines.map((whole) => {
    const line = whole.replaceAll(passwordOfAddress, masked)
    const indent = line.search(/\S/)
    if (indent < 0) return line
    if (indent > secretIndent) return `${line.slice(0, indent)}${masked}`
    const start = showsSecret && /^\s*(data|stringData):/.test(line) ? line.indexOf(':') + 1 : secretStart(line)
    secretIndent = start === undefined ? Number.POSITIVE_INFINITY : indent
    return start === undefined || start === line.length ? line : `${line.slice(0, start)}${masked}`
  })
}

/** Matches what follows the name in `name value`, `name=value`, `name: value` and `"name":"value"`, but not in `host:port`. */
const separator = /^(?:["']?\s*=\s*|["']\s*:\s*|:\s+|\s+|["']?:?$)/

/** Index at which the value of a secret starts in a line; the length of the line if the value is in the lines below. */
function secretStart(line: string): number | undefined {
  for (const { 0: name, index } of line.matchAll(/[\w.-]+/g)) {
    const end = index + name.length
    const between = looksSecret(name) ? separator.exec(line.slice(end)) : null
    if (between) return end + between[0].length
  }
  return undefined
}

/**
 * Warns that a rollback puts back former values of secrets: one that was replaced since is often revoked. A Secret is
 * named after its content, so that another name means another value.
 */
export function returningSecretWarnings(
  rendered: Rendered,
  previous: Rendered | undefined,
  release: number,
): readonly string[] {
  const present = new Map(previous?.resources.map(({ id }) => [withoutContentHash(id), id]))
  return rendered.resources.flatMap(({ id, component, body }) => {
    const now = present.get(withoutContentHash(id))
    if (!isSecretObject(body) || now === undefined || now === id) return []
    return `${component} gets the secrets of release ${release} again: ${secretNamesOf(body)?.join(', ') ?? 'all of them'}. Values that were revoked since do not work.`
  })
}

/** The id of an object without the digest that ends its name. */
export function withoutContentHash(id: string): string {
  return id.replace(/^(v1\/(?:ConfigMap|Secret)\/.+)-[0-9a-f]{8,}$/, '$1')
}
