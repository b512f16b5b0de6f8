import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { shellWord } from '@windlass/interfaces/shell-quoted'
import { composeFileNames } from '@windlass/stack/compose-description'
import { hasGaps } from '@windlass/stack/gaps'
import { stackJsonSchema } from '@windlass/stack/json-schema'
import type { DescribedSource } from '../../adopt/describe-source.ts'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { checkSetArguments, helmArguments } from '../../load/set-assignments.ts'
import { nextStep, readTemplate, type TemplateName, templateNames } from '../../load/stack-template.ts'
import type { ProjectPlace } from '../../project/describe-procfile.ts'
import { bytesOf, findContractConfigs, findIn, isProcfile } from '../../project/project-files.ts'
import { secretVariables } from '../../target/env-files.ts'

interface InitFlags {
  readonly file: string
  /** The name of a template, `dapp`, or paths of files that exist already. */
  readonly from?: readonly string[] | undefined
  readonly namespace?: string | undefined
  readonly release?: string | undefined
  readonly values?: readonly string[] | undefined
  readonly set?: readonly string[]
  readonly setString?: readonly string[]
  readonly force: boolean
}

const cosmosHint = 'For a Cosmos chain, start with the stack file in docs/chains/cosmos.md.'

/** Writes a description to start with and, beside it, the JSON Schema that gives editors completion. */
export async function init(options: InitFlags, context: CommandContext): Promise<CommandResult> {
  const { file, from = ['local'] } = options
  checkSetArguments(options)
  const path = resolve(context.directory, file)
  const schemaPath = join(dirname(path), 'windlass.schema.json')
  const name = templateNames.find((template) => from.length === 1 && template === from[0])
  const isDapp = from.length === 1 && from[0] === 'dapp'
  const paths = name || isDapp ? [] : from.flatMap((source) => pathsOf(source, context))
  if (!options.force && existsSync(path) && (name === 'local' || !(await isUneditedExample(path, file)))) {
    throw new CodedError('WINDLASS_FILE_EXISTS', `${file} already exists and was not changed.`, {
      hint: 'Choose another file, or overwrite this one with --force.',
    })
  }
  const { text, remarks } = name
    ? await describeTemplate(name, options, context)
    : isDapp
      ? await describeDappOrFolder(options, context)
      : await describePaths(paths, options, context)
  await mkdir(dirname(path), { recursive: true })
  await writeFile(schemaPath, `${JSON.stringify(stackJsonSchema(), null, 2)}\n`)
  await writeFile(path, text)
  const written = [path, schemaPath].map((one) => relative(context.directory, one))
  return done({ written }, [`Wrote ${written.join(' and ')}.`, ...remarks])
}

async function isUneditedExample(path: string, file: string): Promise<boolean> {
  return String(bytesOf(path)) === (await readTemplate({ name: 'local', file }))
}

function refuseClusterFlags({ namespace, release, values, set, setString }: InitFlags): void {
  if ((namespace ?? release ?? values ?? set ?? setString) === undefined) return
  throw usageError(
    '--namespace, --release, --values and --set describe your own files.',
    'Name your manifests or chart with --from PATH.',
  )
}

async function describeTemplate(
  name: TemplateName,
  options: InitFlags,
  { directory }: CommandContext,
): Promise<DescribedSource> {
  const { file, from } = options
  refuseClusterFlags(options)
  const text = await readTemplate({ name, file })
  if (from !== undefined) return { text, remarks: [nextStep({ name, file })] }
  const sources = projectSourceLines(directory, file)
  const remarks = [
    'This is an example with three nodes and a detector. It runs none of your code.',
    nextStep({ name, file }),
    ...(sources.length > 0 ? ['Or replace it with a stack for your own files:', ...sources] : []),
  ]
  return { text, remarks }
}

function projectPlace(file: string, context: CommandContext): ProjectPlace {
  const stackFile = resolve(context.directory, file)
  return { directory: dirname(stackFile), available: secretVariables({ ...context, stackFile }, 'local') }
}

/** Adds the next command to the description of a project. */
function withNextStep({ text, remarks }: DescribedSource, file: string): DescribedSource {
  const next = hasGaps(text)
    ? `Fill in the gaps that this command lists: windlass check ${shellWord(file)}`
    : `Start it with: windlass up ${shellWord(file)}`
  return { text, remarks: [...remarks, next] }
}

