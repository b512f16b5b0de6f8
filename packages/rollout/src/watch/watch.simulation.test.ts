import { describe, expect, it } from 'vitest'
import { chainRelease } from '../../testing/simulated-release.ts'
import { watched } from '../../testing/watched-release.ts'
import { change } from '../change/change.ts'
import { actionIntent } from '../intent/action-intent.ts'
import { planRestart } from '../intent/plan-restart.ts'
import { removeRelease } from '../intent/release/remove-release.ts'
import { readActions } from '../records/action-history.ts'
import { addFigures, figuresBetween } from './figures.ts'
import { StuckNodes, volumeRepairs } from './repairs.ts'
import { componentsUnderChange } from './troubles.ts'
import type { FigureRows } from './watch-state.ts'

const { signal } = new AbortController()
const minuteMs = 60_000

describe('messages', () => {
  it('are none on a quiet day', async () => {
    const { watchFor, messages } = await watched()
    await watchFor(24 * 60 * minuteMs)
    expect(messages).toEqual([])
  })

  it('are one within a minute for a dead node, with what serves and the next command, and one when it is back', async () => {
    const { world, watchFor, messages, types, mend } = await watched()
    world.breakReplica('sim/node', 2)
    await watchFor(45_000)
    expect(messages).toMatchObject([{ severity: 'warning', title: 'node-2 crashes: it exited with code 1.' }])
    expect(messages[0]?.text).toContain('Still serving: node (2 of 3), app.\nNext: windlass logs node --previous')
    await watchFor(60 * minuteMs)
    mend('sim/node', 2)
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem', 'over'])
    expect(messages[1]?.incident).toBe(messages[0]?.incident)
  })

  it.each([
    ['daily for a critical problem', 0.01, 2],
    ['never for a warning', 0.1, 0],
  ])('are repeated %s', async (_, freeShare, repeats) => {
    const { disk, clock, watchFor, messages, restartWatcher } = await watched()
    disk.freeShare = freeShare
    for (let hour = 0; hour < 50; hour++) {
      await watchFor(minuteMs)
      restartWatcher()
      await watchFor(minuteMs)
      await clock.sleep({ ms: 58 * minuteMs, signal })
    }
    expect(messages.filter(({ title }) => title.startsWith('Still not over'))).toHaveLength(repeats)
  })

  it('are held back for ten minutes at most by a command that only holds the lock', async () => {
    const seen = await (await watched()).snapshot()
    const isSilentAfter = (minutes: number) => {
      const holder = { holder: 'a restore', acquiredAtMs: seen.atMs - minutes * minuteMs, expiresAtMs: seen.atMs }
      return componentsUnderChange({ ...seen, holder }, [], {})('node')
    }
    expect([9, 11].map(isSilentAfter)).toEqual([true, false])
  })

  it('come as quickly for a fault that the first look of a new watcher finds', async () => {
    const { world, clock, watchFor, types, restartWatcher } = await watched()
    world.breakReplica('sim/app', 0)
    restartWatcher({ sinceMs: clock.nowMs() })
    await watchFor(45_000)
    expect(types()).toEqual(['problem'])
  })

  it('are none for a problem that does not last', async () => {
    const { world, watchFor, messages, mend } = await watched()
    world.breakReplica('sim/app', 0)
    await watchFor(15_000)
    mend('sim/app', 0)
    await watchFor(10 * minuteMs)
    expect(messages).toEqual([])
  })

  it('are two for a full disk that stops everything, one after the other', async () => {
    const { world, watchFor, messages, types, disk, mend } = await watched()
    disk.freeShare = 0
    await watchFor(2 * minuteMs)
    for (const ordinal of [0, 1, 2]) world.breakReplica('sim/node', ordinal)
    await watchFor(2 * minuteMs)
    world.breakReplica('sim/app', 0)
    await watchFor(30 * minuteMs)
    disk.freeShare = 0.5
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem'])
    for (const ordinal of [0, 1, 2]) mend('sim/node', ordinal)
    mend('sim/app', 0)
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem', 'over'])
    expect(messages[0]).toMatchObject({ severity: 'critical', title: expect.stringContaining('/home is 100 % full') })
  })

  it('name what is still broken five minutes after a full disk was freed', async () => {
    const { world, watchFor, messages, types, disk, mend } = await watched()
    disk.freeShare = 0
    world.breakReplica('sim/node', 2)
    await watchFor(2 * minuteMs)
    disk.freeShare = 0.5
    await watchFor(60 * minuteMs)
    mend('sim/node', 2)
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem', 'worse', 'over'])
    expect(messages[1]?.title).toMatch(/^The cause is gone, but not this: node-2 crashes/)
    expect(messages[2]?.title).toMatch(/^Over: node-2 crashes/)
  })

  it('name the cause first if its users fail with it', async () => {
    const { world, watchFor, messages } = await watched()
    world.breakReplica('sim/app', 0)
    world.remove('sim/node')
    await watchFor(5 * minuteMs)
    expect(messages).toMatchObject([{ title: 'sim/node is not there.', text: expect.stringContaining('Also: app') }])
  })

  it('say when a problem gets worse, and report a later fault by itself', async () => {
    const { world, watchFor, messages, types } = await watched()
    world.breakReplica('sim/node', 2)
    await watchFor(2 * minuteMs)
    world.breakReplica('sim/node', 1)
    await watchFor(60 * minuteMs)
    world.breakReplica('sim/app', 0)
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem', 'worse', 'problem'])
    expect(messages[1]).toMatchObject({ severity: 'critical', title: expect.stringContaining('1 of 3 replicas serve') })
  })

  it('fold a node that fails every other minute for hours', async () => {
    const { world, watchFor, messages, types, mend } = await watched()
    for (let turn = 0; turn < 100; turn++) {
      world.breakReplica('sim/node', 2)
      await watchFor(minuteMs)
      mend('sim/node', 2)
      await watchFor(minuteMs)
    }
    await watchFor(31 * minuteMs)
    expect(types()).toEqual(['problem', 'over', 'problem', 'over'])
    expect(messages[3]?.text).toContain('It came back 99 times.')
  })

  it('report a stalled chain once', async () => {
    const { world, clock, watchFor, messages } = await watched()
    world.network.stalledFromMs = clock.nowMs()
    await watchFor(30 * minuteMs)
    expect(messages).toMatchObject([{ severity: 'critical', text: expect.stringContaining('No node mines') }])
  })

  it.each([
    ['is deployed', { version: 2, readyAfterMs: 50_000 }],
    ['failed and was rolled back', { version: 2, behaviour: 'stuck' }],
  ] as const)('are only the outcome of a release that %s', async (outcome, node) => {
    const { deploy, watchFor, messages } = await watched()
    await Promise.all([deploy(chainRelease({ node })), watchFor(30 * minuteMs)])
    expect(messages.map(({ title }) => title)).toEqual([`Release 2 (deploy) ${outcome}.`])
  })

  it('do not announce a removal while the stack starts again', async () => {
    const { deploy, target, clock, watchFor, messages } = await watched()
    await removeRelease({ target, clock, signal, holder: 'a test', emit() {}, environment: 'test', volumes: 'keep' })
    const started = deploy(chainRelease({ node: { readyAfterMs: 50_000 } }))
    await clock.sleep({ ms: 10_000, signal })
    await Promise.all([started, watchFor(5 * minuteMs)])
    expect(messages.map(({ title }) => title)).toEqual(['Release 3 (deploy) is deployed.'])
  })

  it('say what a release has not verified', async () => {
    const { deploy, watchFor, messages } = await watched()
    await Promise.all([deploy(chainRelease({ app: { version: 2 } }), { until: 'applied' }), watchFor(minuteMs)])
    expect(messages).toMatchObject([
      {
        title: 'Release 2 (deploy) was applied, but not verified.',
        text: expect.stringContaining('not verified: no gate was awaited; run `windlass verify`'),
      },
    ])
  })

  it('report a node that dies while a release changes something else', async () => {
    const { deploy, world, watchFor, types } = await watched()
    const deployed = deploy(chainRelease({ app: { version: 2, behaviour: 'stuck' } }))
    await watchFor(15_000)
    world.breakReplica('sim/node', 2)
    await watchFor(45_000)
    expect(types()).toEqual(['problem'])
    await deployed
  })

  it('report a node that dies while a command restarts something else', async () => {
    const rendered = chainRelease({ app: { readyAfterMs: 55_000 } })
    const { target, clock, world, watchFor, messages } = await watched(rendered)
    const context = { target, clock, signal, holder: 'windlass restart', emit: () => undefined }
    const plan = () => planRestart({ rendered, observation: world.observe(), component: 'app' })
    const restarted = change(context, actionIntent({ what: 'restart app', plan }))
    world.breakReplica('sim/node', 2)
    await watchFor(50_000)
    expect(messages).toMatchObject([{ title: 'node-2 crashes: it exited with code 1.' }])
    await restarted
  })

  it('are not repeated by a watcher that starts again, which still reports the end', async () => {
    const { world, watchFor, types, mend, restartWatcher } = await watched()
    world.breakReplica('sim/node', 2)
    await watchFor(2 * minuteMs)
    restartWatcher()
    await watchFor(2 * minuteMs)
    mend('sim/node', 2)
    await watchFor(2 * minuteMs)
    expect(types()).toEqual(['problem', 'over'])
  })

  it.each([
    ['system', 10 * minuteMs, ['watcher']],
    ['system', minuteMs / 2, []],
    ['command', 10 * minuteMs, []],
  ] as const)('after an orderly stop by the %s for %i ms are %j', async (by, ms, expected) => {
    const { clock, watchFor, types, stopWatcher, restartWatcher } = await watched()
    stopWatcher(by)
    await clock.sleep({ ms, signal })
    restartWatcher()
    await watchFor(minuteMs)
    expect(types()).toEqual(expected)
  })

  it('are one after a power loss, however long the start takes', async () => {
    const { pause, watchFor, messages, mend, restartWatcher } = await watched(
      chainRelease({ node: { readyAfterMs: 55_000 } }),
    )
    await pause()
    for (const ordinal of [0, 1, 2]) mend('sim/node', ordinal)
    mend('sim/app', 0)
    restartWatcher()
    await watchFor(10 * minuteMs)
    expect(messages).toMatchObject([{ type: 'watcher', title: expect.stringMatching(/^Everything was down from/) }])
  })
})

