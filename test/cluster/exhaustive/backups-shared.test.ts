import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { kubectl } from '../harness/kubectl.ts'
import { backupTools, copiesServer } from '../harness/stacks/copies-server.ts'
import { unscheduled } from '../harness/stacks/unscheduled.ts'

const server = copiesServer(`windlass-test-${randomUUID().slice(0, 8)}-copies`)
const [repository, password] = ['shop/tested-db-backup', 'for-tests']
const dayMs = 86_400_000

const db = (value = password) => ({
  ...{ kind: 'database', image: 'node:24-bookworm-slim', ports: { any: 9000 } },
  resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '512Mi' } },
  pod: { command: ['node', '-e', "net.createServer().listen(9000); process.on('SIGTERM', process.exit)"] },
  storage: { size: '64Mi', reclaim: 'Delete' },
  backup: {
    ...unscheduled,
    ...{ method: 'copy', image: backupTools, before: [] },
    copies: {
      to: server.destination('shop'),
      password: { from: 'literal', value, test: true },
      keep: { days: 1, weeks: 0, months: 0 },
      image: backupTools,
    },
  },
})

/** Each test continues the one before. */
describe('copies at a destination that others use too', () => {
  let place: CommandPlace

  const inVolume = (script: string) => kubectl(place.namespace, 'exec', 'tested-db-0', '--', 'sh', '-c', script)
  const restic = (words: string) => server.shell(repository, password, `restic --no-cache ${words}`)
  const countOf = async (environment: string) =>
    JSON.parse(await restic(`--no-lock snapshots --json --tag environment=${environment}`)).length

  beforeAll(async () => {
    await server.start()
    place = await CommandPlace.make({ stack: { components: { db: db() } } })
    await place.ends(0, 'deploy')
    await inVolume('truncate -s 300M /data/sparse')
    await place.ends(0, 'backup')
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    await server.remove()
  })

  test('name the oldest if `--at` is before it, and bring a sparse file back in the same space', async () => {
    expect((await place.ends(1, 'restore', 'db', '--at', '2020-01-01', '--yes')).stderr).toMatch(/oldest.*\d{4}-\d\d/s)
    await inVolume('rm /data/sparse')
    await place.ends(0, 'restore', 'db', '--yes')
    const [bytes, blocks] = (await inVolume("stat -c '%s %b' /data/sparse")).split(' ').map(Number)
    expect(bytes).toBe(300 * 2 ** 20)
    expect(blocks).toBeLessThan(2048)
    await inVolume('rm /data/sparse')
  })

  test('are deleted by retention only if they are those of the environment', async () => {
    for (const environment of ['test', 'other'])
      for (const days of [5, 20, 60]) {
        const time = new Date(Date.now() - days * dayMs).toISOString().slice(0, 19).replace('T', ' ')
        const tags = `windlass,format=1,environment=${environment}`
        await restic(`backup --host data-tested-db-0 --tag ${tags} --time '${time}' /etc/passwd`)
      }
    await place.ends(0, 'backup')
    expect([await countOf('test'), await countOf('other')]).toEqual([2, 3])
  })

  test('are taken beside the lock of a pod that was killed while it copied, and that lock is removed', async () => {
    const locks = () => server.shell(repository, password, 'ls "$RESTIC_REPOSITORY/locks"')
    // Reading it takes minutes.
    await inVolume('truncate -s 200G /data/sparse')
    const backup = place.start(['backup'])
    await expect.poll(locks).not.toBe('')
    const copying = (await place.names('/api/v1', 'pods')).filter((name) => name.includes('-copy-'))
    await kubectl(place.namespace, 'delete', 'pod', ...copying, '--grace-period=1')
    expect((await backup.ended).stderr).toContain('The pod that copies data-tested-db-0 has failed')
    expect(await locks()).not.toBe('')
    await inVolume('rm /data/sparse')
    await place.ends(0, 'backup')
    expect([await countOf('test'), await locks()]).toEqual([3, ''])
  })

  test('are taken beside the lock of another machine', async () => {
    await server.leaveLock(repository, password)
    await place.ends(0, 'backup')
    expect(await countOf('test')).toBe(4)
  })

  test('name a wrong password in words', async () => {
    place.write({ db: db('another') })
    const { stderr } = await place.ends(1, 'deploy')
    expect(stderr).toContain('wrong password')
    expect(stderr).not.toContain('message_type')
  })
})
