import { expect, vi } from 'vitest'
import { CommandPlace } from '../command-place.ts'
import { registryImage } from '../registry-image.ts'

/** Number of nodes that the chain of {@link chainRelease} needs for its quorum. */
export const quorum = 2

/** A chain of three nodes with a block every two seconds, without an entry and without monitoring. */
export async function chainRelease(node: Readonly<Record<string, unknown>> = {}): Promise<CommandPlace> {
  return CommandPlace.make({
    stack: { file: 'test/cluster/fixtures/small-chain.yaml' },
    images: { 'builtin:chain': await registryImage('node') },
    overrides: { node, entry: { enabled: false }, monitoring: { enabled: false } },
  })
}

/** A configuration change that replaces every node of the chain. */
export function nodesOf(maxHashesPerSecond: number) {
  return { node: { config: { mining: { maxHashesPerSecond } } } }
}

/** Height of the node that is furthest behind, once all nodes report theirs. */
export function leastHeight(place: CommandPlace): Promise<number> {
  return vi.waitFor(
    async () => {
      const heights = (await place.rows()).map(({ height = 0 }) => height)
      expect(heights).not.toContain(0)
      return Math.min(...heights)
    },
    { timeout: 60_000, interval: 2_000 },
  )
}
