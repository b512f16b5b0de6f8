import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { askRuntime, type ContainerRuntime } from './container-runtime.ts'

/** Builds the image of a directory and returns its ID. The name keeps `prune` from deleting what a rollback needs. */
export function buildImage(options: {
  readonly runtime: ContainerRuntime
  readonly directory: string
  readonly name: string
  readonly environment: Readonly<Record<string, string | undefined>>
}): string {
  const { runtime, directory, name, environment } = options
  const containerfile = join(directory, 'Containerfile')
  // Docker knows only its own name for the file, and takes that where both exist.
  const isNamed = runtime === 'docker' && existsSync(containerfile) && !existsSync(join(directory, 'Dockerfile'))
  const place = [...(isNamed ? ['--file', containerfile] : []), directory]
  const { status, stdout, stderr } = spawnSync(runtime, ['build', '--quiet', ...place], {
    encoding: 'utf8',
    // Attestations contain the time, so that every build would be a new image.
    env: { ...environment, BUILDX_NO_DEFAULT_ATTESTATIONS: '1' },
  })
  if (status !== 0)
    throw new CodedError(
      'LOCAL_BUILD_FAILED',
      `The image of ${directory} cannot be built: ${(stderr ?? '').trim().slice(-2_000)}`,
      {
        hint: `Correct the Containerfile or Dockerfile; \`${runtime} build ${place.join(' ')}\` shows every step.`,
      },
    )
  const id = (stdout.trim().split('\n').at(-1) ?? '').replace(/^sha256:/, '')
  askRuntime(runtime, ['tag', id, `${name}:${id.slice(0, 12)}`])
  return id
}

/** Downloads an image that is missing, before anything is changed: that can take longer than any gate waits. */
export function pullImage(runtime: ContainerRuntime, image: string): void {
  if (askRuntime(runtime, ['image', 'inspect', image]) !== undefined) return
  // It shows its progress itself, on stderr.
  const { status } = spawnSync(runtime, ['pull', image], { stdio: ['ignore', 2, 2] })
  if (status === 0) return
  throw new CodedError('LOCAL_IMAGE_MISSING', `${runtime} cannot download the image ${image}; it says why above.`, {
    hint: 'Correct its name, or log in to its registry.',
  })
}
