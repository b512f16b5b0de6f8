import { chmodSync, copyFileSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { ComposeContainer, Mount } from '@windlass/interfaces/container-settings'
import { z } from 'zod'
import { isStored, programChanged, storedFile } from '../code/code-store.ts'
import { isDataByName, isSkippedDirectory, isSkippedName, isSource } from '../code/file-kinds.ts'
import { mayBeKey } from '../code/key-files.ts'
import { type CodeFile, type CodeVersion, type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { entriesOf, fileAt, hashFile, ifReadable, isExecutable, isInside } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

/*
 * Of the files that a container mounts, those that are configuration belong to its release. A rollback mounts stored copies
 * over the ones that have changed since. An older version of data would be harmful, so a file counts only if its name or its
 * mount shows that people write it.
 */

type PathMount = Extract<Mount, { readonly kind: 'path' }>

const mostFileBytes = 4 * 2 ** 20
const mostEntries = 2_000
const deepestLevel = 4
const ofSystem =
  /^\/((proc|sys|dev|run|var\/run|var\/log|usr|lib)(\/|$)|etc(\/(localtime|timezone|machine-id|hostname))?$|$)/

function isConfiguration(path: string, isReadOnly: boolean): boolean {
  const name = basename(path)
  if (
    isDataByName(name) ||
    /state|slashing|addrbook|^validator_definitions\.|^(0x)?[0-9a-f]{96}\.|^nodes\.conf$/i.test(name)
  )
    return false
  const hasExtension = /\.(conf|config|cfg|cnf|ini|toml|ya?ml|properties|hcl|alloy|rules|template|tmpl)$/i.test(name)
  const isJson = /\.(json5?|xml)$/i.test(name) && (isReadOnly || /conf|setting|option/i.test(name))
  return hasExtension || isJson || name.startsWith('Caddyfile') || isSource(name)
}

function configurationBelow(directory: string, isReadOnly: boolean): string[] {
  return filesBelow(directory).filter((path) => isConfiguration(path, isReadOnly))
}

function filesBelow(directory: string): string[] {
  const files: string[] = []
  const open = [{ path: directory, level: 1 }]
  let seen = 0
  for (const { path, level } of open) {
    const entries = entriesOf(path)
    seen += entries.length
    if (seen > mostEntries || isSkippedDirectory(new Set(entries.map(({ name }) => name)))) continue
    for (const entry of entries.filter(({ name }) => !isSkippedName(name) && !/^(data|uploads?)$/.test(name))) {
      const inside = join(path, entry.name)
      if (entry.isDirectory() && level < deepestLevel) open.push({ path: inside, level: level + 1 })
      else if (entry.isFile()) files.push(inside)
    }
  }
  return files
}

/** `written` are the paths that containers of the project may write to. */
function configurationOf(mount: PathMount, written: readonly string[]): string[] {
  const { source, target, options, isSecret } = mount
  if (isSecret || ofSystem.test(source)) return []
  const isReadOnly = options.includes('ro') && !written.some((path) => isInside(source, path) || isInside(path, source))
  if (fileAt(source) === undefined) {
    if (isReadOnly) return configurationBelow(source, true)
    return isDataDirectory(mount) ? [] : configurationBelow(source, false).filter((path) => !mayBeRecords(path, mount))
  }
  const isNamed = isConfiguration(source, isReadOnly) || isConfiguration(target, isReadOnly)
  return isNamed || (isReadOnly && !isDataByName(source)) ? [source] : []
}

/**
 * Whether a YAML file may hold a program's state, such as the last signatures of Teku. In a writable mount, a YAML file
 * counts as configuration only if its path suggests so.
 */
function mayBeRecords(path: string, { source, target }: PathMount): boolean {
  const place = join(target, relative(dirname(source), path))
  return /\.ya?ml$/i.test(path) && !/^\/etc\/|conf|setting|option/i.test(place)
}

/** Programs keep settings of their own among their data, as PostgreSQL and Redis do. */
function isDataDirectory({ source, target }: PathMount): boolean {
  return (
    /^\/var\/(lib|log|cache)\//.test(target) ||
    [source, target].some((path) => /data|upload|storage/i.test(basename(path)))
  )
}

/** A change of the compose files reaches the container as a change of its settings. */
function isComposeFile(path: string, { directory }: ComposeContainer): boolean {
  return dirname(path) === directory && /compose|^windlass\./.test(basename(path))
}

function pathMounts({ mounts }: ComposeContainer): PathMount[] {
  return mounts.filter((mount) => mount.kind === 'path')
}

/** The secrets and the possible settings that a container mounts, but that no release holds. */
export function unheldSettings(container: ComposeContainer): readonly string[] {
  return pathMounts(container).flatMap((mount) => {
    const { source, options, isSecret } = mount
    if (isSecret) return source
    if (options.includes('ro') || ofSystem.test(source) || isDataDirectory(mount)) return []
    return configurationBelow(source, false).filter(
      (path) => mayBeRecords(path, mount) && !isComposeFile(path, container),
    )
  })
}

/** Lists the scripts that a job mounts. A release holds no SQL of a directory, because that may as well be a dump. */
export function mountedScripts(container: ComposeContainer): readonly string[] {
  return pathMounts(container)
    .filter(({ source }) => !ofSystem.test(source))
    .flatMap(({ source }) => (fileAt(source) ? source : filesBelow(source)))
    .filter((path) => /\.sql$/i.test(path) || isSource(path))
}

/** The configuration that a container of a project mounts, as it is now. */
export async function readMounted(
  container: ComposeContainer,
  project: readonly ComposeContainer[],
): Promise<Manifest> {
  const written = project.flatMap(pathMounts).flatMap(({ source, options }) => (options.includes('ro') ? [] : source))
  const paths = pathMounts(container).flatMap((mount) => configurationOf(mount, written))
  const files: Record<string, CodeFile> = {}
  for (const path of paths.filter((one) => !isComposeFile(one, container))) {
    const stats = fileAt(path)
    const hash = stats && stats.size <= mostFileBytes ? await hashFile(path).catch(mayFail()) : undefined
    if (stats && hash)
      files[relative(container.directory, path)] = { hash, isExecutable: isExecutable(stats), stamp: '' }
  }
  const rule = { directory: container.directory, command: [], follows: written, excluded: [] }
  return { format: 4, rule, files, links: {} }
}

const overlaysSchema = z.array(z.strictObject({ source: z.string(), target: z.string(), original: z.string() }))

const overlaysFile = defineFile({
  name: 'data/*/mounted/*/overlays.json',
  schema: overlaysSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'It is unknown which earlier files that container must see, so it does not start.',
  remedy: 'Delete the record, and deploy or roll back.',
})

const latestOverlaysFile = defineFile({
  name: 'data/*/mounted/latest.json',
  schema: overlaysSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'A deploy could lose what that container has written to its mounted files since a rollback.',
  remedy: 'Compare the files in the directories beside it with your own, and delete the record.',
})

/** A stored file that a container sees instead of the user's `original`. */
export type Overlay = z.infer<typeof overlaysSchema>[number]

const directoryOf = (dataDirectory: string, content: string) => join(dataDirectory, 'mounted', content)

export function overlaysOf(dataDirectory: string, content: string | undefined): readonly Overlay[] {
  if (content === undefined) return []
  return overlaysFile.read(join(directoryOf(dataDirectory, content), 'overlays.json')) ?? []
}

/**
 * Decides which stored files a container sees in this version: those that differ from the user's now. One that was added since
 * is shown empty. Throws `LOCAL_PROGRAM_CHANGED` if a version is not stored.
 */
export async function prepareOverlays(
  home: Home,
  { container, version, dataDirectory }: { container: ComposeContainer; version: CodeVersion; dataDirectory: string },
): Promise<void> {
  const stored = readManifestAt(manifestPath(home, version))
  if (stored === undefined || container.content === undefined) return
  const { directory, follows } = stored.rule
  const written = typeof follows === 'string' ? [] : follows
  const copies = directoryOf(dataDirectory, container.content)
  mkdirSync(copies, { recursive: true, mode: 0o700 })
  const overlays: Overlay[] = []
  for (const mount of pathMounts(container)) {
    const ofRelease = Object.keys(stored.files).map((name) => join(directory, name))
    const added = configurationOf(mount, written).filter((path) => path !== mount.source && isSetting(path))
    for (const original of new Set([...ofRelease.filter((path) => isInside(path, mount.source)), ...added])) {
      const file = stored.files[relative(directory, original)]
      const isPresent = fileAt(original) !== undefined
      // The engine would create a missing file in the user's directory, to mount it.
      if (!isPresent && original !== mount.source) continue
      if (isPresent && file?.hash === (await hashFile(original).catch(mayFail({ fallback: file?.hash })))) continue
      if (file && mayBeKey(relative(directory, original), storedFile(home, file.hash))) continue
      const source = join(copies, `${file?.hash ?? 'empty'}-${basename(original)}`)
      if (file && !(await isStored(home, file.hash))) throw programChanged(original)
      if (!existsSync(source)) file ? copyFileSync(storedFile(home, file.hash), source) : writeFileSync(source, '')
      // The program may run as any user. No other user can enter this directory.
      ifReadable(() => chmodSync(source, file?.isExecutable ? 0o777 : 0o666))
      overlays.push({ source, original, target: join(mount.target, relative(mount.source, original)) })
    }
  }
  overlaysFile.write(join(copies, 'overlays.json'), overlays)
  latestOverlaysFile.write(latestOf(dataDirectory), overlays)
}

/** Lists the mounted files of a version that differ from the user's, and whose stored copies are damaged. */
export async function unrestorableMounts(home: Home, version: CodeVersion): Promise<readonly string[]> {
  const stored = readManifestAt(manifestPath(home, version))
  if (stored === undefined) return []
  const names: string[] = []
  for (const [name, { hash }] of Object.entries(stored.files)) {
    const isChanged = hash !== (await hashFile(join(stored.rule.directory, name)).catch(mayFail({ fallback: hash })))
    if (isChanged && !(await isStored(home, hash)) && !mayBeKey(name, storedFile(home, hash))) names.push(name)
  }
  return names
}

/** The overlays of the version that was applied last. */
const latestOf = (dataDirectory: string) => join(dataDirectory, 'mounted', 'latest.json')

/** Throws `LOCAL_COPY_WRITTEN` if one of these replicas has written to a stored copy what the user's file does not have. */
export async function refuseLostWrites(home: Home, replicas: readonly string[]): Promise<void> {
  const hashOf = (path: string) => hashFile(path).catch(mayFail())
  const written: string[] = []
  for (const replica of replicas)
    for (const { source, original } of latestOverlaysFile.read(latestOf(join(home.data, replica))) ?? []) {
      const hash = fileAt(source)?.size ? await hashOf(source) : undefined
      // The name of a stored copy begins with the hash of its original content.
      if (hash !== undefined && !basename(source).startsWith(hash) && hash !== (await hashOf(original)))
        written.push(`${replica} has written to ${source}, which it sees instead of ${original}`)
    }
  if (written.length === 0) return
  throw new CodedError(
    'LOCAL_COPY_WRITTEN',
    `Since a rollback, ${written.join('; ')}. A new release would lose that.`,
    {
      hint: 'Nothing was changed. Copy what you need into your file, then run `windlass deploy --force-conflicts`. Equal files need no flag.',
    },
  )
}

/** Servers include all such files of a directory, so a new one can break them. */
function isSetting(path: string): boolean {
  return /\.(conf|cnf|cfg|rules|template)$/.test(path) && (fileAt(path)?.size ?? 0) <= mostFileBytes
}
