import { dirname, resolve } from 'node:path'
import { buildSchema } from '../components/settings/container.ts'
import { originalNameOf } from '../former-name.ts'
import { isRecord, valueAt } from '../path.ts'
import { builtinPrograms, isBuiltinProgram } from '../program.ts'
import { imagesOf, withImagesAt } from '../references.ts'
import { imageOfBackups, isBuilt, registryOf, registrySchema, unbuiltImage } from '../registry.ts'
import type { Stack } from '../stack.ts'
import type { EnvironmentChoice } from './place.ts'

/** The registry of a place in a raw description: that of its cluster, of its environment, or of `ci`. */
export function writtenRegistry(description: unknown, { environment, cluster = '' }: EnvironmentChoice): unknown {
  const holders = [['environments', environment, 'clusters', cluster], ['environments', environment], ['ci']]
  return holders.map((path) => valueAt(description, [...path, 'registry'])).find((one) => one !== undefined)
}

/** A stack for a cluster, with the repositories and the sources of the images that a deploy builds. */
export function withBuilds(
  stack: Stack,
  options: {
    readonly description: unknown
    readonly path: string
    readonly place: EnvironmentChoice
    /** The raw components of the place. */
    readonly written: Readonly<Record<string, unknown>>
  },
): Stack {
  const { description, path, place, written } = options
  const address = registrySchema.safeParse(writtenRegistry(description, place)).data
  if (stack.target === 'local' || address === undefined) return stack
  const registry = registryOf(address)
  const directory = dirname(path)
  const sourceOf = (component: string, image: string) => {
    if (isBuiltinProgram(image)) return { name: builtinPrograms[image].repository }
    if (image === imageOfBackups) return { name: 'windlass-kubectl' }
    return {
      name: `${stack.name}-${originalNameOf(stack, component)}`,
      build: absoluteBuild(valueAt(written, [component, 'build']), directory),
    }
  }
  const images = Object.entries(stack.components).flatMap(([component, settings]) =>
    imagesOf(settings)
      .filter(({ image }) => isBuilt(image))
      .map((named) => ({ component, path: named.path.map(String), ...sourceOf(component, named.image) })),
  )
  if (images.length === 0) return stack
  const { components } = withImagesAt(
    stack,
    images.map((one) => ({ ...one, image: unbuiltImage(registry, one.name) })),
  )
  const secretFiles = [...new Set(secretFilesIn(description))].map((file) => resolve(directory, file))
  return { ...stack, components, builds: { registry, images, stackFile: resolve(path), secretFiles } }
}

function absoluteBuild(written: unknown, directory: string) {
  const build = buildSchema.parse(written)
  return typeof build === 'string'
    ? { context: resolve(directory, build) }
    : { ...build, context: resolve(directory, build.context) }
}

/** An override may give a secret another `path` without repeating `from`. */
function secretFilesIn(value: unknown, isSecret = false): readonly string[] {
  if (typeof value !== 'object' || value === null) return []
  const { from = isSecret ? 'file' : undefined, path } = isRecord(value) ? value : {}
  if (from === 'file' && typeof path === 'string') return [path]
  return Object.entries(value).flatMap(([key, inner]) => secretFilesIn(inner, isSecret || /secret|password/i.test(key)))
}
