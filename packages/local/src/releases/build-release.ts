import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  constants,
  copyFileSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { setImmediate as yieldToTimers } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { looksSecret, maskValues } from '@windlass/interfaces/secret-names'
import { runOnKill } from '../backups/run-on-kill.ts'
import { isDotenv } from '../code/file-kinds.ts'
import { secretMask, secretsInDotenv, shortestMasked } from '../code/mask-secrets.ts'
import { stampOf } from '../code/read-code.ts'
import { fileAt, hashSource, ifReadable } from '../files/file-facts.ts'
import { dataDirectoryVariable, type Home } from '../files/home.ts'
import { signalGroup } from '../processes/process-identity.ts'
import { runCommand } from '../run-command.ts'
import {
  appOf,
  externalDirectoryOf,
  readBuildRecord,
  recordBuiltRelease,
  releasePath,
  type SourceFile,
} from '../state/release-directories.ts'
import { expanded, isNodeProgram, withVariables } from '../state/render-desired.ts'
import { buildLogOf, lastBuildLines, recordFailure, recordRunning, recordSuccess } from './build-attempts.ts'
import { createLocation } from './build-location.ts'
import { writeInventory } from './inventory.ts'
import type { PlannedBuild } from './plan-build.ts'
import { deleteRelease, deleteTree, scratchOf } from './prune-releases.ts'
import { checkoutPrograms, pathInRelease } from './release-programs.ts'
import { shareWrittenFiles } from './share-written-files.ts'
import { linkSharedPaths } from './shared-paths.ts'
import { omittedMembersHint } from './workspace.ts'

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
  const earlier = readBuildRecord(path)
  await deleteRelease(home, path)
  try {
    const location = placeBuild(path, build, context)
    const directory = join(appOf(path), build.sources.subdirectory)
    mkdirSync(directory, { recursive: true })
    await copySources(build, directory, signal)
    await runCommands(build, { path, directory }, context)
    for (const name of build.sources.rule.shared) await deleteTree(join(directory, name), { within: location })
    if (build.previous && build.previous.path !== path) shareWrittenFiles(build.previous, build.sources.rule)
    linkSharedPaths(directory, build.sources.rule)
    await writeInventory(path)
    await flushFileSystem(location, signal)
    recordBuiltRelease(path, build.sources, Date.now())
  } catch (error) {
    await deleteRelease(home, path)
    recordFailure(home, signal.aborted ? 'interrupted' : 'failed')
    if (earlier) {
      // The record of a missing build still says with which files its job has run.
      mkdirSync(path)
      recordBuiltRelease(path, earlier.sources, earlier.builtAtMs)
    }
    throw error
  }
  recordSuccess(home, build.id)
}

/** Creates the directory that will hold the files of a build, and returns its path. */
function placeBuild(path: string, { component, buildsRoot }: PlannedBuild, { report }: BuildContext): string {
  mkdirSync(path, { recursive: true })
  try {
    return createLocation(path, buildsRoot)
  } catch (error) {
    // A system account may have no home directory.
    if (!['EACCES', 'EPERM', 'EROFS', 'ENOENT', 'ENOTDIR'].includes(systemCode(error) ?? '')) throw error
    report(
      `warning: ${component} is built in ${path}, because ${buildsRoot} cannot be written. Set XDG_STATE_HOME to a directory outside the project.`,
    )
  }
  // Tools that honour .gitignore would otherwise find that of the home, which ignores everything.
  writeFileSync(join(path, '.gitignore'), '!*\n')
  return path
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
  const { id, component, set, secretVariables } = build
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
  const release = { path, directory, sources: build.sources }
  const { PATH: shellPath = '/usr/bin:/bin' } = inherited
  const env = { ...inherited, PATH: pathInRelease(shellPath, release), ...own }
  const ofCheckout = (command: readonly string[]) =>
    'PATH' in own ? [] : checkoutPrograms(command, shellPath, release)
  const explain = (file: string) =>
    externalDirectoryOf(path) === undefined
      ? `${component} uses ${file} from your checkout, which a rollback does not restore. Install its package under \`prepare\`.`
      : `${component} cannot use ${file} from your checkout. Install its package under \`prepare\`, or on this machine.`
  const borrowed: string[] = []
  const mask = buildLogMask(home, build, env)
  const log = (lines: string) => appendFileSync(logPath, mask(lines))
  const startedAtMs = Date.now()
  for (const words of set.prepare ?? []) {
    const shown = mask(words.join(' '))
    writeFileSync(logPath, '', { mode: 0o600 })
    recordRunning(home, { id, component, command: shown, startedAtMs })
    report(`preparing ${component}: ${shown}`)
    const command = words.map((word) => withVariables(reveal(word), (name) => own[name]))
    const before = ofCheckout(command)
    const failure = await runBuildCommand({ command, cwd: directory, env, log, signal })
    // A shell line may install a program before it calls it, or remove it afterwards.
    borrowed.push(...ofCheckout(command).filter((file) => before.includes(file)))
    if (failure === undefined) continue
    const summary = `${component} could not be prepared, so nothing was replaced: \`${shown}\` ${failure}.`
    const lines = lastBuildLines(logPath).map((line) => `  ${line}`)
    const advice = `Correct the cause, and deploy again. The whole output is in ${logPath}.`
    throw new CodedError('LOCAL_BUILD_FAILED', [summary, ...lines, ...borrowed.map(explain)].join('\n'), {
      hint: [advice, ...(await omittedMembersHint(build.sources.rule))].join(' '),
      details: { component },
    })
  }
  for (const file of new Set([...borrowed, ...ofCheckout([set.program, ...set.arguments])]))
    report(`warning: ${explain(file)}`)
  await deleteTree(scratch, { within: path })
}

