import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { runProgram } from './run-program.ts'

/** One state of the repository, whose programs run as installed. */
export interface Version {
  /** `this tree`, or a commit. */
  readonly name: string
  /** The directory of its sources. */
  readonly root: string
}

/** Measures one version once, in an empty directory. Returns values by what they are, with their unit. */
export type Benchmark = (options: {
  readonly version: Version
  readonly directory: string
  readonly signal: AbortSignal
}) => Promise<Readonly<Record<string, number>>>

/** The file that Node.js runs, such as `chain` or `windlass`. */
export function programOf({ root }: Version, program: string): string {
  return join(root, 'dist/windlass/app/src/programs', `${program}.mjs`)
}

const repository = join(import.meta.dirname, '../..')

export async function presentVersion(): Promise<Version> {
  return build({ name: 'this tree', root: repository })
}

/** Returns the version in a directory in which it has been built, if there is one. */
export function builtVersion(directory: string): Version | undefined {
  const version = { name: basename(directory), root: resolve(directory) }
  return existsSync(programOf(version, 'windlass')) ? version : undefined
}

/** Builds a commit in a new directory, with its own dependencies. */
export async function versionAt(commit: string, directory: string): Promise<Version> {
  const run = (command: string, ...args: readonly string[]) => runProgram({ command, args })
  const archive = `${directory}.tar`
  await mkdir(directory, { recursive: true })
  await run('git', '-C', repository, 'archive', '--output', archive, commit)
  await run('tar', '-xf', archive, '-C', directory)
  await run('npm', 'ci', '--prefix', directory)
  return build({ name: commit, root: directory })
}

async function build(version: Version): Promise<Version> {
  await runProgram({ command: 'npm', args: ['run', 'build', '--prefix', version.root] })
  if (!existsSync(programOf(version, 'windlass')))
    throw new Error(`${version.name} cannot be built: use a later commit`)
  return version
}
