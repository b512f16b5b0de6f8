import { readFileSync } from 'node:fs'
import { basename, delimiter, join, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { hiddenValue } from '@windlass/interfaces/container-settings'
import type { ComponentOf } from '@windlass/stack/component'
import type { StartedNeeds } from '@windlass/stack/compose-containers'
import { composeFileNames } from '@windlass/stack/compose-description'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { stackFiles } from './text-file.ts'

/** A stack whose compose files have been read. */
interface ReadStack {
  readonly stack: Stack
  /** The projects that were read now, by name, each with compose's hashes of its services. */
  readonly projects: ReadonlyMap<string, Readonly<Record<string, string>>>
  /** The compose files of the projects in their order, and their files with variables. */
  readonly paths: readonly string[]
  readonly warnings: readonly string[]
  readonly startedNeeds: StartedNeeds
}

/**
 * Adds to each compose component the containers that its files describe. One that has them, as in a stored release, keeps them.
 * `hide` stores values apart; without it they are only numbered.
 */
export async function readComposeProjects(
  stack: Stack,
  context: CommandContext,
  hide: (value: string) => string = numbering(),
): Promise<ReadStack> {
  const components = { ...stack.components }
  const projects = new Map<string, Readonly<Record<string, string>>>()
  const paths: string[] = []
  const warnings: string[] = []
  const startedNeeds = new Map<string, readonly string[]>()
  for (const [name, component] of Object.entries(stack.components)) {
    if (component.kind !== 'compose' || component.containers !== undefined) continue
    const { readProject } = await import('@windlass/local/read-project')
    const { composeContainers, startedNeedsIn } = await import('@windlass/stack/compose-containers')
    const { environment, interruption } = context
    const read = await readProject(component, { environment, signal: interruption.drain })
    const directory = projectDirectoryOf(component)
    const variable = (variable: string) => environment[variable] ?? variablesOf(component, directory)[variable]
    const containers = composeContainers({ ...read, directory, variable }, hide)
    components[name] = { ...component, containers }
    for (const [service, needs] of startedNeedsIn(read.json)) startedNeeds.set(service, needs)
    for (const { project } of containers) projects.set(project, read.hashes)
    paths.push(...pathsOf(component, directory, variable))
    warnings.push(...read.warnings.map((warning) => `compose: ${warning}`), ...unreadOverride(component))
  }
  return { stack: { ...stack, components }, projects, paths, warnings, startedNeeds }
}

/** A stored stack whose compose files are to be read again. */
export function withUnreadProjects(stack: Stack, profiles: readonly string[] | undefined): Stack {
  const components = Object.entries(stack.components).map(([name, component]) => {
    if (component.kind !== 'compose' || !component.files.every(stackFiles.exists)) return [name, component]
    return [name, { ...component, profiles: profiles ?? component.profiles, containers: undefined }]
  })
  return { ...stack, components: Object.fromEntries(components) }
}

function numbering(): (value: string) => string {
  const values: string[] = []
  return (value) => hiddenValue(values.includes(value) ? values.indexOf(value) + 1 : values.push(value))
}

/** The default is the directory of the first file, as it is for compose. */
function projectDirectoryOf({ files: [first], directory }: ComponentOf<'compose'>): string {
  return first === undefined ? directory : join(first, '..')
}

function variableFilesOf({ envFiles }: ComponentOf<'compose'>, directory: string): readonly string[] {
  return envFiles.length > 0 ? envFiles : [join(directory, '.env')].filter(stackFiles.exists)
}

function variablesOf(component: ComponentOf<'compose'>, directory: string): NodeJS.Dict<string> {
  return Object.assign({}, ...variableFilesOf(component, directory).map((file) => parseEnv(readFileSync(file, 'utf8'))))
}

const overrideNames = ['compose', 'docker-compose'].flatMap((name) => [`${name}.override.yml`, `${name}.override.yaml`])

/** Plain `docker compose` reads an override file unasked. Someone who lists several files has chosen among them. */
function unreadOverride({ files: [file, ...others] }: ComponentOf<'compose'>): readonly string[] {
  if (file === undefined || others.length > 0 || !composeFileNames.includes(basename(file))) return []
  return overrideNames
    .filter((name) => stackFiles.exists(join(file, '..', name)))
    .map(
      (name) =>
        `${name} is not read, because only ${basename(file)} is named. To use it, add it to \`files\`, or pass it with -f.`,
    )
}

/** Compose does not print which files it has read, so this follows its rules. */
function pathsOf(
  component: ComponentOf<'compose'>,
  projectDirectory: string,
  variable: (name: string) => string | undefined,
): string[] {
  const absolute = (paths: readonly string[]) => paths.map((path) => resolve(component.directory, path))
  const listed = (name: string, separator: string) => variable(name)?.split(separator).filter(Boolean) ?? []
  const named = [component.files, listed('COMPOSE_FILE', variable('COMPOSE_PATH_SEPARATOR') || delimiter)]
  const usual = [composeFileNames, overrideNames].flatMap((names) => absolute(names).find(stackFiles.exists) ?? [])
  const files = named.find((paths) => paths.length > 0) ?? usual
  return absolute([...files, ...variableFilesOf(component, projectDirectory), ...listed('COMPOSE_ENV_FILES', ',')])
}
