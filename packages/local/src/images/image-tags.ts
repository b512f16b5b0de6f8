import { join } from 'node:path'
import { isRecord, jsonFieldsIn } from '@windlass/interfaces/json-text'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import { listDocuments, readFileIfPresent } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import { fileOfName, type Home } from '../files/home.ts'
import { ownTagSuffix } from '../processes/container-images.ts'
import { askRuntime, findContainerRuntime } from '../processes/container-runtime.ts'
import { readDesiredSets } from '../state/desired-set.ts'

const textOf = (home: Home, record: string) => readFileIfPresent(join(home.records, fileOfName(record))) ?? ''

/** Removes the image tags of a home that nothing needs once the record `release` is deleted. Call it before the deletion. */
export function pruneImageTags(home: Home, release: string): void {
  removeTags(home, containerSetsOf(home, release), () => {
    const kept = listDocuments(home.records, 'release-').filter((name) => name !== release)
    // The plan of a release also names the images that it has replaced.
    const rendered = kept.map((name) => textOf(home, name)).map((text) => jsonFieldsIn(text)['rendered'] ?? text)
    const pending = ['prepared-upgrade', 'pulled-images'].map((name) => textOf(home, name))
    return JSON.stringify([rendered, pending, readDesiredSets(home)])
  })
}

/** Removes the image tags of a home in which nothing runs any more. */
export function removeImageTags(home: Home): void {
  const sets = listDocuments(home.records, 'release-').flatMap((name) => containerSetsOf(home, name))
  removeTags(home, sets, () => '')
}

function containerSetsOf(home: Home, release: string): readonly ProcessSet[] {
  const { rendered } = jsonFieldsIn(textOf(home, release))
  const resources = isRecord(rendered) ? rendered['resources'] : undefined
  return (Array.isArray(resources) ? resources : [])
    .flatMap((resource) => processSetSchema.safeParse(resource?.body).data ?? [])
    .filter(({ container }) => container !== undefined)
}

/** `references` returns a text with the IDs that are needed. The engine keeps an image that has a container or another tag. */
function removeTags(home: Home, dropped: readonly ProcessSet[], references: () => string): void {
  const runtime = dropped.length > 0 ? ifReadable(() => findContainerRuntime('A release has images')) : undefined
  if (runtime === undefined) return
  const needed = references()
  const listed = askRuntime(runtime, ['images', '--format={{.Repository}}:{{.Tag}}'])?.split('\n') ?? []
  const unneeded = listed.filter((name) => {
    const id = /^(?:localhost\/)?(?:0\.)?windlass\/[^:]+:([0-9a-f]{12})/.exec(name)?.[1]
    return id !== undefined && name.endsWith(ownTagSuffix(home)) && !needed.includes(id)
  })
  if (unneeded.length > 0) askRuntime(runtime, ['rmi', ...unneeded])
}
