import { shellWord } from '@windlass/interfaces/shell-quoted'
import type { CommandWords } from '@windlass/rollout/advice'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { findHome } from '../target/home.ts'
import type { RunningFlags } from './running-release.ts'

/** Commands that take the description as their argument. */
const withFile = ['deploy', 'go-live', 'plan', 'preflight']

/** Builds command lines about the release that these flags select, to be copied into a shell. */
export function commandWords(
  { file, env }: RunningFlags,
  stack: Stack | undefined,
  { home, ...place }: Pick<CommandContext, 'home' | 'directory' | 'environment'>,
): CommandWords {
  // Without it, the command would be about the release that belongs to the directory.
  const program = findHome({ flag: undefined, ...place }) === home ? 'windlass' : `windlass --home ${shellWord(home)}`
  const environment = env === undefined ? '' : ` --env ${shellWord(env)}`
  const windlass = (command: string) => {
    const [name = '', ...rest] = command.split(' ')
    if (file === undefined) return `${program} ${command}`
    const path = shellWord(file)
    const words = withFile.includes(name) ? [name, path, ...rest] : [name, ...rest, '--file', path]
    return `${program} ${words.join(' ')}${environment}`
  }
  if (stack === undefined || stack.target === 'local') return { windlass }
  const { context, namespace } = stack.target.kubernetes
  return { windlass, kubectl: (command) => `kubectl --context ${shellWord(context)} -n ${namespace} ${command}` }
}
