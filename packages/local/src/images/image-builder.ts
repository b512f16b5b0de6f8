import { spawn } from 'node:child_process'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { LineBuffer } from '@windlass/interfaces/line-buffer'
import { runCommandSync } from '../run-command.ts'
import { type BuildContext, copyContext } from './build-context.ts'

type Variables = Readonly<Record<string, string | undefined>>

/** Each builder, with a command that succeeds only if it works. */
const canaries = { docker: ['ps', '--quiet'], podman: ['ps', '--quiet'], buildah: ['containers', '--quiet'] } as const
const canaryMs = 30_000

export type Builder = keyof typeof canaries

/**
 * The first program that can build images, or the one that `WINDLASS_BUILDER` names. Docker comes last if it `mayRefuse` the
 * registry. Throws `LOCAL_NO_BUILDER`.
 */
export function findBuilder(environment: Variables, { mayRefuse }: { readonly mayRefuse: boolean }): Builder {
  const all: readonly Builder[] = mayRefuse ? ['podman', 'buildah', 'docker'] : ['docker', 'podman', 'buildah']
  const chosen = environment['WINDLASS_BUILDER'] || undefined
  const problems: string[] = []
  for (const builder of all.filter((name) => name === (chosen ?? name))) {
    const command = [builder, ...canaries[builder]]
    const { state, stderr, ending } = runCommandSync(command, { timeoutMs: canaryMs, env: environment })
    if (state === 'succeeded') return builder
    const reason = state === 'failed' && stderr.trim().split('\n').at(-1)
    problems.push(reason ? `${builder} does not work: ${reason}` : `${builder} ${ending}`)
  }
  const reasons = problems.join('; ') || `WINDLASS_BUILDER is \`${chosen}\`, not one of ${all.join(', ')}`
  throw new CodedError('LOCAL_NO_BUILDER', `An image must be built, but this machine cannot: ${reasons}.`, {
    hint: 'Install Docker, Podman or buildah, or set `image` to one that exists.',
  })
}

/** An image is built from these inputs. */
export interface ImageRecipe {
  readonly instructions: string
  readonly context: BuildContext
  readonly target?: string | undefined
  readonly args?: Readonly<Record<string, string>> | undefined
}

interface BuildOptions {
  readonly builder: Builder
  readonly recipe: ImageRecipe
  /** The name is the one that Kubernetes uses, such as `amd64`. */
  readonly architecture: string
  /** The name includes the registry and the tag. */
  readonly image: string
  /** The builder has just made this image from the same inputs, so that it only needs another name. */
  readonly sameAs?: string | undefined
  readonly hasTls: boolean
  readonly environment: Variables
  /** Gets each line that the builder prints. */
  readonly onLine: (line: string) => void
  readonly signal: AbortSignal
}

/** Builds an image, pushes it and returns its digest. Throws `LOCAL_BUILD_FAILED` and `LOCAL_PUSH_FAILED`. */
export async function buildAndPush(options: BuildOptions): Promise<string> {
  const scratch = await mkdtemp(join(tmpdir(), 'windlass-build-'))
  try {
    const { recipe, architecture, image, sameAs, signal } = options
    const isTagged = sameAs !== undefined && (await run(options, ['tag', sameAs, image])).isDone
    if (isTagged) return await push(options, join(scratch, 'digest'))
    await writeFile(join(scratch, 'Dockerfile'), recipe.instructions)
    await copyContext(recipe.context, join(scratch, 'context'), signal)
    let built = await build(options, scratch)
    // Podman 4 and buildah 1.28 take the layers of `FROM scratch` from their cache, whatever architecture they are for.
    if (built !== architecture) built = await build(options, scratch, ['--no-cache'])
    if (built !== architecture)
      throw new CodedError('LOCAL_BUILD_FAILED', `${image} was built for ${built}, not for ${architecture}.`, {
        hint: `Use a base image that exists for ${architecture}, without --platform in the last FROM. Nothing was deployed.`,
      })
    return await push(options, join(scratch, 'digest'))
  } finally {
    deleteOwn(scratch)
  }
}

