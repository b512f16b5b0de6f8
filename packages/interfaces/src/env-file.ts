import { parseEnv } from 'node:util'
import { decodeText } from './decode-text.ts'

/** The variables of a file such as `.env`. */
export interface EnvFile {
  readonly values: Readonly<Record<string, string | undefined>>
  /** The names of those whose unquoted value a shell would read differently. */
  readonly ambiguous: readonly string[]
  /** The names of those whose unquoted value ends at a `#` within a word. They are ambiguous too. */
  readonly cutShort: readonly string[]
  /** The line in which each is assigned last. */
  readonly lines: Readonly<Record<string, number>>
}

const assignment = /^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=([ \t]*(?:"[^"]*"|'[^']*')?.*)$/gm
const quoted = /^("[^"]*"|'[^']*')(\s+#.*)?$/
const hashInWord = /^(?!["'`])[^#]*[^\s#]#/
const shellSyntax = /[\s#`'"\\;&|<>()]|\$.|^~/

/** Parses a file of variables as Node.js does. */
export function parseEnvFile(bytes: Uint8Array): EnvFile {
  const text = decodeText(bytes).replaceAll(/\r\n?/g, '\n')
  const assignments = [...text.matchAll(assignment)]
  const written = new Map(assignments.map(([, name = '', value = '']) => [name, value]))
  const isAmbiguous = (value: string) =>
    !quoted.test(value.trim()) && shellSyntax.test(value.replace(/\s#.*/, '').trim())
  const namesWhere = (applies: (value: string) => boolean) =>
    [...written].flatMap(([name, value]) => (applies(value) ? name : []))
  return {
    values: parseEnv(text),
    ambiguous: namesWhere(isAmbiguous),
    cutShort: namesWhere((value) => hashInWord.test(value.trim())),
    lines: Object.fromEntries(assignments.map(({ 1: name, index }) => [name, text.slice(0, index).split('\n').length])),
  }
}

export function ambiguousValueWarning(name: string): string {
  return `The value of ${name} in the env file is unquoted, and a shell would read it differently: Windlass ends it at the first #, and expands nothing. Put it in single quotes; if data or backups already use it, quote only the part before the #.`
}
