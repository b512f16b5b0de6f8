import type { FieldDifference, PlannedComponent } from '../../answers.ts'
import { countText } from '../words.ts'

/** The changes of a plan by component, in the order in which they run, with the gates after them. */
export function PlannedComponents({ components }: { readonly components: readonly PlannedComponent[] }) {
  if (components.length === 0) return <p class="faint">Nothing.</p>
  return (
    <ol class="plan">
      {components.map(({ component, phase, changes, gates }) => (
        <li key={`${phase} ${component}`}>
          <h4>
            {component} <span class="faint">{phase}</span>
          </h4>
          <ul>
            {changes.map(({ reason, fields }) => (
              <li key={reason}>
                {reason}
                {fields.length > 0 && <FieldTable fields={fields} />}
              </li>
            ))}
            {gates.map((gate) => (
              <li key={gate} class="faint">
                <span class="gate">gate</span> {gate}
              </li>
            ))}
          </ul>
        </li>
      ))}
    </ol>
  )
}

/** Fields with their values before and after. */
export function FieldTable({
  fields,
  more = 0,
}: {
  readonly fields: readonly FieldDifference[]
  readonly more?: number
}) {
  return (
    <dl class="fields">
      {fields.map(({ path, from, to }) => (
        <div key={path}>
          <dt>{path}</dt>
          {from !== undefined && (
            <dd>
              <del>{from}</del>
            </dd>
          )}
          {to !== undefined && (
            <dd>
              <ins>{to}</ins>
            </dd>
          )}
        </div>
      ))}
      {more > 0 && <dd class="faint">and {countText(more, 'further field')}</dd>}
    </dl>
  )
}
