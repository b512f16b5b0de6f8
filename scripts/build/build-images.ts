/**
 * Builds the container images with buildah or Docker and prints their names.
 *
 *   npm run images                        all of them, as windlass/NAME:VERSION
 *   npm run images -- node detector       only these
 *   npm run images -- --tag TAG           with this tag instead of the version
 *   npm run images -- --push              also pushes them to $REGISTRY under the same names; http://… if it has no TLS
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import manifest from '../../package.json' with { type: 'json' }
import { sourceCommit } from './source-commit.ts'

const root = join(import.meta.dirname, '../..')
/** Targets of the Containerfile. */
const targets = ['node', 'detector', 'traffic', 'windlass', 'watcher', 'stand-in']

interface Push {
  readonly image: string
  readonly destination: string
  readonly hasTls: boolean
}

const builders = {
  buildah: {
    answers: ['version'],
    build: ['bud', '--layers'],
    push: ({ image, destination, hasTls }: Push) => [
      ['push', `--tls-verify=${hasTls}`, image, `docker://${destination}`],
    ],
  },
  docker: {
    // Also queries the daemon: the client alone cannot build.
    answers: ['version', '--format', '{{.Server.Version}}'],
    build: ['build'],
    // The daemon's configuration lists the registries without TLS.
    push: ({ image, destination }: Push) => [
      ['tag', image, destination],
      ['push', destination],
    ],
  },
} as const

function usableBuilder(): keyof typeof builders {
  for (const name of ['buildah', 'docker'] as const)
    if (spawnSync(name, builders[name].answers, { stdio: 'ignore' }).status === 0) return name
  throw new Error('Neither buildah nor a Docker daemon is available: install one of them to build images.')
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { tag: { type: 'string', default: manifest.version }, push: { type: 'boolean', default: false } },
})
const unknown = positionals.filter((name) => !targets.includes(name))
if (unknown.length > 0) throw new Error(`There is no image ${unknown.join(', ')}; use ${targets.join(', ')}.`)
const { REGISTRY: registry } = process.env
if (values.push && registry === undefined) throw new Error('REGISTRY is not set, so there is no registry to push to.')

const command = usableBuilder()
const builder = builders[command]

function run(args: readonly string[]): void {
  // The builder's output goes to stderr: stdout only has the image names.
  const { status } = spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2] })
  if (status === 0) return
  process.stderr.write(`${[command, ...args].join(' ')} exited with ${status}\n`)
  process.exit(1)
}

const commit = ['--build-arg', `WINDLASS_COMMIT=${sourceCommit() ?? ''}`]
for (const target of positionals.length > 0 ? positionals : targets) {
  const image = `windlass/${target}:${values.tag}`
  run([...builder.build, ...commit, '--file', 'Containerfile', '--target', target, '--tag', image, '.'])
  if (values.push) {
    const destination = `${registry?.replace(/^https?:\/\//, '')}/${image}`
    for (const step of builder.push({ image, destination, hasTls: !registry?.startsWith('http://') })) run(step)
  }
  process.stdout.write(`${image}\n`)
}
