import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { errorCatalogue } from '@windlass/errors/catalogue'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { stackFileHere } from '../../load/stack-file.ts'
import { shippedFile } from '../../load/text-file.ts'

/** Prints the explanation of an error code, or a runbook. */
export async function explain({ code }: { readonly code: string }, context: CommandContext): Promise<CommandResult> {
  const runbook = await readRunbook(code)
  if (runbook !== undefined) {
    const isLocal = !context.isVerbose && context.format === 'text' && (await hasOnlyThisMachine(context))
    return done({ code, explanation: runbook }, [isLocal ? withoutClusters(runbook) : runbook])
  }
  const wanted = code.toUpperCase()
  const text = errorCatalogue[wanted]?.join('\n')
  if (text === undefined)
    throw usageError(
      `There is no error code ${code}.`,
      'Copy the code, or the name of a runbook, from the last line of the message.',
    )
  return done({ code: wanted, explanation: text }, [text])
}

/** Finds a runbook by its name or that of its alert. Its links to other runbooks become commands. */
async function readRunbook(name: string): Promise<string | undefined> {
  const letters = (text: string) =>
    text
      .toLowerCase()
      .replaceAll('-', '')
      .replace(/^replica(?=restarting)/, 'container')
      .replace(/^replica/, 'pod')
  const file = (await readdir(shippedFile('docs/runbooks'))).find((one) => letters(one) === letters(`${name}.md`))
  if (file === undefined) return undefined
  const text = await readFile(shippedFile(`docs/runbooks/${file}`), 'utf8')
  return text.trim().replaceAll(/\[\w+\]\(([a-z-]+)\.md\)/g, '`windlass explain $1`')
}

/** Whether the project here has run on this machine, and names no cluster. */
async function hasOnlyThisMachine(context: CommandContext): Promise<boolean> {
  const file = stackFileHere(context)
  const text = file === undefined ? '' : await readFile(resolve(context.directory, file), 'utf8')
  return existsSync(context.home) && !/^[^#\n]*\bkubernetes\b/m.test(text)
}

/** Leaves out the paragraphs and items of a runbook that are about pods, with the tables that they introduce. */
function withoutClusters(runbook: string): string {
  const renamed = runbook.replace(/^# Pod/, '# Replica').replaceAll('explain pod-', 'explain replica-')
  const paragraphs = renamed.split(/\n\n(?!\|)/).map((paragraph) =>
    paragraph
      .split(/\n(?=- )/)
      .filter((item) => !/kubectl|\bpods?\b/.test(item))
      .join('\n'),
  )
  return paragraphs.filter((text) => text !== '').join('\n\n')
}
