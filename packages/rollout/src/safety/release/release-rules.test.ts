import { expect, test } from 'vitest'
import { extendTarget } from '../../../testing/extend-target.ts'
import { quorumRelease, stackOf } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { verifyRelease } from '../../intent/release/verify-release.ts'
import { type PreparedUpgrade, writePreparedUpgrade } from '../../records/prepared-upgrade.ts'
import { writeRoles } from '../../records/roles.ts'

const { signal } = new AbortController()
const [first, second] = [quorumRelease({}), quorumRelease({ version: 2 })]
const withoutRights = { cluster: { missingPermissions: async () => ['delete pods'] } }

test('a rollback is exempt from a rule that refuses the same release as a deploy', async () => {
  const { deploy } = simulate()
  await deploy(first)
  const other = { description: { ...stackOf({}), name: 'other' } }
  await expect(deploy(second, other)).rejects.toMatchObject({ code: 'WINDLASS_OTHER_STACK' })
  expect(await deploy(second, { ...other, intent: { kind: 'rollback', to: 1 } })).toMatchObject({ state: 'deployed' })
})

test("the watcher's upgrade passes the rules of stacks, and needs no more than its own rights", async () => {
  const { deploy, target } = simulate()
  const description = { ...stackOf({}), cluster: 'eu' }
  await deploy(first, { description })
  const prepared: PreparedUpgrade = {
    version: 2,
    height: 9,
    wasPlanned: true,
    backsUp: false,
    by: 'a test',
    settings: {},
    rendered: { resources: [], workloads: [] },
    replaces: '',
  }
  const upgrade = () => deploy(second, { description, dueUpgrade: { prepared, base: 1 } })
  await expect(upgrade()).rejects.toThrow('A command has just changed the release.')
  await writePreparedUpgrade({ records: target.records, signal }, prepared)
  await writeRoles(target, { version: 1, atMs: 1, active: 'us' }, signal)
  await expect(upgrade()).rejects.toMatchObject({ code: 'WINDLASS_OTHER_ACTIVE' })
  await writeRoles(target, { version: 1, atMs: 2, active: 'eu' }, signal)
  extendTarget(target, withoutRights)
  expect(await upgrade()).toMatchObject({ state: 'deployed' })
})

test.each([
  ['removes what the release has dropped', {}, 0],
  ['keeps it if a rule refuses that', withoutRights, 1],
])('verify %s', async (_, queries, left) => {
  const { deploy, target, clock, world } = simulate()
  await deploy(first)
  await deploy({ resources: [], workloads: [] }, { until: 'applied' })
  const changeContext = { target: extendTarget(target, queries), clock, signal, emit() {}, holder: 'a test' }
  expect(await verifyRelease(changeContext)).toMatchObject({ release: { status: 'deployed' } })
  expect(world.observe().resources).toHaveLength(left)
})
