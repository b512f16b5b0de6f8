import { maySign, signingOf } from '@windlass/contract/signing'
import { CodedError } from '@windlass/errors/coded-error'
import { copiesOf, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'

interface Move {
  /** The cluster that was active. */
  readonly from: string
  /** The clusters that a person has declared off. Windlass has not seen them stop. */
  readonly lost: readonly string[]
}

/** Why a failover may make a key sign twice; `undefined` if every signer stays in a cluster that answers. */
export function signingRisk(stack: Stack, { lost }: Move): string | undefined {
  const signers = Object.entries(stack.components).flatMap(([name, one]) => (maySign(signingOf(one)) ? name : []))
  if (lost.length > 0 && signers.length > 0)
    return `${signers.join(', ')} may sign, and Windlass cannot see that ${lost.join(', ')} has stopped.`
  // Even the last backup is taken while the signer still votes.
  const rewound = signers.filter((name) => moves(stack, name))
  return rewound.length > 0 ? `${rewound.join(', ')} may sign, and would start without the last vote.` : undefined
}

export function doubleSigningRefusal(risk: string): CodedError {
  return new CodedError('WINDLASS_FAILOVER_SIGNS', `${risk} A key that signs twice is punished.`, {
    hint: 'Nothing was changed. Make sure that no key runs in two places or votes again at a past height, then pass --accept-double-signing.',
  })
}

/** What a failover leaves to the user, because it happens outside the clusters or the programs that Windlass controls. */
export function failoverWarnings(stack: Stack, { from, lost }: Move): readonly string[] {
  const isGuarded = (name: string) => stack.failover?.guard && copiesOf(stack.components[name]) !== undefined
  const unguarded = Object.keys(stack.components).filter((name) => moves(stack, name) && !isGuarded(name))
  const warnings = Object.keys(stack.failover?.replicated ?? {}).map(
    (name) =>
      `${name} stays a primary in ${from}. Make it a replica there, and keep clients from writing to it until then.`,
  )
  if (!lost.includes(from)) return warnings
  warnings.push(
    `If ${from} still runs, both clusters write, and what ${from} writes is lost. Turn it off at its provider.`,
  )
  if (unguarded.length > 0)
    warnings.push(
      `If ${from} returns, it runs ${unguarded.join(', ')} again, until you repeat this command without --lost.`,
    )
  return warnings
}
