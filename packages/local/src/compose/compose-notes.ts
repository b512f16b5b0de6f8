import { relative } from 'node:path'
import { ifReadable } from '../code/file-facts.ts'
import type { Home } from '../files/home.ts'
import { originalHomeOf } from '../state/container-records.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { hasEnded } from './engine-containers.ts'
import { overlaysOf } from './mounted-files.ts'
import { foreignContainers, isCopyOf } from './predecessors.ts'

/** What a user would not expect about the containers of compose projects. Paths are relative to `directory`. */
export function composeNotes(home: Home, directory: string): readonly string[] {
  const replicas = readDesiredSets(home).flatMap((set) =>
    set.replicas.flatMap(({ name, launch: { container, dataDirectory } }) =>
      container?.compose ? [{ name, dataDirectory, runtime: container.runtime, compose: container.compose }] : [],
    ),
  )
  const [first] = replicas
  const foreign = (first && ifReadable(() => foreignContainers(home, first.runtime))) ?? []
  return replicas.flatMap(({ name, dataDirectory, compose }) => {
    const original = originalHomeOf(dataDirectory)
    if (original !== undefined) return [`${name} belongs to ${original}, of which this state directory is a copy.`]
    const copies = foreign.filter((found) => !hasEnded(found) && isCopyOf(found, compose, Number.POSITIVE_INFINITY))
    const files = overlaysOf(dataDirectory, compose.content).map(({ original }) => relative(directory, original))
    return [
      ...copies.map(({ Name }) => `Compose runs a second instance of ${name}, the container ${Name}: stop it.`),
      ...(files.length > 0 ? [`${name} sees ${files.join(', ')} as in its release; your files are unchanged.`] : []),
    ]
  })
}
