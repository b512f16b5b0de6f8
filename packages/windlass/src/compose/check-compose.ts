import { isCodedError } from '@windlass/errors/coded-error'
import { renderStack } from '@windlass/render/render-stack'
import type { Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { readComposeProjects } from '../load/compose-projects.ts'

/** Finds what keeps the compose projects of a stack from running, as far as their files show it. */
export async function checkCompose(
  stack: Stack,
  file: string,
  context: CommandContext,
): Promise<{ readonly problems: readonly Problem[]; readonly notes: readonly string[] }> {
  try {
    const read = await readComposeProjects(stack, context)
    await renderStack(read.stack)
    return { problems: [], notes: read.warnings }
  } catch (error) {
    if (!isCodedError(error)) throw error
    const { message, hint = '' } = error
    return { problems: [{ severity: 'error', file, path: '', message: message.replace(/\.$/, ''), hint }], notes: [] }
  }
}
