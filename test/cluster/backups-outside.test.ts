import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { copiesServer, backupTools as image } from './harness/stacks/copies-server.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const server = copiesServer(`windlass-test-${randomUUID().slice(0, 8)}-copies`)
const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '512Mi' } }
const environment = { COPIES_PASSWORD: 'the-first-password' }

const files = (path: string, size = '64Mi') => ({
  ...{ kind: 'database', image: 'node:24-bookworm-slim', ports: { any: 9000 }, resources },
  pod: { command: ['node', '-e', "net.createServer().listen(9000); process.on('SIGTERM', process.exit)"] },
  storage: { size, reclaim: 'Delete' },
  backup: {
    ...unscheduled,
    ...{ method: 'snapshot', image, recoveryTimeMinutes: 1 },
    before: ['sh', '-c', `printf %s "it's $$ saved" | tr -d 0-9 >/data/word`],
    check: ['sh', '-c', 'echo no orders; exit 1'],
    copies: {
      to: server.destination(path),
      password: { from: 'env', variable: 'COPIES_PASSWORD' },
      image,
    },
  },
})

async function ends(place: CommandPlace, exitCode: number, ...words: readonly string[]) {
  const { stdout, stderr, ...end } = await place.start(words, { environment }).ended
  expect(end.exitCode, `windlass ${words.join(' ')}\n${stdout}\n${stderr}`).toBe(exitCode)
  return `${stdout}\n${stderr}`
}

describe('copies on a server outside', { tags: 'rare' }, () => {
  let place: CommandPlace

  beforeAll(async () => {
    await server.start()
    place = await CommandPlace.make({ stack: { components: { db: files('shop') } } })
    await ends(place, 0, 'deploy')
    await ends(place, 0, 'backup')
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    await server.remove()
  })

  test('are listed without a release and without a trace, and restored under another name', async () => {
    await using lost = await CommandPlace.make({ stack: { components: { store: files('shop') } } })
    const listed = await ends(lost, 0, 'backup', 'list', '--former-name', 'db')
    expect(listed).toMatch(/^tested-store-0 .* copy /m)
    expect(listed).toContain('starting the temporary pod')
    expect(await lost.hasNamespace()).toBe(false)
    await ends(lost, 0, 'restore', 'store', '--former-name', 'db')
    await ends(lost, 0, 'deploy')
    expect(await kubectl(lost.namespace, 'exec', 'tested-store-0', '--', 'cat', '/data/word')).toBe("it's  saved")
  })

  test('refuse a deploy with another password, which leaves nothing behind', async () => {
    const secrets = await place.names('/api/v1', 'secrets')
    const { exitCode, stderr } = await place.start(['deploy'], { environment: { COPIES_PASSWORD: 'another' } }).ended
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/wrong password.*WINDLASS_COPIES_CLOSED/s)])
    expect(await place.names('/api/v1', 'secrets')).toEqual(secrets)
  })

  test('are taken again after a pod that copied was deleted', async () => {
    const backup = place.start(['backup'], { environment })
    const copying = async () => (await place.names('/api/v1', 'pods')).find((name) => name.includes('-copy-'))
    await expect.poll(copying).toBeDefined()
    await kubectl(place.namespace, 'delete', 'pod', (await copying()) ?? '', '--force', '--grace-period=0')
    expect((await backup.ended).stderr).toContain('The pod that copies data-tested-db-0 has failed')
    await ends(place, 0, 'backup')
  })

  test('finish a restore whose command was killed; until then health names it, and a deploy is refused', async () => {
    const restore = place.start(['restore', 'db', '--from', 'snapshot', '--yes'], { environment })
    await restore.line(/db: stopping tested-db-0$/)
    restore.signal('SIGKILL')
    await restore.ended
    // Its lock would expire after half a minute.
    await kubectl(place.namespace, 'delete', 'leases', '--all')
    expect((await place.run('health')).stdout).toContain('The restore of db is not finished')
    expect(await ends(place, 1, 'deploy')).toContain('ROLLOUT_RESTORE_OPEN')
    expect(await ends(place, 0, 'restore', 'db', '--yes')).toContain('continuing the restore')
  })

  test('fail a drill with the output of its check, while a restore gets the size that is described now', async () => {
    place.write({ db: files('shop', '128Mi') })
    await ends(place, 0, 'deploy')
    const drill = place.start(['drill'], { environment })
    await drill.line(/restoring the copy/)
    await ends(place, 0, 'restore', 'db', '--yes')
    const size = ['get', 'pvc', 'data-tested-db-0', '-o', 'jsonpath={.status.capacity.storage}']
    expect(await kubectl(place.namespace, ...size)).toBe('128Mi')
    const stdout = expect.stringMatching(/was restored, but is not proven: .* failed for 30 s: no orders/)
    expect(await drill.ended).toMatchObject({ exitCode: 1, stdout })
  })
})

test('a plan notices a claim that is smaller than described, and a deploy lets it grow', { tags: 'rare' }, async () => {
  const { backup: _, ...db } = files('unused', '128Mi')
  await using place = await CommandPlace.make({ stack: { components: { db } } })
  // As a restore by an earlier version has left it. The first deploy does not see it: it has no label yet.
  await kubectl(place.namespace, 'create', 'namespace', place.namespace)
  const metadata = { name: 'data-tested-db-0', namespace: place.namespace }
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } }
  await apiServer().create({ object: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec } })
  await place.ends(0, 'deploy', '--wait', 'false')
  await kubectl(
    place.namespace,
    'wait',
    '--for=jsonpath={.status.readyReplicas}=1',
    'statefulset/tested-db',
    '--timeout=300s',
  )
  await kubectl(place.namespace, 'label', 'pvc', metadata.name, 'windlass.dev/stateful-set=tested-db', '--overwrite')
  expect((await place.ends(0, 'plan')).stdout).toContain('has smaller volumes than described')
  await place.ends(0, 'deploy')
  const size = ['get', 'pvc', metadata.name, '-o', 'jsonpath={.status.capacity.storage}']
  expect(await kubectl(place.namespace, ...size)).toBe('128Mi')
  expect((await place.ends(0, 'plan')).stdout).toContain('Nothing to do')
})