describe('figures', () => {
  it('have the time at which they were measured', async () => {
    const seen = await (await watched()).snapshot()
    const rows: FigureRows = []
    for (const atMs of [40_000, 55_000, 70_000, 190_000]) addFigures(rows, { ...seen, atMs })
    const { timesMs, figures } = figuresBetween(rows, 0, 200_000)
    expect(timesMs).toEqual([55_000, 70_000, 120_000, 190_000])
    expect(figures.find(({ kind }) => kind === 'peers')?.values).toEqual([2, 2, null, 2])
  })

  it('keep a week within a fixed number of rows, with its worst values and its gaps', async () => {
    const { snapshot } = await watched()
    const seen = await snapshot()
    const [volume = expect.fail()] = seen.survey.volumes
    const rows: FigureRows = []
    const lastMinute = 8 * 24 * 60
    for (let minute = 0; minute <= lastMinute; minute++) {
      const volumes = [{ ...volume, availableBytes: minute === 5_000 ? 1e7 : 5e8 }]
      if (minute < 6_000 || minute > 6_200)
        addFigures(rows, { ...seen, atMs: minute * minuteMs, survey: { ...seen.survey, volumes } })
    }
    expect(rows.length).toBeLessThan(1_050)
    const { timesMs, figures } = figuresBetween(rows, 0, lastMinute * minuteMs)
    // The first point covers half an hour, and has the time of its last minute.
    expect(timesMs[0]).toBe((24 * 60 + 29) * minuteMs)
    expect(new Set(figures.find(({ kind }) => kind === 'disk')?.values)).toEqual(new Set([50, 99, null]))
    expect(figures.find(({ kind, name }) => kind === 'peers' && name === 'node-1')?.values.at(-1)).toBe(2)
  })
})