/** Returns the architecture that the image has got. */
async function build(options: BuildOptions, scratch: string, flags: readonly string[] = []): Promise<string> {
  const { builder, recipe, architecture, image } = options
  const { isDone, output } = await run(options, [
    ...(builder === 'buildah' ? ['bud', '--layers'] : ['build']),
    ...['--file', join(scratch, 'Dockerfile'), '--tag', image, '--platform', `linux/${architecture}`],
    ...(recipe.target === undefined ? [] : ['--target', recipe.target]),
    ...Object.entries(recipe.args ?? {}).flatMap(([name, value]) => ['--build-arg', `${name}=${value}`]),
    ...flags,
    join(scratch, 'context'),
  ])
  if (isDone) return architectureOf(options)
  const hint = `${buildHint(builder, architecture, output)} Nothing was deployed.`
  throw new CodedError('LOCAL_BUILD_FAILED', `${builder} cannot build ${image}: ${lastLines(output)}`, { hint })
}

/** If the builder cannot tell, it is taken to be the wanted one. */
async function architectureOf(options: BuildOptions): Promise<string> {
  const field = options.builder === 'buildah' ? 'OCIv1.Architecture' : 'Architecture'
  const words = ['inspect', '--type', 'image', '--format', `architecture={{.${field}}}`, options.image]
  const { output } = await run({ ...options, onLine: () => undefined }, words)
  return /^architecture=(\w+)/m.exec(output)?.[1] ?? options.architecture
}

function buildHint(builder: Builder, architecture: string, output: string): string {
  if (/exec format error/i.test(output))
    return `This machine cannot run programs for ${architecture}: install QEMU (qemu-user-static), or deploy from such a machine.`
  if (builder === 'docker' && /does not match the specified platform/.test(output))
    return `Docker needs its plugin buildx to build for ${architecture}. Install it, or set WINDLASS_BUILDER to podman or buildah.`
  return `Correct what ${builder} reports. A build gets no .env*, .windlass, .git or secret file.`
}

async function push(options: BuildOptions, digestFile: string): Promise<string> {
  const { builder, image, hasTls } = options
  const flags = builder === 'docker' ? [] : ['--digestfile', digestFile, ...(hasTls ? [] : ['--tls-verify=false'])]
  const { isDone, output } = await run(options, ['push', ...flags, image])
  const report = isDone && builder !== 'docker' ? `digest: ${await readFile(digestFile, 'utf8')}` : output
  const digest = /digest: (sha256:[0-9a-f]{64})/.exec(report)?.[1]
  if (isDone && digest !== undefined) return digest
  const hint = `${pushHint(builder, image.replace(/\/.*/, ''), output)} Nothing was deployed.`
  throw new CodedError('LOCAL_PUSH_FAILED', `${builder} cannot push ${image}: ${lastLines(output)}`, { hint })
}

function pushHint(builder: Builder, host: string, output: string): string {
  if (/HTTP response to HTTPS client/.test(output))
    return `Add ${host} to \`insecure-registries\` in Docker's daemon.json, or install Podman or buildah.`
  if (/unauthorized|denied|authentication required|no basic auth/i.test(output))
    return `Run \`${builder} login ${host}\` with an account that may push there.`
  return 'Check that the registry accepts this repository; some need it to be created first.'
}

function lastLines(output: string): string {
  return output.trim().split('\n').slice(-5).join('\n')
}

const keptCharacters = 4_000

/** Runs the builder to its end, and returns the end of its output. */
function run(
  { builder, environment, onLine, signal }: BuildOptions,
  words: readonly string[],
): Promise<{ readonly isDone: boolean; readonly output: string }> {
  // With attestations, every build of the same sources would get another digest.
  const env = { ...environment, BUILDX_NO_DEFAULT_ATTESTATIONS: '1' }
  const child = spawn(builder, words, { env, signal, stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    const lines = new LineBuffer(/[\r\n]/)
    const take = (text: string) => {
      for (const line of lines.push(text).filter((one) => one.trim() !== '')) {
        output = `${output}${line}\n`.slice(-keptCharacters)
        onLine(line)
      }
    }
    stream.setEncoding('utf8').on('data', take)
    stream.on('end', () => take('\n'))
  }
  return new Promise((resolve, reject) => {
    child.on('error', (error) => reject(signal.aborted ? signal.reason : error))
    child.on('close', (code) => resolve({ isDone: code === 0, output }))
  })
}
