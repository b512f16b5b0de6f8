import { isRecord, jsonIn } from '@windlass/interfaces/json-text'
import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import { holdsSecrets } from '@windlass/target/object-traits'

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

/** Matches the credentials of an `Authorization` header, as in the probe of a chart. A word of a sentence has no inner capital or digit. */
const loginOfHeader = /(?<=\b(?:Basic|Bearer) )(?=.[a-z]*[A-Z\d])[\w.~+/=-]{8,}/g

/**
 * Masks the rest of a line after the name of a secret, and all lines indented below such a line. The password of an
 * address is masked whatever its name. The value of a flag ends at the next flag.
 */
export function maskedLines(lines: readonly string[]): string[] {
  const showsSecret = lines.some((line) => /^\s*(- )?["']?kind["']?:\s*["']?Secret\b/.test(line))
  let secretIndent = Number.POSITIVE_INFINITY
  return lines.map((whole) => {
    const line = whole.replaceAll(passwordOfAddress, masked).replaceAll(loginOfHeader, masked)
    const indent = line.search(/\S/)
    if (indent < 0) return line
    if (indent > secretIndent) return `${line.slice(0, indent)}${masked}`
    const isData = showsSecret && /^\s*(data|stringData):/.test(line)
    const { head, rest } = isData ? { head: '', rest: line } : maskedFlags(line)
    const start = isData ? line.indexOf(':') + 1 : firstSecret(rest)?.start
    secretIndent = start === undefined ? Number.POSITIVE_INFINITY : indent
    return head + (start === undefined || start === rest.length ? rest : `${rest.slice(0, start)}${masked}`)
  })
}

/** Matches a value up to the next long flag outside quotes. It fails where shell syntax leaves the end in doubt. */
const flagValue = /^(?!-)(?:"[^"\\]*"|'[^']*'|\$\([^()]*\)|[^"'\\(`])+?(?=\s--[a-z])/

/** Masks the values of secret flags from the start of a line, until a secret has no certain end. The `rest` is not masked yet. */
function maskedFlags(line: string): { readonly head: string; readonly rest: string } {
  let [head, rest] = ['', line]
  for (let secret = firstSecret(rest); secret?.name.startsWith('--'); secret = firstSecret(rest)) {
    const value = flagValue.exec(rest.slice(secret.start))?.[0]
    if (value === undefined) break
    head += rest.slice(0, secret.start) + masked
    rest = rest.slice(secret.start + value.length)
  }
  return { head, rest }
}

/** Matches what follows the name in `name value`, `name=value`, `name: value` and `"name":"value"`, but not in `host:port`. */
const separator = /^(?:["']?\s*=\s*|["']\s*:\s*|:\s+|\s+|["']?:?$)/

/** Finds the name of a secret in a line, and the index of its value: the length of the line if the value is in the lines below. */
function firstSecret(line: string): { readonly name: string; readonly start: number } | undefined {
  for (const { 0: name, index } of line.matchAll(/[\w.-]+/g)) {
    const end = index + name.length
    const between = looksSecret(name) ? separator.exec(line.slice(end)) : null
    if (between) return { name, start: end + between[0].length }
  }
  return undefined
}
