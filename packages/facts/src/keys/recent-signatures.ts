import { z } from 'zod'
import type { Beacon } from '../ask/beacon.ts'
import type { Registered } from './beacon-keys.ts'
import { askLiveKeys } from './foreign-attestations.ts'

const headerSchema = z.object({ header: z.object({ message: z.object({ proposer_index: z.coerce.string() }) }) })

/**
 * Looks for a signature of these keys after a slot that the rewards of settled epochs do not show: an attestation of the
 * last two epochs, or a block. Describes the one it finds.
 */
export async function findRecentSignature(
  beacon: Beacon,
  registered: readonly Registered[],
  afterSlot: number,
): Promise<string | undefined> {
  const { presentEpoch, presentSlot, slotsPerEpoch, ask } = beacon
  for (const epoch of [presentEpoch, presentEpoch - 1].filter((one) => one * slotsPerEpoch > afterSlot))
    if ((await askLiveKeys(beacon, epoch, registered))?.length) return `an attestation in epoch ${epoch}`
  const indexes = new Set(registered.map(({ index }) => index))
  for (let slot = presentSlot; slot > afterSlot; slot--) {
    const block = await ask(headerSchema, `/eth/v1/beacon/headers/${slot}`)
    if (block && indexes.has(block.header.message.proposer_index)) return `the block of slot ${slot}`
  }
  return undefined
}
