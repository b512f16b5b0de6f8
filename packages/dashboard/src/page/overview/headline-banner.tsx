import type { Overview, Reason, Rollout } from '../../dashboard-state.ts'
import { ActionButton } from '../actions/action-dialog.tsx'
import { useLive } from '../live-state.ts'
import { CommitLine } from '../parts/commit-line.tsx'
import { Mark, MarkedItem } from '../parts/mark.tsx'
import { toneOf } from '../parts/reason.ts'
import { FailureNotice } from './failure-notice.tsx'
import { headlineOf } from './headline.ts'

/** Of a large release with a lost machine, hundreds of reasons say the same. */
const shownReasons = 8

/** Shows the state in one sentence, with every reason. `failed` is the newest release, if that has failed. */
export function HeadlineBanner({
  overview,
  failed,
}: {
  readonly overview: Overview
  readonly failed: Rollout | undefined
}) {
  const { tone, sentence } = headlineOf(useLive())
  const { notes, checks } = overview
  const reasons = overview.reasons.filter(({ isFailedRelease }) => failed === undefined || !isFailedRelease)
  const commit = useLive().state.releases?.find(({ number }) => number === overview.release)?.commit
  // While a release is made, much is not there yet: that is no alarm.
  const shown = tone === 'busy' || failed?.state === 'running' ? 0 : shownReasons
  return (
    <section class={`headline ${tone}`} aria-label="State">
      <h1 aria-live="polite">
        <Mark tone={tone} />
        <span>{sentence}</span>
      </h1>
      {commit && failed === undefined && <CommitLine commit={commit} />}
      {failed?.failure && <FailureNotice release={failed.release} failure={failed.failure} />}
      {tone !== 'idle' && shown > 0 && reasons.length > 0 && <ReasonList reasons={reasons.slice(0, shown)} />}
      {reasons.length > shown && (
        <details>
          <summary>{shown === 0 ? 'Not working yet' : `${reasons.length - shown} more`}</summary>
          <ReasonList reasons={reasons.slice(shown)} />
        </details>
      )}
      {tone === 'idle' && (
        <p>
          <code>windlass deploy FILE</code> deploys a stack, and this page shows it.
        </p>
      )}
      {notes.length > 0 && (
        <ul class="notes">
          {notes.map((note) => (
            <li key={note}>{note}</li>
          ))}
        </ul>
      )}
      {checks.length > 0 && (
        <details>
          <summary>What was checked</summary>
          <ul class="reasons">
            {checks.map(({ name, isGood, detail }) => (
              <MarkedItem key={name} tone={isGood ? 'good' : 'warn'} name={name}>
                {detail}
              </MarkedItem>
            ))}
          </ul>
        </details>
      )}
      {overview.release !== undefined && (
        <div class="buttons">
          <ActionButton action={{ kind: 'diagnose' }}>Diagnose</ActionButton>
          <ActionButton action={{ kind: 'verify' }}>Verify</ActionButton>
          <ActionButton action={{ kind: 'deploy' }}>Plan a deploy</ActionButton>
        </div>
      )}
    </section>
  )
}

function ReasonList({ reasons }: { readonly reasons: readonly Reason[] }) {
  return (
    <ul class="reasons">
      {reasons.map((one) => (
        <MarkedItem key={`${one.component} ${one.reason}`} tone={toneOf(one.state)} label={one.state}>
          {!one.reason.includes(one.component ?? '') && <strong>{one.component} </strong>}
          {one.reason}
        </MarkedItem>
      ))}
    </ul>
  )
}
