import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { CommandProbe, ComposeContainer } from '@windlass/interfaces/container-settings'
import { jsonIn } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { z } from 'zod'
import { type CodeVersion, contentOf, type Manifest } from '../code/manifest.ts'
import type { Home } from '../files/home.ts'
import { buildImage, imageIdOf, keepServiceImage, pullImage, serviceRepository } from '../processes/container-images.ts'
import { askRuntime, type ContainerRuntime, findContainerRuntime } from '../processes/container-runtime.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { processSetOf } from '../state/render-desired.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { readMounted, refuseLostWrites } from './mounted-files.ts'
import { haveSameMounts, recordedReplacement } from './replacement-record.ts'
import { findTakeover, refuseOtherFiles, type Takeover } from './takeover.ts'

/** The containers of compose projects with their images and mounted files, by the names of their replicas. */
export interface PreparedProjects {
  readonly containers: ReadonlyMap<string, ComposeContainer>
  readonly mounted: readonly { readonly version: CodeVersion; readonly manifest: Manifest }[]
  readonly takeover: Takeover | undefined
  /** The replicas whose files were read, and give them the mounts of the release. That undoes a replacement on other data. */
  readonly sameMounts: readonly string[]
}

interface PrepareOptions {
  readonly home: Home
  readonly resources: readonly Resource[]
  readonly values: HiddenValues
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Whether the files of the projects were read. If not, containers keep the images and the mounted files that they have. */
  readonly isRead: (container: ComposeContainer) => boolean
  /** The paths of the files that were read. */
  readonly files: readonly string[]
  readonly isPlanned: boolean
  /** Whether containers may lose what they have written to stored copies of mounted files, to the volumes of a renamed project, or under compose. */
  readonly dropsWrites: boolean
}

/** Refuses what the engine lacks, builds and downloads images, and reads mounted files. Starts and stops nothing. */
export async function prepareProjects(options: PrepareOptions): Promise<PreparedProjects> {
  const { home, resources, values, isRead, files } = options
  const described = resources.flatMap((resource) =>
    processSetOf(resource).replicas.flatMap(({ name, compose }) => (compose ? [[name, compose] as const] : [])),
  )
  const [first] = described
  if (first === undefined) return { containers: new Map(), mounted: [], takeover: undefined, sameMounts: [] }
  const runtime = findContainerRuntime(`${first[1].service} is a container`)
  const running = new Map(
    readDesiredSets(home).flatMap(({ applied }) => applied.map(({ name, launch }) => [name, launch])),
  )
  const keptOf = (name: string, container: ComposeContainer) =>
    isRead(container) ? undefined : running.get(name)?.container?.compose
  const changing = described.filter(([name, container]) => !keptOf(name, container))
  const read = changing.map(([, container]) => container)
  const sameMounts = changing
    .filter(([name, container]) => haveSameMounts(container, running.get(name)?.container?.compose))
    .map(([name]) => name)
  const takeoverOf = (containers: ReadonlyMap<string, ComposeContainer>) =>
    findTakeover({ home, runtime, containers, values, returning: options.dropsWrites ? sameMounts : [] })
  // A refusal must not wait for a download.
  if (!options.dropsWrites) for (const name of sameMounts) refuseEarlierData(home, name)
  const { replaced } = takeoverOf(new Map(described))
  if (files.length > 0) refuseOtherFiles(replaced, files)
  if (!options.dropsWrites) {
    for (const [name, container] of changing) refuseRenamedProject(home, name, container)
    await refuseLostWrites(
      home,
      changing.map(([name]) => name),
    )
  }
  refuseMissing(runtime, read)
  const inUse = [...running.values()].flatMap(({ container }) => container?.compose ?? [])
  const images = prepareImages(runtime, read, { ...options, inUse })
  const containers = new Map<string, ComposeContainer>()
  const mounted: PreparedProjects['mounted'][number][] = []
  for (const [name, container] of described) {
    const kept = keptOf(name, container)
    const manifest = kept ? undefined : await readMounted(container, read)
    const content = manifest ? contentOf(manifest) : kept?.content
    const image = images.get(container)
    if (manifest && content) mounted.push({ version: mountedVersion(name, content), manifest })
    const health = kept ? kept.health : healthOf(container, image?.health)
    containers.set(name, { ...container, imageId: kept ? kept.imageId : image?.id, health, content })
  }
  const complete = withFollowed(containers)
  return { containers: complete, mounted, takeover: takeoverOf(complete), sameMounts }
}

