import { expect } from 'vitest'
import type { CommandPlace } from '../command-place.ts'
import { lookRepeatedly } from './look-repeatedly.ts'

export interface HeightWatch extends AsyncDisposable {
  /** Highest head among the nodes that answered, for each poll with an answer; 0 if no node was listed. */
  readonly heights: readonly number[]
}

/** Polls the nodes of a chain with `status`, as a user would, until disposal. */
export function watchHeights(place: CommandPlace): HeightWatch {
  const heights: number[] = []
  const looking = lookRepeatedly(
    async () => {
      const rows = await place.rows()
      const heads = rows.flatMap(({ height }) => height ?? [])
      // Skip polls in which nodes were too slow to answer; a status without any node is a failure.
      if (heads.length > 0 || rows.length === 0) heights.push(Math.max(0, ...heads))
    },
    // Each poll runs a command, and several tests poll at once: without a pause they would starve the cluster on this
    // host.
    { pauseMs: 6_000 },
  )
  return { heights, [Symbol.asyncDispose]: () => looking[Symbol.asyncDispose]() }
}

/** Expects that the chain never lost more than one block, which a stopping node may take with it, and that it grew. */
export function expectBlocks(heights: readonly number[]): void {
  const lost = heights.filter((height, index) => height < Math.max(...heights.slice(0, index)) - 1)
  expect(lost, `of ${heights.join(', ')}`).toEqual([])
  expect((heights.at(-1) ?? 0) - (heights[0] ?? 0)).toBeGreaterThanOrEqual(3)
}
