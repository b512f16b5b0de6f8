import { stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { backupSecretsOf } from '@windlass/stack/backups'
import { checkSecretsOf } from '@windlass/stack/checked-workloads'
import {
  type ComposeChoice,
  composeDescription,
  composeFileNames,
  isComposeText,
} from '@windlass/stack/compose-description'
import { invalidStack } from '@windlass/stack/problem'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, usageError } from '../command.ts'
import { stackFiles, standardInput } from './text-file.ts'

/** The flags that `up`, `deploy` and `plan` have from compose. */
export interface ComposeFlags {
  readonly file?: string | undefined
  /** Each `--file`, in their order. */
  readonly files?: readonly string[] | undefined
  readonly profile?: readonly string[] | undefined
  readonly envFile?: readonly string[] | undefined
  readonly env?: string | undefined
}

/** A stack file, or the description that stands for compose files. Messages use `name`. */
export interface StackSource extends Pick<typeof stackFiles, 'readFile'> {
  readonly name: string
  readonly path: string
}

/** Describes the compose files that the flags name; undefined if they name none. */
export async function namedComposeSource(flags: ComposeFlags): Promise<StackSource | undefined> {
  const files = flags.files ?? (flags.file === undefined ? [] : [flags.file])
  const [first] = files
  if (first === undefined || !(await holds(first, isComposeText))) return undefined
  const choice = { ...choiceOf(flags), files: files.map((file) => resolve(file)) }
  return composeSource(files.join(', '), dirname(resolve(first)), choice)
}

/** Describes the files that compose would find in the working directory; undefined if it would find none. */
export async function composeSourceHere(
  flags: ComposeFlags,
  context: CommandContext,
): Promise<StackSource | undefined> {
  const { directory, environment } = context
  const isNamed =
    environment['COMPOSE_FILE'] ||
    (await holds(join(directory, '.env'), (text) => /^\s*(export )?COMPOSE_FILE=/m.test(text)))
  const name = isNamed ? 'COMPOSE_FILE' : composeFileNames.find((file) => stackFiles.exists(join(directory, file)))
  return name === undefined ? undefined : composeSource(name, directory, choiceOf(flags))
}

/** Throws `WINDLASS_USAGE` for a flag that was meant for compose, and that a stack would ignore. */
export function refuseComposeFlags({ profile, envFile }: ComposeFlags, { components }: Stack): void {
  const hint = 'In a stack file, set `profiles` and `envFiles` of a component with `kind: compose`.'
  if (profile !== undefined) throw usageError('--profile is for compose files.', hint)
  if (envFile === undefined || !Object.values(components).some(({ kind }) => kind === 'compose')) return
  if (!hasSecretVariables({ components }))
    throw usageError('Without compose files, --env-file supplies only secrets, and this stack declares none.', hint)
}

/** Whether any secret of a stack comes from a variable. */
export function hasSecretVariables(stack: Pick<Stack, 'components'>): boolean {
  const ofComponents = Object.values(stack.components)
    .flatMap(secretsOf)
    .map(({ source }) => source)
  const ofChecks = Object.values(stack.components).flatMap(checkSecretsOf)
  return [...ofComponents, ...ofChecks, ...backupSecretsOf(stack)].some(({ from }) => from === 'env')
}

/** A pipe can be read only once, so it is left to the loader of stack files. */
async function holds(path: string, test: (text: string) => boolean): Promise<boolean> {
  const stats = path === standardInput ? undefined : await stat(path).catch(mayFail())
  return stats?.isFile() === true && test(await stackFiles.readFile(path, {}).catch(mayFail({ fallback: '' })))
}

function choiceOf({ profile, envFile }: ComposeFlags): ComposeChoice {
  return { files: [], profiles: profile, envFiles: envFile?.map((file) => resolve(file)) }
}

function composeSource(name: string, directory: string, choice: ComposeChoice): StackSource {
  const text = JSON.stringify(composeDescription(directory, choice))
  return { name, path: join(directory, 'the command line'), readFile: async () => text }
}

export async function composeStack(
  { path, readFile }: StackSource,
  { env }: ComposeFlags,
  context: CommandContext,
): Promise<Stack> {
  const signal = context.interruption.drain
  const { loadStack } = await import('@windlass/stack/load-stack')
  const loaded = await loadStack({ ...stackFiles, path, readFile, signal, environment: env })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}
