import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { fixtureResource } from '../testing/fixture-resource.ts'
import { killProcesses } from '../testing/kill-processes.ts'
import { type LocalPlace, makeLocalPlace, processesOf, untilTrue } from '../testing/local-place.ts'

const { signal } = new AbortController()

async function reboot({ target, home, killSupervisor }: LocalPlace, meanwhile: () => void = () => undefined) {
  await killSupervisor()
  await killProcesses(processesOf(home))
  await untilTrue(() => processesOf(home).length === 0)
  meanwhile()
  await target.supervise({ signal })
}

test('a stopped replica stays stopped over a new revision and a reboot, and then starts in that revision', async () => {
  await using place = await makeLocalPlace()
  const { suite, target, home } = place
  await suite.run(await fixtureResource({ component: 'api', replicas: 2 }))
  const next = await fixtureResource({ component: 'api', replicas: 2, revision: 'b' })
  const choice = { id: next.id, ordinals: [0], signal }
  await target.stopReplicas(choice)
  expect(processesOf(home)).toHaveLength(1)
  await suite.apply(next, 'hold')
  await target.replaceReplica({ id: next.id, ordinal: 1, signal })
  await reboot(place)
  expect(await suite.ready(next)).toMatchObject({ replicas: [{ name: 'api-1' }], stopped: [{ name: 'api-0' }] })
  expect(processesOf(home)).toHaveLength(1)
  await target.startReplicas(choice)
  await suite.ready(next)
  expect(await suite.revisions(next, [0, 1])).toEqual(['b', 'b'])
})

test('a restarted replica that was held back from a new revision is up to date when the old one returns', async () => {
  await using place = await makeLocalPlace()
  const { suite, target } = place
  const resource = await fixtureResource({ component: 'node' })
  await suite.run(resource)
  await target.restartReplica({ id: resource.id, ordinal: 0, signal })
  await suite.ready(resource)
  await suite.apply(await fixtureResource({ component: 'node', revision: 'b' }), 'hold')
  await suite.apply(resource, 'hold')
  expect((await target.observe({ signal })).resources).toMatchObject([{ replicas: [{ digest: resource.digest }] }])
})

test('vanished data blocks a boot and is reported to a plan, and a lost vote blocks a deploy too', async () => {
  await using place = await makeLocalPlace()
  const { suite, target, home } = place
  const resource = await fixtureResource({ component: 'node', set: { lastVote: 'vote.json' } })
  const data = join(home.data, 'node-0')
  const vote = (step: number) => writeFileSync(join(data, 'vote.json'), `{"height": "7", "round": 0, "step": ${step}}`)
  const heldBack = async (detail: string) =>
    (await suite.until(resource, ({ readiness }) => readiness.detail.includes(detail))).replicas[0]
  await suite.run(resource)
  vote(3)
  await target.restartReplica({ id: resource.id, ordinal: 0, signal })

  await reboot(place, () => renameSync(data, `${data}-unmounted`))
  expect(await heldBack('has vanished')).toMatchObject({ lostData: [data] })
  expect(existsSync(data)).toBe(false)
  mkdirSync(data)
  expect((await target.observe({ wanted: [resource], signal })).vanishedData).toEqual([
    { replica: 'node-0', places: [data] },
  ])
  await suite.apply(resource)
  await heldBack('is missing or unreadable')
  vote(2)
  await suite.apply(resource)
  await heldBack('is at height 7 (round 0, step 2)')
  vote(3)
  await suite.run(resource)
})

test('a directory that its program has emptied is no loss, and a deleted home is reported', async () => {
  await using place = await makeLocalPlace()
  const { suite, target, home } = place
  const resource = await fixtureResource({ component: 'spool' })
  const restart = () => target.restartReplica({ id: resource.id, ordinal: 0, signal })
  await suite.run(resource)
  writeFileSync(join(home.data, 'spool-0/mail'), '')
  await restart()
  rmSync(join(home.data, 'spool-0/mail'))
  await restart()
  await suite.ready(resource)

  await place.killSupervisor()
  rmSync(home.root, { recursive: true })
  expect(target.forgotten()).toEqual([expect.stringContaining(`spool-0 (process ${processesOf(home)})`)])
})
