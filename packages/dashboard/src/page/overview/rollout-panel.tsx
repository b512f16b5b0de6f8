import { useState } from 'preact/hooks'
import type { Rollout, Stage } from '../../dashboard-state.ts'
import { ask, type Refusal } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Ago, Elapsed } from '../parts/ago.tsx'
import { CommitLine } from '../parts/commit-line.tsx'
import { Mark } from '../parts/mark.tsx'
import { Panel, ReadOnly } from '../parts/panel.tsx'
import { Prose } from '../parts/prose.tsx'
import { Refused } from '../parts/waiting.tsx'

import { durationText } from '../words.ts'
import { hasRollback } from './headline.ts'
import { PhaseCard } from './phase-card.tsx'

const endings = {
  failed: 'failed',
  'rolled-back': 'failed and was rolled back',
  abandoned: 'was interrupted',
}

/** Shows the phases of the newest release. */
export function RolloutPanel({ rollout }: { readonly rollout: Rollout }) {
  const { release, by, state, assurance = 'deployed', stages, step } = rollout
  const isRunning = state === 'running'
  const running = hasRollback(rollout) ? 'is being rolled back' : 'is being rolled out'
  return (
    <Panel
      title={`Release ${release} ${isRunning ? running : state === 'succeeded' ? `is ${assurance}` : endings[state]}`}
      class="wide"
      aside={<RolloutSummary rollout={rollout} />}
    >
      {rollout.commit && <CommitLine commit={rollout.commit} />}
      {isRunning && <p class="about">Started by {by}. Each phase must work before the next begins.</p>}
      {rollout.testRequests !== undefined && <p class="text">{rollout.testRequests}</p>}
      {step !== undefined && <StepNotice key={step.gate} release={release} step={step} />}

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

/** Shows what was to be done, when, and how long it took. */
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

/** The step at which a new version is being tried, with the buttons that decide about it. */
function StepNotice({ release, step }: { readonly release: number; readonly step: NonNullable<Rollout['step']> }) {
  const allowsChanges = useLive().state.overview?.allowsChanges === true
  const [given, setGiven] = useState<string>()
  const [refusal, setRefusal] = useState<Refusal>()
  const button = (answer: 'promote' | 'abort', text: string) => {
    const decide = () => ask('decide', { release, gate: step.gate, answer }).then(() => setGiven(answer), setRefusal)
    return (
      <button type="button" disabled={!allowsChanges} aria-pressed={given === answer} onClick={decide}>
        {text}
      </button>
    )
  }
  return (
    <div class="notice">
      <h3>{step.component} is being tried</h3>
      <p class="text">
        <Prose text={step.reason} />
      </p>
      <div class="buttons">
        {button('promote', 'Promote: go on to the next step')}
        {button('abort', 'Abort: back to the old version')}
      </div>
      {!allowsChanges && <ReadOnly />}
      <Refused refusal={refusal} />
    </div>
  )
}
