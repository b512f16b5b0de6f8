import { randomUUID } from 'node:crypto'
import { constants, existsSync, mkdirSync } from 'node:fs'
import { chmod, copyFile, open, rename } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { z } from 'zod'
import { listDocuments, listFiles, readFileIfPresent } from '../files/atomic-file.ts'
import { fileAt, hashFile, hashSource } from '../files/file-facts.ts'
import { fileOfName, type Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { readReferringDocuments } from '../files/referring-documents.ts'
import { isSource } from './file-kinds.ts'
import {
  type CodeFile,
  type CodeVersion,
  type Manifest,
  manifestPath,
  manifestsOf,
  readManifestAt,
  writeManifest,
} from './manifest.ts'
import { writtenRecordOf } from './written-files.ts'

const filesOf = (home: Home) => join(home.programs, 'files')
const latestRecordOf = (home: Home) => latestFile.pathIn(home)

export function storedFile(home: Home, hash: string): string {
  return join(filesOf(home), hash)
}

/** Whether the store has an intact file with this hash. */
export async function isStored(home: Home, hash: string): Promise<boolean> {
  const path = storedFile(home, hash)
  const stats = fileAt(path)
  return stats !== undefined && hash === (await hashSource(path, stats))
}

/** Whether a stored file has another size than its original had. This finds most damage without reading the file. */
export function hasWrongSize(home: Home, { hash, stamp }: CodeFile): boolean {
  const stats = fileAt(storedFile(home, hash))
  const sizeBytes = Number.parseInt(stamp, 10)
  return stats !== undefined && !Number.isNaN(sizeBytes) && stats.size !== sizeBytes
}

/** Stores the damaged and missing files of a version again, as far as the user's directory still has them. */
export async function repairCode(home: Home, { files, rule }: Manifest): Promise<void> {
  mkdirSync(filesOf(home), { recursive: true, mode: 0o700 })
  for (const [name, { hash }] of Object.entries(files)) {
    const path = resolve(rule.directory, name)
    if (!(await isStored(home, hash)) && fileAt(path)) await storeFile(home, path, hash)
  }
}

/** Files that are stored at the same time, so that the disk can sync them together. */
const parallelFiles = 32

/**
 * Stores a version of a program's code, read from its directory or `from` another one. Throws `LOCAL_PROGRAM_CHANGED` if its
 * sources have changed since they were hashed.
 */
export async function storeCode(
  home: Home,
  version: CodeVersion,
  { manifest, from = manifest.rule.directory }: { readonly manifest: Manifest; readonly from?: string },
): Promise<void> {
  mkdirSync(filesOf(home), { recursive: true, mode: 0o700 })
  const stored = new Set(listFiles(filesOf(home)))
  const missing = Object.entries(manifest.files)
    .filter(([, { hash }]) => !stored.has(hash))
    .values()
  const storeMissing = async () => {
    for (const [name, { hash, isExecutable }] of missing) {
      const path = resolve(from, name)
      // Any other file that changes this fast is data.
      if (!(await storeFile(home, path, hash)) && isSource(path, isExecutable)) throw programChanged(path)
    }
  }
  await Promise.all(Array.from({ length: parallelFiles }, storeMissing))
  writeManifest(home, version, manifest)
}

/** Returns false if the file no longer has this hash. */
async function storeFile(home: Home, path: string, hash: string): Promise<boolean> {
  const temporary = join(filesOf(home), `.${randomUUID()}`)
  try {
    await copyFile(path, temporary, constants.COPYFILE_FICLONE)
    await chmod(temporary, 0o400)
    if ((await hashFile(temporary)) !== hash) return false
    await using file = await open(temporary)
    await file.sync()
    await rename(temporary, storedFile(home, hash))
    return true
  } catch (error) {
    if (systemCode(error) === 'ENOENT' && !existsSync(path)) return false
    throw error
  } finally {
    deleteOwn(temporary)
  }
}

export function programChanged(path: string): CodedError {
  return new CodedError(
    'LOCAL_PROGRAM_CHANGED',
    `${path} is no longer the file of this release, and that is not stored.`,
    {
      hint: 'Deploy again, to run what it contains now.',
    },
  )
}

const latestSchema = z.record(z.string(), z.strictObject({ content: z.string().optional(), digest: z.string() }))

const latestFile = defineFile({
  name: 'programs/latest.json',
  schema: latestSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'After `down`, it is unknown which code ran last.',
})

/** The version of each component that was deployed last. It outlasts `down`, so that the next start can tell what is new. */
export function latestVersions(home: Home): readonly CodeVersion[] {
  const latest = latestFile.read(latestRecordOf(home)) ?? {}
  return Object.entries(latest).map(([component, version]) => ({ component, ...version }))
}

export function recordLatest(home: Home, versions: readonly CodeVersion[]): void {
  const all = [...latestVersions(home), ...versions]
  if (all.length > 0) mkdirSync(home.programs, { recursive: true, mode: 0o700 })
  const latest = Object.fromEntries(all.map(({ component, content, digest }) => [component, { content, digest }]))
  if (all.length > 0) latestFile.write(latestRecordOf(home), latest)
}

/** The code of the latest version of every component. */
export function latestManifests(home: Home): readonly Manifest[] {
  return latestVersions(home).flatMap((version) => readManifestAt(manifestPath(home, version)) ?? [])
}

/**
 * Whether a release in the history has this code. The code of a prepared upgrade is stored before any release has it.
 */
export function wasReleased({ records }: Home, content: string): boolean {
  return listDocuments(records, 'release-').some((name) =>
    readFileIfPresent(join(records, fileOfName(name)))?.includes(content),
  )
}

/** Deletes the stored code that neither a release of the history nor the wanted state refers to. */
export function pruneCode(home: Home): void {
  const documents = readReferringDocuments(home)
  const referred = new Set(documents.flatMap((text) => text.match(/[0-9a-f]{64}/g) ?? []))
  const needed = new Set<string>()
  for (const name of listFiles(manifestsOf(home))) {
    const path = join(manifestsOf(home), name)
    const key = /\.([0-9a-f]{64})\.json$/.exec(name)?.[1]
    if (key === undefined) continue
    if (!referred.has(key)) deleteOwn(path)
    else for (const hash of readFileIfPresent(path)?.match(/[0-9a-f]{64}/g) ?? []) needed.add(hash)
  }
  for (const name of listFiles(filesOf(home)))
    if (/^[0-9a-f]{64}$/.test(name) && !needed.has(name)) deleteOwn(storedFile(home, name))
}

/** Deletes the whole store, once the history is gone. What programs wrote there stays. */
export function deleteCodeStore(home: Home): void {
  pruneCode(home)
  for (const record of [latestRecordOf(home), writtenRecordOf(home)]) deleteOwn(record)
  const isUnfinished = (path: string) => /\/\.[^/]*[0-9a-f-]{36}$/.test(path)
  for (const directory of [filesOf(home), manifestsOf(home)])
    deleteOwn(directory, (path) => path === directory || isUnfinished(path))
}
