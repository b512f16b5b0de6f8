import { unverifiedIn } from '../plan/unverified.ts'
import type { Release } from './release.ts'
import type { Verdict } from './verdict-schema.ts'

/*
 * A release that fails a check and is not undone keeps the status `deployed`, because it runs. Lines in its paragraph mark it as
 * broken: older commands and watchers refuse a release with unknown fields or statuses, but they keep these lines.
 */

/** A route or check that is known to fail on a release. */
export interface FailedCheck {
  readonly name: string
  /** Says how it fails, in a sentence without its full stop. */
  readonly what: string
  /** Whether an earlier release broke it, and this one has only left it so. */
  readonly isInherited: boolean
}

type Marked = Pick<Release, 'paragraph'>

const linePattern = /^(failed|still failing) check `(.+?)`: (.*)$/
/** Format 8 (0.4.0) stored such a failure as an open check. */
const formerPattern =
  /^((?:the entry answers )?(.+?) (?:fails its check|answers|with|gives|cannot be reached).*), but the release was not rolled back, because /

export function failedChecksOf(release: Marked | undefined): readonly FailedCheck[] {
  const marked = (release?.paragraph?.split('\n') ?? []).flatMap((line) => {
    const [, kind, name, what] = linePattern.exec(line) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: kind !== 'failed' }
  })
  const former = unverifiedIn(release?.paragraph).flatMap((check) => {
    const [, what, name] = formerPattern.exec(check.what) ?? []
    return name === undefined || what === undefined ? [] : { name, what, isInherited: false }
  })
  return [...marked, ...former]
}

export function isBroken(release: Marked): boolean {
  return failedChecksOf(release).length > 0
}

/** Replaces the failed checks in the paragraph of a release. */
export function withFailedChecks(paragraph: string | undefined, checks: readonly FailedCheck[]): string | undefined {
  const others = paragraph?.split('\n').filter((line) => !linePattern.test(line)) ?? []
  const lines = checks.map(
    ({ name, what, isInherited }) =>
      `${isInherited ? 'still failing' : 'failed'} check \`${name}\`: ${what.replaceAll(/\s+/g, ' ')}`,
  )
  return [...new Set(lines), ...others].join('\n').trim() || undefined
}

/** Makes a verdict `failed` for as long as its release has a check that it has broken itself. */
export function withStandingFailure(verdict: Verdict, release: Marked): Verdict {
  const own = failedChecksOf(release).filter(({ isInherited }) => !isInherited)
  if (own.length === 0 || verdict.outcome === 'failed') return verdict
  return {
    ...verdict,
    outcome: 'failed',
    cause: { kind: 'gate-failed', what: `${own.map(({ what }) => what).join('; ')}.` },
    whyKept: 'the release was kept when it first failed',
    unverified: verdict.unverified.filter((check) => !own.some(({ what }) => check.what.startsWith(what))),
  }
}
