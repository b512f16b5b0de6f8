import { useMemo, useState } from 'preact/hooks'
import type { Overview } from '../../dashboard-state.ts'
import { Columns, Panel } from '../parts/panel.tsx'
import { countText, numberText } from '../words.ts'
import { ComponentRows, isWhole } from './component-rows.tsx'

/** Up to this many, every replica is shown at once. */
const openReplicas = 12
/** Components shown at first and added by each click: hundreds of rows that change every second slow a browser down. */
const shownComponents = 50

/** All components by phase: problems first if there are many. */
export function ComponentsPanel({ components, state }: Overview) {
  const isRead = state !== 'reading'
  const [wanted, setWanted] = useState('')
  const [most, setMost] = useState(shownComponents)
  const isLarge = components.length > shownComponents
  const found = useMemo(() => {
    const text = wanted.trim().toLowerCase()
    const named = components.filter(({ name, replicas }) =>
      [name, ...replicas.map((one) => one.name)].some((one) => one.includes(text)),
    )
    return isLarge ? named.toSorted((one, other) => Number(isWhole(one)) - Number(isWhole(other))) : named
  }, [components, wanted, isLarge])
  const shown = found.slice(0, most)
  const replicas = components.reduce((sum, component) => sum + component.replicas.length, 0)
  const whole = components.filter(isWhole).length
  return (
    <Panel
      title="Components"
      class="large"
      aside={isRead ? `${whole} of ${countText(components.length, 'component')} complete` : 'reading what runs …'}
      about="The parts of the system, in the order in which they start. A replica is one running instance."
    >
      {isLarge && (
        <label class="filter">
          Show those named{' '}
          <input type="search" value={wanted} onInput={({ currentTarget }) => setWanted(currentTarget.value)} />
        </label>
      )}
      <table class="components">
        <Columns names={['Component', 'Ready', 'Restarts', 'CPU', 'Memory', 'Release', '']} />
        {[...Map.groupBy(shown, ({ phase }) => phase)].map(([phase, those]) => (
          <tbody key={phase}>
            <tr class="group">
              <th colSpan={7} scope="rowgroup">
                {phase}
              </th>
            </tr>
            {those.map((one) => (
              <ComponentRows key={one.name} component={one} isOpen={replicas <= openReplicas} isRead={isRead} />
            ))}
          </tbody>
        ))}
      </table>
      {found.length === 0 && <p class="faint">No component has such a name.</p>}
      {found.length > shown.length && (
        <div class="buttons">
          <button type="button" onClick={() => setMost(most + shownComponents)}>
            Show more
          </button>
          <span class="faint">
            {shown.length} of {numberText(found.length)}
          </span>
        </div>
      )}
    </Panel>
  )
}
