import type { MissingImage } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { imageIdOf, pullImage } from '../processes/container-images.ts'
import { askRuntime, findContainerRuntime } from '../processes/container-runtime.ts'
import { processSetOf } from '../state/render-desired.ts'

/**
 * Lists the images of a stored resource, or of the replicas with these names, that the engine no longer has. An engine that does
 * not answer proves nothing.
 */
export function missingImages(resource: Resource, names?: readonly string[]): readonly MissingImage[] {
  const { component } = resource
  const { container, program, replicas } = processSetOf(resource)
  if (container === undefined) return []
  const runtime = findContainerRuntime(`${component} is a container`)
  const chosen = replicas.filter(({ name }) => names?.includes(name) ?? true)
  const images = new Map(chosen.map(({ compose }) => [compose?.imageId ?? compose?.image ?? program, compose]))
  const missing = [...images].filter(([reference]) => imageIdOf(runtime, reference) === undefined)
  if (missing.length === 0 || askRuntime(runtime, ['images', '--quiet']) === undefined) return []
  return missing.map(([, compose]) => {
    const image = compose?.image ?? program
    const isOfThisMachine = (compose?.build ?? container.build) !== undefined || /^(windlass|localhost)\//.test(image)
    // A tag that exists here has moved to another image.
    const canPull = !isOfThisMachine && compose?.pull !== 'never' && imageIdOf(runtime, image) === undefined
    const options = compose?.options.filter((one) => one.startsWith('--platform=')) ?? []
    return { component, pull: canPull ? () => pullImage(runtime, image, { pull: 'missing', options }) : undefined }
  })
}
