import { useState } from 'preact/hooks'
import type { Comparison } from '../../answers.ts'
import type { ReleaseRow } from '../../dashboard-state.ts'
import { ActionButton } from '../actions/action-dialog.tsx'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { BuildPanel } from '../parts/build-panel.tsx'
import { CommitLine } from '../parts/commit-line.tsx'
import { Mark, type Tone } from '../parts/mark.tsx'
import { Panel } from '../parts/panel.tsx'
import { Prose } from '../parts/prose.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { countText, durationText } from '../words.ts'
import { ActionsPanel } from './actions-panel.tsx'
import { FieldTable } from './planned-components.tsx'
import { ReleasePanel } from './release-panel.tsx'

/** The timeline of releases; with one number that release, with two their difference. */
export function ReleasesView({ wanted }: { readonly wanted: readonly string[] }) {
  const { releases, overview, actions = [] } = useLive().state
  const invalid = wanted.find((text) => !/^[1-9]\d{0,8}$/.test(text))
  const [first, second] = invalid === undefined ? wanted.map(Number) : []
  const current = overview?.deploy?.build
  const earlier = overview?.builds?.filter(({ startedAtMs }) => startedAtMs !== current?.startedAtMs) ?? []
  return (
    <div class="view">
      <h1 class="title">Releases</h1>
      {invalid !== undefined && (
        <p class="notice warn text">{invalid} is not the number of a release. Choose one below.</p>
      )}
      {first !== undefined && second === undefined && <ReleasePanel key={first} number={first} />}
      {first !== undefined && second !== undefined && <ComparisonPanel from={first} to={second} />}
      {current && <BuildPanel build={current} />}
      {releases?.length === 0 && <p class="faint">There is no release yet.</p>}
      {releases !== undefined && releases.length > 0 && (
        <Panel
          title="Timeline"
          class="wide"
          about="Every change makes a release. Any earlier one can run again."
          aside={releases.length > 1 && <Compare releases={releases} />}
        >
          <ol class="timeline">
            {releases.map((release) => (
              <ReleaseItem key={release.number} release={release} isRunning={release.number === overview?.release} />
            ))}
          </ol>
        </Panel>
      )}
      {earlier.map((build) => (
        <BuildPanel key={build.startedAtMs} build={build} />
      ))}
      <ActionsPanel actions={actions} />
    </div>
  )
}

function Compare({ releases }: { readonly releases: readonly ReleaseRow[] }) {
  const [newest, before] = releases
  const [chosenFrom, setFrom] = useState<number>()
  const [chosenTo, setTo] = useState<number>()
  const [from, to] = [chosenFrom ?? before?.number ?? 1, chosenTo ?? newest?.number ?? 1]
  const choice = (label: string, value: number, set: (number: number) => void) => (
    <select aria-label={label} value={value} onChange={({ currentTarget }) => set(Number(currentTarget.value))}>
      {releases.map(({ number }) => (
        <option key={number} value={number}>
          {number}
        </option>
      ))}
    </select>
  )
  return (
    <span class="compare">
      {choice('From release', from, setFrom)} → {choice('To release', to, setTo)}{' '}
      <a href={linkTo('releases', from, to)}>Compare</a>
    </span>
  )
}

const tones: Readonly<Record<string, Tone>> = {
  deployed: 'good',
  superseded: 'idle',
  removed: 'idle',
  running: 'busy',
  applied: 'warn',
  'rolled-back': 'warn',
}

/** Only a release that nothing speaks against gets the mark of its status. */
function markOf({ status, assurance, isBroken }: ReleaseRow): { readonly tone: Tone; readonly label: string } {
  if (isBroken) return { tone: 'bad', label: 'broken' }
  const isDoubted = assurance === 'deployed, but not verified' && (status === 'deployed' || status === 'superseded')
  return isDoubted ? { tone: 'warn', label: 'not verified' } : { tone: tones[status] ?? 'bad', label: status }
}

/** One release of the timeline: what, who, when, how long, and the button that goes back to it. */
function ReleaseItem({ release, isRunning }: { readonly release: ReleaseRow; readonly isRunning: boolean }) {
  const {
    number,
    status,
    what,
    by,
    createdAtMs,
    tookMs,
    paragraph,
    assurance = 'deployed',
    changes = [],
    includes = [],
  } = release
  const verb = useLive().state.overview?.allowsChanges ? 'Roll back' : 'Plan a rollback'
  const isGood = status === 'superseded' || status === 'deployed'

  const canReturn = !isRunning && isGood && !release.isFirstPart
  return (
    <li>
      <Mark {...markOf(release)} />
      <div>
        <p>
          <a href={linkTo('releases', number)}>
            <strong>{number}</strong>
          </a>{' '}
          <span class="text">{what}</span>{' '}
          <span class="faint">
            · {isGood ? assurance : status.replace('-', ' ')}
            {isRunning && ', current'} · <Ago atMs={createdAtMs} />
            {tookMs !== undefined && ` · took ${durationText(tookMs)}`}
            {includes.map((earlier) => (
              <span key={earlier}>
                {' '}
                · includes <a href={linkTo('releases', earlier)}>release {earlier}</a>
              </span>
            ))}
          </span>
        </p>
        {release.commit && <CommitLine commit={release.commit} />}
        {changes.map((change) => (
          <p key={change} class="text">
            {change}
          </p>
        ))}
        {release.testRequests !== undefined && <p class="text">{release.testRequests}</p>}
        <p class="faint text">{by.replace(/ \(process \d+\)$/, '')}</p>
        {paragraph !== undefined && (
          <details>
            <summary>{isGood ? 'Remarks' : 'Why it failed'}</summary>
            <FailureText text={paragraph} />
          </details>
        )}
      </div>
      {canReturn && (
        <ActionButton action={{ kind: 'rollback', release: number }}>
          {verb} to {number}
        </ActionButton>
      )}
    </li>
  )
}

/** Shows the explanation of a failure. Its indented lines are quoted from a log, and keep their layout. */
function FailureText({ text }: { readonly text: string }) {
  const parts = text.split(/((?:^ {2}.*\n?)+)/m).filter((part) => part.trim() !== '')
  return (
    <>
      {parts.map((part) =>
        part.startsWith('  ') ? (
          <pre key={part}>{part.replaceAll(/^ {2}/gm, '').trimEnd()}</pre>
        ) : (
          <p key={part} class="text">
            <Prose text={part.trim()} />
          </p>
        ),
      )}
    </>
  )
}

const changeTones = { added: 'good', removed: 'bad', changed: 'warn' } as const

/** The differences between two releases. */
function ComparisonPanel({ from, to }: { readonly from: number; readonly to: number }) {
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
                <Mark tone={changeTones[change]} label={change} /> {component}{' '}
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