/** If `dapp` is also the path of a compose project or of manifests, it means those. */
async function describeDappOrFolder(options: InitFlags, context: CommandContext): Promise<DescribedSource> {
  const folder = resolve(context.directory, 'dapp')
  try {
    if (existsSync(folder)) return await describePaths([folder], options, context)
  } catch (error) {
    if (!isCodedError(error) || error.code !== 'STACK_INVALID') throw error
  }
  refuseClusterFlags(options)
  const { describeDapp } = await import('../../project/describe-dapp.ts')
  return withNextStep(describeDapp(context.directory, projectPlace(options.file, context)), options.file)
}

/** The absolute paths that one value of `--from` names: itself, or several that are separated by commas. */
function pathsOf(source: string, { directory }: CommandContext): readonly string[] {
  const parts = existsSync(resolve(directory, source)) ? [source] : source.split(',')
  const missing = parts.find((part) => !existsSync(resolve(directory, part)))
  if (missing === undefined) return parts.map((part) => resolve(directory, part))
  const choices = `Allowed choices are ${templateNames.join(', ')}, dapp, or the path of your files.`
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
  const manifests = ['Procfile', 'package.json', 'foundry.toml']
  const hasCode = manifests.some((name) => existsSync(join(folder, name))) || findContractConfigs(folder).length > 0
  return hasCode && !holdsPackaging(folder)
}

function holdsPackaging(folder: string): boolean {
  return ['Chart.yaml', 'kustomization.yaml'].some((name) => existsSync(join(folder, name)))
}

async function describePaths(
  paths: readonly string[],
  options: InitFlags,
  context: CommandContext,
): Promise<DescribedSource> {
  const { file, namespace, release, values = [] } = options
  const { directory, interruption } = context
  const procfile = paths.find(isProcfile)
  if (procfile !== undefined) {
    if (paths.length > 1) throw usageError('A Procfile cannot be combined with other files.', 'Name it alone.')
    refuseClusterFlags(options)
    const { describeProcfile } = await import('../../project/describe-procfile.ts')
    return withNextStep(describeProcfile(procfile, projectPlace(file, context)), file)
  }
  const { describeCompose } = await import('../../adopt/describe-compose.ts')
  const project = await describeCompose(paths, dirname(resolve(directory, file)), context)
  if (project)
    return { ...project, remarks: [...project.remarks, `See what would change with: windlass plan ${shellWord(file)}`] }
  const { describeSource } = await import('../../adopt/describe-source.ts')
  const { text, remarks } = await describeSource({
    paths,
    directory: dirname(resolve(directory, file)),
    namespace,
    release,
    values: values.map((one) => resolve(directory, one)),
    setArguments: helmArguments(options),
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
        hint: 'Use `--from Procfile` or `--from dapp`, or start with the example `--from programs`; docs/setup/contracts.md covers Hardhat and Foundry. If you have manifests, name their files with --from.',
      },
    )
  })
  const next = `See what would change with: windlass plan ${shellWord(file)} --env production`
  return { text, remarks: [...remarks, next] }
}

/** A file of the user, and the value of `init --from` that uses it. */
interface ProjectSource {
  readonly path: string
  readonly from: string
}

/** Lists the files in a project from which `init` can write a stack, each with its command. `file` is the stack file. */
export function projectSourceLines(root: string, file: string): readonly string[] {
  const [compose] = composeFileNames.flatMap((name) => findIn(root, name))
  const [contracts] = findContractConfigs(root)
  const sources: ProjectSource[] = [
    ...findIn(root, 'Procfile', '*/Procfile').map((path) => ({ path, from: path })),
    ...(compose ? [{ path: compose, from: '.' }] : []),
    ...findIn(root, 'Chart.yaml', '*/Chart.yaml', '{charts,helm,deploy}/*/Chart.yaml').map((path) => ({
      path,
      // The dot tells the folder from a template of the same name.
      from: dirname(path) === '.' ? '.' : `./${dirname(path)}`,
    })),
    ...(contracts ? [{ path: contracts, from: 'dapp' }] : []),
  ]
  const command = file === 'windlass.yaml' ? 'windlass init' : `windlass init ${shellWord(file)}`
  return sources.map(({ path, from }) => `  ${path}: ${command} --from ${shellWord(from)}`)
}
