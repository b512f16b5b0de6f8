import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { mayFail } from '@windlass/errors/may-fail'
import { runsForVariable } from '@windlass/interfaces/process-environment'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { ProcessSet } from '@windlass/target/process-set'
import type { JobVersions, RerunCauses } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { storedFile } from '../code/code-store.ts'
import { isDotenv } from '../code/file-kinds.ts'
import { isListed } from '../code/listed-files.ts'
import { type CodeChange, codeChanges, manifestPath, readManifestAt } from '../code/manifest.ts'
import { readCode } from '../code/read-code.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { type Home, setNameOf } from '../files/home.ts'
import { readSources, sourceChanges } from '../releases/read-sources.ts'
import { hasCompletedRun } from '../state/finished-jobs.ts'
import { withTexts } from '../state/moves.ts'
import { appOf, readBuildRecord, releasePath } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { PreparedRelease } from './prepared-release.ts'
import { digestOfSettings } from './revision.ts'
import { declaredVariables } from './secret-variables.ts'

/* Every change gives a job a new revision and a new build. Only some run a job with outputs again, because that replaces its contract. */

interface Context {
  readonly home: Home
  readonly prepared: PreparedRelease
}

/** Compares the files of a job with those of its previous version. */
interface Comparison {
  readonly directory: string
  /** The differences between the two versions, which may also come from another selection of files. */
  readonly deployed: readonly CodeChange[]
  /** The edits among the files that the previous version selects. */
  readonly edited: readonly CodeChange[]
  readonly hasOtherPackages: boolean
  previousText(name: string): string | undefined
}

/** Lists the changes that run a job with outputs again. Returns `undefined` if it has not completed. */
export async function findRerunCauses(
  context: Context,
  id: string,
  versions: JobVersions,
): Promise<RerunCauses | undefined> {
  const [previous, desired] = [versions.previous, versions.desired].map((all) => all.find((one) => one.id === id))
  if (!previous || !desired || !hasCompletedRun(context.home, `${setNameOf(id)}-0`)) return undefined
  const [before, after] = [processSetOf(previous), processSetOf(desired)]
  // A build runs in its release directory, whichever checkout its sources came from.
  const isSameBuild = after.prepare !== undefined && before.content === after.content
  const compared = isSameBuild ? { ...before, directory: after.directory } : before
  const settings = changedSettings(compared, after, movedPorts(versions))
  const listed = context.prepared.codeOptions.rerunOn?.[desired.component]
  if (before.content === after.content || listed?.length === 0) return { files: [], settings }
  const comparison = await compareFiles(context, previous, desired)
  if (comparison === undefined) return { files: [], settings: settings.length > 0 ? settings : ['its files'] }
  const { directory, deployed, edited, hasOtherPackages } = comparison
  const files = deployed
    .filter(({ path, to }) => edited.some((edit) => edit.path === path && edit.to === to))
    .map(({ path }) => path)
    .filter((name) => listed === undefined || isListed(name, listed, directory))
    .filter((name) => !changesOnlySecrets(name, comparison, versions))
  return { files, settings: hasOtherPackages && !listed ? [...settings, 'its installed packages'] : settings }
}

/** Whether a job has completed, and has changed since only in its retries or the values of its secrets, also where a `.env` among its files has them. */
export async function isCompletedVersion(context: Context, id: string, versions: JobVersions): Promise<boolean> {
  const [previous, desired] = [versions.previous, versions.desired].map((all) => all.find((one) => one.id === id))
  if (!previous || !desired || previous.digest === desired.digest) return false
  if (!hasCompletedRun(context.home, `${setNameOf(id)}-0`)) return false
  if (digestOfSettings(previous) !== digestOfSettings(desired)) return false
  if (processSetOf(previous).content === processSetOf(desired).content) return true
  const comparison = await compareFiles(context, previous, desired)
  if (comparison === undefined || comparison.hasOtherPackages || comparison.deployed.length === 0) return false
  return comparison.deployed.every(({ path }) => changesOnlySecrets(path, comparison, versions))
}

function changesOnlySecrets(name: string, comparison: Comparison, { previous, desired }: JobVersions): boolean {
  const secrets = declaredVariables([...previous, ...desired])
  return isDotenv(name) && changedKeys(name, comparison).every((key) => secrets.includes(key))
}

function compareFiles(context: Context, previous: Resource, desired: Resource): Promise<Comparison | undefined> {
  return processSetOf(desired).prepare ? compareSources(context, previous) : compareCode(context, previous, desired)
}

