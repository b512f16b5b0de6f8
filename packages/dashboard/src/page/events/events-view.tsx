import type { FigureKind, WatchEvent, WatchReport } from '@windlass/interfaces/watcher-report'
import { useMemo, useState } from 'preact/hooks'
import type { ReleaseRow } from '../../dashboard-state.ts'
import { useAnswer } from '../ask.ts'
import { useLive } from '../live-state.ts'
import { Mark, type Tone } from '../parts/mark.tsx'
import { useNow } from '../parts/now.ts'
import { Panel } from '../parts/panel.tsx'
import { Notice, Prose } from '../parts/prose.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { dateText } from '../words.ts'
import { type Backdrop, TimeChart } from './time-chart.tsx'

const spans = { '1 hour': 1, '6 hours': 6, '24 hours': 24, '7 days': 168 }
const titles: Readonly<Record<FigureKind, string>> = {
  height: 'Height',
  lag: 'Lag, in blocks',
  peers: 'Peers',
  memory: 'Memory, in MiB',
  disk: 'Disk, in percent',
}
const shownLines = 6
const shownEvents = 50
const refreshMs = 15_000

/** What the watcher has seen: its figures and its events, on one time line with the releases. */
export function EventsView() {
  const [hours, setHours] = useState(24)
  const turn = String(Math.floor(useNow() / refreshMs))
  const asked = useAnswer('events', { hours }, () => turn)
  return (
    <div class="view">
      <h1 class="title">Events</h1>
      <div class="buttons wide">
        {Object.entries(spans).map(([name, span]) => (
          <button key={name} type="button" aria-pressed={span === hours} onClick={() => setHours(span)}>
            {name}
          </button>
        ))}
      </div>
      <Waiting asked={asked}>
        {(report) =>
          report === null ? (
            <p class="faint">
              This release has no watcher, so nothing is recorded. Add a component with <code>kind: watcher</code>.
            </p>
          ) : (
            <>
              <EventsPanel report={report} />
              <FiguresPanel report={report} />
            </>
          )
        }
      </Waiting>
    </div>
  )
}

function FiguresPanel({ report }: { readonly report: WatchReport }) {
  const { releases = [] } = useLive().state
  const backdrop = useMemo(() => backdropOf(report, releases), [report, releases.length])
  const { timesMs, figures } = report
  return (
    <Panel
      title="Figures"
      class="wide"
      about="A numbered line is a release, a red band the time between the two messages about a problem."
    >
      {figures.length === 0 && <p class="faint">Nothing was measured in this time.</p>}
      {(Object.keys(titles) as FigureKind[]).map((kind) => {
        const all = figures.filter((figure) => figure.kind === kind)
        if (all.length === 0) return null
        const lines = all.length > shownLines ? worstFirst(kind, all).slice(0, shownLines) : all
        const latest = lines.map(({ name, values }) => `${name} ${values.findLast((value) => value !== null)}`)
        return (
          <div key={kind}>
            <h3>
              {titles[kind]}
              {lines.length < all.length && (
                <span class="faint"> {`· the worst ${lines.length} of ${all.length}`}</span>
              )}
            </h3>
            <TimeChart
              timesMs={timesMs}
              lines={lines}
              backdrop={backdrop}
              isFromZero={kind !== 'height'}
              label={`${titles[kind]}; last: ${latest.join(', ')}`}
            />
          </div>
        )
      })}
    </Panel>
  )
}

function worstFirst(kind: FigureKind, figures: WatchReport['figures']): WatchReport['figures'] {
  const badness = ({ values }: WatchReport['figures'][number]) => {
    const known = values.filter((value) => value !== null)
    if (kind === 'height') return -(known.at(-1) ?? 0)
    return kind === 'peers' ? -Math.min(...known) : Math.max(...known)
  }
  return figures.toSorted((one, other) => badness(other) - badness(one))
}

/** Begins with the first figure or event, so that those of a young watcher fill the chart. */
function backdropOf({ events, timesMs, toMs }: WatchReport, rows: readonly ReleaseRow[]): Backdrop {
  const fromMs = Math.min(timesMs[0] ?? toMs, events[0]?.atMs ?? toMs) - 60_000
  const incidents = Map.groupBy(
    events.filter(({ incident, alert }) => incident !== undefined && alert === undefined),
    ({ incident }) => incident,
  )
  const timeOf = (those: readonly WatchEvent[], type: WatchEvent['type']) =>
    those.find((one) => one.type === type)?.atMs
  return {
    fromMs,
    toMs,
    releases: rows.flatMap(({ number, createdAtMs: atMs }) => (atMs >= fromMs ? { number, atMs } : [])),
    problems: [...incidents.values()].map((those) => ({
      fromMs: timeOf(those, 'problem') ?? fromMs,
      toMs: timeOf(those, 'over') ?? toMs,
    })),
  }
}

const tones: Readonly<Record<WatchEvent['severity'], Tone>> = { info: 'good', warning: 'warn', critical: 'bad' }

function EventsPanel({ report: { events, open, notes } }: { readonly report: WatchReport }) {
  const [most, setMost] = useState(shownEvents)
  return (
    <Panel title="What has happened" class="wide">
      {open.map((title) => (
        <Notice key={title} tone="bad" text={`Not over: ${title}`} />
      ))}
      {events.length === 0 && <p class="faint">Nothing has happened in this time.</p>}
      <ol class="timeline">
        {events
          .slice(-most)
          .toReversed()
          .map(({ id, atMs, severity, title, text }) => (
            <li key={id}>
              <Mark tone={tones[severity]} label={severity} />
              <div class="text">
                <time class="faint" dateTime={new Date(atMs).toISOString()}>
                  {dateText(atMs)}
                </time>
                <p>
                  <Prose text={title} />
                </p>
                {text !== '' && (
                  <p class="faint">
                    <Prose text={text} />
                  </p>
                )}
              </div>
            </li>
          ))}
      </ol>
      {events.length > most && (
        <div class="buttons">
          <button type="button" onClick={() => setMost(most + shownEvents)}>
            Show earlier ones
          </button>
        </div>
      )}
      <ul class="notes text">
        {notes.map((note) => (
          <li key={note}>
            <Prose text={note} />
          </li>
        ))}
      </ul>
    </Panel>
  )
}
