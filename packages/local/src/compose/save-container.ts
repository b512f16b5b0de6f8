import { existsSync, mkdirSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { freeBytesAt } from '../files/disk-reserve.ts'
import { entriesOf, isInside } from '../files/file-facts.ts'
import type { ContainerRuntime } from '../processes/container-runtime.ts'
import { type CommandEnd, runCommand } from '../run-command.ts'
import type { EngineContainer } from './engine-containers.ts'

/** The folder in the data directory of a replica that has a folder for each saved container. */
export const savedName = 'before-windlass'

/** Whether a saved container of a replica had written to this path. */
export function wasSaved(dataDirectory: string, path: string): boolean {
  const saved = join(dataDirectory, savedName)
  return entriesOf(saved).some(({ name }) => existsSync(join(saved, name, 'files', path)))
}

/** Some logging drivers send a log elsewhere, and keep nothing that could be lost. */
const noLogPattern = /does not support reading|not logging output|'none' log driver/

/**
 * Copies the log of a container that has ended to `output.log` in a directory, and the files that it has written outside its mounts
 * to `files` there. Only the owner can read them. Rejects, and leaves nothing, unless all was copied.
 */
export async function saveContainer(
  runtime: ContainerRuntime,
  container: EngineContainer,
  { directory, signal }: { readonly directory: string; readonly signal: AbortSignal },
): Promise<void> {
  const run = (...words: readonly string[]) => runCommand(words, { signal })
  // A log can be larger than the free space. `ulimit` counts blocks of 512 bytes.
  const runInto = (path: string, redirection: string, words: readonly string[]) => {
    const blocks = Math.floor(Math.min(freeBytesAt(directory) / 3, Number.MAX_SAFE_INTEGER) / 512)
    return run('sh', '-c', `ulimit -f ${blocks}; exec "$@" >"$0" ${redirection}`, path, runtime, ...words)
  }
  const archive = join(directory, 'part.tar')
  const log = join(directory, 'output.log')
  await using failure = new AsyncDisposableStack()
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  failure.defer(() => deleteOwn(directory))

  const logged = await runInto(log, '2>&1', ['logs', '--timestamps', container.Id])
  if (logged.state !== 'succeeded' && !noLogPattern.test((await run(runtime, 'logs', '--tail=0', container.Id)).stderr))
    requireSuccess('its log', logged)
  const { stdout: changes } = requireSuccess('the list of its files', await run(runtime, 'diff', container.Id))
  for (const path of changedPaths(changes, container)) {
    const parent = dirname(join(directory, 'files', path))
    mkdirSync(parent, { recursive: true, mode: 0o700 })
    // `cp` into a directory refuses some symbolic links.
    requireSuccess(path, await runInto(archive, '', ['cp', `${container.Id}:${path}`, '-']))
    requireSuccess(path, await run('tar', '-xof', archive, '-C', parent))
  }
  deleteOwn(archive)
  requireSuccess('its files', await run('chmod', '-R', 'u+rwX,go=,a-s', directory))
  failure.move()
}

function requireSuccess(what: string, end: CommandEnd): CommandEnd {
  if (end.state === 'succeeded') return end
  const reason = end.stderr.trim().split('\n').at(-1) || `the command ${end.ending}`
  throw new CodedError('LOCAL_PROGRAM_FAILED', `${what} could not be copied: ${reason}`, {
    hint: 'The copy may take a third of the free space.',
  })
}

/** The engine makes these itself. */
const enginePattern = /^\/(dev|proc|sys)(\/|$)|\/docker-init$/

/** Returns the fewest paths that hold all that `docker diff` lists as added or changed, and nothing of a mount. */
export function changedPaths(diff: string, { Mounts }: Pick<EngineContainer, 'Mounts'>): readonly string[] {
  const mounts = (Mounts ?? []).map(({ Destination }) => Destination)
  const lines = diff.split('\n').filter((line) => /^[ACD] \//.test(line))
  const parents = new Set(lines.map((line) => posix.dirname(line.slice(2))))
  const whole = new Set(
    lines
      .filter((line) => line.startsWith('A') || (line.startsWith('C') && !parents.has(line.slice(2))))
      .map((line) => line.slice(2))
      .filter((path) => !enginePattern.test(path))
      .filter((path) => !mounts.some((mount) => isInside(path, mount) || isInside(mount, path))),
  )
  return [...whole].filter((path) => !whole.has(posix.dirname(path)))
}
