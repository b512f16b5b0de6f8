import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import type { TargetContext } from '../store/target-context.ts'

type Files = Readonly<Record<string, string>>

const readMs = 10_000

/** Reads the evidence of a component, whose logs have no secrets, unlike those of `Target.logs`. It is empty if that fails. */
export async function readMaskedLogs({ target, clock, signal }: TargetContext, component: string): Promise<Files> {
  const task = (limited: AbortSignal) => target.evidence({ component, signal: limited })
  const result = await withDeadline({ clock, ms: readMs, signal, task }).catch(mayFail())
  return result?.state === 'done' ? result.value : {}
}

/** The last lines of one run of a replica, from the evidence of its component. */
export function logIn(files: Files, replica: string, run: 'current' | 'previous' = 'current'): readonly string[] {
  return Object.entries(files)
    .filter(([name]) => name.startsWith(`${replica}.`) && name.endsWith('.log'))
    .filter(([name]) => name.endsWith('.previous.log') === (run === 'previous'))
    .flatMap(([, text]) => text.split(/[\r\n]/))
    .filter((line) => line.trim() !== '')
}
