import { readdir, readFile } from 'node:fs/promises'
import { type CommandResult, done, usageError } from '../command.ts'
import { shippedFile } from '../release/text-file.ts'

/** Prints what the documentation says about an error code, or prints a runbook. */
export async function explain({ code }: { readonly code: string }): Promise<CommandResult> {
  const runbook = await readRunbook(code)
  if (runbook !== undefined) return done({ code, explanation: runbook }, [runbook])
  const wanted = code.toUpperCase()
  const entries = (await readFile(shippedFile('docs/errors.md'), 'utf8')).split(/^#+ /m)
  const [, ...lines] = entries.find((entry) => entry.startsWith(`${wanted}\n`))?.split('\n') ?? []
  const text = lines.join('\n').trim()
  if (text === '')
    throw usageError(
      `There is no error code ${code}.`,
      'Copy the code, or the name of a runbook, from the last line of the message.',
    )
  return done({ code: wanted, explanation: text }, [text])
}

/** Finds a runbook by its name or that of its alert. Its links to other runbooks become commands. */
async function readRunbook(name: string): Promise<string | undefined> {
  const letters = (text: string) => text.toLowerCase().replaceAll('-', '')
  const file = (await readdir(shippedFile('docs/runbooks'))).find((one) => letters(one) === letters(`${name}.md`))
  if (file === undefined) return undefined
  const text = await readFile(shippedFile(`docs/runbooks/${file}`), 'utf8')
  return text.trim().replaceAll(/\[\w+\]\(([a-z-]+)\.md\)/g, '`windlass explain $1`')
}
