import { afterAll, expect, test } from 'vitest'
import { kubectl } from './harness/kubectl.ts'
import { lookingOnly } from './harness/looking-only.ts'
import { postgres } from './harness/stacks/postgres.ts'
import { mirror, twoRegions } from './harness/stacks/two-regions.ts'

const { eu, us, startWith, ends, sql, write, serveCopies, remove } = twoRegions()

afterAll(remove)

test('a planned failover moves every row to the standby, and stops the former database, with consent if that signs', async () => {
  await write({ db: { ...postgres, signs: true, backup: await serveCopies() } })
  await ends(0, 'deploy')
  await ends(0, 'backup', '--env', 'test/eu')
  await sql(eu, 'create table orders as select generate_series(1, 100)')
  using looking = await lookingOnly(['eu', 'us'])
  const planned = await startWith(looking.environment, ['failover', '--to', 'us', '--dry-run']).ended
  expect([planned.exitCode, looking.writes], planned.stderr).toEqual([0, []])
  expect(planned.stdout).toMatch(
    /^eu: prove\n.*before anything stops.*last backup of db.*^us: restore\n.*^us: start\n.*db is created.*^eu: stand by/ms,
  )
  const failover = ['failover', '--to', 'us', '--yes', ...mirror]
  expect(await ends(1, ...failover)).toContain('ROLLOUT_FAILOVER_SIGNS')
  expect(await ends(0, ...failover, '--accept-double-signing')).toContain('us is active')
  expect(await sql(us, 'select count(*) from orders')).toBe('100')
  expect(await kubectl(eu, 'get', 'statefulsets', '-o', 'name')).toBe('')
  expect(await ends(0, 'history')).toMatch(/failover to us: stop.*failover to us: restore/s)
})
