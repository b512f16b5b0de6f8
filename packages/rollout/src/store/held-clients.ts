import type { Observation } from '@windlass/target/observation'
import { defineRecord, type StoredRecords } from '@windlass/target/stored-record'
import { z } from 'zod'

/*
 * The clients that a restore has stopped and has yet to start. Each is recorded before it stops,
 * so that even a killed restore can tell it from one that a user has stopped.
 */

const heldClientSchema = z.object({
  resource: z.string(),
  replicas: z.array(z.object({ ordinal: z.int(), name: z.string() })),
  /** The components whose data is exchanged. */
  stores: z.array(z.string()),
})
const recordSchema = z.object({ version: z.literal(1), clients: z.array(heldClientSchema) })

const record = defineRecord({
  name: 'clients-held-by-restores',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'The clients that an unfinished restore has stopped do not start by themselves.',
  remedy: 'Start them with `windlass start` after the restore.',
})

export type HeldClient = z.infer<typeof heldClientSchema>

export async function readHeldClients(stored: StoredRecords): Promise<readonly HeldClient[]> {
  return (await record.read(stored))?.clients ?? []
}

/** Reads the held clients that are still stopped. `down` or `kubectl` may have ended a stop. */
export async function readWaitingClients(
  stored: StoredRecords,
  { resources }: Observation,
): Promise<readonly HeldClient[]> {
  const stopped = resources.flatMap(({ id, stopped }) => (stopped ? id : []))
  return stopped.length === 0
    ? []
    : (await readHeldClients(stored)).filter(({ resource }) => stopped.includes(resource))
}

/** Adds a client to a list, and merges it with an entry for the same resource. Pure. */
export function withClient(clients: readonly HeldClient[], added: HeldClient): readonly HeldClient[] {
  const known = clients.find(({ resource }) => resource === added.resource)
  const replicas = new Map([...(known?.replicas ?? []), ...added.replicas].map((one) => [one.ordinal, one]))
  const stores = new Set([...(known?.stores ?? []), ...added.stores])
  return [
    ...clients.filter((one) => one !== known),
    { resource: added.resource, replicas: [...replicas.values()], stores: [...stores] },
  ]
}

export async function holdClient(stored: StoredRecords, client: HeldClient): Promise<void> {
  await write(stored, withClient(await readHeldClients(stored), client))
}

/** Removes replicas from the held clients once they have been started, or the user has stopped them explicitly. */
export async function releaseClient(
  stored: StoredRecords,
  { resource, replicas }: Omit<HeldClient, 'stores'>,
): Promise<void> {
  const clients = await readHeldClients(stored)
  const known = clients.find((one) => one.resource === resource)
  if (known === undefined) return
  const left = known.replicas.filter(({ ordinal }) => !replicas.some((one) => one.ordinal === ordinal))
  const others = clients.filter((one) => one !== known)
  await write(stored, left.length > 0 ? [...others, { ...known, replicas: left }] : others)
}

function write(stored: StoredRecords, clients: readonly HeldClient[]): Promise<void> {
  return record.write(stored, clients.length > 0 ? { version: 1, clients: [...clients] } : undefined)
}
