import { CodedError } from '@windlass/errors/coded-error'
import type { Unverified } from '@windlass/facts/gate-state'
import { keysInWords } from '@windlass/facts/validator-key'
import { maySign } from '@windlass/interfaces/signing'
import type { Holder } from '@windlass/target/claim'
import { flagOf } from '../../store/consent.ts'
import type { ChangeFacts, Rule, RuleReport } from '../apply-rules.ts'
import { replicasOf } from '../situation.ts'
import { askAttesterStarts } from './attester-starts.ts'
import { type KeyStart, startingReplicas } from './key-start.ts'
import { awaitedSentries } from './starting-sentries.ts'
import { askVoterStarts, hasKnownKey } from './voter-starts.ts'

/** A key starts only after the chain was asked whether it signs elsewhere. */
export const signsElsewhere: Rule<ChangeFacts> = {
  consent: 'double-signing',
  warnsInDryRun: true,
  async riskOf(facts) {
    const queries = facts.situation.wanted
      .filter(({ signs }) => maySign(signs))
      .map(async (holder) => {
        const ask = holder.slashingHistory ? askAttesterStarts : askVoterStarts
        return { holder, starts: await ask(facts, holder) }
      })
    const answers = await Promise.all(queries)
    const refusal = refusalOfStarts(answers.flatMap(({ starts }) => starts))
    if (refusal) return refusal
    const reports = answers.map(({ holder, starts }) => reportOfStarts(facts, holder, starts))
    return {
      unverified: reports.flatMap(({ unverified }) => unverified),
      warnings: reports.flatMap(({ warnings }) => warnings),
      checkedReplicas: reports.flatMap(({ checkedReplicas }) => checkedReplicas),
    }
  },
}

/** Returns the most serious refusal. One flag overrides both kinds, so a silent witness must not hide a proven signature. */
export function refusalOfStarts(starts: readonly KeyStart[]): CodedError | undefined {
  return [...starts.map(secondSignerRefusal), ...starts.map(silenceRefusal)].find(Boolean)
}

/** Sorts the starts of one holder into checked and unchecked ones. */
export function reportOfStarts(facts: ChangeFacts, holder: Holder, starts: readonly KeyStart[]): Required<RuleReport> {
  const unverified = starts.flatMap(uncheckedStart)
  const outlook =
    unverified.some(({ replica = '' }) => hasKnownKey(facts, holder, replica)) &&
    awaitedSentries(facts, holder).length > 0
      ? 'The sentries start first and are asked before the key starts.'
      : 'Make sure that no other machine runs this key.'
  // The check of a running replica covers only the keys that it gains.
  const idle = startingReplicas(facts, holder).flatMap(({ name, isRunning, isDown }) =>
    isRunning && !isDown ? [] : name,
  )
  const cleared = starts.flatMap(({ name, answer }) => (answer.state === 'no' ? name : []))
  const coversHolder = cleared.length > 0 && unverified.length === 0 && replicasOf(facts.situation, holder).length === 0
  return {
    unverified,
    warnings: unverified.map(({ what }) => `${what}. ${outlook}`),
    checkedReplicas: [...cleared.filter((name) => idle.includes(name)), ...(coversHolder ? [holder.name] : [])],
  }
}

function uncheckedStart({ name, answer }: KeyStart): Unverified[] {
  if (answer.state !== 'unknown') return []
  return [
    { what: uncheckedInWords(name, answer.reason), command: 'windlass verify', kind: 'unchecked-key', replica: name },
  ]
}

function secondSignerRefusal({ name, answer, remedy, isUnstopped }: KeyStart): CodedError | undefined {
  if (answer.state !== 'yes') return undefined
  const message = `Something else has just signed with ${keysInWords(answer.keys)}, which ${name} would sign with too.`
  const hint = isUnstopped
    ? `Run \`windlass stop ${name}\` now, and try again. Start it only after the other signer has stopped for good.`
    : `Stop that signer for good, ${remedy}, and try again. If it has certainly ended, pass ${flagOf('double-signing')}.`
  return new CodedError('WINDLASS_KEY_SIGNS', message, { hint })
}

function silenceRefusal({ name, answer, needsAnswer }: KeyStart): CodedError | undefined {
  if (answer.state !== 'unknown' || answer.isPartial || !needsAnswer) return undefined
  return new CodedError('WINDLASS_KEY_UNCHECKED', `${uncheckedInWords(name, answer.reason)}.`, {
    hint: `Try again once one of these nodes adds blocks, or deploy the address of another. If the key certainly runs nowhere else, pass ${flagOf('double-signing')}.`,
  })
}

function uncheckedInWords(name: string, reason: string): string {
  return `Windlass could not check whether a key of ${name} signs elsewhere: ${reason}`
}
