import { isRecord } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import { describe, expect, test } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { goodBody, simulatedResource } from '../../testing/simulated-body.ts'
import { stackOf, workload } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { healthOf } from '../findings/health.ts'
import { returnTo } from '../intent/release-intent.ts'
import { readPreparedUpgrade } from '../records/prepared-upgrade.ts'
import { releaseFormat } from '../records/release.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { performUpgrade } from '../tasks/perform-upgrade.ts'
import type { Watching } from '../tasks/watcher-task.ts'
import { replaceWatcherImage } from './replace-watcher-image.ts'

const snapshotJob = {
  spec: { jobTemplate: { spec: { template: { spec: { containers: [{ command: ['take-snapshots'] }] } } } } },
}

/** A cluster with two releases and the watcher `old`. Only the image `new` states a format. */
async function withOldWatcher() {
  const simulation = simulate()
  const { target, world, clock, deploy } = simulation
  const image = async () => {
    const watcher = (await target.applied(context)).find(({ component }) => component === 'watcher')
    return isRecord(watcher?.body) ? watcher.body['says'] : undefined
  }
  const events: RolloutEvent[] = []
  const { signal } = new AbortController()
  const context = { target, clock, signal, holder: 'windlass deploy', emit: (one: RolloutEvent) => events.push(one) }
  for (const version of [1, 2]) {
    const resources = [
      simulatedResource({ id: 'sim/app', body: { ...goodBody, replicas: 1, version } }),
      simulatedResource({ id: 'sim/watcher', body: { ...goodBody, replicas: 1, says: 'old' } }),
    ]
    const description = stackOf({ watcher: { kind: 'watcher', image: 'old' } })
    await deploy({ resources, workloads: resources.map((one) => workload(one, 1)) }, { description })
  }
  extendTarget(target, {
    async call() {
      const format = (await image()) === 'new' ? releaseFormat : undefined
      return { status: 200, headers: {}, body: JSON.stringify({ open: [], format }) }
    },
  })
  const rollBack = async () => {
    const wanted = returnTo((await simulation.releases())[0] ?? expect.fail())
    return deploy(wanted.rendered, { ...wanted, emit: context.emit })
  }
  const app = () => world.observe().resources.find(({ id }) => id === 'sim/app')?.replicas[0]?.readiness.sinceMs
  return { ...simulation, context, events, image, rollBack, app }
}

describe('a watcher of an earlier version in a cluster', () => {
  test('is replaced without a release or another restart, and no rollback brings it back', async () => {
    const { context, image, releases, rollBack, app, events } = await withOldWatcher()
    const readySinceMs = app()
    await replaceWatcherImage(context, 'watcher', 'new')
    expect([await image(), (await releases()).length, app()]).toEqual(['new', 2, readySinceMs])
    expect(await rollBack()).toMatchObject({ state: 'deployed' })
    expect(await image()).toBe('new')
    expect(events.map(({ type }) => type)).not.toContain('watcher-blind')
  })

  test('stays, with the history as it was, if the other image is outdated too', async () => {
    const { context, image, releases } = await withOldWatcher()
    const before = await releases()
    await expect(replaceWatcherImage(context, 'watcher', 'older')).rejects.toMatchObject({
      code: 'ROLLOUT_WATCHER_OUTDATED',
    })
    expect([await image(), await releases()]).toEqual(['old', before])
  })

  test('lets a rollback go on, after which that and the status call it blind', async () => {
    const { rollBack, events, context } = await withOldWatcher()
    expect(await rollBack()).toMatchObject({ state: 'deployed' })
    expect(events.filter(({ type }) => type === 'watcher-blind')).toHaveLength(1)
    const reasons = [{ reason: expect.stringContaining('watcher is blind') }]
    expect(await rollBack()).toMatchObject({ state: 'unchanged' })
    expect(events.filter(({ type }) => type === 'watcher-blind')).toHaveLength(2)
    expect(await healthOf(context)).toMatchObject({ state: 'degraded', reasons })
  })
})

test('an upgrade that 0.7.0 has prepared is performed by the watcher that replaces its own', async () => {
  const { target, clock, deploy, releases, context, image, world } = await withOldWatcher()
  const stored = { records: target.records, signal: context.signal }
  const chainWith = (version: number) => {
    const node = simulatedResource({ id: 'sim/node', body: { ...goodBody, replicas: 1, version } })
    const backup = simulatedResource({ id: 'batch/v1/CronJob/node-backup', body: { ...goodBody, ...snapshotJob } })
    return { resources: [node, { ...backup, component: 'node' }], workloads: [workload(node, 1)] }
  }
  const { rendered, description } = (await releases()).at(-1) ?? expect.fail()
  const chain = chainWith(1)
  const resources = [...rendered.resources, ...chain.resources]
  await deploy({ resources, workloads: [...rendered.workloads, ...chain.workloads] }, { description })
  // That version stored a release without its format, and no facts beside a body.
  const { format: _, ...release } = (await target.records.read({ ...stored, name: 'release-000003' })) as {
    format: number
  }
  await target.records.write({ ...stored, name: 'release-000003', value: release })
  const value = {
    version: 1,
    height: 9,
    wasPlanned: false,
    backsUp: false,
    by: 'windlass deploy --at-halt',
    settings: { node: { height: 9 } },
    rendered: chainWith(2),
    replaces: digestOf(chain),
  }
  await target.records.write({ ...stored, name: 'prepared-upgrade', value })

  await replaceWatcherImage(context, 'watcher', 'new')
  const titles: string[] = []
  const watch = { announce: ({ title }: { title: string }) => titles.push(title) }
  const watching = { target, clock, watch, config: { name: 'watcher' }, logger: { info() {} } } as unknown as Watching
  await performUpgrade(watching, (await readPreparedUpgrade(stored)) ?? expect.fail(), context.signal)

  expect(titles.at(-1)).toBe('The upgrade at height 9 is done.')
  const node = world.observe().resources.find(({ id }) => id === 'sim/node')
  expect([node?.replicas[0]?.digest, await image()]).toEqual([chainWith(2).resources[0]?.digest, 'new'])
  expect(await readPreparedUpgrade(stored)).toBeUndefined()
})
