import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubectl } from '../harness/kubectl.ts'
import { registryImage } from '../harness/registry-image.ts'
import { postgres, resources } from '../harness/stacks/postgres.ts'
import { mirror, twoRegions } from '../harness/stacks/two-regions.ts'

/** Each test continues the one before. */
describe('a release with a standby', () => {
  const { eu, us, outside, server, start, ends, sql, reach, write, serveCopies, remove } = twoRegions()
  const rowsIn = (namespace: string) => sql(namespace, 'select count(*) from orders')
  const running = async (namespace: string) =>
    (await kubectl(namespace, 'get', 'statefulsets,deployments,cronjobs', '-o', 'name')).split('\n').filter(Boolean)

  let backup: Awaited<ReturnType<typeof serveCopies>>
  const writeWith = async (password: string) =>
    write({
      db: {
        ...postgres,
        backup: { ...backup, copies: { ...backup.copies, password: { ...backup.copies.password, value: password } } },
      },
      api: { kind: 'service', image: await registryImage('stand-in'), ports: { http: 8080 }, needs: ['db'], resources },
    })

  beforeAll(async () => {
    backup = await serveCopies()
    await writeWith('for-tests')
    await ends(0, 'deploy')
    await sql(eu, 'create table orders as select generate_series(1, 100)')
  })

  afterAll(remove)

  test('runs in the first cluster; the standby is ready once it finds a copy', async () => {
    expect(await running(us)).toEqual([])
    expect(await ends(1, 'standby', ...mirror)).toContain('db: There is no copy of its data.')
    expect(await ends(1, 'failover', '--to', 'us', '--yes', ...mirror)).toContain('nothing was changed')
    await ends(0, 'backup', '--env', 'test/eu')
    expect(await ends(0, 'standby', ...mirror)).toContain('eu is active; every standby is ready')
  })

  test('refuses a deploy with another password for the copies, and keeps its database running', async () => {
    const uid = () => kubectl(eu, 'get', 'pod', 'shop-db-0', '-o', 'jsonpath={.metadata.uid}')
    const before = await uid()
    await writeWith('another')
    expect(await ends(1, 'deploy')).toContain('wrong password')
    await writeWith('for-tests')
    expect([await uid(), await rowsIn(eu)]).toEqual([before, '100'])
  })

  test('moves without losing a row, also beside a stale lock, and if the command is killed at every step', async () => {
    await server.leaveLock('shop/shop-db-backup', 'for-tests')
    await sql(eu, 'insert into orders select generate_series(1, 50)')
    const words = ['failover', '--to', 'us', '--yes', ...mirror]
    const inEu = [/eu: stopping/, /eu: taking the last backup/]
    const inUs = [/us: marking the copies/, /restoring the copy/, /us: .*exchanging/, /^release 2/]
    for (const step of [...inEu, ...inUs, /eu: becoming a standby/]) {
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
    expect(await ends(0, 'status')).toMatch(/^eu is healthy.*^us is healthy.*^\S*db-0 +ready/ms)
    expect(await ends(0, 'history')).toMatch(/^eu +us +WHEN.*\n1 \w+ +1 \w+ +\S+ +deploy /m)
    expect(await ends(0, 'health')).toMatch(/this is a standby; us is the active cluster.*Active cluster: us/s)
  })

  test('takes over from a lost cluster only if a person confirms it, and says what is lost', async () => {
    await sql(us, 'insert into orders select generate_series(1, 20)')
    await ends(0, 'backup', '--env', 'test/us')
    await sql(us, 'insert into orders select generate_series(1, 7)')
    await reach('eu')
    expect(await ends(1, 'failover', '--to', 'eu', '--yes')).toContain('add --lost us')
    expect(await ends(0, 'failover', '--to', 'eu', '--lost', 'us', '--yes')).toContain('what was saved later is lost')
    expect(await rowsIn(eu)).toBe('170')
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
    expect(await rowsIn(eu)).toBe('170')
    await ends(0, 'health')
  })

  test('restores the copy of the other cluster, which is newer than its own snapshots from before the failover', async () => {
    await sql(eu, 'delete from orders')
    expect(await ends(0, 'backup', 'list', '--env', 'test/eu')).toMatch(/^shop-db-0 .* snapshot /m)
    await ends(0, 'restore', 'db', '--env', 'test/eu', '--yes')
    expect(await rowsIn(eu)).toBe('170')
  })
})
