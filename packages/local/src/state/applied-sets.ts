import { configFileVariable } from '@windlass/interfaces/process-environment'
import type { AppliedResource } from '@windlass/target/resource'
import { z } from 'zod'
import { type Home, setNameOf } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { configFile } from './config-file.ts'
import { type Launch, readDesiredSets } from './desired-set.ts'

const appliedFile = defineFile({
  name: 'desired/applied-*.json',
  schema: z.object({ version: z.literal(1), digest: z.string(), body: z.record(z.string(), z.unknown()) }),
  onDamage: 'ignore',
  loss: 'If the running release is damaged too, a failed deploy cannot bring that component back.',
})

/** Keeps the body of a resource apart from the history, so that a damaged release loses none of its settings. */
export function recordAppliedSet(home: Home, { id, digest, body }: AppliedResource): void {
  const record = appliedFile.definition.schema.parse({ version: 1, digest, body })
  appliedFile.write(appliedFile.pathIn(home, setNameOf(id)), record)
}

export function forgetAppliedSet(home: Home, id: string): void {
  appliedFile.remove(appliedFile.pathIn(home, setNameOf(id)))
}

/** Returns the process sets of a home as resources that can be applied again. */
export function appliedSets(home: Home): readonly AppliedResource[] {
  return readDesiredSets(home).flatMap(({ id, component, digest }) => {
    const recorded = appliedFile.read(appliedFile.pathIn(home, setNameOf(id)))
    return recorded?.digest === digest ? { id, component, digest, body: recorded.body } : []
  })
}

/** Reads the `config` with which a replica was applied. */
export function configOf({ environment }: Launch): Readonly<Record<string, unknown>> {
  const path = environment[configFileVariable]
  if (path === undefined) return {}
  return configFile.read(path) ?? {}
}