export function mountedVersion(replica: string, content: string | undefined): CodeVersion {
  return { component: replica, content, digest: content ?? '' }
}

/** A container that shares the network or the volumes of another one is replaced with it. */
function withFollowed(containers: ReadonlyMap<string, ComposeContainer>): ReadonlyMap<string, ComposeContainer> {
  const complete = (container: ComposeContainer): ComposeContainer => {
    const { project, follows } = container
    const followed = [...containers.values()].filter(
      (other) => other.project === project && follows.includes(other.service),
    )
    return followed.length === 0 ? container : { ...container, followed: digestOf(followed.map(complete)).slice(0, 12) }
  }
  return new Map([...containers].map(([name, container]) => [name, complete(container)]))
}

/** Throws `LOCAL_COMPOSE_MISSING` for a file, a volume or a network that must exist, or that differs from the files. */
function refuseMissing(runtime: ContainerRuntime, containers: readonly ComposeContainer[]): void {
  const problems = new Set<string>()
  const networks = new Map(containers.flatMap(({ networks }) => networks.map(({ name, creation }) => [name, creation])))
  for (const mount of containers.flatMap(({ mounts }) => mounts)) {
    if (mount.kind === 'path' && !mount.isCreated && !existsSync(mount.source))
      problems.add(`${mount.source} does not exist`)
    if (mount.kind !== 'volume' || mount.creation !== undefined) continue
    if (askRuntime(runtime, ['volume', 'inspect', mount.name ?? '']) === undefined)
      problems.add(`the external volume ${mount.name} does not exist`)
  }
  for (const [name, creation] of networks) {
    const present = askRuntime(runtime, ['network', 'inspect', name])
    const subnets = creation?.flatMap((option) => /^--subnet=(.*)/.exec(option)?.[1] ?? []) ?? []
    if (present === undefined && creation === undefined) problems.add(`the external network ${name} does not exist`)
    for (const subnet of subnets.filter((one) => present && !present.includes(`"${one}"`)))
      problems.add(`the network ${name} exists without the subnet ${subnet}: stop its containers, and remove it`)
  }
  if (problems.size === 0) return
  throw new CodedError('LOCAL_COMPOSE_MISSING', `The compose project cannot start: ${[...problems].join('; ')}.`, {
    hint: 'Nothing was changed. Create what is missing, or correct the compose file.',
  })
}

const imageSchema = z.object({
  Id: z.string().transform((id) => id.replace(/^sha256:/, '')),
  Config: z.object({ Healthcheck: z.unknown().optional() }).nullish(),
  /** Podman reports the health check here instead of under `Config`. */
  Healthcheck: z.unknown().optional(),
})

interface ImageFacts {
  readonly id: string
  readonly health: unknown
}

