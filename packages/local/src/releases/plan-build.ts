import { isAbsolute, join, relative } from 'node:path'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import { runsForVariable } from '@windlass/interfaces/process-environment'
import { digestOf } from '@windlass/target/canonical-json'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { lastVersionOf } from '../code/applied-version.ts'
import { dotenvFiles } from '../code/file-kinds.ts'
import { withEarlierDigest } from '../conversions/build-digests.ts'
import { fileAt, ifReadable, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { appliedRelease, type DesiredSet, readDesiredSet } from '../state/desired-set.ts'
import {
  type BuiltRelease,
  readBuiltRelease,
  releasePath,
  type SourceRule,
  type Sources,
} from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { RevisionRecord } from '../state/revision-record.ts'
import { resolveSecrets, runningSecret } from '../state/secret-files.ts'
import { buildsRootOf } from './build-location.ts'
import { sourcesRefused } from './list-sources.ts'
import { type PresentSources, readSources } from './read-sources.ts'
import { findWorkspace } from './workspace.ts'

/** The inputs of one build. It holds secret values, so it is never stored. */
export interface PlannedBuild extends PresentSources {
  readonly id: string
  readonly component: string
  readonly set: ProcessSet
  /** A digest of all inputs, which names the release directory. */
  readonly content: string
  readonly variables: Readonly<Record<string, string>>
  /** The values of `secretEnv`. */
  readonly secretVariables: Readonly<Record<string, string>>
  /** Whether it gets the files that earlier releases have written. */
  readonly keepsFiles: boolean
  /** The release that the component runs now. */
  readonly previous: BuiltRelease | undefined
  /** The directory below which it is built. */
  readonly buildsRoot: string
}

interface PlanBuildOptions {
  readonly home: Home
  readonly revisions: RevisionRecord
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly excluded: readonly string[]
  /** The `rerunOn` of a job. */
  readonly listed: string[] | undefined
  readonly maySign: boolean
  readonly keepsFiles: boolean
  /** Whether the command leaves edits undeployed, as `set` does. */
  readonly keepsSources: boolean
  /** The path of the interpreter, on which compiled packages depend. */
  readonly interpreter: string | undefined
}

/** Reads the inputs of a component with `prepare`. Changes nothing. Throws `LOCAL_SOURCES_REFUSED`. */
export async function planBuild(resource: Resource, options: PlanBuildOptions): Promise<PlannedBuild> {
  const { home, keepsSources, keepsFiles } = options
  const { id, component } = resource
  const set = processSetOf(resource)
  const running = readDesiredSet(home, id)
  const previous = appliedRelease(home, running)
  const lastContent = lastVersionOf(home, component, running)?.content
  const last = readBuiltRelease(releasePath(home, id, lastContent))
  const ownRule = ruleOf(set, options)
  const kept =
    keepsSources && previous && selectionOf(previous.sources.rule) === selectionOf(ownRule)
      ? previous.sources
      : undefined
  const rule = { ...ownRule, workspace: await findWorkspace(ownRule.directory, set) }
  const { sources, keys } = kept ? { sources: kept, keys: [] } : await readSources(home, rule, last?.sources)
  refuseAbsolutePaths(component, set, sources)
  const { [runsForVariable]: _, [outputsFileVariable]: __, ...own } = set.environment
  const variables = { ...own, ...set.replicas[0]?.environment }
  const secretVariables = secretVariablesOf({ component, set, running }, options)
  const buildsRoot = buildsRootOf(options.environment)
  const inputs = { id, component, set, sources, keys, variables, secretVariables, keepsFiles, previous, buildsRoot }
  const build = { ...inputs, content: contentOf(inputs, options) }
  if (lastContent === undefined || lastContent === build.content) return build
  const read = async (other: SourceRule) => {
    const found = await readSources(home, other, sources)
    return { sources: found.sources, content: contentOf({ ...inputs, ...found }, options) }
  }
  const isService = set.restart.policy === 'always'
  return { ...build, ...(await withEarlierDigest(build, { ...options, id, content: lastContent, isService, read })) }
}

function contentOf(
  { set, sources, variables, secretVariables }: Omit<PlannedBuild, 'content'>,
  { home, revisions, interpreter }: PlanBuildOptions,
): string {
  const { rule } = sources
  const inputs = digestOf({
    files: Object.entries(sources.files)
      .map(([name, { hash, isExecutable }]) => `${name} ${hash} ${isExecutable}`)
      .toSorted(),
    links: sources.links,
    subdirectory: sources.subdirectory,
    shared: rule.shared.map((name) => relative(realDirectory(home.root), join(rule.directory, name))),
    commands: set.prepare,
    config: set.config,
    variables,
    // A new build runs a job again. No secret may do that to a job with outputs, and no interpreter to any job.
    secretVariables: outputsFileVariable in set.environment ? undefined : secretVariables,
    interpreter: set.restart.policy === 'always' ? interpreter : undefined,
  })
  // The digest appears in plans, so it is keyed: nobody can use it to guess a secret.
  return digestOf(revisions.fingerprint(inputs))
}

function ruleOf({ directory = '.', files, shared = [] }: ProcessSet, options: PlanBuildOptions): SourceRule {
  // A signer shares its `.env`, because a rollback must not bring back a key.
  const dotenv = options.maySign ? dotenvFiles.filter((name) => fileAt(join(directory, name))) : []
  return {
    directory: realDirectory(directory),
    files,
    listed: options.listed,
    shared: [...new Set([...shared, ...dotenv])].toSorted(),
    excluded: [...options.excluded, buildsRootOf(options.environment)],
  }
}

function selectionOf({ directory, files, shared }: SourceRule): string {
  return digestOf({ directory, files, shared })
}

/** A missing secret is refused later, with the revision of the component. */
function secretVariablesOf(
  { component, set, running }: Pick<PlannedBuild, 'component' | 'set'> & { readonly running: DesiredSet | undefined },
  options: PlanBuildOptions,
): Record<string, string> {
  const values = Object.entries(set.secretVariables ?? {}).map(([variable, name]) => {
    const secrets = set.secrets.filter((secret) => secret.name === name)
    const desired = ifReadable(() => resolveSecrets({ ...options, component, secrets })[0]?.value)
    const current = runningSecret(running, name)
    const value = options.keepsSources ? (current ?? desired) : (desired ?? current)
    return [variable, value?.replace(/\r?\n$/, '') ?? '']
  })
  return Object.fromEntries(values)
}

/** Refuses a command that would run or build the user's present files under the name of a release. */
function refuseAbsolutePaths(component: string, set: ProcessSet, { rule, files }: Sources): void {
  const words = [set.program, ...set.arguments, ...(set.prepare ?? []).flat()]
  const named = [...words, ...words.flatMap((word) => word.split(/[\s=;&|'"]+/))].filter(isAbsolute).find((word) => {
    const path = realDirectory(word)
    const name = relative(rule.directory, path)
    return name === '' || Object.keys(files).some((file) => isInside(path, rule.directory) && isInside(file, name))
  })
  if (named !== undefined)
    throw sourcesRefused(
      `A command of ${component} names ${named}, so it would use your working files instead of its release.`,
      'Write the path relative to `directory`.',
    )
}
