import { existsSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { isAbsolute, join, relative, resolve } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer, ImageBuild } from '@windlass/interfaces/container-settings'
import { digestOf } from '@windlass/target/canonical-json'
import { readFileIfPresent } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import { askRuntime, type ContainerRuntime } from './container-runtime.ts'

interface BuildOptions {
  readonly runtime: ContainerRuntime
  readonly home: Home
  readonly build: ImageBuild
  readonly name: string
  /** Maps the settings of the release's builds so far to their images, so that equal builds run once. */
  readonly finished: Map<string, string>
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Compose builds with BuildKit, which Docker uses by itself only from version 23 on. */
  readonly needsBuildKit?: boolean
}

/** The file with the instructions; undefined if the engine finds it itself. */
function instructionsOf({ context, file }: ImageBuild, runtime: ContainerRuntime): string | undefined {
  if (!isAbsolute(context)) return file
  const names = runtime === 'docker' ? ['Dockerfile', 'Containerfile'] : ['Containerfile', 'Dockerfile']
  return file === undefined ? names.map((name) => join(context, name)).find(existsSync) : resolve(context, file)
}

/**
 * The options that name the instructions. The state directory holds secrets and changes all the time, so a copy of them in
 * `scratch` gets a list of ignored files that has it too.
 */
function fileOptions({ runtime, home, build }: BuildOptions, scratch: string): string[] {
  const { context, text } = build
  const file = instructionsOf(build, runtime)
  const hasHome = home.root.startsWith(`${context}/`)
  const instructions = text ?? (hasHome && file ? readFileIfPresent(file) : undefined)
  if (instructions === undefined) return file === undefined ? [] : ['--file', file]
  const [copy, list] = [join(scratch, 'Dockerfile'), join(scratch, 'Dockerfile.dockerignore')]
  const lists = [
    `${file}.dockerignore`,
    ...(runtime === 'podman' ? [join(context, '.containerignore')] : []),
    join(context, '.dockerignore'),
  ]
  const ignored = lists.map(readFileIfPresent).find((one) => one !== undefined) ?? ''
  writeFileSync(copy, instructions)
  writeFileSync(list, `${ignored}\n${hasHome ? relative(context, home.root) : ''}\n`)
  return ['--file', copy, ...(runtime === 'podman' ? ['--ignorefile', list] : [])]
}

/** The tags of a home end with this, so that it never removes one that another home needs. */
export function ownTagSuffix(home: Home): string {
  return `-${digestOf(home.root).slice(0, 8)}`
}

/** Returns the tag by which a home keeps an image. `version` starts with the short ID of the image. */
export function ownTag(home: Home, repository: string, version: string): string {
  return `${repository}:${version}${ownTagSuffix(home)}`.toLowerCase()
}

/**
 * Returns the repository of the tags that keep the images of a compose service. `prune --all` leaves an image in use only the tag that
 * sorts last, which must be the one that compose looks for.
 */
export function serviceRepository({ project, service }: ComposeContainer): string {
  return `0.windlass/${project}-${service}`.toLowerCase()
}

/** Gives the image of a compose service a name that keeps `image prune` from deleting it once its tag has moved. False if it is gone. */
export function keepServiceImage(home: Home, runtime: ContainerRuntime, container: ComposeContainer): boolean {
  const { imageId } = container
  if (imageId === undefined) return true
  const name = ownTag(home, serviceRepository(container), imageId.slice(0, 12))
  if (imageIdOf(runtime, name) !== undefined) return true
  return askRuntime(runtime, ['tag', imageId, name]) !== undefined || imageIdOf(runtime, imageId) !== undefined
}

/** Returns the ID of an image without `sha256:`, or `undefined` if the engine lacks it. */
export function imageIdOf(runtime: ContainerRuntime, image: string): string | undefined {
  return askRuntime(runtime, ['image', 'inspect', '--format={{.Id}}', image])?.replace(/^sha256:/, '')
}

/** Builds an image and returns its ID. The name keeps `prune` from deleting what a rollback needs. */
export function buildImage(options: BuildOptions): string {
  const { runtime, home, build, name, finished } = options
  const key = digestOf(build)
  const id = finished.get(key) ?? runBuild(options)
  finished.set(key, id)
  askRuntime(runtime, ['tag', id, ownTag(home, name, id.slice(0, 12))])
  return id
}

function runBuild(options: BuildOptions): string {
  const { runtime, build, name, environment, needsBuildKit } = options
  const directory = isAbsolute(build.context) ? build.context : name
  const version =
    needsBuildKit && runtime === 'docker' ? askRuntime(runtime, ['version', '--format', '{{.Client.Version}}']) : ''
  const buildKit = Number.parseInt(version ?? '', 10) < 23 ? '1' : undefined
  const scratch = mkdtempSync(join(tmpdir(), 'windlass-build-'))
  const words = ['build', '--quiet', ...fileOptions(options, scratch), ...build.options, build.context]
  const { state, stdout, stderr } = runCommandSync([runtime, ...words], {
    // Attestations contain the time, so that every build would be a new image.
    env: { DOCKER_BUILDKIT: buildKit, ...environment, BUILDX_NO_DEFAULT_ATTESTATIONS: '1' },
  })
  deleteOwn(scratch)
  if (state !== 'succeeded')
    throw new CodedError(
      'LOCAL_BUILD_FAILED',
      `The image of ${directory} cannot be built: ${stderr.trim().slice(-2_000)}`,
      {
        hint: `Correct the Containerfile or Dockerfile; \`${runtime} build ${directory}\` shows every step.`,
      },
    )
  return (stdout.trim().split('\n').at(-1) ?? '').replace(/^sha256:/, '')
}

/** Downloads an image that is missing, before anything is changed: that can take longer than any gate waits. */
export function pullImage(
  runtime: ContainerRuntime,
  image: string,
  { pull, options }: Pick<ComposeContainer, 'pull' | 'options'> = { pull: 'missing', options: [] },
): void {
  if (pull !== 'always' && askRuntime(runtime, ['image', 'inspect', image]) !== undefined) return
  if (pull === 'never')
    throw new CodedError(
      'LOCAL_IMAGE_MISSING',
      `${runtime} does not have the image ${image}, and its \`pull_policy\` is never.`,
      {
        hint: 'Build or load it first.',
      },
    )
  if (runCommandSync([runtime, 'pull', ...options, image], { showsProgress: true }).state === 'succeeded') return
  throw new CodedError('LOCAL_IMAGE_MISSING', `${runtime} cannot download the image ${image}; it says why above.`, {
    hint: 'Correct its name, or log in to its registry.',
  })
}
