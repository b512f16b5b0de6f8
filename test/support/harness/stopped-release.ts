import type { ReleaseHealth } from '@windlass/rollout/health'
import { expect } from 'vitest'
import { blockAt, headOf, settledBlock } from '../chains/chain.ts'
import {
  blocksAdded,
  type ChainSample,
  ChainWatch,
  fewestAnswering,
  longestStandstillMs,
} from '../chains/chain-watch.ts'
import { replicaProcesses } from './home-processes.ts'
import { type Overrides, Place } from './place.ts'

/** Blocks slow enough that the rollout reaches a node before the chain has grown by five blocks. */
const slowChain = { detector: { enabled: false }, node: { consensus: { blockTimeSeconds: 2 } } }

/** Proof of work has gaps, but after a gap of ten block times the chain counts as stalled. */
const maxStandstillMs = 20_000

/** Starts the local stack with slow blocks and without the detector. */
export async function startSlowChain(): Promise<Place> {
  const place = await Place.make()
  await place.done(['up', place.writeStack({ components: [slowChain] }), '--detach'])
  return place
}

/** Writes the stack of `startSlowChain` with changes, and returns the file's name. */
export function writeChanged(place: Place, components: Overrides): string {
  return place.writeStack({ file: 'changed.yaml', components: [slowChain, components] })
}

/** Writes a stack whose block reward changes five blocks above the current head. */
export async function writeOtherRules(place: Place): Promise<{ readonly stack: string; readonly height: number }> {
  const height = Number((await headOf(place.node(1))).number) + 5
  const upgrades = [{ height, blockRewardWei: '1' }]
  return { stack: writeChanged(place, { node: { consensus: { upgrades } } }), height }
}

interface StoppedRelease {
  readonly paragraph: string
  readonly diagnosis: unknown
  /** Evidence files about the nodes. */
  readonly files: Readonly<Record<string, string>>
}

/**
 * Runs a release that must fail at the first node and be rolled back, and meanwhile watches the network from outside.
 */
export async function stoppedAtFirstNode(place: Place, words: readonly string[]): Promise<StoppedRelease> {
  const before = replicaProcesses(place.home)
  const watch = new ChainWatch([0, 1, 2].map((ordinal) => place.node(ordinal)))
  const end = await place.run([...words, '--verbose'])
  expectServed(await watch.stop())

  expect(end.exitCode, end.stderr).toBe(3)
  const after = replicaProcesses(place.home)
  expect(after['node-0']).not.toBe(before['node-0'])
  expect({ ...after, 'node-0': 0 }).toEqual({ ...before, 'node-0': 0 })

  const [, number] = /^release (\d+) failed and was rolled back$/m.exec(end.stdout) ?? []
  const { release, evidence } = JSON.parse((await place.done(['history', String(number), '--json'])).stdout)
  expect(release).toMatchObject({ status: 'rolled-back', rollback: { to: 1 } })
  expect(end.stdout).toContain(`\n\n${release.paragraph}\n\n`)
  expect(release.paragraph).toMatch(
    /node-1 and node-2 keep serving\. Everything was rolled back to release 1 and verified\.$/m,
  )
  expect(evidence).toMatchObject({ release: Number(number), gaps: [] })

  const health: ReleaseHealth = JSON.parse((await place.done(['health', '--json'])).stdout)
  expect(health).toMatchObject({ state: 'healthy', release: { number: 1 } })
  const settled = await settledBlock(place.node(0))
  for (const other of [1, 2]) expect(await blockAt(place.node(other), settled.number)).toEqual(settled)
  return { paragraph: release.paragraph, diagnosis: evidence.diagnosis, files: evidence.components.node }
}

/** Expects that a quorum answered every poll and that the chain continued. */
function expectServed(samples: readonly ChainSample[]): void {
  expect(fewestAnswering(samples)).toBe(2)
  expect(blocksAdded(samples)).toBeGreaterThan(3)
  expect(longestStandstillMs(samples)).toBeLessThan(maxStandstillMs)
}
