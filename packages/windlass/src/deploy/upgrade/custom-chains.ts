import { isDeepStrictEqual } from 'node:util'
import type { Unverified } from '@windlass/facts/gate-state'
import { binaryBehind, runsSameProgram } from '@windlass/local/upgrade-program'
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

/** Lists the upgrades in which nothing differs from what runs now, so that the nodes would stop at the halt again. */
export async function unchangedPrograms({ components }: Stack): Promise<readonly Unverified[]> {
  const checks = Object.entries(components).map(async ([name, chain]): Promise<readonly Unverified[]> => {
    if (chain.kind !== 'chain' || chain.upgrade === undefined) return []
    const { image = chain.image, args = chain.args } = chain.upgrade
    if (image !== chain.image || !isDeepStrictEqual(args ?? [], chain.args ?? [])) return []
    if (chain.upgrade.run && !(await runsSameProgram(chain, chain.env['PATH'] ?? process.env['PATH']))) return []
    const what = `the upgrade of ${name} would run the same program as now, with the same arguments. Correct \`upgrade\` or its start script`
    return [{ what, command: 'windlass deploy --at-halt', kind: 'upgrade-program', subject: name }]
  })
  return (await Promise.all(checks)).flat()
}
