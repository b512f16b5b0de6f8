import { randomUUID } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { RunningCommand } from '../../harness/running-command.ts'
import { kubectl } from '../harness/kubectl.ts'
import { registryImage } from '../harness/registry-image.ts'

const tools = 'backup-tools:1'
const psql = ['psql', '-h', '/tmp', '-U', 'postgres', '-Atc']
const resources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '1', memory: '512Mi' } }

/** Two namespaces stand for two clusters, and a third one for the place outside. Each test continues the one before. */
describe('a release with a standby', () => {
  const prefix = `windlass-test-${randomUUID().slice(0, 8)}`
  const [eu, us, outside] = [`${prefix}-eu`, `${prefix}-us`, `${prefix}-copies`]
  let directory: string

  const start = (...words: readonly string[]) =>
    new RunningCommand({
      directory,
      arguments: [...words, '--file', 'stack.json', ...(words.includes('--env') ? [] : ['--env', 'test'])],
      environment: { KUBECONFIG: join(directory, 'kubeconfig') },
      maxRunMs: 800_000,
    })
  const ends = async (exitCode: number, ...words: readonly string[]) => {
    const { stdout, stderr, ...end } = await start(...words).ended
    expect(end.exitCode, `windlass ${words.join(' ')}\n${stdout}\n${stderr}`).toBe(exitCode)
    return `${stdout}\n${stderr}`
  }
  const sql = async (namespace: string, statement: string) =>
    (await kubectl(namespace, 'exec', 'shop-db-0', '-c', 'db', '--', ...psql, statement)).trim()
  const rowsIn = (namespace: string) => sql(namespace, 'select count(*) from orders')
  const running = async (namespace: string) =>
    (await kubectl(namespace, 'get', 'statefulsets,deployments,cronjobs', '-o', 'name')).split('\n').filter(Boolean)

  /** Writes a kubeconfig with a context for each of these clusters: a command cannot reach the others. */
  async function reach(...clusters: readonly string[]) {
    const file = parse(await readFile(process.env['KUBECONFIG']?.split(':')[0] ?? '', 'utf8'))
    const { context } = file.contexts.find(({ name }: { name: string }) => name === file['current-context'])
    const contexts = clusters.map((name) => ({ name, context }))
    await writeFile(join(directory, 'kubeconfig'), JSON.stringify({ ...file, contexts }), { mode: 0o600 })
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'windlass-failover-'))
    await kubectl(outside, 'create', 'namespace', outside)
    const serve = ['rclone', 'serve', 'restic', '--addr', ':8000', '/tmp/copies']
    await kubectl(outside, 'run', 'copies', '--image', tools, '--port', '8000', '--expose', '--', ...serve)
    const password = { from: 'literal', value: 'for-tests', test: true }
    const copies = { to: `rest:http://copies.${outside}.svc.cluster.local:8000/shop`, password, image: tools }
    const components = {
      db: {
        kind: 'database',
        image: 'postgres:15',
        dataPath: '/var/lib/postgresql/data',
        ports: { sql: 5432 },
        env: { POSTGRES_PASSWORD: 'for-tests' },
        pod: { user: 999 },
        storage: { size: '1Gi', reclaim: 'Delete' },
        resources,
        backup: { method: 'snapshot', schedule: '0 0 1 1 *', recoveryPointHours: 9000, image: tools, copies },
      },
      api: { kind: 'service', image: await registryImage('stand-in'), ports: { http: 8080 }, needs: ['db'], resources },
    }
    const test = {
      target: { kubernetes: { namespace: 'shop' } },
      clusters: { eu: { namespace: eu }, us: { namespace: us } },
      failover: {},
      preflight: { minNodes: 1, minNodeCpus: 1, minNodeMemoryGi: 1, minFreeStorageGi: 1 },
    }
    await writeFile(join(directory, 'stack.json'), JSON.stringify({ name: 'shop', components, environments: { test } }))
    await reach('eu', 'us')
    await ends(0, 'deploy')
    await sql(eu, 'create table orders as select generate_series(1, 100)')
  })

  afterAll(async () => {
    await kubectl(outside, 'delete', 'namespace', eu, us, outside, '--wait=false', '--ignore-not-found')
    await rm(directory, { recursive: true })
  })

  const mirror = ['--mirror', `*=http://${process.env['REGISTRY']}`]

  test('runs in the first cluster; the standby is ready once it finds a copy', async () => {
    expect(await running(us)).toEqual([])
    expect(await ends(1, 'standby', ...mirror)).toContain('db: There is no copy of its data.')
    expect(await ends(1, 'failover', '--to', 'us', '--yes', ...mirror)).toContain('nothing was changed')
    await ends(0, 'backup', '--env', 'test/eu')
    expect(await ends(0, 'standby', ...mirror)).toContain('eu is active; every standby is ready')
  })

  test('moves without losing a row, also if the command is killed at every step', async () => {
    await sql(eu, 'insert into orders select generate_series(1, 50)')
    const words = ['failover', '--to', 'us', '--yes', ...mirror]
    for (const step of [/eu: stopping/, /taking the last backup/, /restoring the copy/, /^release 2/]) {
      const command = start(...words)
      await command.line(step)
      command.signal('SIGKILL')
      await command.ended
      // Its locks would expire after half a minute.
      for (const namespace of [eu, us]) await kubectl(namespace, 'delete', 'leases', '--all')
      if (step.test('eu: stopping')) expect(await ends(1, 'deploy')).toContain('WINDLASS_FAILOVER_OPEN')
    }
    expect(await ends(0, ...words)).toContain('us is active')
    expect(await rowsIn(us)).toBe('150')
    expect(await running(eu)).toEqual([])
  })

  test('stays there through a deploy of the same file, and refuses a rollback to the former roles', async () => {
    expect((await ends(0, 'deploy')).match(/nothing to do/g)).toHaveLength(2)
    expect(await running(eu)).toEqual([])
    expect(await ends(1, 'rollback', '--env', 'test/eu')).toContain('WINDLASS_OTHER_ACTIVE')
    expect(await ends(0, 'health')).toMatch(/this is a standby; us is the active cluster.*Active cluster: us/s)
  })

  test('takes over from a lost cluster only if a person confirms it, and says what is lost', async () => {
    await ends(0, 'backup', '--env', 'test/us')
    await sql(us, 'insert into orders select generate_series(1, 7)')
    await reach('eu')
    expect(await ends(1, 'failover', '--to', 'eu', '--yes')).toContain('add --lost us')
    expect(await ends(0, 'failover', '--to', 'eu', '--lost', 'us', '--yes')).toContain('what was saved later is lost')
    expect(await rowsIn(eu)).toBe('150')
  })

  test('does not start its outdated database in the cluster that returns, which then becomes a standby', async () => {
    const guard = () => kubectl(us, 'logs', 'shop-db-0', '-c', 'guard').catch(() => '')
    // Copies that cannot be reached are no permission to start.
    await kubectl(outside, 'label', 'pod', 'copies', '--overwrite', 'run=away')
    await kubectl(us, 'delete', 'pod', 'shop-db-0')
    await expect.poll(guard).toContain('unable to open config file')
    await kubectl(outside, 'label', 'pod', 'copies', '--overwrite', 'run=copies')
    await expect.poll(guard).toContain('eu has taken over')
    await reach('eu', 'us')
    expect(await ends(2, 'health')).toContain('us still has the release of its former role')
    await ends(0, 'failover', '--to', 'eu')
    expect(await running(us)).toEqual([])
    expect(await rowsIn(eu)).toBe('150')
    await ends(0, 'health')
  })
})
