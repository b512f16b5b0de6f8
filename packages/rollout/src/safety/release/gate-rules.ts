import { CodedError, refusalOf } from '@windlass/errors/coded-error'
import { describeDispute } from '@windlass/facts/disputes'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ReleaseRule } from './release-facts.ts'

/** The gates of a release can log in to its nodes. */
export const gatesCanLogIn: ReleaseRule = {
  riskOf: ({ changeContext: { target }, rendered }) =>
    refusalOf(async () => {
      for (const gate of rendered.workloads.flatMap(({ gates }) => gates))
        if (gate.kind === 'chain' && gate.custom?.auth) await target.readSecret?.(gate.custom.auth)
    }),
}

/** No deploy changes nodes that disagree with their references, because no gate could then tell whether it has done harm. */
export const referencesAgree: ReleaseRule = {
  // At a halt no person is there to consent, and a validator that misses its upgrade is punished.
  exempts: ['rollback', 'halt'],
  consent: 'reference-mismatch',
  warnsInDryRun: true,
  async riskOf({ plan, rendered, chains }) {
    const changed = new Set(plan.operations.filter(({ kind }) => kind !== 'gate').map(({ resource }) => resource))
    const isCompared = rendered.workloads.some((one) => changed.has(one.resource) && chainGateOf(one)?.reference)
    if (!isCompared) return undefined
    const disputes = (await chains())
      .filter(({ resource }) => changed.has(resource))
      .flatMap(({ facts }) => describeDispute(facts) ?? [])
    if (disputes.length === 0) return undefined
    return new CodedError('ROLLOUT_REFERENCE_DIFFERS', `${disputes.join('. ')}.`, {
      hint: 'Look that block up in an explorer. If the reference is wrong, change `reference`. If this release is the fix, pass --accept-reference-mismatch.',
    })
  },
}
