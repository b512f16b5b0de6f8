import type { ComponentProgress, OperationProgress, Phase, StepState } from '../../dashboard-state.ts'
import { Mark, type Tone } from '../parts/mark.tsx'
import { Prose } from '../parts/prose.tsx'
import { countText, listText } from '../words.ts'

const tones: Readonly<Record<StepState, Tone>> = {
  waiting: 'idle',
  running: 'busy',
  done: 'good',
  failed: 'bad',
  stopped: 'warn',
}
const stateWords: Readonly<Record<StepState, string>> = {
  waiting: 'is next',
  running: 'is changing',
  done: 'is done',
  failed: 'has failed',
  stopped: 'was not finished',
}
/** A phase may have hundreds of components: only the most urgent ones are shown. */
const shownComponents = 12
const urgency: readonly StepState[] = ['failed', 'running', 'stopped', 'waiting', 'done']

/** One phase of a rollout with its components, and what each of them waits for. */
export function PhaseCard({ phase }: { readonly phase: Phase }) {
  const { name, state, components } = phase
  const isLarge = components.length > shownComponents
  const ordered = isLarge
    ? components.toSorted((one, other) => urgency.indexOf(one.state) - urgency.indexOf(other.state))
    : components
  const rest = ordered.slice(shownComponents)
  return (
    <li class={`phase ${tones[state]}`}>
      <h3>
        <Mark tone={tones[state]} label={state} /> {name}
      </h3>
      <ul>
        {ordered.slice(0, shownComponents).map((component) => (
          <ComponentItem key={component.name} component={component} />
        ))}
      </ul>
      {rest.length > 0 && <p class="faint">and {restText(rest)}</p>}
    </li>
  )
}

function restText(rest: readonly ComponentProgress[]): string {
  return [...Map.groupBy(rest, ({ state }) => state)]
    .map(([state, those]) => `${countText(those.length, 'component')} ${state}`)
    .join(', ')
}

function ComponentItem({ component }: { readonly component: ComponentProgress }) {
  const { name, state, waitsFor, operations } = component
  return (
    <li>
      <Mark tone={tones[state]} label={state} />
      <div>
        <strong>{name}</strong>{' '}
        <span class="faint">{waitsFor.length > 0 ? `needs ${listText(waitsFor)}` : stateWords[state]}</span>
        {state !== 'done' && state !== 'waiting' && (
          <ol class="operations">
            {/* The steps that are done are left out: on a cluster, a component has dozens. */}
            {operations.map((operation, index) =>
              operation.state === 'done' ? null : <OperationItem key={index} operation={operation} />,
            )}
          </ol>
        )}
      </div>
    </li>
  )
}

function OperationItem({ operation }: { readonly operation: OperationProgress }) {
  const { reason, state, waiting } = operation
  return (
    <li class={state}>
      <Mark tone={tones[state]} label={state} />
      <span class="text">
        {reason}
        {state === 'waiting' && ' '}
        {waiting !== undefined && (
          <span class={state === 'waiting' ? 'faint' : 'wait'}>
            <Prose text={inLines(waiting)} />
          </span>
        )}
      </span>
    </li>
  )
}

const shownLines = 4

/** Findings about several replicas, each in a line of its own. */
function inLines(text: string): string {
  const lines = text.split('; ')
  const more = lines.length - shownLines
  return more > 0 ? `${lines.slice(0, shownLines).join('\n')}\nand ${more} more` : lines.join('\n')
}
