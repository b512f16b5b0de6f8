import { dirname, join, relative, sep } from 'node:path'
import { z } from 'zod'
import { entriesOf, isDirectory, isInside, isSameDirectory } from '../files/file-facts.ts'
import { type Home, homeAt, setNameOf } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

/*
 * A component with `prepare` has one directory for each build, `programs/releases/<set>/<content>/`:
 *
 * | path | content |
 * |---|---|
 * | `location.json` | the directory outside the project that holds `app/`; without it, `app/` is here |
 * | `app/` | the sources, packages and build output |
 * | `scratch/` | the data directory of the build, while it runs |
 * | `inventory.json` | all that `app/` held after the build, which tells it from what the program wrote later |
 * | `holder.json` | present while `app/` has the files that the component has written |
 * | `release.json` | the record below; it is written last and deleted first, so it marks a complete directory |
 *
 * A stored launch names `app/` as if it were here. So the real location is no part of a revision, and a new one reruns no job.
 */

/** Selects the sources of a component. */
const sourceRuleSchema = z.object({
  /** The user's directory: absolute, and without links. */
  directory: z.string(),
  files: z.array(z.string()).optional(),
  /** The `rerunOn` of a job, whose files are sources in any case. */
  listed: z.array(z.string()).optional(),
  /** What the component needs of the workspace around it. Paths are relative to `directory`. */
  workspace: z
    .object({
      root: z.string(),
      /** The members that it depends on. */
      members: z.array(z.string()),
      /** The manifests of other members, if the package manager cannot install without them. */
      manifests: z.array(z.string()),
    })
    .optional(),
  /** The paths that stay in the user's directory, relative to it. */
  shared: z.array(z.string()),
  /** Absolute paths that are never copied: the stack file, secret files and keys. */
  excluded: z.array(z.string()),
})

const sourceFileSchema = z.object({ hash: z.string(), isExecutable: z.boolean(), stamp: z.string() })

/** One version of the sources. Paths are relative to the directory of the rule. */
const sourcesSchema = z.object({
  rule: sourceRuleSchema,
  files: z.record(z.string(), sourceFileSchema),
  /** Symbolic links, with their relative targets. */
  links: z.record(z.string(), z.string()),
  /** The working directory within `app/`. It is empty unless the sources or shared paths reach above the user's directory. */
  subdirectory: z.string(),
})

const recordSchema = z.object({ version: z.literal(1), builtAtMs: z.number(), sources: sourcesSchema })

export const buildFile = defineFile({
  name: 'programs/releases/*/*/release.json',
  schema: recordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'That build cannot run.',
  remedy: 'Delete the record and run `windlass deploy`, which builds the program again.',
})

const locationSchema = z.object({
  version: z.literal(1),
  directory: z.string(),
  /** The path and inode of the directory in which this file was written. They tell a move of the project from a copy. */
  owner: z.string(),
  ownerInode: z.number(),
})

export const locationFile = defineFile({
  name: 'programs/releases/*/*/location.json',
  schema: locationSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'The files of that build cannot be found.',
  remedy: 'Delete the record and run `windlass deploy`, which builds the program again.',
})

export type BuildLocation = z.infer<typeof locationSchema>
export type SourceRule = z.infer<typeof sourceRuleSchema>
export type SourceFile = z.infer<typeof sourceFileSchema>
export type Sources = z.infer<typeof sourcesSchema>

/** A complete release directory. */
export interface BuiltRelease extends z.infer<typeof recordSchema> {
  readonly path: string
  /** The working directory of the program. */
  readonly directory: string
}

/** A short name keeps the first lines of scripts in a virtual environment within their limit. */
const nameLength = 16

export const releasesOf = (home: Home) => join(home.programs, 'releases')
export const appOf = (release: string) => join(externalDirectoryOf(release) ?? release, 'app')
export const locationRecordOf = (release: string) => join(release, 'location.json')
export const releaseRecordOf = (release: string) => join(release, 'release.json')

export function readLocation(release: string): BuildLocation | undefined {
  return locationFile.read(locationRecordOf(release))
}

/** Returns the directory outside the project that belongs to a release. That of a copy's original does not count. */
export function externalDirectoryOf(release: string): string | undefined {
  const location = readLocation(release)
  return location && isSameDirectory(location.owner, release) ? location.directory : undefined
}

/** Returns the path of the release directory for one `content` of a process set. */
export function releasePath(home: Home, id: string, content = ''): string {
  return join(releasesOf(home), setNameOf(id), content.slice(0, nameLength))
}

/** Lists the release directories of all components, including incomplete ones. Links are left out. */
export function listReleasePaths(home: Home): readonly string[] {
  return entriesOf(releasesOf(home))
    .filter((set) => set.isDirectory())
    .flatMap((set) => entriesOf(join(set.parentPath, set.name)))
    .filter((entry) => entry.isDirectory() && entry.name.length === nameLength && /^[0-9a-f]+$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
}

/** Reads the record of a build, which remains if its files outside the project are deleted. */
export function readBuildRecord(path: string): z.infer<typeof recordSchema> | undefined {
  return buildFile.read(releaseRecordOf(path))
}

/** Reads a release directory. Returns `undefined` if it is missing or incomplete. */
export function readBuiltRelease(path: string): BuiltRelease | undefined {
  const record = readBuildRecord(path)
  if (record === undefined || !isDirectory(appOf(path))) return undefined
  return { ...record, path, directory: join(appOf(path), record.sources.subdirectory) }
}

/** Lists the complete release directories of the component to which `release` belongs. */
export function releasesBeside(home: Home, release: string): readonly BuiltRelease[] {
  return listReleasePaths(home)
    .filter((path) => dirname(path) === dirname(release))
    .flatMap((path) => readBuiltRelease(path) ?? [])
}

/** Resolves the working directory of a stored launch to the real location of its build, if it has one. */
export function builtDirectory(home: Home, directory: string): string {
  if (!isInside(directory, releasesOf(home))) return directory
  const [set = '', content = ''] = relative(releasesOf(home), directory).split(sep)
  return readBuiltRelease(join(releasesOf(home), set, content))?.directory ?? directory
}

export function recordBuiltRelease(path: string, sources: Sources, builtAtMs: number): void {
  buildFile.write(releaseRecordOf(path), { version: 1, builtAtMs, sources })
}

/** Whether a process runs in a release directory, and not among the user's files. */
export function runsFromRelease(launch: {
  readonly directory?: string | undefined
  readonly dataDirectory: string
}): boolean {
  const home = homeAt(dirname(dirname(launch.dataDirectory)))
  return launch.directory !== undefined && isInside(launch.directory, releasesOf(home))
}
