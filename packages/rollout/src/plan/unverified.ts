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

const linePattern = /^not verified: (.*); run `([^`]+)`$/

/**
 * Replaces the list of what is not verified in the paragraph of a release or an action. The list is stored there because older
 * commands and watchers refuse a release with unknown fields.
 */
export function withUnverified(paragraph: string | undefined, unverified: readonly Unverified[]): string | undefined {
  const others = paragraph?.split('\n').filter((line) => !linePattern.test(line)) ?? []
  return [...others, ...new Set(unverified.map(unverifiedLine))].join('\n').trim() || undefined
}

/** These words show the kind of a check in a paragraph, and in a verdict that 0.3.0 or earlier has stored without one. */
const formerWords: readonly (readonly [UnverifiedKind, RegExp])[] = [
  ['first-start', /^a first deploy does not wait/],
  ['unread-settings', / has changed since the start of /],
  ['no-backups', / cannot be backed up: /],
  ['stopped-replica', /^\S+ is stopped, and (has not run the change|signs nothing)$/],
  ['unchecked-key', /^Windlass could not check whether a key of /],
]

/** Reads the list that {@link withUnverified} has stored. */
export function unverifiedIn(paragraph: string | undefined): readonly Unverified[] {
  return (paragraph?.split('\n') ?? []).flatMap((line) => {
    const [, what, command] = linePattern.exec(line) ?? []
    if (what === undefined || command === undefined) return []
    return migratedCheck({ what, command, kind: 'unknown' })
  })
}

/** Adds the fields that earlier versions (up to format 7) held only in the words of a check. */
export function migratedCheck(check: Unverified): Unverified {
  const { what, pods, replica } = check
  const [formerKind = check.kind] = formerWords.find(([, words]) => words.test(what)) ?? []
  const kind = check.kind === 'unknown' ? formerKind : check.kind
  if (kind === 'unread-settings')
    return { ...check, kind, pods: pods ?? what.split(' since the start of ')[1]?.split(', ') }
  if (kind === 'stopped-replica') return { ...check, kind, replica: replica ?? what.split(' ')[0] }
  return { ...check, kind }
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
