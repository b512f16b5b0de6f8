/** The variable with the file that a job writes its outputs to. */
export const outputsFileVariable = 'WINDLASS_OUTPUTS_FILE'

/** The variable with the names of a job's secret outputs, separated by commas. */
export const secretOutputsVariable = 'WINDLASS_SECRET_OUTPUTS'

/** Kubernetes keeps this much of that file. */
export const mostOutputBytes = 4_096

/** `$(contracts.address)`: an output of a job. */
export const outputReferences = /\$\(([a-z][a-z0-9-]*)\.([A-Za-z_]\w*)\)/g

/** The outputs of these names in a file with a JSON object, or with lines of `NAME=VALUE`. A problem never quotes a value. */
export function parseOutputs(
  text: string | undefined,
  names: readonly string[],
): { readonly values: Readonly<Record<string, string>> } | { readonly problem: string } {
  if (Buffer.byteLength(text ?? '') >= mostOutputBytes)
    return { problem: `wrote ${mostOutputBytes} bytes of outputs or more` }
  const { values, strayLine, isInvalidJson } = writtenOutputs(text, names)
  if (strayLine !== undefined)
    return {
      problem: `wrote outputs whose line ${strayLine} is not NAME=VALUE; a value of several lines needs a JSON object`,
    }
  const textOf = (name: string) => values.get(name) ?? ''
  const missing = names.filter((name) => textOf(name) === '')
  if (missing.length === 0) return { values: Object.fromEntries(names.map((name) => [name, textOf(name)])) }
  const problem = `did not write the output ${missing.join(', ')} to the file that ${outputsFileVariable} names`
  if (missing.every((name) => values.has(name))) return { problem: `${problem}: its value is empty` }
  return { problem: isInvalidJson ? `${problem}: what it wrote is not valid JSON` : problem }
}

/** All values in a file of outputs, and the number of the first line that may be the rest of the value above it. */
export function writtenOutputs(
  text: string | undefined,
  names: readonly string[],
): {
  readonly values: ReadonlyMap<string, string>
  readonly strayLine?: number | undefined
  readonly isInvalidJson?: boolean
} {
  const written = (text ?? '').replace(/^\ufeff/, '')
  if (written.trimStart().startsWith('{')) {
    const values = valuesOfJson(written)
    return values ? { values } : { values: new Map(), isInvalidJson: true }
  }
  const values = new Map<string, string>()
  let strayLine: number | undefined
  for (const [index, line] of written.split(/\r?\n/).entries()) {
    if (/^\s*(#|$)/.test(line)) continue
    const [, name, value = ''] = /^\s*(\w+)\s*=(.*)$/.exec(line) ?? []
    // The last line of wrapped base64 looks like a name without a value.
    if (name === undefined || (!names.includes(name) && /^=?$/.test(value))) strayLine ??= index + 1
    else values.set(name, dotenvValue(value))
  }
  return { values, strayLine }
}

/** As in a `.env`, quotes around a value are no part of it, nor is a comment after a space. */
function dotenvValue(written: string): string {
  const [, doubleQuoted, singleQuoted] = /^\s*(?:"([^"]*)"|'([^']*)')\s*(?:#.*)?$/.exec(written) ?? []
  return doubleQuoted ?? singleQuoted ?? written.replace(/\s#.*/, '').trim()
}

/** Numbers keep the digits that were written: amounts and ids do not fit into a double. */
function valuesOfJson(text: string): ReadonlyMap<string, string> | undefined {
  const asText = (_: string, value: unknown, written?: { readonly source?: string }) =>
    typeof value === 'number' || typeof value === 'boolean' ? written?.source : value
  try {
    const entries = Object.entries(Object(JSON.parse(text, asText)))
    return new Map(entries.flatMap(([name, value]) => (typeof value === 'string' ? [[name, value.trim()]] : [])))
  } catch {
    return undefined
  }
}
