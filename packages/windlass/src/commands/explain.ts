import { readFile } from 'node:fs/promises'
import { type CommandResult, done, usageError } from '../command.ts'
import { shippedFile } from '../release/text-file.ts'

/** Prints what the documentation says about an error code. */
export async function explain({ code }: { readonly code: string }): Promise<CommandResult> {
  const wanted = code.toUpperCase()
  const entries = (await readFile(shippedFile('docs/errors.md'), 'utf8')).split(/^#+ /m)
  const [, ...lines] = entries.find((entry) => entry.startsWith(`${wanted}\n`))?.split('\n') ?? []
  const text = lines.join('\n').trim()
  if (text === '') throw usageError(`There is no error code ${code}.`, 'Copy it from the last line of the error.')
  return done({ code: wanted, explanation: text }, [text])
}
