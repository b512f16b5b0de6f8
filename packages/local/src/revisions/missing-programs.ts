import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { MissingProgram } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { isDirectory } from '../files/file-facts.ts'
import { findOnPath } from '../files/find-on-path.ts'
import type { Home } from '../files/home.ts'
import type { CodeOptions } from '../in-place/prepare-code.ts'
import { pathInRelease } from '../releases/release-programs.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { readBuiltRelease, releasePath } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import { whyUnusable } from '../supervisor/start-failure.ts'
import { interpreterOf } from './interpreter.ts'

interface ProgramSearch {
  readonly home: Home
  /** The PATH of the command. */
  readonly path: string | undefined
  readonly code: Pick<CodeOptions, 'clients' | 'changing'> | undefined
  /** The clients of the resource, if no release was prepared. */
  readonly clients?: readonly string[] | undefined
}

/** The system searches these directories if a process has no PATH. */
const defaultPath = '/usr/bin:/bin'

/** Finds the programs of a resource that could not start now. A program that only a script or a shell line calls is not seen. */
export function findMissingPrograms(resource: Resource, search: ProgramSearch): readonly MissingProgram[] {
  const { id, component } = resource
  const set = processSetOf(resource)
  if (set.container || set.program.startsWith('builtin:') || set.replicas.some(({ compose }) => compose)) return []
  const running = readDesiredSet(search.home, id)
  const inherited = interpreterOf(set, running, search.path)?.path ?? search.path ?? defaultPath
  const built = set.prepare && readBuiltRelease(releasePath(search.home, id, set.content))
  const path = set.environment['PATH'] ?? (built ? pathInRelease(inherited, built) : inherited)
  const directory = [built?.directory, set.directory].find((one) => one !== undefined && isDirectory(one)) ?? '/'
  // The first command of a build may supply its later ones.
  const builders = built ? [] : (set.prepare ?? []).flatMap((command) => command.slice(0, 1))
  const keepsCode = running !== undefined && search.code?.changing?.includes(component) === false
  return [
    ...new Set([...builders, set.program, ...(search.clients ?? search.code?.clients?.[component] ?? [])]),
  ].flatMap((program) => {
    // Node.js runs a script from the working directory, whatever the PATH is.
    const file = !program.includes('/') && /\.[cm]?[jt]s$/.test(program) ? `./${program}` : program
    const isPath = file.includes('/')
    // Variables get their values at the start, and stored code brings its own files.
    if (file.includes('$(') || (isPath ? keepsCode : path.includes('$(') || findOnPath(file, path))) return []
    const reason = whyUnusable({ file, directory, path })
    if (reason === undefined) return []
    const isOfProject = isPath || 'PATH' in set.environment
    return { component, program, reason, isOfProject, isOfBuild: program === builders[0] }
  })
}

/** Adds the other programs that are not installed to the error about a missing container engine, which precedes the plan. */
export function withMissingPrograms(error: unknown, resources: readonly Resource[], search: ProgramSearch): unknown {
  if (!isCodedError(error) || error.code !== 'LOCAL_NO_CONTAINERS') return error
  const names = resources
    .filter(({ id, component }) => search.code?.changing?.includes(component) ?? !readDesiredSet(search.home, id))
    .flatMap((resource) => findMissingPrograms(resource, search))
    .filter(({ isOfProject }) => !isOfProject)
    .map(({ program, component }) => `\`${program}\` for ${component}`)
  if (names.length === 0) return error
  const { code, message, hint, cause } = error
  return new CodedError(code, `${message} Also not on the PATH: ${names.join(', ')}.`, { hint, cause })
}
