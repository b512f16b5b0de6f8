import { CodedError } from '@windlass/errors/coded-error'
import type { Precondition } from '@windlass/rollout/release-context'
import { parseStack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { refuseLostHistory } from './slashing-history.ts'

/** Refuses to start a validator with a key that another one signs with, on this machine or in the cluster, or without its history. */
export function keysPrecondition(description: unknown, target: OpenedTarget, context: CommandContext): Precondition {
  return async ({ plan, releases }) => {
    if (!JSON.stringify(description ?? null).includes('"publicKeys"')) return
    const { components, target: kind } = parseStack(description)
    const { findSigners } = await import('@windlass/local/stray-processes')
    const signers = [
      ...findSigners(kind === 'local' ? context.home : undefined),
      ...((await target.signers?.(context.interruption.drain)) ?? []),
    ]
    for (const { kind, component: name } of plan.operations) {
      const validator = components[name]
      if (kind === 'gate' || validator?.kind !== 'validator' || !validator.signing) continue
      for (const signer of signers) {
        const key = validator.publicKeys.find((own) => signer.component !== name && signer.keys.includes(own))
        if (key === undefined) continue
        throw new CodedError('WINDLASS_KEY_SIGNS', `${signer.name} signs with ${key}, a key of ${name}.`, {
          hint: 'Nothing was changed. Stop that validator with `signing: false` in a release of its own, then pass its exported history as `slashingHistory`.',
        })
      }
    }
    refuseLostHistory(description, releases)
  }
}
