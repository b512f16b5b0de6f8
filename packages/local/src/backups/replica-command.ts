import { dirname, isAbsolute } from 'node:path'
import { dataDirectoryVariable } from '../files/home.ts'
import type { Launch } from '../state/desired-set.ts'
import type { BackupContext } from './backup-context.ts'
import type { DataMount } from './compose-mounts.ts'
import type { PlacedCommand } from './placed-command.ts'

export interface ReplicaCommand {
  readonly command: readonly string[]
  /** These are added to the variables of the replica. They must not be secret. */
  readonly variables?: Readonly<Record<string, string>>
  readonly hasInput?: boolean
}

/** Says how to run a command in the container of a replica, or with the variables and the directory of its program. */
export function inReplica(
  { home, inherited }: BackupContext,
  { container, environment, directory, dataDirectory }: Launch,
  { command, variables = {}, hasInput }: ReplicaCommand,
): PlacedCommand {
  if (container === undefined)
    return { command, env: { ...inherited, ...environment, ...variables }, cwd: directory ?? dataDirectory }
  const options = Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`)
  if (hasInput) options.push('--interactive')
  return {
    command: [container.runtime, 'exec', ...options, container.name, ...command],
    env: inherited,
    cwd: home.root,
  }
}

/** Returns the variables with which `dump` and `load` find the data, the port and the tools of their database. */
export function dumpVariables(
  { inherited }: BackupContext,
  { entry, environment, container, ports }: Launch,
  [place]: readonly DataMount[],
): Record<string, string> {
  const variables: Record<string, string> = {}
  const [port] = Object.values(container?.ports ?? ports)
  if (port !== undefined) variables['WINDLASS_FIRST_PORT'] = String(port)
  if (place?.target) variables[dataDirectoryVariable] = place.target
  const path = environment['PATH'] ?? inherited['PATH']
  if (container === undefined && isAbsolute(entry)) variables['PATH'] = `${dirname(entry)}:${path}`
  return variables
}
