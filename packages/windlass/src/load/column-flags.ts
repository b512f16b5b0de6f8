import { usageError } from '../command.ts'

/** Returns the meanings that `--column` flags give to the columns of a file. Throws `WINDLASS_USAGE`. */
function columnsOf(flags: readonly string[] | undefined): Record<string, string> | undefined {
  return flags && Object.fromEntries(flags.map(mappingIn))
}

function mappingIn(text: string): [name: string, meaning: string] {
  const [, name, meaning] = /^(.+)=([^=]+)$/.exec(text) ?? []
  if (name !== undefined && meaning !== undefined) return [name.trim(), meaning.trim()]
  throw usageError(`--column ${text} is not NAME=MEANING.`, "Write it as --column 'Booked at=time'.")
}

/** The flags that say how an export is read. */
export interface FileFlags {
  readonly chain?: string | undefined
  readonly unit?: 'whole' | 'base' | undefined
  readonly dateOrder?: 'dmy' | 'mdy' | undefined
  readonly decimalMark?: 'point' | 'comma' | undefined
  readonly column?: readonly string[] | undefined
}

/** Converts these flags to the options of a file that the detector reads. */
export function fileOptionsOf({ chain, unit, dateOrder, decimalMark, column }: FileFlags) {
  return { chain, unit, dateOrder, decimalMark, columns: columnsOf(column) }
}
