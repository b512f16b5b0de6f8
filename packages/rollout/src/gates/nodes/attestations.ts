import type { DutiesGateSpec } from '@windlass/target/gate-spec'
import { z } from 'zod'
import type { TargetContext } from '../../plan/clock.ts'
import { callReplica, jsonBody } from '../replica-call.ts'

const number = z.coerce.number()
/** The consensus specification has replaced `SECONDS_PER_SLOT` by `SLOT_DURATION_MS`. */
export const slotTimesSchema = z.union([
  z.object({ SLOTS_PER_EPOCH: number, SECONDS_PER_SLOT: number }),
  z
    .object({ SLOTS_PER_EPOCH: number, SLOT_DURATION_MS: number })
    .transform(({ SLOTS_PER_EPOCH, SLOT_DURATION_MS }) => ({
      SLOTS_PER_EPOCH,
      SECONDS_PER_SLOT: SLOT_DURATION_MS / 1000,
    })),
])
const syncingSchema = z.object({ head_slot: number, sync_distance: number })
const validatorsSchema = z.array(
  z.object({
    index: z.string(),
    validator: z.object({ pubkey: z.string(), activation_epoch: number, exit_epoch: number }),
  }),
)
const gweiSchema = z
  .string()
  .regex(/^-?\d+$/)
  .transform(BigInt)
const rewardsSchema = z.object({
  total_rewards: z.array(z.object({ validator_index: z.string(), source: gweiSchema, target: gweiSchema })),
})
const balancesSchema = z.array(z.object({ index: z.string(), balance: gweiSchema }))

/** The beacon API promises no more in one address. */
const idsPerRequest = 30

/** One consensus client of the chain that a validator asks. */
export interface Beacon {
  readonly slotsPerEpoch: number
  readonly epochMs: number
  /** The epoch of its newest block, and that of the present time. */
  readonly headEpoch: number
  readonly presentEpoch: number
  /** The `data` of an answer; undefined if there is none in that form. */
  ask<T>(schema: z.ZodType<T>, path: string, body?: unknown): Promise<T | undefined>
}

type Asked = TargetContext & { readonly spec: DutiesGateSpec; readonly callMs?: number | undefined }

/** The node with the newest head; `silent` if none answers, `unknown` if none says where its chain is. */
export async function findBeacon(options: Asked): Promise<Beacon | 'silent' | 'unknown'> {
  const { chain: component, nodes } = options.spec
  let hasAnswered = false
  const beacons = Array.from({ length: nodes }, async (_, ordinal): Promise<readonly Beacon[]> => {
    const ask: Beacon['ask'] = async (schema, path, body) => {
      const post = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      } as const
      const request = body === undefined ? ({ method: 'GET', path } as const) : { ...post, path }
      const answer = await callReplica({ ...options, component, ordinal, port: 'beacon', request })
      if (answer.state === 'silent') return undefined
      hasAnswered = true
      return z.object({ data: schema }).safeParse(jsonBody(answer.reply)).data?.data
    }
    const [rules, sync] = await Promise.all([
      ask(slotTimesSchema, '/eth/v1/config/spec'),
      ask(syncingSchema, '/eth/v1/node/syncing'),
    ])
    if (rules === undefined || sync === undefined) return []
    const { SLOTS_PER_EPOCH: slotsPerEpoch, SECONDS_PER_SLOT: slotSeconds } = rules
    const epochOf = (slot: number) => Math.floor(slot / slotsPerEpoch)
    const [headEpoch, presentEpoch] = [epochOf(sync.head_slot), epochOf(sync.head_slot + sync.sync_distance)]
    return [{ slotsPerEpoch, epochMs: slotsPerEpoch * slotSeconds * 1_000, headEpoch, presentEpoch, ask }]
  })
  const [newest] = (await Promise.all(beacons)).flat().toSorted((one, other) => other.headEpoch - one.headEpoch)
  return newest ?? (hasAnswered ? 'unknown' : 'silent')
}

/** Attestations for an epoch may be included until the end of the next one. */
export const settledEpochs = 2

export interface Attestations {
  readonly epoch: number
  /** Keys that had to attest in it. */
  readonly due: number
  /** Public keys of those whose attestation is in no block. */
  readonly missed: readonly string[]
}

/** The attestations of the last epoch that is settled; undefined if the node does not say. */
export async function askAttestations(
  beacon: Beacon,
  publicKeys: readonly string[],
): Promise<Attestations | undefined> {
  const epoch = beacon.headEpoch - settledEpochs
  const known = await askEach(beacon, validatorsSchema, '/eth/v1/beacon/states/head/validators', publicKeys)
  const due = known?.filter(
    ({ validator }) => validator.activation_epoch <= Math.max(0, epoch) && epoch < validator.exit_epoch,
  )
  if (due === undefined) return undefined
  if (due.length === 0 || epoch < 0) return { epoch, due: due.length, missed: [] }
  const keys = due.map(({ validator }) => validator.pubkey)
  const indexes = due.map(({ index }) => index)
  const fined = (await finedByRewards(beacon, epoch, indexes)) ?? (await finedByBalance(beacon, keys))
  const missed = due.filter(({ index }) => fined?.includes(index)).map(({ validator }) => validator.pubkey)
  return fined && { epoch, due: due.length, missed }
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
async function finedByBalance(beacon: Beacon, publicKeys: readonly string[]) {
  const first = beacon.headEpoch * beacon.slotsPerEpoch
  const balancesAt = async (slots: readonly number[]) => {
    for (const slot of slots) {
      const balances = await askEach(
        beacon,
        balancesSchema,
        `/eth/v1/beacon/states/${slot}/validator_balances`,
        publicKeys,
      )
      if (balances?.length === publicKeys.length) return balances
    }
    return undefined
  }
  const [before, after] = await Promise.all([
    balancesAt(triedSlots.map((distance) => first - 1 - distance)),
    balancesAt(triedSlots.map((distance) => first + distance)),
  ])
  if (before === undefined || after === undefined) return undefined
  const earlier = new Map(before.map(({ index, balance }) => [index, balance]))
  // A withdrawal leaves whole ether.
  const isFined = ({ index, balance }: (typeof after)[number]) =>
    balance < (earlier.get(index) ?? 0n) && balance % 1_000_000_000n !== 0n
  return after.filter(isFined).map(({ index }) => index)
}

async function askEach<T>({ ask }: Beacon, schema: z.ZodType<T[]>, path: string, ids: readonly string[]) {
  const all: T[] = []
  for (let from = 0; from < ids.length; from += idsPerRequest) {
    const query = ids.slice(from, from + idsPerRequest).map((id) => `id=${id}`)
    const found = await ask(schema, `${path}?${query.join('&')}`)
    if (found === undefined) return undefined
    all.push(...found)
  }
  return all
}
