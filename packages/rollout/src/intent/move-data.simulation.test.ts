import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { watchServing } from '../../testing/serving-watch.ts'
import { claim, type Region, regionNames, SimulatedRegions } from '../../testing/simulated-regions.ts'
import type { Roles } from '../records/roles.ts'

/** A client that writes a row to whichever cluster accepts it, and remembers those that were confirmed. */
class Client {
  readonly confirmed = new Map<number, { readonly atMs: number; readonly region: Region }>()
  readonly #regions: SimulatedRegions
  #rows = 0
  hasSeenTwoWriters = false

  constructor(regions: SimulatedRegions) {
    this.#regions = regions
  }

  write(): void {
    const writers = this.#regions.writers()
    if (writers.length > 1) this.hasSeenTwoWriters = true
    for (const region of writers) {
      this.#regions.worlds[region].storage.write(claim, ++this.#rows)
      this.confirmed.set(this.#rows, { atMs: this.#regions.clock.nowMs(), region })
    }
  }

  /** Confirmed rows that the database of a cluster does not have. */
  missingIn(region: Region): readonly number[] {
    const rows = this.#regions.worlds[region].storage.rowsOf(claim)
    return [...this.confirmed.keys()].filter((row) => !rows.includes(row))
  }
}

async function withCopy() {
  const regions = await SimulatedRegions.deployed()
  const client = new Client(regions)
  client.write()
  await regions.run((command) => command.backUp('eu'))
  await regions.pause(10_000)
  client.write()
  return { regions, client }
}

test.each(regionNames)('a failover that is killed at any call loses no row if the next one goes to %s', async (to) => {
  let killAt = 0
  for (; ; killAt++) {
    const { regions, client } = await withCopy()
    if ((await regions.run((command) => command.failover('us'), killAt)) !== 'killed') break
    await regions.pause(10_000)
    const hasStopped = !regions.writers().includes('eu')
    // The database itself runs until its last backup is taken: it is its clients that have stopped.
    if (hasStopped) client.write()
    expect(await regions.run((command) => command.failover(to)), `call ${killAt}`).toMatchObject({ active: to })
    expect([regions.writers(), client.missingIn(to), client.hasSeenTwoWriters], `call ${killAt}`).toEqual([
      [to],
      [],
      false,
    ])
  }
  expect(killAt).toBeGreaterThan(50)
})

test('a failover that cannot take a backup stops nothing, and leaves deploys possible', async () => {
  const { regions } = await withCopy()
  regions.destination.isReachable = false
  const refusal = await regions.run((command) => command.failover('us'))
  expect(refusal).toMatchObject({
    code: 'ROLLOUT_FAILOVER_STOPPED',
    hint: expect.stringContaining('Nothing was stopped'),
  })
  expect(regions.writers()).toEqual(['eu'])
  expect(regions.worlds.eu.records.get('roles')).not.toHaveProperty('moving')
})

const killAt = fc.option(fc.nat(90), { nil: undefined, freq: 2 })
const step = fc.record({
  kind: fc.constantFrom(
    'backup',
    'deploy',
    'restore',
    'undo',
    'restore node',
    'break node',
    'failover',
    'lose',
    'return',
  ),
  region: fc.constantFrom(...regionNames),
  ordinal: fc.nat(2),
  killAt,
})

type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

/** An operator who runs commands in any order and always finishes with a failover. */
class History {
  readonly regions: SimulatedRegions
  readonly client: Client
  /** Rows that a command has said it would set aside or lose. */
  readonly announced = new Set<number>()

  constructor({ regions, client }: { regions: SimulatedRegions; client: Client }) {
    this.regions = regions
    this.client = client
  }

  /** The newest record among the clusters that answer. */
  get roles(): Roles {
    const { worlds, lost } = this.regions
    const records = regionNames.flatMap((name) => (name === lost ? [] : (worlds[name].records.get('roles') as Roles)))
    return records.toSorted((a, b) => b.atMs - a.atMs)[0] as Roles
  }

