import type { SignsElsewhere } from '@windlass/interfaces/safety-answer'
import { z } from 'zod'
import type { Beacon } from '../ask/beacon.ts'
import { askAttestations, type Registered } from './beacon-keys.ts'

/** A key that is about to start, and what accounts for its recent attestations. */
export interface AttestingKey {
  readonly id: string
  /** This stack had stopped signing with it by this time. It is undefined for a new key. */
  readonly endedAtMs?: number | undefined
  /** The last epoch of its imported slashing history. */
  readonly importedEpoch?: number | undefined
}

/**
 * Asks a synced beacon node whether another client attests with one of the keys. Liveness is a best effort that a freshly started
 * node lacks, so the rewards of the last settled epoch count too.
 */
export async function askForeignAttestations(
  beacon: Beacon,
  registered: readonly Registered[],
  { keys, nowMs }: { readonly keys: readonly AttestingKey[]; readonly nowMs: number },
): Promise<SignsElsewhere> {
  if (registered.length === 0) return { state: 'no' }
  const epochs = [beacon.presentEpoch, beacon.presentEpoch - 1].filter((epoch) => epoch >= 0)
  const [genesisMs, settled, ...live] = await Promise.all([
    askGenesisMs(beacon, nowMs),
    askAttestations(beacon, registered),
    ...epochs.map((epoch) => askLiveKeys(beacon, epoch, registered)),
  ])
  const foreign = keys.filter(({ id, endedAtMs, importedEpoch = -1 }) => {
    const ownEpoch = endedAtMs === undefined ? -1 : Math.floor((endedAtMs - genesisMs) / beacon.epochMs)
    // A history does not excuse liveness: it may have been exported from a client that still runs.
    if (epochs.some((epoch, index) => epoch > ownEpoch && live[index]?.includes(id))) return true
    return settled?.due.has(id) && !settled.missed.has(id) && settled.epoch > Math.max(-1, ownEpoch, importedEpoch)
  })
  if (foreign.length > 0) return { state: 'yes', keys: foreign.map(({ id }) => id) }
  if (settled?.due.size === 0 || (settled !== undefined && live.at(-1) !== undefined)) return { state: 'no' }
  const reason = `the beacon node does not report ${settled ? 'liveness' : 'recent rewards'}`
  return { state: 'unknown', reason, isPartial: true }
}

const genesisSchema = z.object({ genesis_time: z.coerce.number() })

async function askGenesisMs({ ask, presentSlot, epochMs, slotsPerEpoch }: Beacon, nowMs: number): Promise<number> {
  const genesis = await ask(genesisSchema, '/eth/v1/beacon/genesis')
  return genesis ? genesis.genesis_time * 1_000 : nowMs - ((presentSlot + 1) * epochMs) / slotsPerEpoch
}

const livenessSchema = z.array(z.object({ index: z.coerce.string(), is_live: z.boolean() })).min(1)

/** Lists the keys that were seen in an epoch. Old versions of Lodestar have a route of their own. */
export async function askLiveKeys(
  { ask }: Beacon,
  epoch: number,
  registered: readonly Registered[],
): Promise<readonly string[] | undefined> {
  const path = '/eth/v1/validator/liveness'
  const indexes = registered.map(({ index }) => index)
  const query = [`epoch=${epoch}`, ...indexes.map((index) => `indices=${index}`)].join('&')
  const entries =
    (await ask(livenessSchema, `${path}/${epoch}`, indexes)) ?? (await ask(livenessSchema, `${path}?${query}`))
  if (entries === undefined) return undefined
  const live = new Set(entries.filter((entry) => entry.is_live).map(({ index }) => index))
  return registered.filter(({ index }) => live.has(index)).map(({ validator }) => validator.pubkey)
}
