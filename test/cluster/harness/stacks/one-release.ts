import { expect, vi } from 'vitest'
import type { CommandPlace, ReplicaRow } from '../command-place.ts'

interface Status {
  readonly health: { readonly state: string; readonly reasons: readonly unknown[] }
  readonly rows: readonly ReplicaRow[]
}

/** Expects that everything is healthy and that all replicas run the same release. */
export async function expectOneRelease(place: CommandPlace): Promise<void> {
  // On a busy machine, a node may not answer within the time limit of a command.
  const { rows } = await vi.waitFor(
    async () => {
      const status = await place.json<Status>('status')
      expect(status.health, JSON.stringify(status.health, null, 2)).toMatchObject({ state: 'healthy', reasons: [] })
      return status
    },
    { timeout: 60_000, interval: 2_000 },
  )
  expect(rows.filter(({ readiness }) => readiness.state !== 'ready')).toEqual([])
  expect(new Set(rows.map(({ release }) => release)).size, JSON.stringify(rows, null, 2)).toBe(1)
}
