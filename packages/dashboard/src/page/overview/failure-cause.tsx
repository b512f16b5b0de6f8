import type { Rollout } from '../../dashboard-state.ts'
import { useLive } from '../live-state.ts'
import { FailureNotice } from './rollout-panel.tsx'

/** Says in two lines why a release failed and what it changed. The lines open to the log and the next steps. */
export function FailureCause({ rollout: { release, state, failure } }: { readonly rollout: Rollout }) {
  const changes = useLive().state.releases?.find(({ number }) => number === release)?.changes ?? []
  if (failure === undefined) return null
  const [firstSentence = ''] = failure.paragraph.split(/\n|(?<=\.) (?=[A-Z])/, 1)
  const rest = failure.paragraph.slice(firstSentence.length)
  return (
    // Without a good rollback, the operator has to act.
    <details class="cause" open={state !== 'rolled-back'}>
      <summary>
        {firstSentence}
        {changes.length > 0 && <span class="faint">The release changed {changes.join('; ')}.</span>}
      </summary>
      <FailureNotice release={release} failure={{ ...failure, paragraph: rest }} />
    </details>
  )
}
