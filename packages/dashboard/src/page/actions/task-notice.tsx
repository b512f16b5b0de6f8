import { useState } from 'preact/hooks'
import type { Task } from '../../dashboard-state.ts'
import { Elapsed } from '../parts/ago.tsx'
import { Mark } from '../parts/mark.tsx'

/** The last action that was started from the page, and its result until that is closed. */
export function TaskNotice({ task }: { readonly task: Task }) {
  const { what, startedAtMs, outcome } = task
  const [closedAtMs, setClosed] = useState(0)
  if (closedAtMs === startedAtMs) return null
  const tone = outcome === undefined ? 'busy' : outcome.isGood ? 'good' : 'bad'
  return (
    <section class={`task ${tone}`} aria-label="Last action" aria-live="polite">
      <header>
        <h2>
          <Mark tone={tone} /> {what}
        </h2>
        {outcome === undefined ? (
          <Elapsed sinceMs={startedAtMs} />
        ) : (
          <button type="button" onClick={() => setClosed(startedAtMs)}>
            Close
          </button>
        )}
      </header>
      {outcome !== undefined && <pre>{outcome.lines.join('\n')}</pre>}
    </section>
  )
}