describe('repairs', () => {
  it('restart a node that stands still while the others advance, as an action', async () => {
    const { world, target, clock, pause, snapshot } = await watched()
    const stuck = new StuckNodes()
    const frozenAt = world.network.height()
    const follow = async () => {
      const seen = await snapshot()
      for (const node of seen.chains?.[0]?.facts.nodes ?? [])
        if (node.ordinal === 1 && node.state === 'answers') node.status.height = frozenAt
      return stuck.follow(seen, 2 * minuteMs)
    }
    expect(await follow()).toEqual([])
    await pause()
    expect(await follow()).toEqual([])
    await pause()
    const [repair = expect.fail(), ...others] = await follow()
    expect([repair.what, others]).toEqual(['restart node-1', []])
    const context = { target, clock, signal, holder: 'the watcher', emit: () => undefined }
    const restart = () =>
      change(
        context,
        actionIntent({
          what: repair.what,
          plan: ({ observation }) => repair.plan(chainRelease({}), observation),
        }),
      )
    await restart()
    expect(await readActions({ records: target.records, signal })).toMatchObject([
      { status: 'done', what: 'restart node-1' },
    ])

    world.breakReplica('sim/node', 0)
    await expect(restart()).rejects.toMatchObject({ code: 'ROLLOUT_QUORUM' })
  })

  it('restart no node of a chain that has stalled', async () => {
    const { world, clock, pause, snapshot } = await watched()
    world.network.stalledFromMs = clock.nowMs()
    const stuck = new StuckNodes()
    for (let minute = 0; minute < 5; minute++) {
      expect(stuck.follow(await snapshot(), minuteMs)).toEqual([])
      await pause()
    }
  })

  it.each([
    [0.5, 4e9, []],
    [0.1, 4e9, [1.5e9]],
    [0.1, 1.2e9, [1.2e9]],
    [0.1, 1e9, []],
  ])('grow a volume with a free share of %d up to %d bytes', async (freeShare, limit, sizes) => {
    const { disk, snapshot, world } = await watched()
    disk.freeShare = freeShare
    const seen = await snapshot()
    const survey = { ...seen.survey, volumes: seen.survey.volumes.map((volume) => ({ ...volume, component: 'node' })) }
    const repairs = volumeRepairs({ ...seen, survey }, { node: limit }, (resource, bytes) => ({
      ...resource,
      body: bytes,
    }))
    const plans = repairs.map((repair) => repair.plan(chainRelease({}), world.observe()))
    expect(plans.map(({ rendered }) => rendered.resources[0]?.body)).toEqual(sizes)
  })
})
