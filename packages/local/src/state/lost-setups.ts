import { basename } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { z } from 'zod'
import { listFiles } from '../files/atomic-file.ts'
import { type Home, homeAt } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { readDesiredSets } from './desired-set.ts'

/* Once a component has started without its data, only these records tell that the work of a completed job is missing. */

const lossSchema = z.object({
  /** The id of the job's process set. */
  job: z.string(),
  /** The id of the process set that has lost its data. */
  store: z.string(),
  atMs: z.number(),
  /** The mount points of the missing disks, on which the data may still exist. */
  unmounted: z.array(z.string()),
})
const recordSchema = z.object({ version: z.literal(1), losses: z.array(lossSchema) })
const repeatedSchema = z.object({
  version: z.literal(1),
  /** `repeatedAtMs` is the time at which the job first completed again. */
  losses: z.array(lossSchema.extend({ repeatedAtMs: z.number() })),
})

const lossFile = defineFile({
  name: 'volumes/*.lost',
  schema: recordSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'It is no longer reported that the data which that job had set up has vanished.',
  remedy: 'Check that data, and run the job again with `windlass restart` if it is missing.',
})

const repeatedFile = defineFile({
  name: 'volumes/*.repeated',
  schema: repeatedSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'A rollback does not warn of outputs that name lost data.',
})

export type SetupLoss = z.infer<typeof lossSchema>
type RepeatedLoss = z.infer<typeof repeatedSchema>['losses'][number]

const suffix = '.lost'
const recordOf = (home: Home, replica: string) => lossFile.pathIn(home, replica)
const repeatedSuffix = '.repeated'
const repeatedRecordOf = (home: Home, replica: string) => repeatedFile.pathIn(home, replica)

function lossesOf(home: Home, replica: string): readonly SetupLoss[] {
  return lossFile.read(recordOf(home, replica))?.losses ?? []
}

/** Reads the losses of all jobs. */
export function readSetupLosses(home: Home): readonly SetupLoss[] {
  return listFiles(home.volumes)
    .filter((name) => name.endsWith(suffix))
    .flatMap((name) => lossesOf(home, basename(name, suffix)))
}

export function recordSetupLoss(home: Home, replica: string, loss: SetupLoss): void {
  const losses = [...lossesOf(home, replica).filter(({ store }) => store !== loss.store), loss]
  lossFile.write(recordOf(home, replica), { version: 1, losses })
}

function repeatedLossesOf(home: Home, replica: string): readonly RepeatedLoss[] {
  return repeatedFile.read(repeatedRecordOf(home, replica))?.losses ?? []
}

/** Reads the losses after which a job has completed again. */
export function readRepeatedLosses(home: Home): readonly RepeatedLoss[] {
  return listFiles(home.volumes)
    .filter((name) => name.endsWith(repeatedSuffix))
    .flatMap((name) => repeatedLossesOf(home, basename(name, repeatedSuffix)))
}

/** Records that a job has completed after its losses. They stay known, because a rollback can bring back its earlier outputs. */
export function recordSetupRepeated(home: Home, replica: string): void {
  const open = lossesOf(home, replica)
  if (open.length === 0) return
  const losses = [
    ...repeatedLossesOf(home, replica).filter(({ store }) => !open.some((loss) => loss.store === store)),
    ...open.map((loss) => ({ ...loss, repeatedAtMs: Date.now() })),
  ]
  repeatedFile.write(repeatedRecordOf(home, replica), { version: 1, losses })
  deleteOwn(recordOf(home, replica))
}

export function forgetSetupLosses(home: Home, replica: string): void {
  deleteOwn(repeatedRecordOf(home, replica))
  deleteOwn(recordOf(home, replica))
}

/** Forgets the losses of the jobs of a component. */
export function forgetLostSetups(root: string, component: string): void {
  const home = homeAt(root)
  const sets = readDesiredSets(home).filter((set) => set.component === component)
  for (const { name } of sets.flatMap(({ replicas }) => replicas)) forgetSetupLosses(home, name)
}
