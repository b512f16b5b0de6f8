import { useAnswer } from '../ask.ts'
import { Ago } from '../parts/ago.tsx'
import { MarkedItem } from '../parts/mark.tsx'
import { useNow } from '../parts/now.ts'
import { Panel } from '../parts/panel.tsx'

const readEveryMs = 30_000

/** The last restore drill of each component; nothing if there was none. */
export function DrillsPanel() {
  const turn = Math.floor(useNow() / readEveryMs)
  const asked = useAnswer('drills', {}, () => `${turn}`)
  if (asked.state !== 'answered' || asked.answer.length === 0) return null
  return (
    <Panel
      title="Restore drills"
      class="wide"
      about="A drill restores the latest backup beside the system, to prove that it can."
    >
      <ul class="reasons">
        {asked.answer.map(({ component, atMs, isGood, text }) => (
          <MarkedItem key={component} tone={isGood ? 'good' : 'bad'} name={component}>
            {text} · <Ago atMs={atMs} />
          </MarkedItem>
        ))}
      </ul>
    </Panel>
  )
}
