import type { FollowerSpec } from '@windlass/interfaces/follower-spec'
import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { chainRelease, stackOf } from '../../../testing/simulated-release.ts'
import { type Simulation, simulate } from '../../../testing/simulation.ts'
import { watched } from '../../../testing/watched-release.ts'
import { statusIn } from '../../findings/status.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'

/** Gives the height of an indexer from the head of the chain, and the head at its first query. */
type Indexer = (head: number, firstHead: number) => number | undefined

const keepsUp: Indexer = (head) => head
const stuck: Indexer = () => 0
const finalized: Indexer = (head) => head - 64 - (head % 100)

function releaseOf(version: number, settings: Partial<FollowerSpec> = {}): Rendered {
  const { resources, workloads } = chainRelease({ app: { version } })
  const query = { port: 'api', get: '/indexed', metric: 'indexed{chain="a"}' }
  const follows = { ...query, chain: 'node', maxLagBlocks: 5, stallSeconds: 60, blockTimeSeconds: 2, ...settings }
  return { resources, workloads: workloads.map((one) => (one.component === 'app' ? { ...one, follows } : one)) }
}

/** Answers the queries for the head of a chain with blocks of 2 s, and for the height of the current indexer. */
function serveHeights({ target, clock }: Simulation, current: () => Indexer): void {
  const call = target.call.bind(target)
  const startedMs = clock.nowMs()
  const firstHeads = new Map<Indexer, number>()
  target.call = async (options) => {
    const head = 400 + Math.floor((clock.nowMs() - startedMs) / 2_000)
    if (options.request.body?.includes('eth_chainId')) {
      const results = ['0x1', { number: `0x${head.toString(16)}`, hash: '0x1', timestamp: '0x1' }]
      return { status: 200, body: JSON.stringify(results.map((result, id) => ({ id, result }))) }
    }
    if (options.request.path !== '/indexed') return call(options)
    const indexer = current()
    const firstHead = firstHeads.get(indexer) ?? head
    firstHeads.set(indexer, firstHead)
    const body = `indexed_total 1\nindexed{chain="b"} 1\nindexed{job="x",chain="a"} ${indexer(head, firstHead)?.toExponential()}\n`
    return { status: 200, body }
  }
}

async function upgrade(old: Indexer, next: Indexer, settings: Partial<FollowerSpec> = {}, migrates = false) {
  const simulation = simulate()
  const { deploy, digests } = simulation
  await deploy(chainRelease({ app: { version: 1 } }))
  const first = digests()['app-0']
  serveHeights(simulation, () => (digests()['app-0'] === first ? old : next))
  const events: RolloutEvent[] = []
  const result = await deploy(releaseOf(2, settings), {
    description: stackOf({ app: { kind: 'service', image: 'app', migrates } }),
    observe: { defaultMs: 20_000 },
    emit: (event) => events.push(event),
  })
  return { ...result, events }
}

test.each<[string, string, Parameters<typeof upgrade>]>([
  ['keeps up', 'verified', [keepsUp, keepsUp]],
  ['stays at block 0', 'failed', [keepsUp, stuck]],
  ['stops at the head', 'failed', [keepsUp, (_, first) => first, { maxLagBlocks: 25 }]],
  ['stops after two blocks', 'failed', [keepsUp, (head, first) => Math.min(head, first + 2)]],
  ['rests for less than its stall time', 'verified', [keepsUp, (head, first) => (head < first + 20 ? first : head)]],
  ['stands still like the old version', 'not-verified', [stuck, stuck]],
  ['stands still, and may be migrating', 'not-verified', [keepsUp, stuck, {}, true]],
  ['stands still within a long stall time', 'not-verified', [keepsUp, stuck, { stallSeconds: 900 }]],
  ['is slower than the chain', 'not-verified', [keepsUp, (head) => Math.floor(head / 2)]],
  ['reports no height', 'not-verified', [keepsUp, () => undefined]],
  ['stands still far above the head', 'not-verified', [keepsUp, () => 5_000]],
  ['waits like the old version for a node that syncs', 'not-verified', [() => 5_000, () => 5_000]],
  ['sees each block before the node', 'verified', [keepsUp, (head) => head + 1, { maxLagBlocks: 0 }]],
  ['reads finalized blocks', 'verified', [finalized, finalized, { maxLagBlocks: 170, stallSeconds: 340 }]],
])('the release of an indexer that %s is %s', async (_, outcome, scenario) => {
  const state = outcome === 'failed' ? 'rolled-back' : 'deployed'
  expect(await upgrade(...scenario)).toMatchObject({ state, verdict: { outcome } })
})

test('an indexer that is catching up passes, with its rate and remaining time', async () => {
  const result = await upgrade(keepsUp, (head, first) => 4 * (head - first))
  expect(result).toMatchObject({ verdict: { outcome: 'verified' } })
  const reason = expect.stringMatching(
    /catching up: \d+ blocks behind node, it adds [\d.]+ a second, about [45] minutes remain/,
  )
  expect(result.events).toContainEqual(expect.objectContaining({ type: 'follower-progress', reason }))
})

test('an indexer far above the head has no lag in the status, and raises no alarm', async () => {
  const watcher = await watched()
  let indexer = keepsUp
  serveHeights(watcher, () => indexer)
  await watcher.deploy(releaseOf(2))
  indexer = () => 5_000
  await watcher.watchFor(240_000)
  expect(watcher.types().filter((type) => type !== 'release')).toEqual([])
  expect(statusIn(await watcher.snapshot()).replicas.at(-1)?.lagBlocks).toBeUndefined()
})

test('the watcher reports an indexer only after its stall time, and the status has its lag', async () => {
  const watcher = await watched()
  let indexer = keepsUp
  serveHeights(watcher, () => indexer)
  await watcher.deploy(releaseOf(2, { stallSeconds: 300 }))
  const incidents = () => watcher.types().filter((type) => type !== 'release')
  indexer = (_, first) => first
  await watcher.watchFor(240_000)
  expect(incidents()).toEqual([])
  await watcher.watchFor(180_000)
  expect(watcher.messages.at(-1)?.title).toMatch(/app-0 has stood still .* blocks behind node/)
  expect(statusIn(await watcher.snapshot()).replicas.at(-1)?.lagBlocks).toBeGreaterThan(200)
  indexer = keepsUp
  await watcher.watchFor(120_000)
  expect(incidents()).toEqual(['problem', 'over'])
})
