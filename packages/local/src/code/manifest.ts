import { mkdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { digestOf } from '@windlass/target/canonical-json'
import { z } from 'zod'
import { realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

/** Which files are the code of a program. */
const codeRuleSchema = z.strictObject({
  /** Absolute, and without links. */
  directory: z.string(),
  /** The program and its arguments, followed by the `.env` files that it may read by itself. */
  command: z.array(z.string()),
  /** `directory`: all that it holds. `command`: only the files that the command names. A list: the user's `files`. */
  follows: z.union([z.enum(['directory', 'command']), z.array(z.string())]),
  /** The `rerunOn` of a job, whose files are code in any case. */
  listed: z.array(z.string()).optional(),
  /** Further directories with its modules: those of PYTHONPATH and NODE_PATH. */
  modules: z.array(z.string()).optional(),
  /** Absolute paths that never count: the stack file and secret files. */
  excluded: z.array(z.string()),
})

const codeFileSchema = z.strictObject({
  hash: z.string(),
  isExecutable: z.boolean(),
  /** The size, timestamps and inode of the file when it was hashed. The hash is reused while they are unchanged. */
  stamp: z.string(),
  /** The relative paths that the file imports. */
  imports: z.array(z.string()).optional(),
})

/** One version of the code of a program. Paths are relative to the directory of its rule. */
const manifestSchema = z.strictObject({
  format: z.literal(4),
  rule: codeRuleSchema,
  files: z.record(z.string(), codeFileSchema),
  /** Links to directories, with their targets. */
  links: z.record(z.string(), z.string()),
  /** Digest of the installed packages, which are not stored. */
  packages: z.string().optional(),
})

const manifestFile = defineFile({
  name: 'programs/manifests/*.json',
  schema: manifestSchema,
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'That version of the program cannot run.',
  remedy: 'Delete the record, and deploy.',
})

export type CodeRule = z.infer<typeof codeRuleSchema>
export type CodeFile = z.infer<typeof codeFileSchema>
export type Manifest = z.infer<typeof manifestSchema>

/** Names a version of a component's code. A resource without `content` has its version under its own digest. */
export interface CodeVersion {
  readonly component: string
  readonly content?: string | undefined
  readonly digest: string
}

export const manifestsOf = (home: Home) => join(home.programs, 'manifests')

export function manifestPath(home: Home, { component, content, digest }: CodeVersion): string {
  return join(manifestsOf(home), `${component}.${content ?? digest}.json`)
}

export function readManifestAt(path: string): Manifest | undefined {
  return manifestFile.read(path)
}

export function writeManifest(home: Home, version: CodeVersion, manifest: Manifest): void {
  mkdirSync(manifestsOf(home), { recursive: true, mode: 0o700 })
  manifestFile.write(manifestPath(home, version), manifest)
}

/** The digest of the code; `undefined` if there is none, as for `redis-server`. */
export function contentOf({ files, links, packages }: Manifest): string | undefined {
  const hashes = Object.entries(files).map(([path, { hash, isExecutable }]) => [path, `${hash} ${isExecutable}`])
  return hashes.length === 0 ? undefined : digestOf({ files: Object.fromEntries(hashes), links, packages })
}

/** The directory of a program's code: its working directory, else that of its file. */
export function codeDirectory(program: string, directory: string | undefined): string {
  return realDirectory(directory ?? dirname(program))
}

/** A file or link that two versions do not have alike, with its hash or target in each. */
export interface CodeChange {
  readonly path: string
  readonly from: string | undefined
  readonly to: string | undefined
}

type FileVersions = Pick<Manifest, 'files' | 'links'> & { readonly rule: Pick<CodeRule, 'directory'> }

/** Lists the differences between two versions, without the files that have turned out to be data. */
export function codeChanges(from: FileVersions, to: FileVersions, isData: (path: string) => boolean): CodeChange[] {
  const versionIn = ({ files, links }: FileVersions, path: string) => {
    const file = Object.hasOwn(files, path) ? files[path] : undefined
    if (file) return `${file.hash.slice(0, 12)}${file.isExecutable ? ', executable' : ''}`
    return Object.hasOwn(links, path) ? `link to ${links[path]}` : undefined
  }
  const paths = new Set([from.files, from.links, to.files, to.links].flatMap(Object.keys))
  return [...paths]
    .map((path) => ({ path, from: versionIn(from, path), to: versionIn(to, path) }))
    .filter((change) => change.from !== change.to && !isData(resolve(to.rule.directory, change.path)))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
}
