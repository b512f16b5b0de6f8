import { firstLine } from '@windlass/interfaces/log-text'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { CommandWords } from '../findings/advice.ts'
import { isRisk } from '../plan/unverified.ts'
import { failedChecksOf } from '../records/failed-checks.ts'
import { intentText } from '../records/history.ts'
import { type Release, statusInWords } from '../records/release.ts'
import { verdictLines } from '../records/verdict-schema.ts'
import { verdictOf } from '../records/verdicts.ts'

export function hasFailed(release: Release): boolean {
  const { status } = release
  if (status === 'deployed') return failedChecksOf(release).some(({ isInherited }) => !isInherited)
  return status === 'failed' || status === 'rolled-back' || status === 'rollback-failed'
}

/** The watcher's message about the outcome of a release. */
export function releaseEvent(
  release: Release,
  words: CommandWords,
  verdict = verdictOf(release),
): Omit<WatchEvent, 'id' | 'atMs'> {
  const { number, status, by, paragraph } = release
  const ending =
    status === 'removed'
      ? `The stack was removed by release ${number}`
      : `Release ${number} (${intentText(release)}) ${statusInWords[status]}`
  const unverified = verdict?.unverified.filter(isRisk) ?? []
  const details = verdict ? verdictLines({ ...verdict, unverified }, words.windlass) : []
  if (status === 'deployed' && (hasFailed(release) || verdict?.outcome === 'failed')) {
    const text = [...details, `By ${by}.`].join('\n')
    return { type: 'release', severity: 'warning', title: `${ending}, but has failed.`, text }
  }
  if (hasFailed(release) || status === 'interrupted') {
    const lines = [
      paragraph ? firstLine(paragraph) : [],
      details,
      `By ${by}.`,
      `${verdict?.next.length ? 'Details' : 'Next'}: ${words.windlass(`history ${number}`)}`,
    ]
    return { type: 'release', severity: 'warning', title: `${ending}.`, text: lines.flat().join('\n') }
  }
  const title = `${ending}${unverified.length > 0 ? ', but not verified' : ''}.`
  return { type: 'release', severity: 'info', title, text: [...details, `By ${by}.`].join('\n') }
}
