import { statfsSync } from 'node:fs'
import { PassThrough } from 'node:stream'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { FoundBackup, VolumeRequest } from '@windlass/target/volumes'
import { maskSecrets } from '../code/mask-secrets.ts'
import { listFiles } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import { askRuntime } from '../processes/container-runtime.ts'
import type { DesiredReplica, Launch } from '../state/desired-set.ts'
import type { BackupContext } from './backup-context.ts'
import type { DataMount } from './compose-mounts.ts'
import { until, untilReady } from './drill/isolated-readiness.ts'
import {
  type IsolatedReplica,
  loadContainerOf,
  removeIsolatedContainer,
  startIsolated,
} from './drill/isolated-replica.ts'
import type { Loader } from './dump-commands.ts'
import { failedStatementsIn } from './postgres-script.ts'
import { readDump, type StoredDump } from './read-dump.ts'
import { dumpVariables } from './replica-command.ts'
import { runOnKill } from './run-on-kill.ts'

const startMs = 600_000
/** A database has more to write after a load than at an ordinary stop. */
const leastStopMs = 120_000
/** A load ends while the disk still has this much room, because the live database writes there too. */
const reserveMiB = 128
const diskCheckMs = 100

interface LoadRequest extends StoredDump, Pick<VolumeRequest, 'report' | 'signal'> {
  readonly backup: FoundBackup
  readonly loader: Loader
  readonly replica: DesiredReplica
  /** The staged data directory. */
  readonly directory: string
  /** These empty directories get the data. */
  readonly places: readonly DataMount[]
}

/**
 * Loads a dump into staged data, in an isolated instance of its replica. Returns the statements that it has skipped. Throws
 * `LOCAL_BACKUP_FAILED`.
 */
export async function loadDump(context: BackupContext, request: LoadRequest): Promise<string[]> {
  const { replica, directory, places } = request
  const runtime = replica.launch.container?.runtime
  const name = loadContainerOf(directory)
  using _ = runtime && runOnKill([runtime, 'rm', '--force', '--volumes', name], { env: context.inherited })
  using disk = watchFreeSpace(places)
  try {
    const output = await loadInInstance(context, { ...request, signal: AbortSignal.any([request.signal, disk.signal]) })
    if (places.every((place) => place.prefix.length === 0 && listFiles(place.directory).length === 0))
      throw new Error('`load` wrote nothing to the data directory')
    return request.kind === 'postgres' ? failedStatementsIn(maskSecrets(context.home, output)) : []
  } catch (error) {
    request.signal.throwIfAborted()
    const { message } = describeError(disk.signal.reason ?? error)
    throw new CodedError('LOCAL_BACKUP_FAILED', `The dump of ${replica.name} could not be loaded: ${message}`, {
      hint: `The present data is unchanged. ${remedyFor(message, request)}`,
    })
  } finally {
    if (runtime) removeIsolatedContainer(runtime, name)
  }
}

function remedyFor(problem: string, { backup, kind, skipsErrors }: LoadRequest): string {
  const { claim, atMs, isForeign, machine, formerName } = backup
  const source = `${isForeign ? ` --machine ${machine}` : ''}${formerName ? ` --former-name ${formerName}` : ''}`
  const restore = `windlass restore ${claim} --at ${new Date(atMs).toISOString()}${source}`
  const first =
    kind === 'postgres' && !skipsErrors && problem.includes('STATEMENT:')
      ? `To load everything else, with a list of what fails, run \`${restore} --beside\`.`
      : 'Correct the cause and repeat the command, or restore an earlier backup with --at.'
  return `${first} To get the dump as a file, run \`${restore} --dump-to ${claim}.dump\`.`
}

async function loadInInstance(context: BackupContext, request: LoadRequest): Promise<string> {
  const { replica, loader, report, signal } = request
  const { launch, care } = replica
  signal.throwIfAborted()
  report(`loading the dump of ${replica.name} into an isolated instance`)
  await using instance = await startIsolated(context, loader.isOffline ? idle(launch) : launch, {
    ...request,
    purpose: 'load',
  })
  const timer = setInterval(() => report(`still loading the dump of ${replica.name}`), 15_000)
  try {
    if (!loader.isOffline) await untilServing(instance, replica, signal)
    const output = await streamDump(instance, request, dumpVariables(context, launch, request.places))
    if (!loader.isOffline) await instance.stop({ ...care, stopGraceMs: Math.max(care.stopGraceMs, leastStopMs) })
    return output
  } finally {
    clearInterval(timer)
  }
}

/** Replaces the program by a shell that only waits. */
function idle(launch: Launch): Launch {
  const { container } = launch
  const words = ['-c', 'sleep 2147483647; exit']
  if (container === undefined) return { ...launch, entry: 'sh', arguments: [...words, launch.entry] }
  const compose = container.compose && { ...container.compose, entrypoint: ['sh'], command: words }
  return { ...launch, arguments: words, container: { ...container, command: ['sh'], compose } }
}

async function untilServing(instance: IsolatedReplica, replica: DesiredReplica, signal: AbortSignal): Promise<void> {
  const limit = AbortSignal.any([signal, instance.ended, AbortSignal.timeout(startMs)])
  try {
    // Images set up empty data with a temporary server, which opens no port but may pass their health check.
    if (exposesPorts(replica.launch)) await until(() => instance.ask({ kind: 'listens' }), limit, 'it does not start')
    await untilReady(instance, replica.care, limit)
  } finally {
    instance.ended.throwIfAborted()
  }
}

function exposesPorts({ container, entry }: Launch): boolean {
  if (container === undefined) return false
  const words = ['image', 'inspect', '--format', '{{json .Config.ExposedPorts}}', container.compose?.imageId ?? entry]
  return askRuntime(container.runtime, words)?.includes('/tcp') ?? false
}

/** Feeds the dump to `load`, and returns the error output of that. */
async function streamDump(instance: IsolatedReplica, request: LoadRequest, ofReplica: Record<string, string>) {
  const { loader, skipsErrors } = request
  const finished = new AbortController()
  const variables = { ...ofReplica, WINDLASS_SKIP_ERRORS: skipsErrors ? '1' : '' }
  // If the instance ends, `load` says why. A broken pipe would hide that.
  const input = new PassThrough()
  input.pipe(instance.input)
  const [output] = await Promise.all([
    instance.load({ command: loader.command, variables }),
    readDump(request, input, AbortSignal.any([request.signal, finished.signal])),
  ]).finally(() => finished.abort())
  return String(output)
}

/** Returns a signal that aborts when a disk is nearly full. The size of a dump does not predict that of its data. */
function watchFreeSpace(places: readonly DataMount[]): Disposable & { readonly signal: AbortSignal } {
  const controller = new AbortController()
  const check = () => {
    for (const { directory } of places) {
      const disk = ifReadable(() => statfsSync(directory))
      if (disk && disk.bavail * disk.bsize < reserveMiB * 2 ** 20)
        controller.abort(new Error(`the disk of ${directory} has less than ${reserveMiB} MiB left`))
    }
  }
  check()
  const timer = setInterval(check, diskCheckMs)
  return { signal: controller.signal, [Symbol.dispose]: () => clearInterval(timer) }
}
