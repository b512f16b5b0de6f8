import { configFileVariable } from '@windlass/interfaces/process-environment'
import { processSetSchema } from '@windlass/target/process-set'
import type { AppliedResource } from '@windlass/target/resource'
import { z } from 'zod'
import { dataDirectoryVariable, type Home, setNameOf } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { configFile } from './config-file.ts'
import { type DesiredReplica, type DesiredSet, type Launch, readDesiredSets } from './desired-set.ts'

const appliedFile = defineFile({
  name: 'desired/applied-*.json',
  schema: z.object({ version: z.literal(1), digest: z.string(), body: z.record(z.string(), z.unknown()) }),
  onDamage: 'ignore',
  loss: 'If the running release is damaged too, a rollback may restart that component.',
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
  return readDesiredSets(home).flatMap((set) => {
    const { id, component, digest } = set
    const [first] = set.applied
    if (first === undefined) return []
    const recorded = appliedFile.read(appliedFile.pathIn(home, setNameOf(id)))
    return recorded?.digest === digest ? { id, component, digest, body: recorded.body } : derivedSet(set, first)
  })
}

/** Derives a resource from how its processes are started. Windlass 0.4.0 and earlier have recorded no bodies. */
function derivedSet(
  { id, component, digest, applied, backup }: DesiredSet,
  { launch, care }: DesiredReplica,
): AppliedResource {
  const { container } = launch
  const { policy, budget, windowMs } = care.restart
  const { ports, dataPath, calls, user, command, opened, mounts } = container ?? {}
  const body = processSetSchema.parse({
    kind: 'processes',
    program: launch.entry,
    arguments: launch.arguments,
    config: configOf(launch),
    directory: launch.directory,
    content: launch.content,
    container: container && { ports, dataPath, calls, user, command, opened, mounts },
    secretVariables: launch.secretVariables,
    secrets: Object.entries(launch.secretFiles).map(([name, path]) => {
      const fileVariable = Object.entries(launch.environment).find(([, value]) => value === path)?.[0]
      return { name, fileVariable, source: { from: 'file', path } }
    }),
    replicas: applied.map(({ ordinal, name, launch: own }) => {
      return { ordinal, name, ports: own.ports, environment: ownVariables(own), compose: own.container?.compose }
    }),
    probes: care.probes,
    restart: { policy, budget, windowMs },
    stopGraceMs: care.stopGraceMs,
    stopSignal: care.stopSignal,
    schedule: care.schedule,
    lastVote: care.lastVote,
    backup,
  })
  return { id, component, digest, body }
}

/** Reads the `config` with which a replica was applied. */
export function configOf({ environment }: Launch): Readonly<Record<string, unknown>> {
  const path = environment[configFileVariable]
  if (path === undefined) return {}
  return configFile.read(path) ?? {}
}

/** Variables other than those that every process gets. */
function ownVariables({ environment, secretFiles }: Launch): Readonly<Record<string, string>> {
  const secretPaths: ReadonlySet<string> = new Set(Object.values(secretFiles))
  return Object.fromEntries(
    Object.entries(environment).filter(
      ([name, value]) => name !== configFileVariable && name !== dataDirectoryVariable && !secretPaths.has(value),
    ),
  )
}
