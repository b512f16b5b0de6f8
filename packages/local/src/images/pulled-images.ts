import { z } from 'zod'
import { type Home, homeAt } from '../files/home.ts'
import { firstVersionSchema } from '../files/json-document.ts'
import { defineFile } from '../files/record-file.ts'
import { imageIdOf, ownTag, pullImage } from '../processes/container-images.ts'
import {
  askRuntime,
  type ContainerRuntime,
  commandRuntime,
  findContainerRuntime,
} from '../processes/container-runtime.ts'

/*
 * A release holds the image of a compose service by ID, but that of a component by name. So for a component, the local tag stays
 * on the image that earlier releases mean, and the pulled image gets a tag of its own.
 */

const recordSchema = z.object({
  version: firstVersionSchema,
  /** `reference` replaces `image` for as long as that has the ID `baseId`. */
  components: z.record(z.string(), z.object({ image: z.string(), baseId: z.string(), reference: z.string() })),
})

const recordFile = defineFile({
  name: 'records/pulled-images.json',
  schema: recordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'A deploy could return to older images.',
  remedy: 'Delete it, and deploy with --pull.',
})

export interface TagToPull {
  readonly image: string
  readonly options: string[]
  /** The components with this image, without compose services. */
  readonly components: readonly string[]
  readonly isUsedByCompose: boolean
}

const pathOf = (home: Home) => recordFile.pathIn(home)
const readPulled = (home: Home) => recordFile.read(pathOf(home))?.components ?? {}

/** Whether an image was built or loaded on this machine, so that no registry is known to have it. */
export function isLocalImage(image: string): boolean {
  const runtime = findContainerRuntime(`${image} is an image`)
  const digests = askRuntime(runtime, ['image', 'inspect', '--format={{len .RepoDigests}}', image])
  return digests === '0' || image.startsWith('localhost/')
}

/** Downloads the image that a tag now names, for the next release in the home at `root`. Throws `LOCAL_IMAGE_MISSING`. */
export async function pullTag(root: string, { image, options, components, isUsedByCompose }: TagToPull): Promise<void> {
  const home = homeAt(root)
  const runtime = findContainerRuntime(`${image} is an image`)
  const oldId = imageIdOf(runtime, image)
  pullImage(runtime, image, { pull: 'always', options })
  const newId = imageIdOf(runtime, image)
  if (oldId === undefined || newId === undefined || components.length === 0) return
  const pulled = readPulled(home)
  for (const component of components) {
    if (oldId === newId) {
      if (!isUsedByCompose) delete pulled[component]
      continue
    }
    const reference = ownTag(home, `windlass/${component}`, `${newId.slice(0, 12)}-for-${oldId.slice(0, 12)}`)
    await commandRuntime(runtime, ['tag', newId, reference])
    pulled[component] = { image, baseId: isUsedByCompose ? newId : oldId, reference }
  }
  if (!isUsedByCompose) await commandRuntime(runtime, ['tag', oldId, image])
  recordFile.write(pathOf(home), { version: 1, components: pulled })
}

/** Returns the image that was pulled for a component, unless its tag has been moved by hand since. */
export function pulledImageOf(
  home: Home,
  runtime: ContainerRuntime,
  { component, image }: { readonly component: string; readonly image: string },
): string | undefined {
  const pulled = readPulled(home)[component]
  if (pulled?.image !== image || imageIdOf(runtime, image) !== pulled.baseId) return undefined
  return imageIdOf(runtime, pulled.reference) && pulled.reference
}
