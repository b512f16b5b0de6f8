import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { copiesIn } from '../../packages/cluster/src/backups/find-backups.ts'
import { directoryOfVolume } from '../../packages/local/src/backups/compose-mounts.ts'
import { bytesOfCopy, listCopies } from '../../packages/local/src/backups/copies/copies.ts'
import { hasEnded, listContainers } from '../../packages/local/src/compose/engine-containers.ts'
import { readProject } from '../../packages/local/src/compose/read-project.ts'
import { containerObjection } from '../../packages/local/src/processes/containers.ts'
import { chartObjectsIn } from '../../packages/render/src/charts/chart-objects.ts'
import { composeContainers } from '../../packages/stack/src/compose/compose-containers.ts'
import type { LocalBackup } from '../../packages/target/src/local-backup.ts'

/* The recordings come from scripts/generate/record-programs.ts, and docs/reference/versions.md names their versions. */

interface Answer {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

const fixtures = join(import.meta.dirname, '../support/fixtures/program-output')
const { signal } = new AbortController()

function recorded(recording: string, call: string): Answer {
  return JSON.parse(readFileSync(join(fixtures, `${recording}.json`), 'utf8'))[call]
}

const replayScript = `#!/bin/sh
read -r turn <"$0.turn"
echo $((turn + 1)) >"$0.turn"
cat "$0.$turn.stdout"
cat "$0.$turn.stderr" >&2
exit "$(cat "$0.$turn.exitCode")"
`

/** Returns a PATH on which `program` gives the recorded answers of these calls, one after the other. */
function replaying(program: string, recording: string, calls: readonly string[]): string {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-replay-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, program)
  writeFileSync(file, replayScript, { mode: 0o755 })
  writeFileSync(`${file}.turn`, '0\n')
  for (const [turn, call] of calls.entries())
    for (const [part, value] of Object.entries(recorded(recording, call)))
      writeFileSync(`${file}.${turn}.${part}`, String(value))
  return `${directory}:${process.env['PATH']}`
}

describe.each(['oldest', 'newest'])('the %s supported', (age) => {
  const readCompose = (call: string) => {
    const environment = { PATH: replaying('docker', `compose-${age}`, ['version', call]) }
    return readProject(
      { directory: join(fixtures, 'input'), files: [], envFiles: [], profiles: [] },
      { environment, signal },
    )
  }

  test('compose describes the containers of a project', async () => {
    const read = await readCompose('config')
    expect(read.warnings).toEqual([expect.stringContaining('"REGION" variable is not set')])
    const containers = composeContainers(
      { ...read, directory: '/project', variable: () => undefined },
      (value) => value,
    )
    // Both versions must give the same containers, or an update of compose would restart them.
    await expect(`${JSON.stringify(containers, undefined, 2)}\n`).toMatchFileSnapshot(join(fixtures, 'containers.json'))
  })

  test('compose names a broken variable, whose value is hidden', async () => {
    await expect(readCompose('brokenVariables')).rejects.toThrow(
      /broken.env: line 2: unterminated quoted value \(hidden\)$/,
    )
  })

  test('Helm renders the objects and hooks of a chart', () => {
    expect(chartObjectsIn(recorded(`helm-${age}`, 'template').stdout)).toMatchObject({
      objects: [
        { kind: 'CustomResourceDefinition' },
        { metadata: { name: 'shop-settings' }, data: { namespace: 'live', greeting: 'hello\n' } },
      ],
      hooks: [{ kind: 'Job', metadata: { name: 'migrate' } }],
    })
  })

  test('restic lists the copies of a cluster', () => {
    expect(copiesIn(recorded(`restic-${age}`, 'snapshots').stdout)).toMatchObject([
      { hostname: 'db-0', time: '2026-01-02T03:04:05Z', tags: expect.arrayContaining(['environment=live']) },
    ])
  })

  test('Podman describes a container and its volume', async () => {
    vi.stubEnv('PATH', replaying('podman', `podman-${age}`, ['ids', 'container', 'state', 'volume']))
    onTestFinished(() => void vi.unstubAllEnvs())
    const [container = expect.fail()] = listContainers('podman', [])
    expect(container).toMatchObject({
      Name: 'shop-db-1',
      Config: {
        Cmd: ['serve'],
        Env: expect.arrayContaining(['REGION=north']),
        Labels: { 'com.docker.compose.service': 'db' },
      },
      HostConfig: { RestartPolicy: { Name: 'on-failure', MaximumRetryCount: 3 } },
      Mounts: [
        { Type: 'volume', Name: 'rows', Destination: '/rows', RW: true },
        { Type: 'bind', Source: '/project/chart', Destination: '/chart', RW: false },
      ],
    })
    expect(hasEnded(container)).toBe(true)
    expect(await containerObjection({ runtime: 'podman', name: 'shop-db-1' }, undefined)).toContain('not running yet')
    expect(directoryOfVolume('podman', 'rows')).toBe('/project/root/volumes/rows/_data')
  })
})

describe('on one machine', () => {
  const backup = { environment: 'live' } as LocalBackup
  const run = { report: () => undefined, signal }
  const repositoryOf = (recording: string, calls: readonly string[]) => ({
    address: '/project/copies',
    home: '/project',
    secrets: {},
    inherited: { PATH: replaying('restic', recording, calls) },
  })

  test('the newest restic reports a missing repository, a copy and its size', async () => {
    const repository = repositoryOf('restic-newest', ['noRepository', 'snapshots', 'stats'])
    expect(await listCopies(repository, backup, run)).toEqual([])
    expect(await listCopies(repository, backup, run)).toMatchObject([
      { claim: 'db-0', atMs: Date.parse('2026-01-02T03:04:05Z'), problem: undefined },
    ])
    expect(await bytesOfCopy(repository, 'latest', run)).toBe(1_000)
  })

  test('a failure of the oldest restic names the version that is needed', async () => {
    await expect(listCopies(repositoryOf('restic-oldest', ['noRepository']), backup, run)).rejects.toMatchObject({
      hint: expect.stringContaining('restic 0.17 or newer'),
    })
  })
})
