import { writtenOutputs } from '../job-outputs.ts'

/**
 * Returns the values in a file of outputs. Up to format 4, quotes and comments were part of a value. One that `isStored` in that form
 * keeps it, because a change would restart its users.
 */
export function outputsAsStored(
  text: string | undefined,
  names: readonly string[],
  isStored: (name: string, value: string) => boolean,
): ReadonlyMap<string, string> {
  const lines = [...(text ?? '').matchAll(/^\s*(\w+)\s*=(.*)$/gm)]
  const verbatim = new Map(lines.map(([, name = '', value = '']) => [name, value.trim()]))
  return new Map([...writtenOutputs(text, names).values, ...[...verbatim].filter((output) => isStored(...output))])
}
