import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import { recordAt } from '@windlass/stack/path'
import { invalidStack } from '@windlass/stack/problem'

/** These folders hold installed packages or build output. */
const generatedFolders = ['node_modules', 'vendor', 'venv', 'lib', 'dist', 'build', 'out']

/** Finds the paths in a folder that match a pattern, relative to it and the shallowest first. */
export function findIn(folder: string, ...patterns: readonly string[]): readonly string[] {
  const depthOf = (path: string) => path.split('/').length
  return globSync(patterns, { cwd: folder, exclude: (path) => generatedFolders.includes(basename(path)) })
    .filter((path) => !path.split('/').some((part) => generatedFolders.includes(part)))
    .toSorted((a, b) => depthOf(a) - depthOf(b) || a.localeCompare(b))
}

export function isProcfile(path: string): boolean {
  return /^Procfile(\.(?!ya?ml$|json$).+)?$/.test(basename(path))
}

/** The folders in which a project usually keeps its parts, as prefixes of patterns. */
export const partParents = ['', '*/', '{packages,apps}/*/']
export const hardhatConfig = 'hardhat.config.*'

/** Finds the configurations of Foundry and Hardhat in a project, relative to its root. */
export function findContractConfigs(root: string): readonly string[] {
  return findIn(root, ...partParents.flatMap((parent) => [`${parent}foundry.toml`, parent + hardhatConfig]))
}

/** Returns the content of a file, or nothing if there is no such file. */
export function bytesOf(path: string): Buffer {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path) : Buffer.alloc(0)
}

/** Reads a file that people write by hand. Throws `STACK_INVALID` at once if it has more than `mostKiB`. */
export function bytesWithin(path: string, mostKiB: number): Buffer {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) <= mostKiB * 1024) return bytesOf(path)
  const problem = { message: `is larger than ${mostKiB} KiB`, hint: 'Check that it is the right file.' }
  throw invalidStack([{ ...problem, severity: 'error', file: path, line: 1, column: 1, path: '' }])
}

/** Returns the first of these scripts that the package.json in a folder has. */
export function findScript(folder: string, ...names: readonly string[]): string | undefined {
  const scripts = recordAt(jsonIn(String(bytesOf(join(folder, 'package.json')))), ['scripts'])
  return names.find((name) => name in scripts)
}

export interface Installation {
  readonly commands: readonly (readonly string[])[]
  /** The lockfiles, relative to the folder. */
  readonly lockfiles: readonly string[]
  /** The program that runs the scripts of package.json. */
  readonly runner: string
  /** The words that a shell line needs before it, to find the installed programs. */
  readonly shellPrefix: string
}

const nodeInstallers: Readonly<Record<string, readonly string[]>> = {
  'pnpm-lock.yaml': ['pnpm', 'install', '--frozen-lockfile'],
  'yarn.lock': ['yarn', 'install', '--frozen-lockfile', '--production=false'],
  'bun.lock': ['bun', 'install', '--frozen-lockfile'],
  'bun.lockb': ['bun', 'install', '--frozen-lockfile'],
  'package-lock.json': ['npm', 'ci', '--include=dev'],
  'npm-shrinkwrap.json': ['npm', 'ci', '--include=dev'],
}

const createVenv = ['python3', '-m', 'venv', '.venv']
const pythonInstallers: Readonly<Record<string, readonly (readonly string[])[]>> = {
  'uv.lock': [['uv', 'sync', '--frozen']],
  'poetry.lock': [createVenv, ['poetry', 'install']],
  'Pipfile.lock': [createVenv, ['pipenv', 'sync']],
  'requirements.txt': [createVenv, ['.venv/bin/pip', 'install', '-r', 'requirements.txt']],
}

const bundlerCommands = [
  ['bundle', 'config', 'set', '--local', 'deployment', 'true'],
  ['bundle', 'install'],
]

/** Derives the installation of a folder's packages from its lockfiles. That of a workspace lies above it, at most in `root`. */
export function installationOf(folder: string, root: string): Installation {
  const has = (name: string) => existsSync(join(folder, name))
  const node = has('package.json') ? nodeInstallation(folder, root) : undefined
  const python = Object.entries(pythonInstallers).find(([name]) => has(name))
  const ruby = has('Gemfile.lock') ? 'Gemfile.lock' : undefined
  return {
    commands: [...(python?.[1] ?? []), ...(ruby ? bundlerCommands : []), ...(node ? [node.command] : [])],
    lockfiles: [python?.[0], ruby, node?.lockfile && relative(folder, node.lockfile)].flatMap((name) => name ?? []),
    runner: node?.command[0] ?? 'npm',
    shellPrefix: python ? '. .venv/bin/activate; ' : '',
  }
}

function nodeInstallation(folder: string, root: string): { command: readonly string[]; lockfile?: string } {
  for (const [name, command] of Object.entries(nodeInstallers)) {
    const lockfile = join(folder, name)
    if (!existsSync(lockfile)) continue
    const isModernYarn = name === 'yarn.lock' && bytesOf(lockfile).includes('__metadata:')
    return { command: isModernYarn ? ['yarn', 'install', '--immutable'] : command, lockfile }
  }
  const isBelowRoot = folder.startsWith(`${root}/`)
  return isBelowRoot ? nodeInstallation(dirname(folder), root) : { command: ['npm', 'install', '--include=dev'] }
}

/** The usual names of the script in package.json that migrates a database. */
export const migrationScripts = ['migrate', 'db:migrate']

/** Suggests the `rerunOn` of a migration job, or returns `undefined` if the folder has no migrations in a usual place. */
export function migrationFilesOf(folder: string, { lockfiles }: Installation): readonly string[] | undefined {
  const holdsFiles = (place: string) => findIn(folder, `${place}/*`).length > 0
  const patterns = ['migrations', '*/migrations', '*/*/migrations', 'db/migrate', 'drizzle', 'alembic/versions']
  // Each new app of Django brings a folder, which only a pattern covers.
  const places = existsSync(join(folder, 'manage.py')) ? patterns : findIn(folder, ...patterns)
  const found = places.filter(holdsFiles)
  return found.length > 0 ? [...found, ...lockfiles] : undefined
}

/** Whether the manifests in a folder name a client of PostgreSQL, or Heroku's add-on. */
export function usesPostgres(folder: string): boolean {
  const manifests = ['package.json', 'app.json', 'requirements.txt', 'pyproject.toml', 'Pipfile', 'Gemfile', 'go.mod']
  const client = /["'](pg|pg-promise|postgres)["']|psycopg|asyncpg|heroku-postgresql|lib\/pq|jackc\/pgx/
  return manifests.some((name) => client.test(String(bytesOf(join(folder, name)))))
}

/** Whether a folder uses Go's lib/pq, which demands TLS unless its URL says otherwise. */
export function usesLibPq(folder: string): boolean {
  return bytesOf(join(folder, 'go.mod')).includes('lib/pq')
}

/** Returns the variables with which Heroku's buildpacks put the frameworks of a folder into production mode. */
export function productionModeOf(folder: string): Readonly<Record<string, string>> {
  const manifests = { NODE_ENV: 'package.json', RACK_ENV: 'Gemfile.lock', RAILS_ENV: 'Gemfile.lock' }
  const used = Object.entries(manifests).filter(([, manifest]) => existsSync(join(folder, manifest)))
  return Object.fromEntries(used.map(([name]) => [name, 'production']))
}
