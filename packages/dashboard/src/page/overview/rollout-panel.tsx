import type { Rollout, Stage } from '../../dashboard-state.ts'
import { StepNotice } from '../actions/step-notice.tsx'
import { Ago, Elapsed } from '../parts/ago.tsx'
import { FailureText } from '../parts/failure-text.tsx'
import { Mark } from '../parts/mark.tsx'
import { Panel } from '../parts/panel.tsx'
import { linkTo } from '../route.ts'
import { durationText } from '../words.ts'
import { hasRollback } from './headline.ts'
import { PhaseCard } from './phase-card.tsx'

const endings = {
  succeeded: 'succeeded',
  failed: 'failed',
  'rolled-back': 'failed and was rolled back',
  abandoned: 'was interrupted',
}

/** The newest release: its phases while it is made, the cause and the next steps after a failure. */
export function RolloutPanel({ rollout }: { readonly rollout: Rollout }) {
  const { release, by, state, failure, stages, step } = rollout
  const isRunning = state === 'running'
  const running = hasRollback(rollout) ? 'is being rolled back' : 'is being rolled out'
  return (
    <Panel
      title={`Release ${release} ${isRunning ? running : endings[state]}`}
      class="wide"
      aside={<RolloutSummary rollout={rollout} />}
    >
      {isRunning && <p class="about">Started by {by}. Each phase must work before the next begins.</p>}
      {step !== undefined && <StepNotice key={step.gate} release={release} step={step} />}
      {failure !== undefined && <FailureNotice failure={failure} release={release} />}
      {isRunning ? (
        <Stages stages={stages} />
      ) : (
        <details>
          <summary>The steps, phase by phase</summary>
          <Stages stages={stages} />
        </details>
      )}
    </Panel>
  )
}

/** What was to be done, when, and how long it took. */
export function RolloutSummary({ rollout }: { readonly rollout: Rollout }) {
  const { what, state, startedAtMs, finishedAtMs } = rollout
  return (
    <>
      {what} · {state === 'running' ? <Elapsed sinceMs={startedAtMs} /> : <Ago atMs={finishedAtMs ?? startedAtMs} />}
      {finishedAtMs !== undefined && ` · took ${durationText(finishedAtMs - startedAtMs)}`}
    </>
  )
}

export function Stages({ stages }: { readonly stages: readonly Stage[] }) {
  return (
    <>
      {stages.map(({ name, phases }) => (
        <div key={name}>
          {name === 'rollback' && (
            <h3>
              <Mark tone="warn" /> Rollback
            </h3>
          )}
          <ol class="phases">
            {phases.map((phase) => (
              <PhaseCard key={phase.name} phase={phase} />
            ))}
          </ol>
        </div>
      ))}
    </>
  )
}

/** Why a release failed, what shows it, and what to do next. */
export function FailureNotice(options: {
  readonly failure: NonNullable<Rollout['failure']>
  readonly release: number
}) {
  const { failure, release } = options
  const { paragraph, hint, hasEvidence, steps } = failure
  return (
    <div class="notice bad">
      <FailureText text={paragraph} />
      {hint !== undefined && !paragraph.includes(hint) && <p class="text">{hint}</p>}
      {hasEvidence && (
        <p>
          <a href={linkTo('releases', release)}>The evidence: logs, processes and answers of that moment</a>
        </p>
      )}
      {steps.length > 0 && (
        <>
          <h3>Next steps</h3>
          <ul class="steps">
            {steps.map(({ what, command }) => (
              <li key={what}>
                {what}
                {command !== undefined && <code>{command}</code>}
              </li>
            ))}
          </ul>
        </>
      )}
    </div>
  )
}
