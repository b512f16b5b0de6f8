import { builtCommit, version } from '@windlass/interfaces/version'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { commitAround } from '../load/git-commit.ts'

/** Names the version and its commit. Only the sources ask Git, because a bundle may lie in the user's own repository. */
export async function showVersion(_: unknown, context: CommandContext): Promise<CommandResult> {
  const { filename } = import.meta
  const commit = filename.endsWith('.ts') ? (await commitAround(filename, context))?.hash : builtCommit
  return done({ version, commit }, [commit ? `${version} (commit ${commit.slice(0, 8)})` : version])
}
