import type { WatchEvent } from '@windlass/contract/watcher-report'
import type { CommandWords } from '../findings/advice.ts'
import { briefly } from '../findings/paragraph.ts'
import { unverifiedIn, unverifiedLine } from '../plan/unverified.ts'
import { intentText } from '../releases/history.ts'
import { type Release, statusInWords } from '../releases/release.ts'

export function hasFailed({ status }: Release): boolean {
  return status === 'failed' || status === 'rolled-back' || status === 'rollback-failed'
}

/** The watcher's message about the outcome of a release. */
export function releaseEvent(release: Release, words: CommandWords): Omit<WatchEvent, 'id' | 'atMs'> {
  const { number, status, by, paragraph } = release
  const ending = `Release ${number} (${intentText(release)}) ${statusInWords[status]}`
  if (hasFailed(release) || status === 'interrupted') {
    const lines = [paragraph ? briefly(paragraph) : [], `By ${by}.`, `Next: ${words.windlass(`history ${number}`)}`]
    return { type: 'release', severity: 'warning', title: `${ending}.`, text: lines.flat().join('\n') }
  }
  const unverified = unverifiedIn(paragraph).map(({ what, command }) =>
    unverifiedLine({ what, command: command.replace(/^windlass (.*)/, (_, rest: string) => words.windlass(rest)) }),
  )
  const title = `${ending}${unverified.length > 0 ? ', but not verified' : ''}.`
  return { type: 'release', severity: 'info', title, text: [...unverified, `By ${by}.`].join('\n') }
}
