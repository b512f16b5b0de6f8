import type { ReleaseDetail } from '../../answers.ts'
import type { Rollout } from '../../dashboard-state.ts'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { FailureNotice } from '../overview/failure-notice.tsx'
import { RolloutSummary, Stages } from '../overview/rollout-panel.tsx'
import { Panel } from '../parts/panel.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { PlannedComponents } from './planned-components.tsx'

/** The changes of one release, and the evidence that was stored if it failed. */
export function ReleasePanel({ number }: { readonly number: number }) {
  const { rollout, releases } = useLive().state
  // Its evidence is there once it has ended.
  const asked = useAnswer('release', { number }, () => releases?.find((one) => one.number === number)?.status)
  return (
    <Panel title={`Release ${number}`} class="wide" aside={<a href={linkTo('releases')}>Close</a>}>
      <Waiting asked={asked}>
        {(release) => <Detail release={release} live={rollout?.release === number ? rollout : undefined} />}
      </Waiting>
    </Panel>
  )
}

function Detail(options: {
  readonly release: ReleaseDetail
  /** The present state of the release, if it is the newest one. */
  readonly live: Rollout | undefined
}) {
  const { plan, evidence, runbook, rollout } = options.release
  const now = options.live ?? rollout
  return (
    <>
      <p>
        <RolloutSummary rollout={now} />
      </p>
      {now.testRequests !== undefined && <p class="text">{now.testRequests}</p>}
      <p class="faint text">{now.by}</p>
      {now.failure !== undefined && (
        // Its evidence follows. What to do next depends on what runs now.
        <FailureNotice
          release={now.release}
          atMs={now.finishedAtMs}
          failure={{ ...now.failure, hasEvidence: false, steps: options.live === undefined ? [] : now.failure.steps }}
        />
      )}
      {runbook !== undefined && (
        <p>
          Runbook: <code>{runbook}</code>
        </p>
      )}
      {evidence.length > 0 && <h3>Evidence</h3>}
      {evidence.map(({ name, text }) => (
        <details key={name}>
          <summary>{name}</summary>
          <pre>{text}</pre>
        </details>
      ))}
      <h3>Steps</h3>
      <Stages stages={now.stages} />
      <h3>Changes</h3>
      <PlannedComponents components={plan} />
    </>
  )
}
