/** Requests and CPU time with which a watcher reads the keys of Ethereum for an epoch. Each key misses one duty in a hundred. */

import { systemClock as clock } from '../packages/facts/src/clock.ts'
import { askValidatorKeys } from '../packages/facts/src/findings/ask-keys.ts'
import { epochMs, SimulatedBeacon } from '../packages/rollout/testing/simulated-beacon.ts'
import type { Benchmark } from './measure/version.ts'

const lookMs = 15_000
const epochs = 5

export const measure: Benchmark = async ({ signal }) => {
  const figures: Record<string, number> = {}
  for (const keys of [1, 100, 1_000]) {
    let atMs = 0
    const beacon = new SimulatedBeacon({ nowMs: () => atMs }, keys)
    beacon.attests = (index, epoch) => (index + epoch) % 100 !== 0
    const before = process.cpuUsage()
    for (; atMs < epochs * epochMs; atMs += lookMs) {
      const { unreadable } = await askValidatorKeys({
        target: beacon,
        clock,
        signal,
        workloads: [beacon.workload],
        chains: [],
      })
      if (unreadable.length > 0) throw new Error('The keys were not read.')
    }
    const { user, system } = process.cpuUsage(before)
    figures[`requests per epoch for ${keys} keys`] = beacon.requests / epochs
    figures[`CPU time per epoch for ${keys} keys, with the stand-in, ms`] = (user + system) / 1_000 / epochs
  }
  return figures
}
