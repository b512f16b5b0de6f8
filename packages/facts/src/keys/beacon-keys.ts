import { z } from 'zod'
import type { Beacon } from '../ask/beacon.ts'
import type { DutyRecord, KeyState, ValidatorKey } from './validator-key.ts'

const number = z.coerce.number()
const validatorSchema = z.object({
  index: z.string(),
  validator: z.object({
    pubkey: z.string(),
    slashed: z.boolean().default(false),
    activation_epoch: number,
    exit_epoch: number,
  }),
})
const gweiSchema = z
  .string()
  .regex(/^-?\d+$/)
  .transform(BigInt)
const rewardsSchema = z.object({
  total_rewards: z.array(z.object({ validator_index: z.string(), source: gweiSchema, target: gweiSchema })),
})
const balancesSchema = z.array(z.object({ index: z.string(), balance: gweiSchema }))

export type Registered = z.infer<typeof validatorSchema>

/** The entries of those keys that the chain knows; undefined if the node does not say. */
export async function askRegistered(beacon: Beacon, ids: readonly string[]): Promise<Registered[] | undefined> {
  // An empty list would ask for all validators of the network.
  if (ids.length === 0) return []
  const [schema, path] = [z.array(validatorSchema), '/eth/v1/beacon/states/head/validators']
  return (await beacon.ask(schema, path, { ids })) ?? askInParts(beacon, schema, { path, ids })
}

/** Attestations for an epoch may be included until the end of the next one. */
export const settledEpochs = 2

/** A validator that has started looks for a doppelganger for up to three epochs, and attests in the one after. */
export const silentEpochs = 4

export interface Attestations {
  readonly epoch: number
  /** These public keys had to attest in it. */
  readonly due: ReadonlySet<string>
  /** The attestations of these are in no block. */
  readonly missed: ReadonlySet<string>
}

/** The attestations of an epoch, by default of the last settled one; undefined if the node does not say. */
export async function askAttestations(
  beacon: Beacon,
  registered: readonly Registered[],
  epoch = beacon.headEpoch - settledEpochs,
): Promise<Attestations | undefined> {
  const obliged = registered.filter(({ validator }) => hasDuties(stateAt(Math.max(0, epoch), validator)))
  const keysOf = (chosen: readonly Registered[]) => new Set(chosen.map(({ validator }) => validator.pubkey))
  const due = keysOf(obliged)
  if (due.size === 0 || epoch < 0) return { epoch, due, missed: new Set() }
  const indexes = obliged.map(({ index }) => index)
  const fined = (await finedByRewards(beacon, epoch, indexes)) ?? (await finedByBalance(beacon, epoch, [...due]))
  return fined && { epoch, due, missed: keysOf(obliged.filter(({ index }) => fined.includes(index))) }
}

export function hasDuties(state: KeyState): boolean {
  return state === 'active' || state === 'exiting'
}

export function stateAt(epoch: number, validator: Registered['validator'] | undefined): KeyState {
  if (validator === undefined) return 'unknown'
  if (validator.slashed) return 'slashed'
  if (epoch < validator.activation_epoch) return 'pending'
  if (epoch >= validator.exit_epoch) return 'exited'
  // An exit without a date has the largest epoch there is.
  return Number.isSafeInteger(validator.exit_epoch) ? 'exiting' : 'active'
}

/** The settled epochs that were read of one set of keys. An epoch that the node no longer has is undefined. */
export type ReadEpochs = Map<number, Attestations | undefined>

/** These epochs are an hour on mainnet. */
const keptEpochs = 10
/** A key fails if it has missed this many of the last epochs. At one miss in a hundred, chance does that once in years. */
const failing = { missedEpochs: 3, ofEpochs: 4 }
/** One epoch is proof enough if most keys have missed it, and at least this many. */
const outageKeys = 5

/** Reads the state and the record of keys, and adds to `read`. Returns undefined if the node does not say. */
export async function askBeaconKeys(
  beacon: Beacon,
  publicKeys: readonly string[],
  read: ReadEpochs,
): Promise<readonly Omit<ValidatorKey, 'component'>[] | undefined> {
  const registered = await askRegistered(beacon, publicKeys)
  if (registered === undefined) return undefined
  const epochs = await recentEpochs(beacon, registered, read)
  const entries = new Map(registered.map(({ validator }) => [validator.pubkey, validator]))
  return publicKeys.map((id) => {
    const state = stateAt(beacon.headEpoch, entries.get(id))
    return { id, state, duties: epochs && hasDuties(state) ? recordOf(id, epochs) : undefined }
  })
}

