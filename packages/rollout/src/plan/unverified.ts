import type { Unverified, UnverifiedKind } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'

/** Keeps only the last entry of each topic. */
export function withoutRepeats(found: readonly Unverified[]): readonly Unverified[] {
  return [
    ...new Map(found.map(({ topic, ...unverifiedCheck }) => [topic ?? unverifiedCheck.what, unverifiedCheck])).values(),
  ]
}

export type Outcome = 'verified' | 'failed' | 'not-verified'

export function unverifiedLine({ what, command }: Pick<Unverified, 'what' | 'command'>): string {
  return `not verified: ${what.replaceAll(/\s+/g, ' ')}; run \`${command}\``
}

/** Completes the commands that a text quotes. Without its file and its environment, a command would act on another release. */
export function withCommandWords(text: string, windlass: (command: string) => string): string {
  return text.replaceAll(/`windlass ([^`]+)`/g, (_, command: string) => `\`${windlass(command)}\``)
}

const harmlessRemarks: Partial<Record<UnverifiedKind, string>> = {
  'first-start': 'This is a fresh start, so Windlass has not waited to see whether everything stays up.',
  'killed-without-data': 'Old pods without volumes did not stop in time, and were killed.',
  'kept-documents': 'Documentation files, such as the README, were not rolled back.',
}

/** Returns a plain remark for an entry that is no risk on which a user could act, and `undefined` for all others. */
export function harmlessRemark({ kind }: Unverified): string | undefined {
  return harmlessRemarks[kind]
}

export function isRisk(unverified: Unverified): boolean {
  return harmlessRemark(unverified) === undefined
}

/** Whether an unverified check of the time `atMs` concerns pods with outdated settings, all of which have been replaced since. */
export function isResolvedByRestart({ pods }: Unverified, { resources }: Observation, atMs: number): boolean {
  if (pods === undefined) return false
  return resources
    .flatMap(({ replicas }) => replicas)
    .filter(({ name }) => pods.includes(name))
    .every(({ readiness }) => readiness.state === 'ready' && readiness.sinceMs > atMs)
}
