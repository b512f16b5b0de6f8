import type { Rendered } from '@windlass/target/resource'
import { isRisk } from '../plan/unverified.ts'
import type { Evidence } from './collect-evidence.ts'
import { type Aftermath, aftermathSentence, servingSentence } from './paragraph.ts'

/** Summarises how a failure was handled. The wording matches the failure paragraph, except after a complete rollback. */
export function aftermathLines(aftermath: Aftermath, evidence: Evidence, rendered: Rendered): readonly string[] {
  const input = { ...evidence, rendered }
  const lines = [evidence.failure.hint ?? '']
  // Nodes may answer while their chain makes no blocks.
  if (aftermath.kind === 'left' || aftermath.kind === 'migrating')
    lines.push(servingSentence(evidence.diagnosis, input, false))
  if (evidence.diagnosis.cause === 'forked') lines.push('Compare the version and the consensus settings of the nodes.')
  const handling = completeRollback(aftermath) ?? aftermathSentence(aftermath, input)
  lines.push(
    aftermath.kind === 'left' ? `Release ${evidence.release} is left as it was when it failed. ${handling}` : handling,
  )
  if (aftermath.kind === 'migrating') lines.push(`The last line of ${aftermath.replicas[0]}: ${aftermath.lastLine}`)
  return lines.filter((line) => line !== '')
}

function completeRollback(aftermath: Aftermath): string | undefined {
  if (aftermath.kind !== 'rolled-back') return undefined
  const { to, recordedAs, kept, givenBack, keepsData, unverified = [] } = aftermath
  if (to === undefined || kept.length + givenBack.length > 0) return undefined
  const again = recordedAs === undefined ? 'again' : `again (now as release ${recordedAs})`
  if (unverified.some(isRisk)) return `Release ${to} runs ${again}, but is not verified.`
  if (keepsData) return `The programs of release ${to} run ${again}, on the present data.`
  return `Release ${to} serves ${again} and ${unverified.length === 0 ? 'is verified' : 'is ready'}.`
}
