import type { Overview, Reason, Rollout } from '../../dashboard-state.ts'
import { ActionButton } from '../actions/action-dialog.tsx'
import { useLive } from '../live-state.ts'
import { CommitLine } from '../parts/commit-line.tsx'
import { Mark, MarkedItem } from '../parts/mark.tsx'
import { Prose } from '../parts/prose.tsx'
import { toneOf } from '../parts/reason.ts'
import { FailureNotice } from './failure-notice.tsx'
import { hasRollback, headlineOf } from './headline.ts'
import { LastEnd } from './last-end.tsx'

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
      {failed && <PastFailure failed={failed} overview={overview} />}
      {tone !== 'idle' && shown > 0 && reasons.length > 0 && <ReasonList reasons={reasons.slice(0, shown)} />}
      {tone !== 'idle' && reasons.length > shown && (
        <details>
          <summary>{shown === 0 ? 'Not working yet' : `${reasons.length - shown} more`}</summary>
          <ReasonList reasons={reasons.slice(shown)} />
        </details>
      )}
      {tone === 'idle' && overview.release === undefined && (
        <p class="text">
          <code>{overview.startCommand ?? 'windlass deploy FILE'}</code>{' '}
          {overview.startCommand ? 'starts the stack again.' : 'deploys a stack, and this page shows it.'}
        </p>
      )}
      {notes.length > 0 && (
        <ul class="notes">
          {notes.map((note) => (
            <li key={note} class="text">
              <Prose text={note} />
            </li>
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

/** Shows why the newest release has failed. The words of a failed rollback are folded away once they are no longer true. */
function PastFailure({ failed, overview }: { readonly failed: Rollout; readonly overview: Overview }) {
  const { release, failure, state, finishedAtMs } = failed
  if (failure === undefined) return null
  const isChecked = overview.state !== 'reading' && overview.state !== 'checking'
  const isReady = isChecked && overview.reasons.every(({ isFailedRelease }) => isFailedRelease)
  const isOver = isReady && state === 'failed' && hasRollback(failed)
  return <FailureNotice release={release} failure={failure} atMs={finishedAtMs} isOver={isOver} />
}

function ReasonList({ reasons }: { readonly reasons: readonly Reason[] }) {
  const replicas = useLive().state.overview?.components.flatMap((component) => component.replicas) ?? []
  return (
    <ul class="reasons">
      {reasons.map((one) => {
        const replica = replicas.find(({ name }) => name === one.replica)
        return (
          <MarkedItem key={`${one.component} ${one.reason}`} tone={toneOf(one.state)} label={one.state}>
            {!one.reason.includes(one.component ?? '') && <strong>{one.component} </strong>}
            <Prose text={one.reason} />
            {replica?.detail !== undefined && <LastEnd replica={replica} />}
          </MarkedItem>
        )
      })}
    </ul>
  )
}
