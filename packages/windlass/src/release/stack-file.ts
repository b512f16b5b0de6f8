import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { clustersIn } from '@windlass/stack/load-stack'
import { type CommandContext, usageError } from '../command.ts'
import { stackFiles } from './text-file.ts'

const fileNames = ['windlass.yaml', 'windlass.yml']

/** The stack file in the working directory, used by commands that name none. */
export function stackFileHere({ directory }: CommandContext): string | undefined {
  return fileNames.find((name) => existsSync(join(directory, name)))
}

/** The given stack file, else the one in the working directory. Throws `WINDLASS_USAGE` if there is none. */
export function requiredStackFile(file: string | undefined, context: CommandContext): string {
  const found = file ?? stackFileHere(context)
  if (found !== undefined) return found
  throw usageError(
    'There is no windlass.yaml in this directory.',
    'Pass a stack file, or create one with `windlass init`.',
  )
}

/** The clusters of the environment that these flags select; empty if they select a single place. */
export async function clustersOf(
  { file, env }: { readonly file?: string | undefined; readonly env?: string | undefined },
  context: CommandContext,
): Promise<readonly string[]> {
  const path = env === undefined ? undefined : (file ?? stackFileHere(context))
  return path === undefined
    ? []
    : await clustersIn({ path, ...stackFiles, signal: context.interruption.drain }, env ?? '')
}
