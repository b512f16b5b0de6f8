import type { DutiesGateSpec, GateSpec } from '@windlass/interfaces/gate-spec'
import { z } from 'zod'
import { callReplica, jsonBody, type NodeContext } from './replica-call.ts'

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

/** A connection to one of the beacon nodes that a validator uses. */
export interface Beacon {
  readonly slotsPerEpoch: number
  readonly epochMs: number
  /** The epoch of the node's newest block. It is behind `presentEpoch` while the node syncs. */
  readonly headEpoch: number
  readonly presentEpoch: number
  readonly presentSlot: number
  /** Calls the Beacon API, and returns the response's `data`. Returns `undefined` if no response matches the schema. */
  ask<T>(schema: z.ZodType<T>, path: string, body?: unknown): Promise<T | undefined>
}

type Asked = NodeContext & { readonly spec: DutiesGateSpec; readonly callMs?: number | undefined }

/**
 * Returns the validator's beacon node with the newest head. Returns `silent` if no node responds, and `unknown` if none
 * reports both its slot times and its sync status.
 */
export async function findBeacon(options: Asked): Promise<Beacon | 'silent' | 'unknown'> {
  const { chain: component, nodes, beaconNodes = [] } = options.spec
  let hasAnswered = false
  const beacons = Array.from({ length: nodes + beaconNodes.length }, async (_, ordinal): Promise<readonly Beacon[]> => {
    const reference = beaconNodes[ordinal - nodes]
    const ask: Beacon['ask'] = async (schema, path, body) => {
      const post = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      } as const
      const request = body === undefined ? ({ method: 'GET', path } as const) : { ...post, path }
      const answer = await callReplica({ ...options, component, ordinal, reference, port: 'beacon', request })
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
    const presentSlot = sync.head_slot + sync.sync_distance
    const [headEpoch, presentEpoch] = [epochOf(sync.head_slot), epochOf(presentSlot)]
    return [{ slotsPerEpoch, epochMs: slotsPerEpoch * slotSeconds * 1_000, headEpoch, presentEpoch, presentSlot, ask }]
  })
  const [newest] = (await Promise.all(beacons)).flat().toSorted((one, other) => other.headEpoch - one.headEpoch)
  return newest ?? (hasAnswered ? 'unknown' : 'silent')
}

/** Finds a beacon node that is in sync. A lagging node would report outdated duties and activity. */
export async function findSyncedBeacon(options: Asked): Promise<Beacon | undefined> {
  const beacon = await findBeacon(options)
  return typeof beacon !== 'string' && isSynced(beacon) ? beacon : undefined
}

export function isSynced({ presentEpoch, headEpoch }: Beacon): boolean {
  return presentEpoch - headEpoch <= 1
}

/** Returns the gate that lists a signing Ethereum validator's keys and beacon nodes, or `undefined` for other workloads. */
export function dutiesGateOf({ gates }: { readonly gates: readonly GateSpec[] }): DutiesGateSpec | undefined {
  return gates.find((gate) => gate.kind === 'validator-duties')
}
