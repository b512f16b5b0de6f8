import { execFile } from 'node:child_process'
import { constants, copyFileSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as yieldToTimers } from 'node:timers/promises'
import { promisify, stripVTControlCharacters } from 'node:util'
import { configFileVariable } from '@windlass/contract/process-environment'
import { maskValues } from '@windlass/contract/secret-names'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { isDotenv } from '../code/file-kinds.ts'
import { maskSecrets, secretsInDotenv } from '../code/mask-secrets.ts'
import { stampOf } from '../code/read-code.ts'
import { fileAt } from '../files/file-facts.ts'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { readRange, sizeOf } from '../logs/file-ranges.ts'
import { appOf, recordBuiltRelease, releasePath, type SourceFile } from '../state/release-directories.ts'
import { expanded, withVariables } from '../state/render-desired.ts'
import { writeInventory } from './inventory.ts'
import type { PlannedBuild } from './plan-build.ts'
import { buildLogOf, deleteRelease, deleteTree, scratchOf } from './prune-releases.ts'
import { hashSource } from './read-sources.ts'
import { runBuildCommand } from './run-build-command.ts'
import { linkSharedPaths } from './shared-paths.ts'

interface BuildContext {
  readonly home: Home
  /** The variables that the build takes from the shell. */
  readonly inherited: Readonly<Record<string, string>>
  /** Replaces the placeholders of secret outputs with their values. */
  readonly reveal: (text: string) => string
  readonly report: (line: string) => void
  readonly signal: AbortSignal
}

/**
 * Creates a release directory. It is built at its final path, because a virtual environment cannot be moved.
 * Throws `LOCAL_BUILD_FAILED` and `LOCAL_PROGRAM_CHANGED`, and then leaves only the log.
 */
export async function buildRelease(build: PlannedBuild, context: BuildContext): Promise<void> {
  const { home, signal } = context
  const path = releasePath(home, build.id, build.content)
  const directory = join(appOf(path), build.sources.subdirectory)
  await deleteRelease(home, path)
  try {
    mkdirSync(directory, { recursive: true })
    // Tools that honour .gitignore would otherwise find that of the home, which ignores everything.
    writeFileSync(join(path, '.gitignore'), '!*\n')
    await copySources(build, directory, signal)
    await runCommands(build, { path, directory }, context)
    for (const name of build.sources.rule.shared) await deleteTree(join(directory, name), { within: path })
    linkSharedPaths(directory, build.sources.rule)
    await writeInventory(path)
    await flushFileSystem(path, signal)
    recordBuiltRelease(path, build.sources, Date.now())
  } catch (error) {
    await deleteRelease(home, path)
    throw error
  }
}

async function copySources({ sources, previous }: PlannedBuild, directory: string, signal: AbortSignal): Promise<void> {
  const { rule, files, links } = sources
  // `set` builds the sources of the running release again, which the user may have edited since.
  const origins = [rule.directory, ...(previous ? [previous.directory] : [])]
  for (const parent of new Set([files, links].flatMap(Object.keys).map(dirname)))
    mkdirSync(join(directory, parent), { recursive: true })
  for (const [name, file] of Object.entries(files)) {
    await copySource(
      origins.map((origin) => join(origin, name)),
      join(directory, name),
      file,
    )
    // The lock of the release must be renewed meanwhile.
    await yieldToTimers()
    signal.throwIfAborted()
  }
  for (const [name, target] of Object.entries(links)) symlinkSync(target, join(directory, name))
}

/** Copies the first of the `candidates` that has the planned content. */
async function copySource(candidates: readonly string[], copy: string, { hash, stamp }: SourceFile): Promise<void> {
  for (const path of candidates) {
    if (!fileAt(path)) continue
    copyFileSync(path, copy, constants.COPYFILE_FICLONE)
    const stats = statSync(path)
    if (stampOf(stats) === stamp || (await hashSource(copy, stats)) === hash) return
    deleteOwnEntry(copy)
  }
  throw new CodedError('LOCAL_PROGRAM_CHANGED', `${candidates[0]} has changed since it was read for this release.`, {
    hint: 'Deploy again. If a program writes this file, list it under `shared` or in .gitignore.',
  })
}

async function runCommands(
  build: PlannedBuild,
  { path, directory }: { readonly path: string; readonly directory: string },
  { home, inherited, reveal, report, signal }: BuildContext,
): Promise<void> {
  const { component, set, secretVariables } = build
  const scratch = scratchOf(path)
  const configFile = join(path, 'config.json')
  mkdirSync(scratch)
  writeFileSync(configFile, JSON.stringify(set.config))
  const variables = expanded(
    { ...build.variables, ...secretVariables, [dataDirectoryVariable]: scratch, [configFileVariable]: configFile },
    new Set(Object.keys(set.environment)),
  )
  const own = Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, reveal(value)]))
  const logPath = buildLogOf(dirname(path))
  for (const words of set.prepare ?? []) {
    report(`preparing ${component}: ${words.join(' ')}`)
    const command = words.map((word) => withVariables(reveal(word), (name) => own[name]))
    const failure = await runBuildCommand({ command, cwd: directory, env: { ...inherited, ...own }, logPath, signal })
    if (failure === undefined) continue
    const summary = `${component} could not be prepared, so nothing was replaced: \`${words.join(' ')}\` ${failure}.`
    throw new CodedError('LOCAL_BUILD_FAILED', [summary, ...lastLines(home, build, logPath)].join('\n'), {
      hint: `Correct the cause, and deploy again. The whole output is in ${logPath}.`,
      details: { component },
    })
  }
  await deleteTree(scratch, { within: path })
}

const shownLines = 20
const readBytes = 16_384

function lastLines(home: Home, { sources, secretVariables }: PlannedBuild, logPath: string): readonly string[] {
  const size = sizeOf(logPath)
  const output = stripVTControlCharacters(readRange(logPath, Math.max(0, size - readBytes), size).toString())
  const ofDotenv = Object.keys(sources.files)
    .filter(isDotenv)
    .flatMap((name) => secretsInDotenv(join(sources.rule.directory, name)))
  return maskSecrets(home, maskValues(output, [...Object.values(secretVariables), ...ofDotenv]))
    .split('\n')
    .filter((line) => line.trim() !== '' && !/^\s+at /.test(line))
    .slice(-shownLines)
    .map((line) => `  ${line}`)
}

/** Writes the build to disk, so that a power loss cannot leave a complete record beside empty files. */
async function flushFileSystem(path: string, signal: AbortSignal): Promise<void> {
  // Without `sync`, the kernel writes the files within a minute.
  await promisify(execFile)('sync', ['-f', path], { signal }).catch(() => signal.throwIfAborted())
}
