import type { ProposedStep } from '../change/intent.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { commandOf } from '../store/command.ts'

/** Names the command that finishes the work of a completed rollback, if its verdict shows what is missing. Pure. */
export function rollbackRepairs({ intent, status }: Release, verdict: Verdict): readonly ProposedStep[] {
  if (intent.kind !== 'rollback' || status !== 'deployed') return []
  return restartAdvice(verdict)
}

/** Pods that have started with the undone settings keep them, whichever release the user goes to. */
function restartAdvice({ unverified }: Verdict): readonly ProposedStep[] {
  const stale = unverified.filter(({ kind, isHarm }) => isHarm && kind === 'unread-settings')
  const names = new Set(stale.map(({ command }) => command.split(' ').at(-1)))
  if (names.size === 0) return []
  return [{ kind: 'command', purpose: 'give all pods the present settings', command: commandOf('restart', ...names) }]
}
