import { CodedError } from '@windlass/errors/coded-error'
import type { Home } from '../files/home.ts'
import { inheritedByVersion } from '../releases/release-programs.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { withSecretVariables } from '../state/secret-files.ts'
import { type AttachedCommand, terminalOptions } from './run-program.ts'

/** Wraps a command so that it runs in the container of a replica, or with the variables and the directory of its program. */
export function commandIn(home: Home, replica: string, command: readonly string[]): AttachedCommand {
  const set = readDesiredSets(home).find(({ replicas }) => replicas.some(({ name }) => name === replica))
  const found = set?.replicas.find(({ name }) => name === replica)
  if (set === undefined || found === undefined)
    throw new CodedError('LOCAL_REPLICA_UNKNOWN', `${replica} is not wanted any more.`, {
      hint: '`windlass status` lists what runs.',
    })
  const { container, environment, directory, dataDirectory } = withSecretVariables(home, found.launch)
  if (container)
    return {
      command: [container.runtime, 'exec', ...terminalOptions(), container.name, ...command],
      env: set.inherited,
    }
  const inherited = inheritedByVersion(home, set, found.launch.content)
  return { command, env: { ...inherited, ...environment }, cwd: directory ?? dataDirectory }
}
