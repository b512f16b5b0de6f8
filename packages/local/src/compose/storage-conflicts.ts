import { posix } from 'node:path'
import type { ComposeContainer, Mount } from '@windlass/interfaces/container-settings'
import { findKeys } from '../code/find-keys.ts'
import { realDirectory } from '../files/file-facts.ts'
import { anonymousName } from './compose-volumes.ts'
import type { EngineContainer } from './engine-containers.ts'

type EngineMount = NonNullable<EngineContainer['Mounts']>[number]

/** The volumes and paths that a container writes to, each with what `wanted` mounts at the same place. */
function writtenPlaces(found: EngineContainer, wanted: ComposeContainer): (readonly [EngineMount, Mount])[] {
  const written = (found.Mounts ?? []).filter(({ Type, RW }) => RW !== false && (Type === 'volume' || Type === 'bind'))
  return written.flatMap((has) => {
    const gets = wanted.mounts.find(({ target }) => posix.resolve('/', target) === has.Destination)
    return gets ? [[has, gets] as const] : []
  })
}

function isSame({ Type, Name, Source = '' }: EngineMount, mount: Mount): boolean {
  if (mount.kind === 'volume') return Type === 'volume' && Name === mount.name
  // An engine in a virtual machine puts a directory of its own before the paths of this one.
  return mount.kind === 'path' && realDirectory(Source).endsWith(realDirectory(mount.source))
}

function nameOf({ Type, Name, Source }: EngineMount): string {
  return Type === 'volume' ? `the volume ${Name}` : `${Source}`
}

/** Data of a container that its successor would not find, since it mounts something else in its place; in words. */
export function abandonedData(found: EngineContainer, successor: ComposeContainer): string | undefined {
  const isInherited = (has: EngineMount, gets: Mount) =>
    gets.kind === 'volume' && gets.name === undefined && anonymousName.test(has.Name ?? '')
  const [has] =
    writtenPlaces(found, successor).find(
      ([has, gets]) =>
        gets.kind !== 'text' && !isInherited(has, gets) && !successor.mounts.some((one) => isSame(has, one)),
    ) ?? []
  return has && `${nameOf(has)} at ${has.Destination}`
}

/** Data that both containers would write to at the same path, as a service does under its old and its new name; in words. */
export function sharedData(found: EngineContainer, wanted: ComposeContainer): string | undefined {
  const [has] =
    writtenPlaces(found, wanted).find(
      ([has, gets]) => gets.kind !== 'text' && !gets.options.includes('ro') && isSame(has, gets),
    ) ?? []
  return has && nameOf(has)
}

/** A mount that both containers get, read-only or not, and that holds keys by its name or its content; in words. */
export function sharedKeyMount(found: EngineContainer, wanted: ComposeContainer): string | undefined {
  const shared = (found.Mounts ?? []).filter((has) => wanted.mounts.some((gets) => isSame(has, gets)))
  const holdsKeys = ({ Name, Source = '' }: EngineMount) =>
    /key/i.test(Name ?? posix.basename(Source)) ||
    findKeys(Source).some(({ kind, name }) => kind === 'key-file' && !/jwt/i.test(posix.basename(name)))
  const has = shared.find(holdsKeys)
  return has && nameOf(has)
}
