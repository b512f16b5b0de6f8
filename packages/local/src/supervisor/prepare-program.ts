import { mkdirSync } from 'node:fs'
import { configFileVariable } from '@windlass/interfaces/process-environment'
import { withRoomLater } from '../files/disk-reserve.ts'
import { composeProgram } from '../launch/compose-command.ts'
import { containerProgram } from '../launch/container-command.ts'
import { restoreSharedLinks } from '../releases/shared-paths.ts'
import { configFile } from '../state/config-file.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { clearOutputs } from '../state/job-outputs.ts'
import type { Program, ProgramPlace } from './program-place.ts'
import type { RunnerContext, SetFacts } from './runner-context.ts'

/** Returns the names under which other containers reach that of a replica. */
export function networkNames({ component }: SetFacts, replica: string): readonly string[] {
  return [component, replica]
}

/** Prepares the data directory of a replica and its code or container, and returns what must be started. */
export function prepareProgram(...start: Parameters<typeof prepare>): Promise<Program> {
  const [, { home }] = start
  return withRoomLater(home.root, () => prepare(...start))
}

async function prepare(
  wanted: DesiredReplica,
  { home, log }: RunnerContext,
  { set, place }: { readonly set: SetFacts; readonly place: ProgramPlace },
): Promise<Program> {
  const { name, launch, digest, care } = wanted
  const { container, content, dataDirectory } = launch
  restoreSharedLinks(home, set.id, launch)
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  clearOutputs(launch)
  // The program reads this file itself, so the spare cannot stand in for it.
  const configPath = launch.environment[configFileVariable]
  if (configPath !== undefined) configFile.restore(configPath)
  if (container === undefined) return place.open({ component: set.component, content, digest }, launch)
  const start = { home, launch, container, inherited: set.inherited }
  return container.compose
    ? composeProgram(start, container.compose, care)
    : containerProgram(start, networkNames(set, name), (event) => log(event, { replica: name }))
}
