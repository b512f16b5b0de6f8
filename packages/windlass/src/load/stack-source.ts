import type { CommandContext } from '../command.ts'
import { composeSourceHere, namedComposeSource, type StackSource } from './compose-flags.ts'
import { requiredStackFile, stackFileHere } from './stack-file.ts'
import { stackFiles, standardInput } from './text-file.ts'

/** Finds the given file, else the project's stack file, else the compose files here. Throws `WINDLASS_USAGE` if there is none. */
export async function requiredSource(file: string | undefined, context: CommandContext): Promise<StackSource> {
  const hasFile = (file ?? stackFileHere(context)) !== undefined
  const compose = await (hasFile ? namedComposeSource({ file }) : composeSourceHere({}, context))
  if (compose !== undefined) return compose
  const path = requiredStackFile(file, context)
  return { name: path === standardInput ? 'standard input' : path, path, readFile: stackFiles.readFile }
}
