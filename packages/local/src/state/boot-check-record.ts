import type { Workload } from '@windlass/target/resource'
import { z } from 'zod'
import { ensureHome, type Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

/** The record is kept with the secrets, because the address of a reference may hold an API key. */
export const bootCheckFile = 'boot-check.json'

const recordSchema = z.object({
  version: z.literal(1),
  /** The program that asks the chain about a key. */
  entry: z.string(),
  /** The ids of the process sets that may vote. */
  sets: z.array(z.string()),
  /** The variables that hold the addresses and logins of witnesses. */
  variables: z.record(z.string(), z.string()),
})

const recordFile = defineFile({
  name: 'secrets/boot-check.json',
  schema: recordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'Keys cannot be checked for a second signer, so nodes with `lastVote` do not start.',
  remedy: 'Run `windlass deploy`, which writes it again.',
})

export function readBootCheck(home: Home): z.infer<typeof recordSchema> | undefined {
  return recordFile.readIfIntact(recordFile.pathIn(home))
}

/** Throws `LOCAL_STATE_UNREADABLE` if it is unknown how to check a key. */
export function refuseDamagedBootCheck(home: Home): void {
  recordFile.read(recordFile.pathIn(home))
}

interface CommandFacts {
  readonly bootCheckEntry?: () => string
  readonly environment: Readonly<Record<string, string | undefined>>
}

/** Lets this version check the keys from now on. One that is installed elsewhere may be unable to read a release that it writes. */
export function takeOverBootCheck(home: Home, { bootCheckEntry }: CommandFacts): void {
  const known = readBootCheck(home)
  if (known && bootCheckEntry && known.entry !== bootCheckEntry())
    recordFile.write(recordFile.pathIn(home), { ...known, entry: bootCheckEntry() })
}

/** Stores what a supervisor needs to check the keys of these workloads before each start. Earlier entries stay for a rollback. */
export function recordBootCheck(home: Home, workloads: readonly Workload[], command: CommandFacts): void {
  const chains = workloads.flatMap(({ resource, gates }) =>
    gates.flatMap((gate) => (gate.kind === 'chain' && gate.custom?.requests.signers ? { resource, ...gate } : [])),
  )
  const voters = chains.filter(({ custom, external }) => !external && custom?.signs !== false && !custom?.remoteSigner)
  if (voters.length === 0 || !command.bootCheckEntry) return
  const known = readBootCheck(home)
  const variables = { ...known?.variables }
  const sources = chains.flatMap(({ reference, custom, external = [] }) =>
    [reference, custom?.auth, ...external.map(({ addresses }) => Object.values(addresses))].flat(),
  )
  for (const source of sources) {
    if (typeof source !== 'object' || source.from !== 'env') continue
    const value = command.environment[source.variable]
    if (value) variables[source.variable] = value
  }
  const sets = [...new Set([...(known?.sets ?? []), ...voters.map(({ resource }) => resource)])]
  ensureHome(home)
  recordFile.write(recordFile.pathIn(home), { version: 1, entry: command.bootCheckEntry(), sets, variables })
}
