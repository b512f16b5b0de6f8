import { useState } from 'preact/hooks'
import type { Rollout } from '../../dashboard-state.ts'
import { ask, type Refusal } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { ReadOnly } from '../parts/panel.tsx'
import { Refused } from '../parts/waiting.tsx'

/** The step at which a new version is being tried, with the buttons that decide about it. */
export function StepNotice({
  release,
  step,
}: {
  readonly release: number
  readonly step: NonNullable<Rollout['step']>
}) {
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
      <p class="text">{step.reason.replaceAll('`', '')}</p>
      <div class="buttons">
        {button('promote', 'Promote: go on to the next step')}
        {button('abort', 'Abort: back to the old version')}
      </div>
      {!allowsChanges && <ReadOnly />}
      <Refused refusal={refusal} />
    </div>
  )
}
