import type { ActionRow, StepState } from '../../dashboard-state.ts'
import { Ago } from '../parts/ago.tsx'
import { Mark, MarkedItem, type Tone } from '../parts/mark.tsx'
import { Panel } from '../parts/panel.tsx'
import { Prose } from '../parts/prose.tsx'
import { durationText } from '../words.ts'

const tones: Readonly<Record<ActionRow['status'] | StepState, Tone>> = {
  running: 'busy',
  done: 'good',
  failed: 'bad',
  interrupted: 'warn',
  waiting: 'idle',
  stopped: 'idle',
}

/** Restarts, restores, drills and failovers with their steps; nothing if there are none. */
export function ActionsPanel({ actions }: { readonly actions: readonly ActionRow[] }) {
  if (actions.length === 0) return null
  return (
    <Panel title="Actions" class="wide" about="Restarts, restores, drills and failovers. They make no release.">
      <ol class="timeline">
        {actions.map((action) => (
          <ActionItem key={action.number} action={action} />
        ))}
      </ol>
    </Panel>
  )
}

function ActionItem({ action }: { readonly action: ActionRow }) {
  const { number, status, what, by, createdAtMs, tookMs, paragraph, steps } = action
  return (
    <li>
      <Mark tone={tones[status]} label={status} />
      <div>
        <p>
          <strong>{number}</strong> <span class="text">{what}</span>{' '}
          <span class="faint">
            {status} · <Ago atMs={createdAtMs} />
            {tookMs !== undefined && ` · took ${durationText(tookMs)}`}
          </span>
        </p>
        {action.testRequests !== undefined && <p class="text">{action.testRequests}</p>}
        <p class="faint text">{by}</p>
        {paragraph !== undefined && (
          <p class="text">
            <Prose text={paragraph} />
          </p>
        )}
        <details open={status === 'running'}>
          <summary>
            {steps.filter(({ state }) => state === 'done').length} of {steps.length} steps done
          </summary>
          <ul class="reasons">
            {steps.map(({ reason, state }, index) => (
              <MarkedItem key={index} tone={tones[state]} label={state}>
                {reason}
              </MarkedItem>
            ))}
          </ul>
        </details>
      </div>
    </li>
  )
}
