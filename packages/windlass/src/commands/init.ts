import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { stackJsonSchema } from '@windlass/stack/json-schema'
import type { DescribedSource } from '../adopt/describe-source.ts'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { shellWord } from '../load/command-words.ts'
import { nextStep, readTemplate, templateNames } from '../load/stack-template.ts'

interface InitFlags {
  readonly file: string
  /** The name of a template, or paths of files that exist already. */
  readonly from?: readonly string[] | undefined
  readonly namespace?: string | undefined
  readonly release?: string | undefined
  readonly values?: readonly string[] | undefined
  readonly force: boolean
}

const cosmosHint = 'For a Cosmos chain, start with the stack file in docs/chains/cosmos.md.'

/** Writes a description to start with and, beside it, the JSON Schema that gives editors completion. */
export async function init(options: InitFlags, context: CommandContext): Promise<CommandResult> {
  const { file, from = ['local'] } = options
  const path = resolve(context.directory, file)
  const schemaPath = join(dirname(path), 'windlass.schema.json')
  const name = templateNames.find((template) => from.length === 1 && template === from[0])
  const paths = name ? [] : from.flatMap((source) => pathsOf(source, context))
  if (!options.force && existsSync(path)) {
    throw new CodedError('WINDLASS_FILE_EXISTS', `${file} already exists and was not changed.`, {
      hint: 'Choose another file, or overwrite this one with --force.',
    })
  }
  if (name && (options.namespace ?? options.release ?? options.values) !== undefined)
    throw usageError('--namespace, --release and --values describe your own files.', 'Name them with --from PATH.')
  const { text, remarks } = name
    ? { text: await readTemplate({ name, file }), remarks: [nextStep({ name, file })] }
    : await describePaths(paths, options, context)
  await mkdir(dirname(path), { recursive: true })
  await writeFile(schemaPath, `${JSON.stringify(stackJsonSchema(), null, 2)}\n`)
  await writeFile(path, text)
  const written = [path, schemaPath].map((one) => relative(context.directory, one))
  return done({ written }, [`Wrote ${written.join(' and ')}.`, ...remarks])
}

/** The absolute paths that one value of `--from` names: itself, or several that are separated by commas. */
function pathsOf(source: string, { directory }: CommandContext): readonly string[] {
  const parts = existsSync(resolve(directory, source)) ? [source] : source.split(',')
  const missing = parts.find((part) => !existsSync(resolve(directory, part)))
  if (missing === undefined) return parts.map((part) => resolve(directory, part))
  const choices = `Allowed choices are ${templateNames.join(', ')}, or the path of your files.`
  throw usageError(
    `--from ${missing} is neither a file, a folder nor a template.`,
    /^cosmos/i.test(missing) ? `${choices} ${cosmosHint}` : choices,
  )
}

/** Whether a folder is the home of a Cosmos or CometBFT node, or the `config` in it. */
function isNodeHome(folder: string): boolean {
  const holdsConfig = (place: string) => ['config.toml', 'genesis.json'].every((name) => existsSync(join(place, name)))
  return [folder, join(folder, 'config')].some(holdsConfig)
}

function holdsPrograms(folder: string): boolean {
  return ['package.json', 'foundry.toml'].some((name) => existsSync(join(folder, name))) && !holdsPackaging(folder)
}

function holdsPackaging(folder: string): boolean {
  return ['Chart.yaml', 'kustomization.yaml'].some((name) => existsSync(join(folder, name)))
}

async function describePaths(
  paths: readonly string[],
  { file, namespace, release, values = [] }: InitFlags,
  context: CommandContext,
): Promise<DescribedSource> {
  const { directory, interruption } = context
  const { describeCompose } = await import('../adopt/describe-compose.ts')
  const project = await describeCompose(paths, dirname(resolve(directory, file)), context)
  if (project)
    return { ...project, remarks: [...project.remarks, `See what would change with: windlass plan ${shellWord(file)}`] }
  const { describeSource } = await import('../adopt/describe-source.ts')
  const { text, remarks } = await describeSource({
    paths,
    directory: dirname(resolve(directory, file)),
    namespace,
    release,
    values: values.map((one) => resolve(directory, one)),
    signal: interruption.drain,
  }).catch((error: unknown) => {
    const isUnreadable = isCodedError(error) && error.code === 'STACK_INVALID'
    if (isUnreadable && paths.some(isNodeHome) && !paths.some(holdsPackaging))
      throw new CodedError(error.code, 'This folder belongs to a Cosmos node, which `init` cannot describe.', {
        hint: `Leave its files as they are. ${cosmosHint}`,
      })
    if (!isUnreadable || !paths.every(holdsPrograms)) throw error
    throw new CodedError(
      error.code,
      'This folder holds programs, but no compose file or readable Kubernetes manifests.',
      {
        hint: 'Start with `windlass init --from programs`; docs/setup/contracts.md covers Hardhat and Foundry. If you have manifests, name their files with --from.',
      },
    )
  })
  const next = `See what would change with: windlass plan ${shellWord(file)} --env production`
  return { text, remarks: [...remarks, next] }
}
