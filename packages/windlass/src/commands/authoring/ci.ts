import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, relative, resolve, sep } from 'node:path'
import { renderDrillWorkflow, renderGithubWorkflow } from '@windlass/render/workflow/render-github-workflow'
import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { stackFiles } from '../../load/text-file.ts'

/** Generates a GitHub Actions workflow for a description and prints it, or writes it to `output`. */
export async function ciGithub(
  options: { readonly file: string; readonly output?: string; readonly drill?: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  const { file, output } = options
  const loaded = await loadEveryStack({ path: file, ...stackFiles, signal: context.interruption.drain })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const { stacks, ci } = loaded
  const render = options.drill ? renderDrillWorkflow : renderGithubWorkflow
  const { workflow, text } = render({ stacks, ci, file: repositoryPath(file, context.directory) })
  if (output === undefined) return done(workflow, [text.trimEnd()])
  const path = resolve(context.directory, output)
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, text)
  return done({ written: output, workflow }, [`Wrote ${output}.`])
}

/** Path of the description relative to the root of the repository, where a CI job looks for it. */
function repositoryPath(file: string, directory: string): string {
  const path = relative(directory, resolve(directory, file))
  if (!path.startsWith('..')) return path.split(sep).join('/')
  throw usageError(
    `${file} is outside this directory, so a job cannot find it.`,
    'Run the command in the root of the repository.',
  )
}
