import { useLive } from '../live-state.ts'
import { Ago, Elapsed } from '../parts/ago.tsx'
import { Mark } from '../parts/mark.tsx'
import { Prose } from '../parts/prose.tsx'
import { useStoredText } from '../parts/stored-text.ts'

/** Shows the last action that was started from the page. Its result stays until it is closed, or another change begins. */
export function ResultNotice() {
  const { task, overview, rollout, actions = [] } = useLive().state
  const [closed, setClosed] = useStoredText('closed result')
  if (task == null || closed === String(task.startedAtMs)) return null
  const { what, startedAtMs, outcome } = task
  const changedAtMs = Math.max(rollout?.startedAtMs ?? 0, actions[0]?.createdAtMs ?? 0)
  if (outcome && changedAtMs > outcome.endedAtMs) return null
  // Good news is old news while the stack has a problem.
  const isOld = outcome?.news === 'good' && overview?.state !== 'healthy'
  const tone = isOld ? 'idle' : (outcome?.news ?? 'busy')
  const [summary = '', ...details] = outcome?.lines ?? []
  return (
    <section class={`task wide ${tone}`} aria-label="Last action" aria-live="polite">
      <header>
        <h2>
          {isOld ? <Mark tone={tone} label="done" /> : <Mark tone={tone} />} {what}{' '}
          <span class="faint" aria-live="off">
            {outcome ? <Ago atMs={outcome.endedAtMs} /> : <Elapsed sinceMs={startedAtMs} />}
          </span>
        </h2>
        {outcome && (
          <button type="button" onClick={() => setClosed(String(startedAtMs))}>
            Close
          </button>
        )}
      </header>
      <p class="text">
        <Prose text={summary} />
      </p>
      {details.length > 0 && (
        <details open={outcome?.isAdvice}>
          <summary>The whole result</summary>
          <pre>{details.join('\n').trim()}</pre>
        </details>
      )}
    </section>
  )
}
