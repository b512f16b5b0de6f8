import { createHash } from 'node:crypto'
import { delimiter, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '@windlass/errors/coded-error'
import { version } from '@windlass/interfaces/version'
import { type BuildContext, readPackage, readSources } from '@windlass/local/build-context'
import type { ImageRecipe } from '@windlass/local/image-builder'
import type { Builds } from '@windlass/stack/registry'
import type { CommandContext } from '../command.ts'

/** One image is built from these inputs. */
export interface ImageSource {
  /** Changes with anything that the build can see. */
  readonly version: string
  /** Throws `WINDLASS_NOT_PACKAGED`. */
  readonly recipe: () => ImageRecipe
}

/** The program in the bundle, by the repository of its image. */
const programs: Readonly<Record<string, string>> = {
  'windlass-node': 'chain',
  'windlass-detector': 'detect',
  'windlass-traffic': 'traffic',
  'windlass-watcher': 'watcher',
}

const base = 'docker.io/library/node:24-bookworm-slim'

/**
 * The image has Node.js, the libraries of its base and the package, but no shell and no package manager. No step runs a program, so
 * any machine builds it for any architecture. The package has native modules for all of them. Node.js expects the dynamic loader
 * in /lib64 on amd64, and in /lib on arm64.
 */
function ownInstructions(program: string | undefined): string {
  return `FROM ${base} AS base
FROM scratch
COPY --from=base /usr/lib/*-linux-gnu /lib/
COPY --from=base /usr/lib/*-linux-gnu/ld*.so.* /lib64/
COPY --from=base /etc/passwd /etc/group /etc/
COPY --from=base /usr/local/bin/node /usr/local/bin/
COPY --chown=1000:1000 . /app/
USER 1000:1000
WORKDIR /app
ENV PATH=/usr/local/bin NODE_ENV=production WINDLASS_DATA_DIR=/data WINDLASS_LISTEN_HOST=0.0.0.0
ENTRYPOINT ["/usr/local/bin/node", "/app/app/src/programs/${program}.mjs"]
`
}

const kubectlVersion = 'v1.34.2'

/** Backups are shell scripts, and Kubernetes' own image has no shell. */
const kubectlInstructions = `FROM ${base}
COPY --from=registry.k8s.io/kubectl:${kubectlVersion} /bin/kubectl /usr/local/bin/kubectl
`

const noFiles: BuildContext = { root: '.', entries: [], hash: '' }

/** Returns a function that reads the sources of an image. The installed package is read once. */
export function sourceReader(builds: Builds, context: CommandContext) {
  const signal = context.interruption.drain
  const kubeconfigs = (context.environment['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '')
  const secrets = [...builds.secretFiles, context.home, ...kubeconfigs].map((path) => resolve(context.directory, path))
  let installed: Promise<BuildContext> | undefined
  return async ({ name, build }: Builds['images'][number]): Promise<ImageSource> => {
    if (build !== undefined) {
      const { context: directory, dockerfile, target, args } = build
      const sources = await readSources({ directory, dockerfile, secrets, unneeded: [builds.stackFile], signal })
      return sourceOf('src', { ...sources, target, args })
    }
    if (name === 'windlass-kubectl')
      return sourceOf(kubectlVersion, { instructions: kubectlInstructions, context: noFiles })
    const root = packageRoot()
    if (root === undefined) return { version: `${version}-unpackaged`, recipe: refuseUnpackaged }
    installed ??= readPackage(root, ['app', 'package.json', 'LICENSE'], signal)
    return sourceOf(version, { instructions: ownInstructions(programs[name]), context: await installed })
  }
}

function sourceOf(prefix: string, recipe: ImageRecipe): ImageSource {
  const { instructions, context, target, args = {} } = recipe
  const inputs = JSON.stringify([instructions, context.hash, target, Object.entries(args).toSorted()])
  const hash = createHash('sha256').update(inputs).digest('hex').slice(0, 16)
  return { version: `${prefix}-${hash}`, recipe: () => recipe }
}

/** The directory of the installed package; undefined if the command runs from its TypeScript sources. */
function packageRoot(): string | undefined {
  const program = fileURLToPath(import.meta.resolve('#chain'))
  return program.endsWith('.mjs') ? join(dirname(program), '../../..') : undefined
}

function refuseUnpackaged(): never {
  const message = 'The images of Windlass are built from its package, but this command runs from the sources.'
  throw new CodedError('WINDLASS_NOT_PACKAGED', message, {
    hint: 'Run `npm run build`, and deploy with dist/windlass/bin/windlass.',
  })
}
