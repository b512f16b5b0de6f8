import { statSync } from 'node:fs'
import type { Mount } from '@windlass/interfaces/container-settings'
import { pathClaims } from '@windlass/target/claim'
import { processSetSchema } from '@windlass/target/process-set'
import type { Rendered } from '@windlass/target/resource'

/**
 * The volumes and directories that containers on one machine write to and that no backup holds, by the name of their component
 * or compose service. `volumesOfImage` gives the paths at which the image of a replica has asked for a volume.
 */
export function unsavedMounts(
  { resources }: Rendered,
  volumesOfImage: (replica: string) => readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const places = resources.flatMap(({ component, body }) => {
    const { replicas = [], container, backup } = processSetSchema.safeParse(body).data ?? {}
    return replicas.flatMap(({ name, compose }) => {
      const anonymous = volumesOfImage(name).map((target): Mount => ({ kind: 'volume', target, options: [] }))
      return [...(compose?.mounts ?? container?.mounts ?? []), ...anonymous].flatMap((mount) => {
        const isSaved = compose !== undefined && backup !== undefined && (backup.paths?.includes(mount.target) ?? true)
        const place = placeOf(mount, name)
        return place === undefined ? [] : { component, place, isSaved }
      })
    })
  })
  const saved = new Set(places.filter(({ isSaved }) => isSaved).map(({ place }) => place))
  const unsaved = Map.groupBy(
    places.filter(({ place }) => !saved.has(place)),
    ({ component }) => component,
  )
  return new Map([...unsaved].map(([component, own]) => [component, [...new Set(own.map(({ place }) => place))]]))
}

function placeOf(mount: Mount, replica: string): string | undefined {
  if (mount.kind === 'text' || mount.options.includes('ro')) return undefined
  if (mount.kind === 'volume') return `the volume ${mount.name ?? `of ${replica} at ${mount.target}`}`
  // A single file is nearly always a setting.
  return statSync(mount.source, { throwIfNoEntry: false })?.isFile() ? undefined : pathClaims(mount.source)[0]?.name
}
