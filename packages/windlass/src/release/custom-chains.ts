import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { scriptOf, whyUnusable } from '@windlass/local/start-failure'
import type { Precondition } from '@windlass/rollout/release-context'
import type { Unverified } from '@windlass/rollout/unverified'
import type { ComponentOf } from '@windlass/stack/component'
import { parseStack, type Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'

/** Refuses a release whose gates could not log in to its nodes. */
export function loginPrecondition(target: Target): Precondition {
  return async ({ rendered }) => {
    for (const gate of rendered.workloads.flatMap(({ gates }) => gates))
      if (gate.kind === 'chain' && gate.custom?.auth) await target.readSecret?.(gate.custom.auth)
  }
}

/** Refuses an upgrade whose program is missing or not executable, long before the chain halts. Throws `WINDLASS_NEW_PROGRAM`. */
export function checkNewPrograms({ components }: Stack): void {
  for (const [name, chain] of Object.entries(components)) {
    const why = chain.kind === 'chain' ? whyUpgradeCannotStart(chain) : undefined
    if (why === undefined) continue
    throw new CodedError('WINDLASS_NEW_PROGRAM', `The new program of ${name} could not be started: ${why}.`, {
      hint: 'Nothing was changed. Install the program, or correct `upgrade.run`.',
    })
  }
}

function whyUpgradeCannotStart({
  directory,
  env,
  run = [],
  args = [],
  upgrade,
}: ComponentOf<'chain'>): string | undefined {
  const command = [...(upgrade?.run ?? run), ...(upgrade?.args ?? args)].join(' ')
  if (upgrade && new RegExp(`--halt-height[ =]${upgrade.height}\\b`).test(command))
    return `it gets --halt-height ${upgrade.height} too, and would stop there; leave that out in \`upgrade.args\``
  const path = env['PATH'] ?? process.env['PATH']
  // Variables get their values only at the start.
  if (directory === undefined || path?.includes('$(')) return undefined
  const whyNot = (file: string) => whyUnusable({ file, directory, path })
  // A start script often gets the program as an argument, in the same place as the old one.
  const isProgram = (word: string, index: number) => {
    const old = run[index] ?? ''
    return (
      index === 0 ||
      (run[0] === upgrade?.run?.[0] &&
        run.length === upgrade?.run?.length &&
        old.includes('/') &&
        word.includes('/') &&
        whyNot(old) === undefined)
    )
  }
  const named = upgrade?.run?.filter((word, index) => isProgram(word, index) && !word.includes('$(')) ?? []
  const started = named.flatMap((file) => binaryBehind({ file, directory, path }) ?? [])
  return [...named, ...started].map(whyNot).find(Boolean)
}

const wrapper = /(^|\/)((ba|da|z)?sh|env|nice|ionice|taskset|sudo)$/

/** The binary that a program is, or that a script runs by a plain `exec /PATH`. Undefined if only running it would tell. */
function binaryBehind(program: Parameters<typeof scriptOf>[0]): string | undefined {
  const script = scriptOf(program)
  const binary = script === undefined ? program.file : /^exec +(["']?)(\/[\w./@+-]+)\1(?=\s|$)/m.exec(script)?.[2]
  if (binary === undefined || binary.includes('$(') || wrapper.test(binary)) return undefined
  // A script that names the file twice may install it.
  return script?.indexOf(binary) === script?.lastIndexOf(binary) ? binary : undefined
}

/** The upgrades whose binary {@link checkNewPrograms} cannot find. */
export function uncheckedPrograms({ components }: Stack): readonly Unverified[] {
  return Object.entries(components).flatMap(([name, chain]) => {
    if (chain.kind !== 'chain' || chain.directory === undefined) return []
    const [file] = chain.upgrade?.run ?? []
    const path = chain.env['PATH'] ?? process.env['PATH']
    if (file === undefined || binaryBehind({ file, directory: chain.directory, path }) !== undefined) return []
    return {
      what: `the start script of ${name} may name a program that is not installed, because only a line "exec /PATH" is checked`,
      command: 'PROGRAM version',
    }
  })
}

/** Refuses a description that returns to the program from before an upgrade. Throws `WINDLASS_OLD_PROGRAM`. */
export function upgradedProgramPrecondition(next: Stack): Precondition {
  const programOf = ({ image, run, args }: ComponentOf<'chain'>, upgrade?: ComponentOf<'chain'>['upgrade']) => [
    upgrade?.run ?? run ?? upgrade?.image ?? image,
    upgrade?.args ?? args,
  ]
  return ({ releases }) => {
    for (const [name, wanted] of Object.entries(next.components)) {
      if (wanted.kind !== 'chain' || wanted.facts === undefined) continue
      for (const { description, number } of releases) {
        const chain = description === null ? undefined : parseStack(description).components[name]
        if (chain?.kind !== 'chain' || chain.upgrade === undefined) continue
        const old = programOf(chain)
        if (isDeepStrictEqual(old, programOf(chain, chain.upgrade))) continue
        if (!isDeepStrictEqual(old, programOf(wanted, wanted.upgrade))) continue
        const message = `${name} would return to the program that release ${number} replaced at height ${chain.upgrade.height}.`
        throw new CodedError('WINDLASS_OLD_PROGRAM', message, {
          hint: 'Nothing was changed. Keep `upgrade`, or move its program to the component. If the chain has not passed the height, pass --accept-consensus-risk.',
        })
      }
    }
  }
}
