import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { blockAt, headOf, type KnownBlock, settledBlock } from '../support/chains/chain.ts'
import { Place } from '../support/harness/place.ts'
import type { CommandEnd } from '../support/harness/running-command.ts'

describe('windlass up in the foreground', () => {
  let place: Place
  let stack: string
  let end: CommandEnd
  let known: KnownBlock

  beforeAll(async () => {
    place = await Place.make()
    stack = place.writeStack({ components: [{ traffic: { enabled: false }, detector: { enabled: false } }] })
    const up = place.start(['up', stack])
    await up.line(/^Release 1 is verified/)
    await up.line(/^healthy: release 1/)
    known = await settledBlock(place.node(0))
    up.signal('SIGINT')
    end = await up.ended
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('shows its target, and that all gates have passed', () => {
    expect(end.stdout.split('\n')[0]).toBe(`windlass up ${stack} → local (home)`)
    expect(end.stdout).toMatch(/^Release 1 is verified \(\d/m)
  })

  test('stops everything at the first Ctrl-C and exits 0', async () => {
    expect(end).toMatchObject({ exitCode: 0, signal: null })
    expect(end.stderr).toMatch(/stopping; press Ctrl-C again to stop at once/)
    expect(end.stdout).toMatch(/everything is stopped; the data is kept\n$/)
    await place.expectNothingLeft()
  })

  test('continues the same chain after a restart, and kills everything at the second Ctrl-C', async () => {
    const up = place.start(['up', stack])
    await up.line(/^Release \d+ is verified/)
    expect((await headOf(place.node(0))).number).toBeGreaterThan(known.number)
    expect(await blockAt(place.node(0), known.number)).toEqual(known)

    up.signal('SIGINT')
    await up.line(/stopping/)
    up.signal('SIGINT')
    expect((await up.ended).exitCode).toBe(130)
    await place.expectNothingLeft()
  })

  test('stops what it has started if interrupted before the gates have passed, and reports it as JSON', async () => {
    place.write('silent.js', 'setInterval(() => {}, 1_000)\n')
    const silent = { kind: 'service', image: './silent.js', ports: { http: place.ports.api } }
    const components = { silent: { ...silent, probes: { ready: { port: 'http', path: '/' } } } }
    const environments = { local: { target: 'local' } }
    place.write('silent.json', JSON.stringify({ name: 'local', components, environments }))
    const up = place.start(['up', 'silent.json', '--json'])
    await up.line(/"operation-started"/)
    up.signal('SIGINT')
    const { exitCode, stdout, stderr } = await up.ended
    expect(exitCode).toBe(130)
    expect(JSON.parse(stdout)).toMatchObject({ state: 'interrupted', release: { status: 'interrupted' } })
    const events = stderr
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(events.at(-1)).toMatchObject({ type: 'release-finished', status: 'removed' })
    await place.expectNothingLeft()
  })
})
