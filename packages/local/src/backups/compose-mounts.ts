import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { pathClaims } from '@windlass/target/claim'
import { z } from 'zod'
import { anonymousVolumes, mountedAnonymous, readVolumeRecord } from '../compose/compose-volumes.ts'
import { isDirectory, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { ensureInEngine } from '../processes/container-network.ts'
import { askRuntime, type ContainerRuntime, findContainerRuntime } from '../processes/container-runtime.ts'
import { containerOf } from '../state/container-records.ts'
import { type DataPlace, engineCommand } from './data-place.ts'

/** A container of a compose project, by the name of its replica. */
export interface ComposeReplica {
  readonly name: string
  readonly compose: ComposeContainer
}

/** A volume or a directory of this machine, with its path in the container. */
export interface DataMount extends DataPlace {
  readonly target: string
}

const volumeSchema = z.object({
  Driver: z.string(),
  Mountpoint: z.string(),
  Options: z.record(z.string(), z.string()).nullish(),
})

function runtimeOf(home: Home, { name }: ComposeReplica): ContainerRuntime {
  return containerOf(join(home.data, name))?.runtime ?? findContainerRuntime(`${name} is a container`)
}

/** Lists what a container mounts, by its path there. The project's own folder and the paths of the system hold no data. */
function sourcesOf(home: Home, { name, compose }: ComposeReplica) {
  const directory = join(home.data, name)
  const mounted = mountedAnonymous(directory)
  const sources = new Map<
    string,
    { volume?: string; path?: string; creation?: string[] | undefined; isData: boolean }
  >()
  for (const [target, volume] of Object.entries(readVolumeRecord(directory).anonymous))
    if (mounted.includes(volume)) sources.set(target, { volume, creation: [], isData: true })
  for (const mount of compose.mounts) {
    if (mount.kind === 'text') continue
    const isWritten = !mount.options.includes('ro')
    if (mount.kind === 'volume' && mount.name !== undefined)
      sources.set(mount.target, { volume: mount.name, creation: mount.creation, isData: isWritten })
    if (mount.kind !== 'path' || pathClaims(mount.source).length === 0) continue
    const path = realDirectory(mount.source)
    const isFile = existsSync(path) && !isDirectory(path)
    sources.set(mount.target, { path, isData: isWritten && !isFile && !isInside(realDirectory(home.root), path) })
  }
  return sources
}

/** The volumes and directories that a container writes to, or those at `targets`. Throws `LOCAL_BACKUP_FAILED`. */
export function dataMountsOf(home: Home, replica: ComposeReplica, targets?: readonly string[]): readonly DataMount[] {
  const runtime = runtimeOf(home, replica)
  const all = new Map([...sourcesOf(home, replica)].filter(([, { isData }]) => isData))
  const unknown = targets?.find((target) => !all.has(target))
  if (all.size === 0 || unknown !== undefined)
    throw failed(
      `${replica.name} writes to no volume or directory${unknown ? ` at ${unknown}` : ''}.`,
      all.size === 0 ? 'Give it one in the compose file.' : `It has ${[...all.keys()].join(', ')}.`,
    )
  const prefix = engineCommand(runtime)
  const mounts = (targets ?? [...all.keys()]).map((target) => {
    const { path, volume = '' } = all.get(target) ?? {}
    const directory = path ?? directoryOfVolume(runtime, volume)
    if (directory !== undefined) return { target, directory, prefix }
    throw failed(
      `The volume ${volume} does not exist, or is not on a disk of this machine.`,
      'Restore it with `windlass restore`, or leave it out with `paths`.',
    )
  })
  // A directory inside another one is copied and exchanged with that one.
  const outerFirst = mounts.toSorted((one, other) => one.directory.length - other.directory.length)
  return outerFirst.filter(
    (mount) => mount === outerFirst.find(({ directory }) => isInside(mount.directory, directory)),
  )
}

/** Creates the volumes at `targets` that have vanished, or that a new server never had, so that data can be staged beside them. */
export async function ensureMounts(home: Home, replica: ComposeReplica, targets: readonly string[] | undefined) {
  const runtime = runtimeOf(home, replica)
  const { name, compose: container } = replica
  const directory = join(home.data, name)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  if (mountedAnonymous(directory).length === 0)
    await anonymousVolumes({ runtime, directory, container, image: container.imageId ?? container.image })
  for (const [target, { volume, creation, isData }] of sourcesOf(home, replica))
    if (isData && volume && (targets?.includes(target) ?? true))
      await ensureInEngine(runtime, 'volume', volume, creation)
}

/** Whether a volume that a container mounts is gone. */
export function lacksVolume(home: Home, replica: ComposeReplica): boolean {
  const runtime = runtimeOf(home, replica)
  const volumes = [...sourcesOf(home, replica).values()].flatMap(({ volume }) => volume ?? [])
  return volumes.some((volume) => askRuntime(runtime, ['volume', 'inspect', volume]) === undefined)
}

/** Returns the directory of a volume, or undefined if it does not exist or is not on a disk of this machine. */
export function directoryOfVolume(runtime: ContainerRuntime, name: string): string | undefined {
  // With the format `{{json .}}`, Podman 4.3 prints a list, and other engines print one object.
  const answer = askRuntime(runtime, ['volume', 'inspect', name])
  const [volume] = z.array(volumeSchema).safeParse(jsonIn(answer ?? '')).data ?? []
  if (volume?.Driver !== 'local') return undefined
  const { device, o: options = '' } = volume.Options ?? {}
  if (device === undefined) return volume.Mountpoint
  return /\br?bind\b/.test(options) ? realDirectory(device) : undefined
}

function failed(message: string, hint: string): CodedError {
  return new CodedError('LOCAL_BACKUP_FAILED', message, { hint })
}