  async take({ kind, region, ordinal, killAt }: Step): Promise<void> {
    const { regions } = this
    const active = this.roles.active as Region
    const isSettled = this.roles.moving === undefined && regions.lost !== active
    if (kind === 'failover' && region !== regions.lost) await regions.run((command) => command.failover(region), killAt)
    if (kind === 'lose' && regions.lost === undefined && regions.guarded === undefined) this.#lose(region)
    if (kind === 'return') await this.comeBack()
    if (kind === 'break node') this.#breakNode(region, ordinal)
    if (kind === 'restore node' && region !== regions.lost) await this.#restoreNode(region, ordinal)
    if (!isSettled) return
    if (kind === 'backup' && regions.writers().includes(active)) await regions.run((one) => one.backUp(active), killAt)
    if (kind === 'deploy') regions.version++
    if (kind === 'deploy') await regions.run((command) => command.deploy(active, true), killAt)
    if (kind !== 'restore' && kind !== 'undo') return
    // Both say that they set the present data aside. That it is kept is checked for all rows at the end.
    await regions.run((command) => command.restore(active, { mode: kind }), killAt)
    this.#announce(() => true)
  }

  /** A failover after a loss says that what was saved since the last copy is lost. */
  #lose(region: Region): void {
    this.regions.lost = region
    const copied = this.regions.destination.copies.findLast((copy) => copy.claim === claim)?.rows ?? []
    this.#announce((row) => !copied.includes(row))
  }

  #announce(isLost: (row: number) => boolean): void {
    for (const row of this.client.confirmed.keys()) if (isLost(row)) this.announced.add(row)
  }

  /** As the runbook says, a cluster that returns is made a standby, unless nothing has taken over from it. */
  async comeBack(): Promise<void> {
    const { regions } = this
    if (regions.lost === undefined) return
    const { active, moving } = this.roles
    const to = (moving?.to ?? active) as Region
    regions.guarded = regions.lost
    regions.lost = undefined
    if (this.regions.writers().length > 1) this.client.hasSeenTwoWriters = true
    await this.finish(to)
    regions.guarded = undefined
  }

  /** Finishes what is open, as the errors of the commands advise. */
  async finish(to: Region): Promise<void> {
    for (const region of regionNames) {
      const open = this.regions.worlds[region].records.get('restore-of-db') as { state: string } | undefined
      if (open === undefined || open.state === 'restored' || this.roles.active !== region) continue
      await this.regions.run((command) =>
        command.restore(region, { mode: open.state === 'undoing' ? 'undo' : 'restore' }),
      )
      this.#announce(() => true)
    }
    expect(await this.regions.run((command) => command.failover(to))).toMatchObject({ active: to })
  }

  #breakNode(region: Region, ordinal: number): void {
    const world = this.regions.worlds[region]
    const nodes = world.observe().resources.find(({ id }) => id === 'sim/n')?.replicas ?? []
    if (nodes.every(({ readiness }) => readiness.state === 'ready')) world.breakReplica('sim/n', ordinal)
  }

  async #restoreNode(region: Region, ordinal: number): Promise<void> {
    await this.regions.run((command) => command.backUp(region, 'n'))
    await this.regions.run((command) => command.restore(region, { name: `n-${ordinal}`, from: 'snapshot' }))
  }
}

test('no confirmed row is lost unannounced, no volume with rows is deleted, one cluster writes, and the quorum holds', async () => {
  const property = fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 14 }), async (steps) => {
    const history = new History(await withCopy())
    const { regions, client, announced } = history
    const worlds = Object.values(regions.worlds)
    const lapses = worlds.map((world) => watchServing(world, (id) => (id === 'sim/n' ? 2 : undefined)))
    for (const world of worlds)
      world.changes.on('change', () => (client.hasSeenTwoWriters ||= regions.writers().length > 1))
    for (const next of steps) {
      await history.take(next)
      await regions.pause(10_000)
      // The clients of the database are the first that a failover stops.
      if (history.roles.moving === undefined) client.write()
    }
    await history.comeBack()
    const to = (history.roles.moving?.to ?? history.roles.active) as Region
    await history.finish(to)
    await regions.pause(10_000)

    expect(regions.writers()).toEqual([to])
    expect(client.missingIn(to).filter((row) => !announced.has(row))).toEqual([])
    const stored = worlds.flatMap(({ storage }) => [...storage.volumes.values()].flat())
    expect([...client.confirmed.keys()].filter((row) => !stored.includes(row))).toEqual([])
    expect([client.hasSeenTwoWriters, lapses.flat()]).toEqual([false, []])
  })
  await fc.assert(property, { numRuns: generatedInputs(200) })
})
