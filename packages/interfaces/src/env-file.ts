import { parseEnv } from 'node:util'

/** The variables of a file such as `.env`. */
export interface EnvFile {
  readonly values: Readonly<Record<string, string | undefined>>
  /** The names of those whose unquoted value a shell would read differently. */
  readonly ambiguous: readonly string[]
  /** The names of those whose unquoted value ends at a `#` within a word. They are ambiguous too. */
  readonly cutShort: readonly string[]
}

const assignment = /^[ \t]*(?:export[ \t]+)?(\w+)[ \t]*=([ \t]*(?:"[^"]*"|'[^']*')?.*)$/gm
const quoted = /^("[^"]*"|'[^']*')(\s+#.*)?$/
const hashInWord = /^(?!["'`])[^#]*[^\s#]#/
const shellSyntax = /[\s#`'"\\;&|<>()]|\$.|^~/

/** Parses a file of variables as Node.js does. Windows editors write byte order marks, and PowerShell writes UTF-16. */
export function parseEnvFile(bytes: Uint8Array): EnvFile {
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8'
  const text = new TextDecoder(encoding).decode(bytes).replaceAll(/\r\n?/g, '\n')
  const written = new Map([...text.matchAll(assignment)].map(([, name = '', value = '']) => [name, value]))
  const isAmbiguous = (value: string) =>
    !quoted.test(value.trim()) && shellSyntax.test(value.replace(/\s#.*/, '').trim())
  const namesWhere = (applies: (value: string) => boolean) =>
    [...written].flatMap(([name, value]) => (applies(value) ? name : []))
  return {
    values: parseEnv(text),
    ambiguous: namesWhere(isAmbiguous),
    cutShort: namesWhere((value) => hashInWord.test(value.trim())),
  }
}

export function ambiguousValueWarning(name: string): string {
  return `The value of ${name} in the env file is unquoted, and a shell would read it differently: Windlass ends it at the first #, and expands nothing. Put it in single quotes; if data or backups already use it, quote only the part before the #.`
}
