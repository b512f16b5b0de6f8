import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Action, PlannedChange } from '../../answers.ts'
import { ask, type Refusal, useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { CommitLine } from '../parts/commit-line.tsx'
import { DialogButton } from '../parts/dialog-button.tsx'
import { ReadOnly } from '../parts/panel.tsx'
import { Notice } from '../parts/prose.tsx'
import { Refused, Waiting } from '../parts/waiting.tsx'
import { PlannedComponents } from '../releases/planned-components.tsx'
import { numberText } from '../words.ts'

const titles = {
  rollback: 'Roll back',
  scale: 'Scale',
  restart: 'Restart',
  stop: 'Stop',
  start: 'Start',
  deploy: 'Deploy',
  verify: 'Verify',
  diagnose: 'Diagnose',
}
const mostReplicas = 1_000

interface Opened {
  readonly action: Action
  readonly close: () => void
}

/** Opens the plan of an action, from which it can be started. `label` is its name for screen readers. */
export function ActionButton(options: { action: Action; label?: string; children: ComponentChildren }) {
  const { action, label, children } = options
  const title = 'release' in action ? `Roll back to release ${action.release}` : titles[action.kind]
  return (
    <DialogButton text={children} label={label} title={title}>
      {(close) => <ActionForm action={action} close={close} />}
    </DialogButton>
  )
}

/** Shows what an action would do, and does it when that is confirmed. */
function ActionForm({ action: first, close }: Opened) {
  const [action, setAction] = useState(first)
  const [isNumber, setIsNumber] = useState(true)
  const { releases } = useLive().state
  const commit = 'release' in action && releases?.find(({ number }) => number === action.release)?.commit
  return (
    <>
      {commit && <CommitLine commit={commit} />}
      {action.kind === 'scale' && (
        <label>
          Replicas of {action.component}{' '}
          <input
            type="number"
            required
            min={1}
            max={mostReplicas}
            // Not its value: the page is drawn every second, which would undo what is half typed.
            defaultValue={String(action.replicas)}
            onInput={({ currentTarget: { valueAsNumber, validity } }) => {
              setIsNumber(validity.valid)
              if (validity.valid) setAction({ ...action, replicas: valueAsNumber })
            }}
          />
        </label>
      )}
      {isNumber ? (
        <Planned action={action} close={close} />
      ) : (
        <>
          <p role="status">
            Enter a whole number from 1 to {numberText(mostReplicas)}. To run no replica, close this and choose Stop.
          </p>
          <div class="buttons">
            <button type="button" onClick={close}>
              Close
            </button>
          </div>
        </>
      )}
    </>
  )
}

function Planned(options: Opened) {
  const [newest] = useLive().state.releases ?? []
  const [plannedFor, setPlannedFor] = useState(newest)
  const isChanged = newest?.number !== plannedFor?.number || newest?.status !== plannedFor?.status
  // A plan made during a release could not be started, so it is replaced. Another one must not change under the pointer.
  const isReplaced = isChanged && plannedFor?.status === 'running'
  useEffect(() => {
    if (isReplaced) setPlannedFor(newest)
  }, [isReplaced, newest])
  const isOutdated = isChanged && options.action.kind !== 'verify' && options.action.kind !== 'diagnose'
  return (
    <>
      {isOutdated && !isReplaced && (
        <div class="notice warn">
          <p>The release has changed since this plan was made.</p>
          <button type="button" onClick={() => setPlannedFor(newest)}>
            Plan again
          </button>
        </div>
      )}
      <Plan key={`${plannedFor?.number} ${plannedFor?.status}`} {...options} isOutdated={isOutdated} />
    </>
  )
}

function PlanText({ plan }: { readonly plan: PlannedChange }) {
  const { headline, obstacles, warnings, safety, components, command, summary = [] } = plan
  return (
    <>
      {summary.map((change) => (
        <p key={change} class="text">
          {change}
        </p>
      ))}
      <p>
        <strong>{headline}</strong>
      </p>
      {obstacles.map((text) => (
        <Notice key={text} tone="bad" text={text} />
      ))}
      {safety !== 'reversible' && (
        <p class="notice warn">
          {safety === 'irreversible'
            ? 'This cannot be undone.'
            : 'The old program may be unable to read what the new one writes: take a snapshot first.'}
        </p>
      )}
      {warnings.map((text) => (
        <Notice key={text} tone="warn" text={text} />
      ))}
      {components.length > 0 && (
        <details open={summary.length === 0}>
          <summary>Operations and gates</summary>
          <PlannedComponents components={components} />
        </details>
      )}
      <p class="faint">
        The same on the command line: <code>{command}</code>
      </p>
    </>
  )
}

function Plan({ action, close, isOutdated }: Opened & { readonly isOutdated: boolean }) {
  const asked = useAnswer('plan', action)
  const plan = asked.state === 'answered' && !isOutdated ? asked.answer : undefined
  const { overview, task } = useLive().state
  const [refusal, setRefusal] = useState<Refusal>()
  const isAllowed = overview?.allowsChanges === true || action.kind === 'diagnose'
  const isBusy = task != null && task.outcome === undefined
  const canStart = plan !== undefined && !plan.isEmpty && plan.obstacles.length === 0 && isAllowed && !isBusy
  const start = () => {
    setRefusal(undefined)
    const begun = () => {
      close()
      // The state of the action is at the top.
      scrollTo(0, 0)
    }
    ask('run', { action, plan: plan?.digest }).then(begun, setRefusal)
  }
  return (
    <>
      <Waiting asked={asked}>{(answer) => <PlanText plan={answer} />}</Waiting>
      <Refused refusal={refusal} />
      {!isAllowed && <ReadOnly />}
      {isBusy && <p class="faint">Something else is running: {task.what}.</p>}
      <div class="buttons">
        <button type="button" class="primary" disabled={!canStart} onClick={start}>
          {titles[action.kind]}
        </button>
        <button type="button" onClick={close}>
          Close
        </button>
      </div>
    </>
  )
}
