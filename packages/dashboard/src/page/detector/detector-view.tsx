import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import { limitsText } from '@windlass/interfaces/limit-text'
import { Fragment } from 'preact'
import { useState } from 'preact/hooks'
import type { DetectorState, ShownAlert } from '../../dashboard-state.ts'
import { useLive } from '../live-state.ts'
import { Ago } from '../parts/ago.tsx'
import { LineChart } from '../parts/line-chart.tsx'
import { NoneInRelease } from '../parts/none-in-release.tsx'
import { Columns, Facts, Panel } from '../parts/panel.tsx'
import { Notice } from '../parts/prose.tsx'
import { Pending } from '../parts/waiting.tsx'
import { countText, numberText } from '../words.ts'
import { AlertItem } from './alert-item.tsx'
import { whyUnread } from './open-alerts.ts'

/** The alerts of all detectors of the release, and how well the detectors keep up. */
export function DetectorView() {
  const { detectors } = useLive().state
  return (
    <div class="view">
      <h1 class="title">Detector</h1>
      {detectors === undefined && <Pending>Asking the detector</Pending>}
      {detectors?.length === 0 && <NoneInRelease kind="detector" />}
      {detectors?.map((detector) => (
        <Fragment key={detector.component}>
          <AlertsPanel detector={detector} />
          {(detector.silence === undefined || detector.sources.length > 0) && <DetectorPanels detector={detector} />}
        </Fragment>
      ))}
    </div>
  )
}

/** Blocks come in bursts: a single reading says little. */
const averagedRates = 20

const lagText = (lag: number | undefined, noun: string) => (lag === undefined ? undefined : countText(lag, noun))

function LimitsPanel({ limits }: { readonly limits: readonly AddressLimits[] }) {
  return (
    <Panel title="Daily limits">
      <table>
        <thead>
          <tr>
            <th scope="col">Own address</th>
            <th scope="col">Source</th>
            <th scope="col">Pages from</th>
          </tr>
        </thead>
        <tbody>
          {limits.map((one) => (
            <tr key={`${one.source} ${one.address}`}>
              <td>{one.name}</td>
              <td>{one.source}</td>
              <td>{limitsText(one)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Panel>
  )
}

function DetectorPanels({ detector }: { readonly detector: DetectorState }) {
  const { component, model, sources, transactionsScored, rates, alertsPerDay, alertsToday, limits } = detector
  const latest = rates.slice(-averagedRates)
  const rate =
    latest.reduce((sum, { transactionsPerSecond }) => sum + transactionsPerSecond, 0) / Math.max(1, latest.length)
  return (
    <>
      {limits && <LimitsPanel limits={limits} />}
      <Panel title="How it keeps up" aside={component}>
        <Facts
          facts={{
            Scored: countText(transactionsScored, 'transaction'),
            'Alert budget': `${alertsPerDay} a day${alertsToday > 0 ? `; at least ${numberText(alertsToday)} raised in the last 24 hours` : ''}`,
            Model:
              model === null ? (
                'none yet: still learning'
              ) : (
                <>
                  {model.id}, learnt <Ago atMs={model.trainedAtMs} /> from{' '}
                  {countText(model.transactions, 'transaction')}
                </>
              ),
          }}
        />
        <figure>
          <figcaption>
            Scored each second: <strong>{rate.toFixed(1)}</strong>
          </figcaption>
          <LineChart
            isTime
            x={rates.map(({ atMs }) => atMs / 1_000)}
            y={rates.map(({ transactionsPerSecond }) => transactionsPerSecond)}
            names={['Time', 'Transactions a second']}
            label={`${rate.toFixed(1)} transactions scored a second`}
          />
        </figure>
        <table>
          <Columns names={['Source', 'State', 'Scored', 'Behind']} />
          <tbody>
            {sources.map(({ name, phase, transactionsScored: count, lagBlocks, lagMessages, lastError }) => (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td>
                  {phase}
                  {/* The detector keeps the last error after the source has recovered. */}
                  {(phase === 'away' || phase === 'failed') && <div class="warn text">{lastError?.message}</div>}
                </td>
                <td>{numberText(count)}</td>
                <td>{lagText(lagBlocks, 'block') ?? lagText(lagMessages, 'message') ?? '–'}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </Panel>
    </>
  )
}

/** How many alerts are added at a time. */
const pageSize = 50
const filters = { open: 'to be judged', settled: 'judged', all: 'all' } as const
type Filter = keyof typeof filters

function AlertsPanel({ detector }: { readonly detector: DetectorState }) {
  const { component, alerts, totalAlerts } = detector
  const unread = whyUnread(detector)
  const isOnly = useLive().state.detectors?.length === 1
  const [filter, setFilter] = useState<Filter>('open')
  const [most, setMost] = useState(pageSize)
  const isShown = ({ label }: ShownAlert) => filter === 'all' || (label === undefined) === (filter === 'open')
  const shown = alerts.filter(isShown)
  return (
    <Panel
      title={isOnly ? 'Alerts' : `Alerts of ${component}`}
      about="Open an alert to see who is involved, and say whether it is an attack."
      aside={`${numberText(alerts.length)} of ${numberText(totalAlerts)} listed`}
    >
      <fieldset class="choice">
        <legend class="hidden">Which alerts</legend>
        {(Object.keys(filters) as Filter[]).map((name) => (
          <label key={name}>
            <input
              type="radio"
              name={`filter-${component}`}
              checked={filter === name}
              onChange={() => setFilter(name)}
            />
            {filters[name]}
          </label>
        ))}
      </fieldset>
      <Notice tone="warn" text={unread} />
      {shown.length === 0 && unread === undefined && <p class="faint">None.</p>}
      <ul class="alerts" aria-label="Alerts">
        {shown.slice(0, most).map((alert) => (
          <AlertItem key={alert.hash} alert={alert} component={component} />
        ))}
      </ul>
      {shown.length > most && (
        <div class="buttons">
          <button type="button" onClick={() => setMost(most + pageSize)}>
            Show more
          </button>
        </div>
      )}
    </Panel>
  )
}
