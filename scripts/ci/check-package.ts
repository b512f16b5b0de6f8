/**
 * Installs the command in every way that the README describes, and runs the local stack with it. Each way has an empty
 * directory outside the repository and runs as a normal user; together they cover every supported release of Node.js.
 */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { parseDocument } from 'yaml'
import manifest from '../../package.json' with { type: 'json' }

const root = join(import.meta.dirname, '../..')
const directory = mkdtempSync(join(tmpdir(), 'windlass-package-'))
const archive = join(directory, `windlass-${manifest.version}.tgz`)
const repository = join(directory, 'windlass.git')
/** The cache of the user who installs, who may not write into that of root. */
const cache = join(directory, 'cache')
const upWithinMs = 120_000

/** The user `nobody` if this runs as root, since root may do things that a normal user may not. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}

interface Way {
  /** The name is also that of the directory. */
  readonly name: string
  /** Major version of the Node.js on the PATH. */
  readonly node: number
  readonly install?: string
  /** Whether it installs into a project, which can then import the libraries. */
  readonly isProject?: boolean
  readonly command: string
}

const ways: readonly Way[] = [
  { name: 'local', node: 20, install: `npm install ${archive}`, command: 'npx windlass', isProject: true },
  { name: 'global', node: 22, install: `npm install -g --prefix . ${archive}`, command: 'bin/windlass' },
  { name: 'npx', node: 24, command: `npx --yes --package ${archive} windlass` },
  {
    name: 'git',
    node: 20,
    install: `npm install git+file://${repository}`,
    command: 'node_modules/.bin/windlass',
    isProject: true,
  },
]

/**
 * Installs a release of Node.js, which the registry has as one package per platform, and returns the directory of
 * `node`.
 */
async function installNode(release: number): Promise<string> {
  const [own = ''] = globSync('node_modules/node-*/bin/node', { cwd: root }).map((path) => path.split('/')[1])
  const place = join(directory, `node-${release}`)
  await promisify(execFile)('npm', ['install', '--silent', '--prefix', place, `${own}@${release}`])
  return join(place, 'node_modules', own, 'bin')
}

function surroundings(way: Way, nodes: ReadonlyMap<number, string>) {
  const cwd = join(directory, way.name)
  // Omit the directories that npm prepends for its scripts: they contain the Node.js of this repository.
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((part) => !part.includes('node_modules'))
  const kept = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|fetch_))/i.test(name))
  const PATH = [nodes.get(way.node), ...path].join(delimiter)
  return {
    cwd,
    env: { ...Object.fromEntries(kept), PATH, HOME: cwd, npm_config_cache: cache, npm_config_update_notifier: 'false' },
    ...user,
  }
}

type Surroundings = ReturnType<typeof surroundings>

function run(line: string, options: Surroundings): string {
  process.stdout.write(`${basename(options.cwd)} $ ${line}\n`)
  return execFileSync('sh', ['-c', line], { ...options, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}

/** Checks the examples of the libraries as a strict TypeScript project, and runs them beside the stack. */
function useLibraries(way: Way, options: Surroundings): void {
  cpSync(join(root, 'docs/examples'), options.cwd, { recursive: true })
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules/@types')]
  const strict = ['--noEmit', '--strict', '--exactOptionalPropertyTypes', '--module', 'nodenext', ...types]
  const { cwd } = options
  execFileSync(join(root, 'node_modules/.bin/tsc'), [...strict, ...globSync('*.mts', { cwd })], {
    cwd,
    stdio: 'inherit',
  })
  const { rows } = JSON.parse(run(`${way.command} status --json || true`, options))
  const node = rows.find(({ replica }: { replica: string }) => replica === 'node-0').addresses.rpc
  const examples = { [`wait-for-node.mts http://${node}`]: /is back at height/, 'print-alerts.mts': /^critical/m }
  for (const [words, expected] of Object.entries(examples))
    if (!expected.test(run(`node ${words}`, options))) throw new Error(`${words} has not printed ${expected}`)
}

/** Starts the stack, waits for its gates, and ends it as Ctrl-C does. Other tests may run beside it and take ports. */
async function upAndDown(command: string, options: Surroundings, meanwhile: () => void): Promise<void> {
  const child = spawn('sh', ['-c', `${command} up --free-ports`], {
    ...options,
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  const interrupt = (signal: NodeJS.Signals) => process.kill(-(child.pid ?? 0), signal)
  const deadline = setTimeout(() => interrupt('SIGKILL'), upWithinMs)
  let passed = false
  let stopped = false
  for await (const line of createInterface({ input: child.stdout })) {
    process.stdout.write(`  ${line}\n`)
    stopped ||= line.includes('everything is stopped')
    if (passed || !/gates passed|^Release \d+ (is verified|is ready|is complete)/.test(line)) continue
    passed = true
    try {
      meanwhile()
    } finally {
      deadline.refresh()
      interrupt('SIGINT')
    }
  }
  clearTimeout(deadline)
  const [code] = await exited
  if (!passed || !stopped)
    throw new Error(`${command} up exited with ${code}, gates passed: ${passed}, stopped: ${stopped}`)
}

/**
 * Sets a block time of half a second, and leaves only the nodes for all ways but the first: this script only tests the
 * installation.
 */
function quicken(file: string, { isFirst }: { readonly isFirst: boolean }): void {
  const stack = parseDocument(readFileSync(file, 'utf8'))
  stack.setIn(['components', 'node', 'consensus', 'blockTimeSeconds'], 0.5)
  stack.setIn(['components', 'node', 'consensus', 'initialDifficultyHexDigits'], 2.5)
  if (!isFirst) for (const component of ['traffic', 'detector']) stack.deleteIn(['components', component])
  writeFileSync(file, String(stack))
}

try {
  chmodSync(directory, 0o755)
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: root, stdio: 'inherit' })
  execFileSync('npm', ['pack', '--silent', '--pack-destination', directory], { cwd: join(root, 'dist/windlass') })
  execFileSync('git', ['clone', '--quiet', '--bare', root, repository])
  if (user.uid !== undefined) execFileSync('chown', ['-R', `${user.uid}:${user.gid}`, repository])
  const releases = [...new Set(ways.map(({ node }) => node))]
  const nodes = new Map(await Promise.all(releases.map(async (node) => [node, await installNode(node)] as const)))
  mkdirSync(cache)
  if (user.uid !== undefined) chownSync(cache, user.uid, user.gid)
  for (const way of ways) {
    const options = surroundings(way, nodes)
    mkdirSync(options.cwd)
    if (user.uid !== undefined) chownSync(options.cwd, user.uid, user.gid)
    if (way.install !== undefined) run(way.install, options)
    run(`${way.command} init`, options)
    quicken(join(options.cwd, 'windlass.yaml'), { isFirst: way === ways[0] })
    await upAndDown(way.command, options, () => {
      if (way.isProject) useLibraries(way, surroundings({ ...way, node: 24 }, nodes))
    })
  }
  process.stdout.write('The command can be installed and run outside the repository in every way.\n')
} finally {
  rmSync(directory, { recursive: true, force: true })
}
