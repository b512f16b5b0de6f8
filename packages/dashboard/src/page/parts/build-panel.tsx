import type { Build } from '../../dashboard-state.ts'
import { Ago, Elapsed } from './ago.tsx'
import { Panel } from './panel.tsx'

const states = { running: 'is running', failed: 'failed', interrupted: 'was interrupted' }
const runningLines = 12

/** Shows a build that has not led to a release, with the end of its log. */
export function BuildPanel({ build }: { readonly build: Build }) {
  const { component, command, state, startedAtMs, isSuperseded, log } = build
  const isRunning = state === 'running'
  return (
    <Panel
      title={`The build of ${component} ${states[state]}`}
      class="wide"
      aside={isRunning ? <Elapsed sinceMs={startedAtMs} /> : <Ago atMs={startedAtMs} />}
    >
      <details open={!isSuperseded}>
        <summary class="text">{command}</summary>
        <pre>{(isRunning ? log.slice(-runningLines) : log).join('\n') || 'No output.'}</pre>
      </details>
    </Panel>
  )
}