/** Writes the build to disk, so that a power loss cannot leave a complete record beside empty files. */
async function flushFileSystem(path: string, signal: AbortSignal): Promise<void> {
  // Without `sync`, the kernel writes the files within a minute.
  await runCommand(['sync', '-f', path], { signal })
}

const registryFiles = ['.npmrc', '.yarnrc', '.yarnrc.yml']
const registryToken = /((?:_authToken|_auth|_password|npmAuthToken|npmAuthIdent)["']?\s*[=:]\s*["']?)([^\s"']+)/gi
const urlCredentials = /(:\/\/)[^\s/@]+(?=@)/g
const authorizationHeader = /(authorization["']?:\s*["']?(?:bearer|basic) )[^\s"']+/gi

/** Returns a function that masks secrets and registry tokens in whole lines of a build's output. `variables` are those of the build. */
function buildLogMask(
  home: Home,
  { sources, secretVariables }: PlannedBuild,
  variables: Readonly<Record<string, string>>,
): (text: string) => string {
  const paths = Object.keys(sources.files).map((name) => join(sources.rule.directory, name))
  const tokens = [...paths, ...registryFiles.map((name) => join(variables['HOME'] ?? '/', name))]
    .filter((path) => registryFiles.includes(basename(path)))
    .flatMap((path) => [...(ifReadable(() => readFileSync(path, 'utf8')) ?? '').matchAll(registryToken)])
    .flatMap(([, , token]) => token ?? [])
  const ofVariables = Object.entries(variables).flatMap(([name, value]) =>
    looksSecret(name) || /(token|password|_auth|_ident)$/i.test(name) ? value : [],
  )
  const declared = Object.values(secretVariables)
  const found = [...tokens, ...ofVariables, ...paths.filter(isDotenv).flatMap(secretsInDotenv)]
  const maskStored = secretMask(home)
  return (text) =>
    maskStored(maskValues(maskValues(stripVTControlCharacters(text), declared, shortestMasked), found))
      .replaceAll(registryToken, '$1***')
      .replaceAll(urlCredentials, '$1***')
      .replaceAll(authorizationHeader, '$1***')
}

interface BuildCommand {
  readonly command: readonly string[]
  readonly cwd: string
  readonly env: Readonly<Record<string, string>>
  /** Receives the output in whole lines. */
  readonly log: (lines: string) => void
  readonly signal: AbortSignal
}

const drainMs = 2_000

/**
 * Runs one command of a build, and returns how it has failed, or `undefined` if it has succeeded. Its process group ends with it,
 * when `signal` aborts, and when this process is killed.
 */
async function runBuildCommand({ command, cwd, env, log, signal }: BuildCommand): Promise<string | undefined> {
  signal.throwIfAborted()
  const [file = '', ...words] = isNodeProgram(command[0] ?? '') ? [process.execPath, ...command] : command
  const child = spawn(file, words, { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const { pid } = child
  if (pid === undefined) {
    const code = systemCode((await once(child, 'error'))[0])
    return code === 'ENOENT' ? 'was not found' : `could not be started (${code})`
  }
  using _ = runOnKill(['/bin/sh', '-c', `kill -s KILL -- -${pid}`], { env: {} })
  const kill = () => signalGroup(pid, 'SIGKILL')
  signal.addEventListener('abort', kill)
  const streams = [child.stdout, child.stderr]
  const logged = Promise.allSettled(streams.map((stream) => forwardLines(stream, log)))
  const [code, exitSignal] = await once(child, 'exit')
  signal.removeEventListener('abort', kill)
  kill()
  // A daemon that has left the process group may keep the pipes open.
  const timers = streams.map((stream) => setTimeout(() => stream.destroy(), drainMs))
  await logged
  for (const timer of timers) clearTimeout(timer)
  signal.throwIfAborted()
  if (code === 0) return undefined
  return code === null ? `was killed by ${exitSignal}` : `exited with code ${code}`
}

/** Forwards whole lines only, because a secret that is split between two chunks could not be masked. */
async function forwardLines(stream: Readable, log: BuildCommand['log']): Promise<void> {
  let pending = ''
  for await (const chunk of stream.setEncoding('utf8')) {
    const text = pending + String(chunk).replaceAll(/\r\n?/g, '\n')
    const end = text.lastIndexOf('\n') + 1
    if (end > 0) log(text.slice(0, end))
    pending = text.slice(end)
  }
  if (pending !== '') log(`${pending}\n`)
}