/** Images are built first, since other services may use them by their names. */
function prepareImages(
  runtime: ContainerRuntime,
  containers: readonly ComposeContainer[],
  { home, values, environment, isPlanned, inUse }: PrepareOptions & { readonly inUse: readonly ComposeContainer[] },
): ReadonlyMap<ComposeContainer, ImageFacts | undefined> {
  // A prune may have taken the tag that keeps an image for a rollback.
  for (const container of isPlanned ? [] : inUse) keepServiceImage(home, runtime, container)
  const built = new Map<string, string>()
  const finished = new Map<string, string>()
  const keyOf = ({ image, build }: ComposeContainer) => JSON.stringify([image, build])
  const reveal = (text: string) => values.reveal(text)
  for (const container of containers) {
    const { image, build } = container
    if (build === undefined || built.has(keyOf(container))) continue
    const revealed = {
      ...build,
      context: reveal(build.context),
      text: build.text && reveal(build.text),
      options: build.options.map(reveal),
    }
    const name = serviceRepository(container)
    const id = buildImage({ runtime, home, build: revealed, name, finished, environment, needsBuildKit: true })
    built.set(keyOf(container), id).set(image, id)
    if (!isPlanned) askRuntime(runtime, ['tag', id, image])
  }
  const facts = new Map<string, ImageFacts | undefined>()
  // `prune --all` takes all tags but one from an image in use. A download might bring another version.
  const untaggedIdOf = (image: string) => {
    const id = inUse.find((one) => one.image === image)?.imageId
    if (id === undefined || imageIdOf(runtime, image) !== undefined || !imageIdOf(runtime, id)) return undefined
    if (!isPlanned) askRuntime(runtime, ['tag', id, image])
    return id
  }
  const factsOf = (container: ComposeContainer) => {
    const { image, pull, options } = container
    const reference =
      built.get(keyOf(container)) ?? built.get(image) ?? (pull === 'always' ? undefined : untaggedIdOf(image)) ?? image
    if (facts.has(reference)) return facts.get(reference)
    if (reference === image)
      pullImage(runtime, image, { pull, options: options.filter((one) => one.startsWith('--platform=')) })
    const [found] =
      z.array(imageSchema).safeParse(jsonIn(askRuntime(runtime, ['image', 'inspect', reference]) ?? '')).data ?? []
    facts.set(reference, found && { id: found.Id, health: found.Config?.Healthcheck ?? found.Healthcheck })
    return facts.get(reference)
  }
  return new Map(containers.map((container) => [container, factsOf(container)]))
}

const nanosecondsSchema = z.number().transform((nanoseconds) => nanoseconds / 1e6)

const imageHealthSchema = z
  .object({
    Test: z.array(z.string()),
    Interval: nanosecondsSchema,
    Timeout: nanosecondsSchema,
    StartPeriod: nanosecondsSchema,
    Retries: z.number(),
  })
  .partial()

/** The health check of the file, completed by that of the image and by the engine's defaults. */
function healthOf({ health = {} }: ComposeContainer, ofImage: unknown): CommandProbe | false {
  const { Test = [], Interval, Timeout, StartPeriod, Retries } = imageHealthSchema.safeParse(ofImage).data ?? {}
  const [form, ...words] = Test
  const commands: Readonly<Record<string, string[]>> = { CMD: words, 'CMD-SHELL': ['/bin/sh', '-c', ...words] }
  const command = health && (health.command ?? commands[form ?? ''])
  if (!health || !command) return false
  return {
    command,
    intervalMs: health.intervalMs || Interval || 30_000,
    timeoutMs: health.timeoutMs || Timeout || 30_000,
    retries: health.retries || Retries || 3,
    startMs: health.startMs || StartPeriod || 0,
  }
}

/**
 * Throws `LOCAL_TAKEOVER_REFUSED` if a replica has run in a project of another name, after which its volumes are named. The name
 * may come from a variable of the shell, or from the folder.
 */
function refuseRenamedProject(home: Home, replica: string, { project, service }: ComposeContainer): void {
  const { project: former, named } = readVolumeRecord(join(home.data, replica))
  if (former === project || !named.some((name) => name.startsWith(`${former}_`))) return
  const message = `${service} has its volumes in the project ${former}, but the project is now called ${project}: it would start without its data.`
  throw new CodedError('LOCAL_TAKEOVER_REFUSED', message, {
    hint: `Nothing was changed. Set COMPOSE_PROJECT_NAME=${former} in .env. For new volumes, run \`windlass deploy --force-conflicts\`.`,
  })
}

/** Refuses to return a replica to the data of its release after compose has run it on other data. */
function refuseEarlierData(home: Home, replica: string): void {
  const otherData = recordedReplacement(join(home.data, replica))?.otherData
  if (otherData === undefined) return
  const message = `Compose has last run ${replica} with ${otherData}, so it would lose what it has written there.`
  throw new CodedError('LOCAL_TAKEOVER_REFUSED', message, {
    hint: 'Nothing was changed. Give it that mount in the compose files. To return to the earlier data, run `windlass up --detach --force-conflicts`.',
  })
}
