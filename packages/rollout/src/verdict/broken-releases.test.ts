import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { simulatedSite } from '../../testing/simulated-site.ts'
import { change } from '../change/change.ts'
import { verifyRelease } from '../intent/release/verify-release.ts'
import { restartIntent } from '../intent/replica-intents.ts'
import { isBroken } from '../records/failed-checks.ts'
import { brokenReleaseWarnings, doubtfulReleaseWarnings, rollbackDestination } from '../records/rollback-destination.ts'
import { verdictOf } from '../records/verdicts.ts'

const ends = (outcome: string) => ({ verdict: { outcome } })

/** Deploys a site with a check. `statuses` has those of the versions that do not answer 200. */
async function checkedSite(statuses: Record<number, number>, api: object = { migrates: true }) {
  const other = { version: 1 }
  const beside = () => ({
    resources: [simulatedResource({ id: 'sim/other', body: { ...goodBody, ...other } })],
    workloads: [],
  })
  const settings = { api, web: { checks: [{ get: '/items' }] } }
  const site = await simulatedSite(({ version }) => statuses[version] ?? 200, { settings, beside, observeMs: 2_000 })
  const broken = async () => (await site.releases()).filter(isBroken).map(({ number }) => number)
  return { ...site, other, broken }
}

test('a kept release fails with its way out, and so do its retry and a correction that does not help', async () => {
  const { deploy, broken } = await checkedSite({ 2: 500, 3: 500 })
  const next = [{ command: { name: 'rollback', arguments: ['1'] } }]
  const serving = expect.arrayContaining([{ component: 'api', replicas: 2 }])
  const verdict = { outcome: 'failed', cause: { what: expect.stringContaining('answers 500') }, serving, next }
  const kept = { ...verdict, left: undefined, whyKept: expect.any(String) }
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict: kept })
  expect(await deploy(2)).toMatchObject({ state: 'unchanged', verdict })
  expect(await deploy(3)).toMatchObject({ state: 'deployed', verdict })
  expect(await deploy(4)).toMatchObject(ends('verified'))
  expect(await broken()).toEqual([2, 3])
})

test('an unrelated deploy and its retry pass, but that release is broken too', async () => {
  const { deploy, other, broken } = await checkedSite({ 2: 500 })
  await deploy(2)
  expect(await deploy(2, { only: ['other'] })).toMatchObject(ends('not-verified'))
  other.version++
  expect(await deploy(2)).toMatchObject({ state: 'deployed', ...ends('not-verified') })
  expect(await deploy(2)).toMatchObject({ state: 'unchanged', ...ends('not-verified') })
  expect(await broken()).toEqual([2, 3])
})

test('the retry of a release that was left in place is compared with the last working one', async () => {
  const { deploy } = await checkedSite({ 2: 500 }, {})
  expect(await deploy(2, { rollbackOnFailure: false })).toMatchObject({ state: 'failed' })
  expect(await deploy(2)).toMatchObject({ state: 'rolled-back', release: { rollback: { to: 1 } } })
})

test('a check that newly gets 503 fails without a rollback', async () => {
  const { deploy } = await checkedSite({ 2: 503 }, {})
  const verdict = { outcome: 'failed', whyKept: expect.stringContaining('maintenance'), left: undefined }
  expect(await deploy(2)).toMatchObject({ state: 'deployed', verdict })
})

test.each([
  [500, 'failed'],
  [200, 'verified'],
])('a restart after which a check gets %i is %s', async (status, outcome) => {
  const statuses: Record<number, number> = {}
  const { context } = await checkedSite(statuses)
  const emit = () => Object.assign(statuses, { 1: status })
  const restart = restartIntent(['api'], (component) => ({ component }))
  expect(await change({ ...context, emit }, restart)).toMatchObject({ state: 'done', ...ends(outcome) })
})

test.each(['verify', 'deploy'])('only a pass of the failed check in %s clears the mark', async (command) => {
  const statuses = { 2: 500 }
  const { deploy, context, broken, releases } = await checkedSite(statuses)
  const again = () => (command === 'verify' ? verifyRelease(context) : deploy(2))
  const outcomes = async () => (await releases()).map(verdictOf).map((one) => one?.outcome)
  await deploy(2)
  for (const status of [500, 429, 404]) {
    statuses[2] = status
    expect(await again()).toMatchObject(ends('failed'))
    expect([await broken(), (await outcomes())[1]]).toEqual([[2], 'failed'])
  }
  statuses[2] = 200
  expect(await again()).toMatchObject(ends('verified'))
  expect([await broken(), (await outcomes())[1]]).toEqual([[], 'verified'])
})

test('a rollback skips a broken release and says so, unless the user names it or none works', async () => {
  const site = await checkedSite({ 2: 503 }, {})
  await site.deploy(2)
  const whileBroken = await site.releases()
  await site.deploy(3)
  const releases = await site.releases()
  const choose = (choice: Parameters<typeof rollbackDestination>[0]) => {
    const destination = rollbackDestination(choice)
    return [destination.number, ...brokenReleaseWarnings(choice, destination)]
  }
  const known =
    'Release 2 is known to be broken: http://shop.test/items fails its check: it answers 503 instead of 2xx.'
  expect(choose({ releases })).toEqual([1, `${known} The rollback skips it.`])
  expect(choose({ releases, number: 2 })).toEqual([2, known])
  expect(choose({ releases: releases.slice(1) })).toEqual([2, known])
  expect(choose({ releases: whileBroken })).toEqual([1])
  expect(choose({ releases: whileBroken, isEmergency: true })).toEqual([1, `${known} The rollback skips it.`])
})

test('a rollback to a release whose page was gone names the last one that had it', async () => {
  const site = await simulatedSite(({ version }) => (version === 1 ? 200 : 404), { observeMs: 2_000 })
  await site.deploy(2)
  await site.deploy(3)
  const releases = await site.releases()
  expect(doubtfulReleaseWarnings(releases, rollbackDestination({ releases }))).toEqual([
    'Release 2 was not verified: http://shop.test/ answers 404 instead of 200. The last release without such a problem is 1.',
  ])
})

test('the user must name a target that lies beyond other outputs', async () => {
  const site = await checkedSite({ 2: 503 }, {})
  await site.deploy(2)
  await site.deploy(3)
  const releases = (await site.releases()).map((release) => ({
    ...release,
    description: { ...Object(release.description), outputs: { contract: { ADDRESS: `0x${release.number}` } } },
  }))
  expect(() => rollbackDestination({ releases })).toThrow(
    'The last working release is 1, but the outputs of a job have changed',
  )
  expect(rollbackDestination({ releases, number: 1 }).number).toBe(1)
})

test('the last working release outlasts the pruning of the history', async () => {
  const { deploy, other, releases } = await checkedSite({ 2: 500 })
  for (; other.version < 5; other.version++) await deploy(2, { keepReleases: 1 })
  expect((await releases()).map(({ number }) => number)).toEqual([1, 4, 5])
})
