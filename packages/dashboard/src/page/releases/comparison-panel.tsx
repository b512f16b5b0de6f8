import type { Comparison } from '../../answers.ts'
import { useAnswer } from '../ask.ts'
import { Mark } from '../parts/mark.tsx'
import { Panel } from '../parts/panel.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { countText } from '../words.ts'
import { FieldTable } from './planned-components.tsx'

const tones = { added: 'good', removed: 'bad', changed: 'warn' } as const

/** The differences between two releases. */
export function ComparisonPanel({ from, to }: { readonly from: number; readonly to: number }) {
  const asked = useAnswer('comparison', { from, to })
  return (
    <Panel
      title={`From release ${from} to release ${to}`}
      class="wide"
      about="Values that may be secret are hidden."
      aside={<a href={linkTo('releases')}>Close</a>}
    >
      <Waiting asked={asked}>{(comparison) => <Differences comparison={comparison} />}</Waiting>
    </Panel>
  )
}

function Differences({ comparison: { description, resources } }: { readonly comparison: Comparison }) {
  if (description.fields.length === 0 && resources.length === 0) return <p>They are the same.</p>
  return (
    <>
      <h3>The stack file</h3>
      {description.fields.length === 0 && <p class="faint">It is the same.</p>}
      <FieldTable {...description} />
      {resources.length > 0 && (
        <details>
          <summary>Changes in {countText(resources.length, 'object')}</summary>
          {resources.map(({ component, resource, change, ...difference }) => (
            <section key={resource}>
              <h4>
                <Mark tone={tones[change]} label={change} /> {component}{' '}
                <span class="faint">
                  {resource} {change}
                </span>
              </h4>
              <FieldTable {...difference} />
            </section>
          ))}
        </details>
      )}
    </>
  )
}
