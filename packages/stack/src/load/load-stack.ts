import { basename, dirname, extname, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { z } from 'zod'
import { followerFindings } from '../checks/followers.ts'
import { unusableBackups } from '../checks/unusable-backups.ts'
import { type Ci, ciSchema } from '../ci.ts'
import { isComponentKind } from '../component.ts'
import { nameSchema } from '../components/name.ts'
import { localPodSchema } from '../components/settings/pod.ts'
import { composeDescription, isComposeText } from '../compose/compose-description.ts'
import { lostRecipients, mistypedRecipients, recipientWarning } from '../derived/fee-recipients.ts'
import { unwrittenSettings } from '../derived/running-defaults.ts'
import { savesAtStop } from '../derived/stop-time.ts'
import { unguardedSigners, unguardedSignerWarning } from '../derived/unguarded-signers.ts'
import { descriptionSchema } from '../description.ts'
import { tierOf } from '../environment.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { formatPath, isRecord, type Path, recordAt, valueAt } from '../path.ts'
import { inFileOrder, isError, type Problem } from '../problem.ts'
import { adoptedImageHint, imageRepository, imagesOf } from '../references.ts'
import { schemaFindings } from '../schema-findings.ts'
import { type Stack, updateOrderSchema } from '../stack.ts'
import { withBuilds, writtenRegistry } from './builds.ts'
import { withClusterDefaults } from './cluster-defaults.ts'
import { clusterFindings, inCluster, nodesElsewhere } from './clusters.ts'
import { environmentComponents } from './environment-components.ts'
import { environmentFindings, environmentNames, impliedEnvironment, omittedComponents } from './environments.ts'
import { separateExternalChains } from './external-chains.ts'
import { withGaps } from './gaps.ts'
import { type ReadJsonFiles, withKeystores } from './keystores.ts'
import { withSignatures } from './monitors.ts'
import { withMountedFiles } from './mounted-files.ts'
import { clustersOf, overridePaths, parsePlace, placeOf } from './place.ts'
import { resolveComponents } from './resolve.ts'
import { moduleSource, type Source } from './source.ts'
import { unusedFindings } from './unused-findings.ts'
import { yamlSource } from './yaml-source.ts'

export interface LoadOptions {
  /** A `.yaml`, `.yml` or `.json` file, a `.ts` or `.js` file that exports `stack`, or `-` for standard input. */
  readonly path: string
  readonly readFile: (path: string, options: { readonly signal?: AbortSignal }) => Promise<string>
  /** Whether a file exists, such as the program of a component. By default, all files are assumed to exist. */
  readonly exists?: (path: string) => boolean
  /** Without this function, a validator has only the keys that it lists. */
  readonly readJsonFiles?: ReadJsonFiles
  /** Whether the file only names a stack that may already run. Errors that hold back nothing but a deploy are then left out. */
  readonly isOperated?: boolean | undefined
  readonly signal?: AbortSignal
}

/** What other environments of a file have, and the loaded one lacks. */
export interface Omissions {
  readonly components: readonly string[]
  /** Sentences about the settings that have no effect here. */
  readonly notes: readonly string[]
}

export type LoadedStack =
  | {
      readonly ok: true
      readonly stack: Stack
      readonly warnings: readonly Problem[]
      readonly omissions: Omissions
      readonly setsPreflight?: true
    }
  | { readonly ok: false; readonly problems: readonly Problem[] }

export type LoadedStacks =
  | {
      readonly ok: true
      readonly stacks: readonly Stack[]
      readonly ci: Ci | undefined
      readonly warnings: readonly Problem[]
    }
  | { readonly ok: false; readonly problems: readonly Problem[] }

/**
 * Loads a description and resolves it for one of its environments. The default is `local`, or else the only one on
 * this machine. With `unnamed: 'first'`, for read-only commands, it is the first one in the file.
 *
 * Problems with the description are returned, all of them at once; `invalidStack` turns them into an error. Warnings
 * are returned too, but do not reject the description. Throws `STACK_UNREADABLE` if the file cannot be read.
 */
export async function loadStack(
  options: LoadOptions & { readonly environment?: string | undefined; readonly unnamed?: 'local' | 'first' },
): Promise<LoadedStack> {
  const source = await readSource(options)
  if (!source.readable) return { ok: false, problems: inFileOrder(source.problems) }
  const unnamed = options.unnamed === 'first' ? environmentNames(source.value)[0] : undefined
  const environment = options.environment ?? unnamed ?? impliedEnvironment(source.value)
  const { stack, problems, notes } = assemble(source, environment, options)
  if (stack === undefined) return { ok: false, problems }
  const omissions = { components: omittedComponents(source.value, environment), notes }
  const loaded = { ok: true, stack, warnings: problems, omissions } as const
  return valueAt(source.value, ['environments', stack.environment, 'preflight'])
    ? { ...loaded, setsPreflight: true }
    : loaded
}

/**
 * Loads a description and resolves it for each of its environments, in their order, together with its pipeline
 * settings. Returns and throws like {@link loadStack}.
 */
export async function loadEveryStack(options: LoadOptions): Promise<LoadedStacks> {
  const source = await readSource(options)
  if (!source.readable) return { ok: false, problems: inFileOrder(source.problems) }
  const { stacks, ci, problems } = assembleAll(source, options)
  return problems.some(isError) ? { ok: false, problems } : { ok: true, stacks, ci, warnings: problems }
}

/** Checks a description for all of its environments, or only for the given one. Throws like {@link loadStack}. */
export async function checkStack(options: LoadOptions & { readonly environment?: string | undefined }): Promise<{
  readonly environments: readonly string[]
  readonly problems: readonly Problem[]
  /** Worth knowing, but nothing to correct. */
  readonly notes: readonly string[]
  /** The stacks of the environments, if there is no error. */
  readonly stacks: readonly Stack[]
}> {
  const source = await readSource(options)
  if (!source.readable) return { environments: [], problems: inFileOrder(source.problems), notes: [], stacks: [] }
  const { environment } = options
  if (environment === undefined) {
    const { problems, notes, stacks } = assembleAll(source, options)
    return { environments: environmentNames(source.value), problems, notes, stacks }
  }
  const clusters = clustersOf(source.value, environment).map((cluster) => `${environment}/${cluster}`)
  const environments = clusters.length > 0 ? clusters : [environment]
  const assembled = environments.map((name) => assemble(source, name, options))
  return {
    environments,
    problems: inFileOrder(assembled.flatMap(({ problems }) => problems)),
    notes: assembled.flatMap(({ notes }) => notes),
    stacks: assembled.flatMap(({ stack }) => stack ?? []),
  }
}

/** The clusters that an environment of a description spans; empty if it has a single place, or is not readable. */
export async function clustersIn(options: LoadOptions, environment: string): Promise<readonly string[]> {
  const source = await readSource(options)
  return source.readable ? clustersOf(source.value, environment) : []
}

async function readSource(options: LoadOptions): Promise<Source> {
  const source = await parseSource(options)
  if (!source.readable) return source
  const read = (path: string) => options.readFile(path, {})
  const files = { directory: dirname(options.path), read }
  const signed = await withSignatures(source.value, files)
  const { value, findings } = await withMountedFiles(signed.value, files)
  const problems = [...signed.findings, ...findings].map((finding) => problemOf(finding, source))
  return { ...source, value, mistyped: await mistypedRecipients(value), problems: [...source.problems, ...problems] }
}

async function parseSource(options: LoadOptions): Promise<Source> {
  const { path, readFile, signal } = options
  if (/^\.[cm]?[jt]s$/.test(extname(path))) return moduleSource(path)
  const file = path === '-' ? 'standard input' : path
  try {
    const text = await readFile(path, signal === undefined ? {} : { signal })
    if (path !== '-' && isComposeText(text)) {
      const value = composeDescription(resolve(dirname(path)), { files: [basename(path)] })
      return { file, value, readable: true, problems: [] }
    }
    const source = yamlSource({ file, text })
    const problem = otherFormat(source)
    return problem ? { ...source, readable: false, problems: [problem] } : source
  } catch (error) {
    if (signal?.aborted) throw error
    if (systemCode(error) === 'EISDIR')
      throw new CodedError('STACK_UNREADABLE', `${file} is a folder, not a stack file.`, {
        hint: `Name a stack file, or none. For manifests, a kustomize tree or a chart, \`windlass init --from ${file}\` writes one.`,
      })
    throw new CodedError('STACK_UNREADABLE', `Cannot read the stack file ${file}.`, {
      hint: unreadableHint(file),
      cause: error,
    })
  }
}

function unreadableHint(file: string): string {
  const usual = 'Pass a file that exists, or create one with `windlass init`.'
  return nameSchema.safeParse(file).success
    ? `For a component write --component ${file} (with plan, deploy and render), for an environment --env ${file}. ${usual}`
    : usual
}

/** Recognises files of other tools, of which every key would be a problem. */
function otherFormat({ file, value, readable }: Source): Problem | undefined {
  // A kustomization may have `components` too, but as a list.
  if (!readable || !isRecord(value) || isRecord(value['components'])) return undefined
  const problem = { severity: 'error', file, line: 1, column: 1, path: '' } as const
  const kind = /^kustomization\b/i.test(basename(file)) ? 'Kustomization' : 'apiVersion' in value && value['kind']
  if (typeof kind === 'string')
    return {
      ...problem,
      message: `this is a ${kind} of Kubernetes, not a stack`,
      hint: `\`windlass init --from ${file}\` writes a stack that reads it in place.`,
    }
  if (!isRecord(value['services'])) return undefined
  return {
    ...problem,
    message: 'this is a compose file, not a stack',
    hint: 'Pass its path, or name it under `files` of a component with `kind: compose`.',
  }
}

/** The description without its components, which are validated after their overrides are merged. */
const frameSchema = descriptionSchema.extend({ components: z.record(nameSchema, z.unknown()) })

/** The stack of every environment, and the problems that only show across all environments. */
function assembleAll(source: Source, options: LoadOptions) {
  const assembled = environmentNames(source.value).map((environment) => assemble(source, environment, options))
  const problems = inFileOrder(assembled.flatMap((environment) => environment.problems))
  const notes = assembled.flatMap((environment) => environment.notes)
  if (problems.some(isError)) return { stacks: [], ci: undefined, problems, notes }
  const stacks = assembled.flatMap(({ stack }) => stack ?? [])
  const ci = ciSchema.safeParse(valueAt(source.value, ['ci'])).data
  const unbuilt = ciFindings(ci, stacks).map((finding) => problemOf(finding, source))
  return { stacks, ci, problems: inFileOrder([...problems, ...unbuilt]), notes }
}

/** The stack of the place named `placeName`, unless one of its problems is an error. */
function assemble(source: Source, placeName: string, options: LoadOptions) {
  const place = placeOf(placeName)
  const { environment, cluster } = place
  const outside = misplacedComponents(source.value)
  const frame = outside.length > 0 ? outside : schemaFindings(frameSchema, source.value, [])
  const written = environmentNames(source.value).includes(placeName)
    ? (valueAt(source.value, ['environments', environment]) ?? { target: 'local' })
    : undefined
  const merged = environmentComponents(source.value, place)
  const external = separateExternalChains(merged.components, dirname(options.path))
  const keyed = withKeystores(external.components, dirname(options.path), options.readJsonFiles)
  const elsewhere = nodesElsewhere(source.value, place)
  const built = builtRepositories(source.value)
  const { settings, target } = parsePlace(written, place)
  const name = String(valueAt(source.value, ['name']))
  const tier = tierOf(environment, settings?.tier)
  const isNull = (...path: string[]) => valueAt(source.value, merged.placeOf(['components', ...path])) === null
  const { components, findings } = resolveComponents({
    stack: name,
    environment,
    elsewhere,
    // An invalid target is reported by itself; the rest is then checked for any target.
    target,
    tier,
    images: settings?.images ?? {},
    mayLackDigest: (image) => built.has(imageRepository(image)),
    hasRegistry: writtenRegistry(source.value, place) !== undefined,
    components: target === 'local' ? keyed.components : withClusterDefaults(keyed.components, { elsewhere, isNull }),
    isToDeploy: () => !options.isOperated,
    directory: dirname(options.path),
    exists: options.exists ?? (() => true),
  })
  let stack: Stack | undefined
  if (settings !== undefined && target !== undefined) {
    const { mesh, quota, preflight, timeouts } = settings
    stack = { name, environment, target, tier, mesh, quota, preflight, timeouts, components }
    if (settings.rules !== undefined) stack = { ...stack, rules: settings.rules }
    const updateOrder = updateOrderSchema.safeParse(valueAt(source.value, ['updateOrder'])).data
    if (updateOrder !== undefined) stack = { ...stack, updateOrder }
    const localPods = writtenPods(merged.components, components, target === 'local')
    if (Object.keys(external.chains).length > 0) stack = { ...stack, externalChains: external.chains }
    if (Object.keys(localPods).length > 0) stack = { ...stack, localPods }
    const unwritten = unwrittenSettings(merged.components, stack)
    if (unwritten.length > 0) stack = { ...stack, unwritten }
    if (cluster !== undefined) stack = inCluster({ ...stack, cluster, elsewhere }, settings)
    stack = withBuilds(stack, { description: source.value, path: options.path, place, written: merged.components })
  }
  const description = source.value
  const unused = stack && unusedFindings({ description, stack, placeName, placeNames: environmentNames(description) })
  const problems = inFileOrder([
    ...source.problems,
    ...[
      ...(unused?.warnings ?? []),
      ...frame,
      ...environmentFindings(source.value, placeName),
      ...overridePaths(place).flatMap((path) => overrideFindings(source.value, path)),
      ...[
        ...external.findings,
        ...keyed.findings,
        ...lostRecipients(components, source.mistyped).map(recipientWarning),
        ...withGaps(findings, merged.components),
        // An invalid chain is missing from the stack.
        ...(stack && ![...findings, ...external.findings].some(({ severity = 'error' }) => severity === 'error')
          ? followerFindings(stack)
          : []),
        ...(stack && !options.isOperated ? unusableBackups(stack) : []),
        ...(stack ? unguardedSigners(stack).map(unguardedSignerWarning) : []),
        ...(stack ? clusterFindings(source.value, stack) : []),
      ].map((finding) =>
        finding.path[0] === 'components' ? { ...finding, path: merged.placeOf(finding.path) } : finding,
      ),
    ].map((finding) => problemOf(finding, source)),
  ])
  return { stack: problems.some(isError) ? undefined : stack, problems, notes: unused?.notes ?? [] }
}

/**
 * Returns what the file sets of the pods of its enabled components, where the default differs from that of the schema: on a local
 * target, and for the time that a database or a custom chain gets to stop.
 */
function writtenPods(written: Readonly<Record<string, unknown>>, components: Stack['components'], isLocal: boolean) {
  const pods = Object.keys(components).map(
    (name) => [name, localPodSchema.parse(recordAt(written, [name, 'pod']))] as const,
  )
  const isUsed = ([name, pod]: (typeof pods)[number]) =>
    isLocal ? Object.keys(pod).length > 0 : savesAtStop(components[name]) && pod.drainSeconds !== undefined
  return Object.fromEntries(pods.filter(isUsed))
}

/** Reports components at the top of the description. */
function misplacedComponents(description: unknown): readonly StackFinding[] {
  const message = 'is a component, but stands outside `components`'
  return Object.entries(recordAt(description, []))
    .filter(([, value]) => isRecord(value) && isComponentKind(value['kind']))
    .map(([name]) => ({ path: [name], at: 'key', message, hint: 'Indent it, so that it is below `components:`.' }))
}

function problemOf(finding: StackFinding, source: Source): Problem {
  const { path, at, ...rest } = finding
  return { severity: 'error', file: source.file, ...source.locate?.({ path, at }), path: formatPath(path), ...rest }
}

/** Repositories of the images that the pipeline builds, read from the raw description. */
function builtRepositories(description: unknown): ReadonlySet<string> {
  const names = Object.keys(recordAt(description, ['ci', 'images']))
  const registry = valueAt(description, ['ci', 'registry'])
  return new Set(names.map((name) => `${String(registry)}/${name}`))
}

/** Reports images that the pipeline builds but no component runs. `stacks` are those of every environment. */
function ciFindings(ci: Ci | undefined, stacks: readonly Stack[]): readonly StackFinding[] {
  if (ci === undefined) return []
  const components = stacks.flatMap((stack) => Object.values(stack.components))
  const run = new Set(components.flatMap(imagesOf).map(({ image }) => imageRepository(image)))
  const others = [...run].filter((repository) => repository.includes('/')).toSorted()
  const hasAdopted = components.some(({ kind }) => kind === 'chart' || kind === 'manifests')
  const hint = 'Use it as the image of a component, or remove it.'
  return Object.keys(ci.images)
    .filter((name) => !run.has(`${ci.registry}/${name}`))
    .map((name) => ({
      path: ['ci', 'images', name],
      at: 'key',
      message: `no component in any environment uses ${ci.registry}/${name}`,
      hint: hasAdopted ? `${hint} ${adoptedImageHint}` : hint,
      ...alternatives(`${ci.registry}/${name}`, others),
    }))
}

/** Reports overrides of unknown components, and overrides of `kind`. */
function overrideFindings(description: unknown, path: Path): readonly StackFinding[] {
  const names = Object.keys(recordAt(description, ['components']))
  const components = Object.entries(recordAt(description, [...path, 'components']))
  const kinds = Object.entries(recordAt(description, [...path, 'kinds']))
  return [
    ...components.flatMap(([name, override]) => {
      const place = [...path, 'components', name]
      return names.includes(name) ? kindFindings(place, override) : [unknownComponent(place, name, names)]
    }),
    ...kinds.flatMap(([kind, override]) => kindFindings([...path, 'kinds', kind], override)),
  ]
}

function unknownComponent(path: Path, name: string, names: readonly string[]): StackFinding {
  return {
    path,
    at: 'key',
    message: `there is no component named \`${name}\` to override`,
    hint: 'Use the name of a component in this file.',
    ...alternatives(name, names),
  }
}

function kindFindings(path: Path, override: unknown): readonly StackFinding[] {
  if (!isRecord(override) || override['kind'] === undefined) return []
  const hint = 'Add a second component of the other kind, and enable one or the other in each environment.'
  return [{ path: [...path, 'kind'], at: 'key', message: 'the kind of a component cannot be overridden', hint }]
}
