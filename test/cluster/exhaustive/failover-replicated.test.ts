import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { kubectl } from '../harness/kubectl.ts'
import { registryImage } from '../harness/registry-image.ts'
import { postgres, psql, resources } from '../harness/stacks/postgres.ts'
import { mirror, twoRegions } from '../harness/stacks/two-regions.ts'

const lag = `select extract(epoch from now() - coalesce((select last_msg_send_time from pg_stat_wal_receiver
  where status = 'streaming'), pg_last_xact_replay_timestamp())) where pg_is_in_recovery()`

/** PostgreSQL, whose empty volume is filled by `fill`. */
const filledBy = (fill: string) => ({
  user: 999,
  command: ['sh', '-ec', `[ -s $PGDATA/PG_VERSION ] || { ${fill}; }; chmod 700 $PGDATA; exec postgres -k /tmp -h '*'`],
})

/** Each test continues the one before. */
describe('a database with its own replication', () => {
  const { eu, us, start, ends, sql, write, remove } = twoRegions()
  const rowsIn = (namespace: string) => sql(namespace, 'select count(*) from orders')

  beforeAll(async () => {
    const allowed = "printf 'host all all all trust\\nhost replication all all trust\\n' >>$PGDATA/pg_hba.conf"
    const command = ['psql', '-h', 'shop-db', '-U', 'postgres', '-c', 'select pg_promote() where pg_is_in_recovery()']
    const client = { needs: ['db'], resources }
    await write(
      {
        db: { ...postgres, pod: filledBy(`initdb -U postgres; ${allowed}`) },
        promote: { ...client, kind: 'job', image: postgres.image, pod: { user: 999, command }, before: ['api'] },
        api: { ...client, kind: 'service', image: await registryImage('stand-in'), ports: { http: 8080 } },
      },
      {
        failover: { replicated: { db: { addresses: ['10.0.0.0/8'], lag: [...psql, lag], maxLagSeconds: 600 } } },
        inStandby: {
          db: { pod: filledBy(`until pg_basebackup -h shop-db.${eu} -U postgres -D $PGDATA -R -c fast; do :; done`) },
        },
      },
    )
    await ends(0, 'deploy')
    await sql(eu, 'create table orders as select generate_series(1, 100)')
  })

  afterAll(remove)

  test('follows in the standby, which says how far it is behind', async () => {
    await expect.poll(() => rowsIn(us)).toBe('100')
    expect(await ends(0, 'standby', ...mirror)).toMatch(/^pass +db: .* behind, of 10 min/m)
  })

  test('is promoted only when it has everything that the stopped clients wrote', async () => {
    await sql(eu, 'alter system set max_wal_senders = 0')
    await kubectl(eu, 'delete', 'pod', 'shop-db-0')
    await expect.poll(() => sql(eu, 'insert into orders select generate_series(1, 50)')).toBe('INSERT 0 50')
    const command = start('failover', '--to', 'us', '--yes', ...mirror)
    await command.line(/us: waiting for the replication of db/)
    expect(await rowsIn(us)).toBe('100')
    await sql(eu, 'alter system reset max_wal_senders')
    await kubectl(eu, 'delete', 'pod', 'shop-db-0')
    const { exitCode, stdout, stderr } = await command.ended
    expect(exitCode, `${stdout}\n${stderr}`).toBe(0)
    expect(stdout).toMatch(/^db: has the data of .*its clients had stopped by then$/m)
    expect(await sql(us, 'insert into orders values (0)')).toBe('INSERT 0 1')
    expect(await rowsIn(us)).toBe('151')
  })

  test('is no standby in the former cluster until it follows again', async () => {
    expect(await ends(1, 'standby', ...mirror)).toContain('db in eu does not follow the active one')
    expect(await ends(1, 'failover', '--to', 'eu', '--yes', ...mirror)).toContain('nothing was changed')
  })
})
