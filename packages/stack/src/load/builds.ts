import { dirname, resolve } from 'node:path'
import { buildSchema } from '../components/container.ts'
import { isRecord, valueAt } from '../path.ts'
import { builtinPrograms, isBuiltinProgram } from '../program.ts'
import { type Builds, isBuilt, registryOf, registrySchema } from '../registry.ts'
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
  const components = { ...stack.components }
  const images: Builds['images'] = {}
  for (const [name, component] of Object.entries(components)) {
    if (!('image' in component) || !isBuilt(component.image)) continue
    const image = isBuiltinProgram(component.image)
      ? { name: builtinPrograms[component.image].repository }
      : { name: `${stack.name}-${name}`, build: absoluteBuild(valueAt(written, [name, 'build']), directory) }
    images[name] = image
    components[name] = { ...component, image: `${registry.pull}/${image.name}` }
  }
  if (Object.keys(images).length === 0) return stack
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
