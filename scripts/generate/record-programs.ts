/**
 * Records what compose, Helm, restic or Podman print for the inputs in test/support/fixtures/program-output. It needs no network, and
 * starts no container. Podman needs root, and gets a temporary storage of its own.
 *
 *     node scripts/generate/record-programs.ts compose|helm|restic|podman oldest|newest PATH-OF-THE-PROGRAM
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'

const fixtures = join(import.meta.dirname, '../../test/support/fixtures/program-output')
const recorders = new Map([
  ['compose', recordCompose],
  ['helm', recordHelm],
  ['restic', recordRestic],
  ['podman', recordPodman],
])
const [name = '', age = '', path] = process.argv.slice(2)
const record = recorders.get(name)
if (record === undefined || !['oldest', 'newest'].includes(age) || path === undefined)
  throw new Error('Usage: record-programs.ts compose|helm|restic|podman oldest|newest PATH-OF-THE-PROGRAM')
const program = resolve(path)
const directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-record-')))
const env = {
  PATH: `${dirname(program)}:${process.env['PATH']}`,
  HOME: directory,
  TZ: 'UTC',
  RESTIC_REPOSITORY: join(directory, 'copies'),
  RESTIC_PASSWORD: 'for-tests',
  CONTAINERS_CONF: join(directory, 'containers.conf'),
}
try {
  cpSync(join(fixtures, 'input'), directory, { recursive: true })
  const text = JSON.stringify(record(), undefined, 2)
  const neutral = text.replaceAll(directory, '/project').replaceAll(dirname(program), '/usr/bin')
  writeFileSync(join(fixtures, `${name}-${age}.json`), `${neutral}\n`)
} finally {
  rmSync(directory, { recursive: true })
}

function attempt(words: readonly string[]) {
  const { error, status, stdout, stderr } = spawnSync(program, words, { cwd: directory, env, encoding: 'utf8' })
  if (error) throw error
  return { exitCode: status, stdout, stderr }
}

function run(...words: string[]) {
  const answer = attempt(words)
  if (answer.exitCode !== 0) throw new Error(`${name} ${words.join(' ')} failed: ${answer.stderr}`)
  return answer
}

function recordCompose(): object {
  writeFileSync(join(directory, 'broken.env'), 'TOKEN="not-for-messages\n')
  return {
    version: run('version'),
    config: run('config', '--format', 'json'),
    brokenVariables: attempt(['--env-file', 'broken.env', 'config', '--format', 'json']),
  }
}

function recordHelm(): object {
  return {
    version: run('version', '--short'),
    template: run('template', 'shop', './chart', '--namespace', 'live', '--include-crds', '--kube-version', '1.34.0'),
  }
}

function recordRestic(): object {
  const noRepository = attempt(['snapshots', '--json', '--no-lock'])
  run('init')
  writeFileSync(join(directory, 'rows'), 'x'.repeat(1_000))
  const tags = 'format=1,windlass-local,environment=live'
  run('backup', '--host', 'db-0', '--tag', tags, '--time', '2026-01-02 03:04:05', 'rows')
  return {
    version: run('version'),
    noRepository,
    snapshots: run('snapshots', '--json', '--no-lock'),
    stats: run('stats', '--json', '--no-lock', 'latest'),
  }
}

function recordPodman(): object {
  writeFileSync(env.CONTAINERS_CONF, '[engine]\nlock_type = "file"\nevents_logger = "none"\nruntime = "runc"\n')
  const places = ['root', 'runroot', 'tmpdir', 'network-config-dir'].map((one) => `--${one}=${join(directory, one)}`)
  const podman = (...words: string[]) => run(...places, '--storage-driver=vfs', '--cgroup-manager=cgroupfs', ...words)
  execFileSync('tar', ['-cf', 'image.tar', 'compose.yaml'], { cwd: directory })
  const image = podman('import', '--quiet', 'image.tar').stdout.trim()
  const settings = ['--restart=on-failure:3', '--label=com.docker.compose.service=db', '--env=REGION=north']
  const mounts = ['--volume=rows:/rows', `--volume=${directory}/chart:/chart:ro`]
  podman('create', '--name=shop-db-1', '--network=none', ...settings, ...mounts, image, 'serve')
  return {
    version: run('--version'),
    ids: podman('ps', '--all', '--quiet', '--no-trunc'),
    container: podman('container', 'inspect', 'shop-db-1'),
    state: podman('container', 'inspect', '--format', '{{.State.Running}} {{.State.Pid}} {{.Id}}', 'shop-db-1'),
    volume: podman('volume', 'inspect', 'rows'),
  }
}
