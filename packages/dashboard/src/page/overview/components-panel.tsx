import { useMemo, useState } from 'preact/hooks'
import type { Component, Overview, Rollout } from '../../dashboard-state.ts'
import { Columns, Panel } from '../parts/panel.tsx'
import { numberText } from '../words.ts'
import { ComponentRows } from './component-rows.tsx'
import { isWhole } from './component-state.ts'
import { LogButton } from './log-button.tsx'

/** Components shown at first and added by each click: hundreds of rows that change every second slow a browser down. */
const shownComponents = 50

/** A list that is longer than this is grouped by phase. */
const ungroupedComponents = 12

/** The services of compose files have no kind. */
function rankOf({ kind = 'service', links }: Component): number {
  return kind !== 'service' ? 2 : links.length > 0 ? 0 : 1
}

/** Lists the user's services first. A longer list follows the phases of a deploy, and a very long one begins with the problems. */
export function ComponentsPanel({ components, state, failed }: Overview & { readonly failed: Rollout | undefined }) {
  const isRead = state !== 'reading'
  const [wanted, setWanted] = useState('')
  const [most, setMost] = useState(shownComponents)
  const isLarge = components.length > shownComponents
  const isGrouped = !isLarge && components.length > ungroupedComponents
  const found = useMemo(() => {
    const text = wanted.trim().toLowerCase()
    const named = components.filter(({ name, replicas }) =>
      [name, ...replicas.map((one) => one.name)].some((one) => one.includes(text)),
    )
    if (isGrouped) return named
    return isLarge
      ? named.toSorted((one, other) => Number(isWhole(one) && !one.problem) - Number(isWhole(other) && !other.problem))
      : named.toSorted((one, other) => rankOf(one) - rankOf(other))
  }, [components, wanted, isLarge, isGrouped])
  const shown = found.slice(0, most)
  return (
    <Panel
      title="Components"
      class="large"
      aside={isRead ? <LogButton name="all components" /> : 'reading what runs …'}
    >
      {isLarge && (
        <label class="filter">
          Show those named{' '}
          <input type="search" value={wanted} onInput={({ currentTarget }) => setWanted(currentTarget.value)} />
        </label>
      )}
      <table class="components">
        <Columns names={['Component', 'State', 'Restarts', 'CPU', 'Memory', 'Release', '']} />
        {[...Map.groupBy(shown, ({ phase }) => (isGrouped ? phase : ''))].map(([phase, group]) => (
          <tbody key={phase}>
            {isGrouped && (
              <tr>
                <th class="faint" scope="rowgroup" colSpan={7}>
                  {phase}
                </th>
              </tr>
            )}
            {group.map((one) => (
              <ComponentRows
                key={one.name}
                component={one}
                isRead={isRead}
                failedIn={one.name === failed?.failure?.component ? failed.state : undefined}
              />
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