async function compareSources({ home, prepared }: Context, previous: Resource): Promise<Comparison | undefined> {
  const path = releasePath(home, previous.id, processSetOf(previous).content)
  const before = readBuildRecord(path)?.sources
  const after = prepared.builds.find(({ id }) => id === previous.id)?.sources
  if (before === undefined || after?.rule.directory !== before.rule.directory) return undefined
  // The new selection may be the user's remedy for sources that the previous one can no longer read.
  const { sources: present } = await readSources(home, before.rule, after).catch(
    mayFail({ fallback: { sources: after } }),
  )
  return {
    directory: after.rule.directory,
    deployed: sourceChanges(before, after),
    edited: sourceChanges(before, present),
    hasOtherPackages: false,
    previousText: (name) => readFileIfPresent(join(appOf(path), before.subdirectory, name)),
  }
}

async function compareCode(
  { home, prepared }: Context,
  previous: Resource,
  desired: Resource,
): Promise<Comparison | undefined> {
  const { component, digest } = previous
  const before = readManifestAt(manifestPath(home, { component, digest, content: processSetOf(previous).content }))
  const after = prepared.code.get(desired.digest)?.manifest
  if (before === undefined || after?.rule.directory !== before.rule.directory) return undefined
  const present = await readCode({ home, rule: before.rule, known: before, written: new WrittenFiles(home) })
  return {
    directory: after.rule.directory,
    deployed: codeChanges(before, after, () => false),
    edited: present.changes,
    hasOtherPackages: before.packages !== present.manifest.packages,
    previousText: (name) => before.files[name] && readFileIfPresent(storedFile(home, before.files[name].hash)),
  }
}

function changedKeys(name: string, { directory, previousText }: Comparison): readonly string[] {
  return differingKeys(parseEnv(previousText(name) ?? ''), parseEnv(readFileIfPresent(join(directory, name)) ?? ''))
}

function differingKeys(
  one: Readonly<Record<string, unknown>>,
  other: Readonly<Record<string, unknown>>,
): readonly string[] {
  return Object.keys({ ...one, ...other }).filter(
    (key) => canonicalJson(one[key] ?? null) !== canonicalJson(other[key] ?? null),
  )
}

interface MovedPort {
  readonly setName: string
  readonly from: string
  readonly to: string
}

function movedPorts({ previous, desired }: JobVersions): readonly MovedPort[] {
  return previous.flatMap((resource) => {
    const next = desired.find(({ id }) => id === resource.id)
    const replicas = next ? processSetOf(next).replicas : []
    return processSetOf(resource).replicas.flatMap(({ ports }, index) =>
      Object.entries(ports).flatMap(([name, from]) => {
        const to = replicas[index]?.ports[name] ?? from
        return to === from ? [] : { setName: setNameOf(resource.id), from: String(from), to: String(to) }
      }),
    )
  })
}

const localPort = /(?<=(?:localhost|127\.0\.0\.1|host\.docker\.internal|_HOST\)):)\d+/g

/** Names the settings that differ, unless they only follow a component to its new port. */
function changedSettings(before: ProcessSet, after: ProcessSet, moved: readonly MovedPort[]): readonly string[] {
  const follow = (port: string) => moved.find(({ from }) => from === port)?.to ?? port
  const [previous, desired] = [runSettingsOf(before, moved), runSettingsOf(after, moved)]
  const followed = Object.entries(withTexts(previous, (text) => text.replaceAll(localPort, follow))).map(
    ([name, value]) => [name, name.endsWith('PORT') ? follow(String(value)) : value],
  )
  const changed = differingKeys(previous, desired)
  return differingKeys(Object.fromEntries(followed), desired).filter((name) => changed.includes(name))
}

/** Returns the settings on which the result of a job depends, under the words by which a plan names them. */
function runSettingsOf(set: ProcessSet, moved: readonly MovedPort[]): Readonly<Record<string, unknown>> {
  const { [runsForVariable]: runsFor, ...variables } = set.environment
  const related = (runsFor?.split(' ') ?? [])
    .map((word) => word.split('@'))
    .filter(([name]) => !moved.some(({ setName }) => setName === name))
  return {
    'its command': [set.container ? null : set.program, ...set.arguments],
    'its container': set.container && { ...set.container, image: set.program, calls: [] },
    'its directory': set.directory,
    'its `prepare`': set.prepare,
    'its `config`': set.config,
    'its list of secrets': { secrets: set.secrets, variables: set.secretVariables },
    ...Object.fromEntries(Object.entries(variables).map(([name, value]) => [`the variable ${name}`, value])),
    ...Object.fromEntries(related.map(([name, digest]) => [`the settings of ${name}`, digest])),
  }
}