/** Returns the newest epoch first. Older states are costly for a node, so they are asked for only after a miss. */
async function recentEpochs(beacon: Beacon, registered: readonly Registered[], read: ReadEpochs) {
  const last = beacon.headEpoch - settledEpochs
  const newest = read.get(last) ?? (await askAttestations(beacon, registered))
  if (newest === undefined) return undefined
  read.set(last, newest)
  const kept = Array.from({ length: keptEpochs }, (_, age) => last - age).filter((epoch) => epoch >= 0)
  const lacking = newest.missed.size > 0 ? kept.slice(0, failing.ofEpochs).filter((epoch) => !read.has(epoch)) : []
  await Promise.all(lacking.map(async (epoch) => read.set(epoch, await askAttestations(beacon, registered, epoch))))
  for (const epoch of read.keys()) if (!kept.includes(epoch)) read.delete(epoch)
  return kept.flatMap((epoch) => read.get(epoch) ?? [])
}

function recordOf(id: string, epochs: readonly Attestations[]): DutyRecord {
  const missesIn = (chosen: readonly Attestations[]) => chosen.filter(({ missed }) => missed.has(id)).length
  const missed = missesIn(epochs)
  const done = epochs.filter(({ due }) => due.has(id)).length - missed
  const [newest] = epochs
  if (!newest?.missed.has(id)) return { kind: 'attestations', done, missed, isFailing: false }
  const isOutage = newest.missed.size >= Math.max(outageKeys, newest.due.size / 2)
  const isRepeated = missesIn(epochs.slice(0, failing.ofEpochs)) >= Math.min(failing.missedEpochs, epochs.length)
  return { kind: 'attestations', done, missed, isFailing: isOutage || isRepeated }
}

/** A late attestation is fined for its source, and one for a wrong block for its target: only a missing one for both. */
async function finedByRewards({ ask }: Beacon, epoch: number, indexes: readonly string[]) {
  const rewards = await ask(rewardsSchema, `/eth/v1/beacon/rewards/attestations/${epoch}`, indexes)
  if (rewards?.total_rewards.length !== indexes.length) return undefined
  return rewards.total_rewards
    .filter(({ source, target }) => source < 0n && target < 0n)
    .map((one) => one.validator_index)
}

/** A slot without a block may have no state. */
const triedSlots = [0, 1, 2]

/** Serves clients without the rewards API: fines are taken when an epoch begins. Lodestar 1.5.1 ignores indexes here. */
async function finedByBalance(beacon: Beacon, epoch: number, ids: readonly string[]) {
  const first = (epoch + settledEpochs) * beacon.slotsPerEpoch
  const balancesAt = async (slots: readonly number[]) => {
    for (const slot of slots) {
      const path = `/eth/v1/beacon/states/${slot}/validator_balances`
      const balances =
        (await beacon.ask(balancesSchema, path, ids)) ?? (await askInParts(beacon, balancesSchema, { path, ids }))
      if (balances?.length === ids.length) return balances
    }
    return undefined
  }
  const [before, after] = await Promise.all([
    balancesAt(triedSlots.map((distance) => first - 1 - distance)),
    balancesAt(triedSlots.map((distance) => first + distance)),
  ])
  if (before === undefined || after === undefined) return undefined
  const earlier = new Map(before.map(({ index, balance }) => [index, balance]))
  // A sweep leaves whole ether, and a requested withdrawal is usually far larger than the fine of one epoch.
  const isFined = ({ index, balance }: (typeof after)[number]) => {
    const lossGwei = (earlier.get(index) ?? 0n) - balance
    return lossGwei > 0n && lossGwei < balance / 1_000n && balance % 1_000_000_000n !== 0n
  }
  return after.filter(isFined).map(({ index }) => index)
}

/** The beacon API promises no more in one address. */
const idsPerRequest = 30

/** Serves old clients, which take no list in the body of a request. */
async function askInParts<T>(
  { ask }: Beacon,
  schema: z.ZodType<T[]>,
  { path, ids }: { readonly path: string; readonly ids: readonly string[] },
) {
  const all: T[] = []
  for (let from = 0; from < ids.length; from += idsPerRequest) {
    const query = ids.slice(from, from + idsPerRequest).map((id) => `id=${id}`)
    const found = await ask(schema, `${path}?${query.join('&')}`)
    if (found === undefined) return undefined
    all.push(...found)
  }
  return all
}
