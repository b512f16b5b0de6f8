import { usageError } from '../command.ts'

/** Returns the meanings that `--column` flags give to the columns of a file. Throws `WINDLASS_USAGE`. */
export function columnsOf(flags: readonly string[] | undefined): Record<string, string> | undefined {
  return flags && Object.fromEntries(flags.map(mappingIn))
}

function mappingIn(text: string): [name: string, meaning: string] {
  const [, name, meaning] = /^(.+)=([^=]+)$/.exec(text) ?? []
  if (name !== undefined && meaning !== undefined) return [name.trim(), meaning.trim()]
  throw usageError(`--column ${text} is not NAME=MEANING.`, "Write it as --column 'Booked at=time'.")
}
