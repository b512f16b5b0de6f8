import { globSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { CallOptions, CallReply } from '@windlass/interfaces/caller'
import type { Target } from '@windlass/target/target'
import type { DrillRequest } from '@windlass/target/volumes'
import { readDesiredSet, readDesiredSets } from '../../state/desired-set.ts'
import { type BackupContext, backedUpSet } from '../backup-context.ts'
import { dataPlaceOf } from '../data-place.ts'
import { partsOf } from '../staged-data.ts'
import { drillFailure } from './agent-client.ts'
import { until, untilReady } from './isolated-readiness.ts'
import { drillContainerOf, removeIsolatedContainer, startIsolated } from './isolated-replica.ts'

/** The keys that Windlass's node and CometBFT keep among their data. Both make new ones. */
const keyFiles = ['peer-identity.key', '{.,*,*/*}/priv_validator_key.json']
/** A database may accept connections some time before it answers. */
const checkMs = 30_000

/** Starts the first replica with restored data where it reaches nothing, and returns what proves the data. */
export async function startDrill(context: BackupContext, live: Target, request: DrillRequest<Target>): Promise<string> {
  const { volume, check, judge, allowedMs, report } = request
  const [replica] = readDesiredSet(context.home, backedUpSet(context, request).resource.id)?.replicas ?? []
  const parts = partsOf(context.home, volume)
  const directory = parts[0]?.path
  if (replica === undefined || directory === undefined) throw drillFailure(`${request.component} does not run`)
  const restored = parts.flatMap(({ mount, path }) => (mount && path ? { ...mount, directory: path } : []))
  for (const { directory: files } of restored.length > 0 ? restored : [dataPlaceOf(directory)])
    for (const key of globSync(keyFiles, { cwd: files })) deleteOwn(join(files, key))
  await using isolated = await startIsolated(context, replica.launch, {
    purpose: 'drill',
    directory,
    places: restored,
    signal: request.signal,
  })
  const signal = AbortSignal.any([request.signal, isolated.ended, AbortSignal.timeout(allowedMs)])
  const timer = setInterval(() => report('waiting for the restored replica'), 15_000)
  try {
    const call = ({ port, request: asked }: CallOptions) =>
      isolated.ask({ kind: 'call', ...asked, port: isolated.ports[port] ?? 0 }) as Promise<CallReply>
    const proof = judge ? await judge({ ...live, call }, signal) : await untilReady(isolated, replica.care, signal)
    if (check === undefined) return proof
    await until(() => isolated.run(check), AbortSignal.any([signal, AbortSignal.timeout(checkMs)]), 'its check fails')
    return `${proof}, and its check passes`
  } catch (error) {
    isolated.ended.throwIfAborted()
    throw error
  } finally {
    clearInterval(timer)
  }
}

/** The agent of a drill ends with its command; a container does not. */
export function endDrill(context: BackupContext): void {
  const runtime = readDesiredSets(context.home).flatMap(
    ({ replicas }) => replicas[0]?.launch.container?.runtime ?? [],
  )[0]
  if (runtime) removeIsolatedContainer(runtime, drillContainerOf(context))
}
