import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { ComponentOf } from '@windlass/stack/component'
import { z } from 'zod'

/** A slashing history, reduced to the highest epochs and slot of each key. EIP-3076 calls this the minimal strategy. */
export type History = NonNullable<ComponentOf<'validator'>['importedHistory']>
type LastSigned = History['lastSigned'][string]

const countSchema = z.union([
  z
    .string()
    .regex(/^\d{1,15}$/)
    .transform(Number),
  z.int().min(0),
])
const interchangeSchema = z.object({
  metadata: z.object({
    genesis_validators_root: z
      .string()
      .toLowerCase()
      .regex(/^0x[0-9a-f]{64}$/),
  }),
  data: z.array(
    z.object({
      pubkey: z
        .string()
        .toLowerCase()
        .regex(/^0x[0-9a-f]{96}$/),
      signed_blocks: z.array(z.object({ slot: countSchema })).nullable(),
      signed_attestations: z.array(z.object({ source_epoch: countSchema, target_epoch: countSchema })).nullable(),
    }),
  ),
})

/** Combines what several histories say about one key. */
export function highestOf(entries: readonly (Partial<LastSigned> | undefined)[]): LastSigned {
  const highest = (field: keyof LastSigned) => entries.reduce((most, one) => Math.max(most, one?.[field] ?? -1), -1)
  return { sourceEpoch: highest('sourceEpoch'), targetEpoch: highest('targetEpoch'), slot: highest('slot') }
}

/** Reads an EIP-3076 file. Returns undefined if it is unreadable or has another format. */
export function readInterchange(path: string): History | undefined {
  const interchange = interchangeSchema.safeParse(jsonIn(textOf(path))).data
  if (interchange === undefined) return undefined
  const lastSigned: History['lastSigned'] = {}
  for (const { pubkey, signed_blocks: blocks, signed_attestations: attestations } of interchange.data) {
    const epochs = attestations?.map((one) => ({ sourceEpoch: one.source_epoch, targetEpoch: one.target_epoch }))
    const signed = [...(blocks ?? []), ...(epochs ?? [])]
    if (signed.length > 0) lastSigned[pubkey] = highestOf([lastSigned[pubkey], ...signed])
  }
  return { genesisRoot: interchange.metadata.genesis_validators_root, lastSigned }
}

/** Lists the files of a folder that look like slashing histories, by name or content. Returns undefined if it is no folder. */
export function interchangeFilesIn(folder: string): readonly string[] | undefined {
  try {
    return readdirSync(folder)
      .filter((name) => name.endsWith('.json'))
      .filter((name) => /^slashing/i.test(name) || textOf(join(folder, name)).includes('interchange_format_version'))
      .map((name) => join(folder, name))
  } catch {
    return undefined
  }
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
