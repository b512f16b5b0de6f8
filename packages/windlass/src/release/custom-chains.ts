import type { Unverified } from '@windlass/facts/gate-state'
import { binaryBehind } from '@windlass/local/upgrade-program'
import type { Stack } from '@windlass/stack/stack'

/** The upgrades whose binary `checkNewPrograms` cannot find. */
export function uncheckedPrograms({ components }: Stack): readonly Unverified[] {
  return Object.entries(components).flatMap(([name, chain]) => {
    if (chain.kind !== 'chain' || chain.directory === undefined) return []
    const [file] = chain.upgrade?.run ?? []
    const path = chain.env['PATH'] ?? process.env['PATH']
    if (file === undefined || binaryBehind({ file, directory: chain.directory, path }) !== undefined) return []
    return {
      what: `the start script of ${name} may name a program that is not installed, because only a line "exec /PATH" is checked`,
      command: 'PROGRAM version',
      kind: 'upgrade-program',
      subject: name,
    }
  })
}
