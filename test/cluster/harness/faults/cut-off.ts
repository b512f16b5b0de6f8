import type { ReleaseHealth } from '@windlass/rollout/health'
import { expect, vi } from 'vitest'
import { apiServer } from '../api-server.ts'
import type { CommandPlace } from '../command-place.ts'

/**
 * Expects that the release left by a killed or paused command serves, and that health reports it as in progress or cut
 * off, whether or not the lock has expired.
 */
export async function expectCutOff(place: CommandPlace): Promise<void> {
  const reason = expect.stringMatching(/^release \d+ (is under way, by windlass deploy by|was cut off: its command \()/)
  // A pod may still be starting, which takes minutes if its volume cannot be mounted at the first attempt.
  await vi.waitFor(
    async () => {
      const { state, reasons }: ReleaseHealth = JSON.parse((await place.run('health', '--json')).stdout)
      expect(reasons).toContainEqual({ state: 'degraded', reason })
      expect(state, JSON.stringify(reasons, null, 2)).toBe('degraded')
    },
    { timeout: 300_000, interval: 2_000 },
  )
}

/** Releases the lock, as its expiry would. Another test covers the expiry itself. */
export async function freeLock({ namespace }: CommandPlace, stack: string): Promise<void> {
  const metadata = { name: `windlass-${stack}`, namespace }
  await apiServer().remove({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata })
}
