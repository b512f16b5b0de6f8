import type { ClusterQuestions } from '@windlass/cluster/open-cluster'
import { type CodedError, isCodedError } from '@windlass/errors/coded-error'
import { buildAndPush, findBuilder } from '@windlass/local/image-builder'
import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import { withImagesAt } from '@windlass/stack/references'
import type { Builds, Registry } from '@windlass/stack/registry'
import type { Stack } from '@windlass/stack/stack'
import type { RecordStore } from '@windlass/target/record-store'
import type { CommandContext } from '../command.ts'
import { imageReporter, type ReportedImage } from '../reporters/image-reporter.ts'
import { imageFinder } from './ask-registry.ts'
import { sourceReader } from './image-recipe.ts'
import { architectureLabel, openImages, type PlannedImage, planImage } from './plan-images.ts'

/** A stack whose components all name their image, and what became of those that a deploy builds. */
export interface StackImages {
  readonly stack: Stack
  readonly images: readonly ReportedImage[]
  /** With `findObstacles`, this lists what would stop a deploy from building and pushing the missing images. */
  readonly obstacles?: readonly CodedError[]
}

export interface ImageOptions {
  /** Whether to build and push what is missing. Otherwise such an image has a tag, but no digest. */
  readonly build?: boolean
  readonly findObstacles?: boolean
  readonly update?: boolean | undefined
  /** Whether the watcher gets the image of this version in any case, as it must before this version records a release. */
  readonly updatesWatcher?: boolean
  /** The only components to look at. */
  readonly only?: readonly string[] | undefined
}

interface BuiltStack {
  readonly stack: Stack
  readonly builds: Builds
  readonly place: Pick<ClusterQuestions, 'architectures'>
  readonly records: RecordStore
}

/**
 * Gives the components of a stack the images that a deploy builds, by digest. Throws `WINDLASS_REGISTRY_UNUSABLE` before any
 * build, and the errors of `planImage` and `buildAndPush`.
 */
export async function provideImages(
  { stack, builds, place, records }: BuiltStack,
  context: CommandContext,
  { build = false, findObstacles = false, update = false, updatesWatcher = false, only }: ImageOptions,
): Promise<StackImages> {
  const { registry } = builds
  const signal = context.interruption.drain
  const [{ releases }, architectures] = await Promise.all([
    readUsableReleases({ records, signal }).catch((error: unknown) => {
      // `preflight` reports the missing permission itself.
      if (findObstacles && isCodedError(error, 'CLUSTER_FORBIDDEN')) return { releases: [] }
      throw error
    }),
    place.architectures(signal),
  ])
  const former = latestRelease(releases)?.description
  const [read, find] = [sourceReader(builds, context), imageFinder(registry, context)]
  const isUpdated = (name: string) => update || (updatesWatcher && stack.components[name]?.kind === 'watcher')
  const planned = await Promise.all(
    openImages(stack, builds)
      .filter(({ component }) => only?.includes(component) ?? true)
      .map((one) => planImage(one, { builds, former, update: isUpdated(one.component), architectures, read, find })),
  )
  const concerns = planned.flatMap(({ concern }) => concern ?? [])
  if (build && concerns[0]) throw concerns[0]
  const warnings = [
    ...planned.flatMap((one) => one.warnings),
    ...concerns.map(({ message, hint }) => `${message} ${hint}`),
  ]
  for (const warning of new Set(warnings)) imageReporter(context).warn(warning)
  const built = build ? await buildMissing(planned, registry, context) : new Map<string, string>()
  const images = planned.map(({ component, path, name, digest = built.get(name), state }) => {
    const image = `${registry.pull}/${name}${digest === undefined ? '' : `@${digest}`}`
    return { component, path, image, state: state === 'build' && build ? ('built' as const) : state }
  })
  if (!findObstacles) return completed(stack, images)
  const isBuilding = planned.some(({ state }) => state === 'build')
  const obstacles = [...concerns.slice(0, 1), ...(isBuilding ? missingBuilder(context) : [])]
  return { ...completed(stack, images), obstacles }
}

function missingBuilder({ environment }: CommandContext): readonly CodedError[] {
  try {
    findBuilder(environment, { mayRefuse: false })
    return []
  } catch (error) {
    if (isCodedError(error)) return [error]
    throw error
  }
}

/** Returns the digests by name. Components that run the same program of Windlass share an image, and equal builds run once. */
async function buildMissing(planned: readonly PlannedImage[], registry: Registry, context: CommandContext) {
  const { environment, interruption } = context
  const missing = new Map(planned.filter(({ state }) => state === 'build').map((one) => [one.name, one]))
  const digests = new Map<string, string>()
  if (missing.size === 0) return digests
  const { push, hasTls } = registry
  const recipes = [...missing.values()].map((one) => ({ ...one, recipe: one.source.recipe() }))
  const builder = findBuilder(environment, { mayRefuse: !hasTls && !/^(localhost|127\.)/.test(push) })
  const reporter = imageReporter(context)
  for (const { component, name, architecture, recipe, source } of recipes) {
    const twin = recipes.find(
      (one) => digests.has(one.name) && one.source.version === source.version && one.architecture === architecture,
    )
    const sameAs = twin && `${push}/${twin.name}`
    const image = `${push}/${name}`
    const progress = reporter.start({
      component,
      image,
      builder,
      sameAs,
      number: digests.size + 1,
      count: missing.size,
    })
    const options = { builder, recipe, architecture, image, hasTls, environment, signal: interruption.drain }
    const digest = await buildAndPush({ ...options, sameAs, onLine: progress.line })
    progress.end(digest)
    digests.set(name, digest)
  }
  return digests
}

/** Returns the tags that a deploy gives the present sources, for amd64 by default. It asks neither cluster nor registry. */
export async function tagImages(stack: Stack, builds: Builds, context: CommandContext): Promise<StackImages> {
  const read = sourceReader(builds, context)
  const images = await Promise.all(
    openImages(stack, builds).map(async (image) => {
      const { component, path, name } = image
      const tag = `${(await read(image)).version}-${image.pod.nodeSelector[architectureLabel] ?? 'amd64'}`
      return { component, path, image: `${builds.registry.pull}/${name}:${tag}`, state: 'build' as const }
    }),
  )
  return completed(stack, images)
}

function completed(stack: Stack, images: readonly (ReportedImage & Pick<PlannedImage, 'path'>)[]): StackImages {
  return { stack: withImagesAt(stack, images), images: images.map(({ path: _, ...reported }) => reported) }
}
