import { relative, sep } from 'node:path'
import { type CommandContext, usageError } from '../command.ts'
import { findStackFile } from '../target/home.ts'
import { stackFiles } from './text-file.ts'

/** The stack file of commands that name none, relative to the working directory. */
export function stackFileHere({ directory, home }: CommandContext): string | undefined {
  // The watcher runs in the state directory. It acts on stored releases, never on a file that may have been edited since.
  if (directory.startsWith(home + sep)) return undefined
  const path = findStackFile(directory)
  return path && relative(directory, path)
}

/** The given stack file, else that of the project. Throws `WINDLASS_USAGE` if there is none. */
export function requiredStackFile(file: string | undefined, context: CommandContext): string {
  const found = file ?? stackFileHere(context)
  if (found !== undefined) return found
  throw usageError(
    'There is no windlass.yaml in this directory.',
    'Pass a stack file, or create one with `windlass init`. For a compose project, add `--from compose.yaml` to that.',
  )
}

/** The clusters of the environment that these flags select; empty if they select a single place. */
export async function clustersOf(
  { file, env }: { readonly file?: string | undefined; readonly env?: string | undefined },
  context: CommandContext,
): Promise<readonly string[]> {
  const path = env === undefined ? undefined : (file ?? stackFileHere(context))
  if (path === undefined) return []
  const { clustersIn } = await import('@windlass/stack/load-stack')
  return await clustersIn({ path, ...stackFiles, signal: context.interruption.drain }, env ?? '')
}
