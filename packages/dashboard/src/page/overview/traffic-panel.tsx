import { useMemo } from 'preact/hooks'
import type { Traffic } from '../../dashboard-state.ts'
import { type Backdrop, TimeChart } from '../events/time-chart.tsx'
import { useLive } from '../live-state.ts'
import { Facts, Panel } from '../parts/panel.tsx'
import { countText } from '../words.ts'

const minuteMs = 60_000

/** Plots the requests of real clients and the share of errors, for each route. */
export function TrafficPanel({ traffic }: { readonly traffic: Traffic }) {
  const { timesMs, routes } = traffic
  const { releases } = useLive().state
  const backdrop = useMemo((): Backdrop => {
    const fromMs = (timesMs[0] ?? 0) - minuteMs
    const marks = (releases ?? []).flatMap(({ number, createdAtMs: atMs }) => (atMs >= fromMs ? { number, atMs } : []))
    return { fromMs, toMs: (timesMs.at(-1) ?? 0) + minuteMs, releases: marks, problems: [] }
  }, [traffic, releases])
  const plots = {
    'Requests per minute': routes.map(({ name, requests }) => ({ name, values: requests })),
    'Errors, in percent': routes.map(({ name, requests, errors }) => ({
      name,
      values: requests.map((count, index) => (count === 0 ? null : percentOf(errors[index] ?? 0, count))),
    })),
  }
  const marked = backdrop.releases.map(({ number }) => number).join(', ') || 'none'
  const totals = routes.map(({ name, requests, errors }) => [
    name,
    `${countText(sumOf(requests), 'request')}, ${percentOf(sumOf(errors), sumOf(requests))} % errors`,
  ])
  return (
    <Panel
      title="What clients get"
      class="wide"
      about="These are the responses of the ingress, without Windlass's test requests. An error has a status of 500 or above. A numbered line is a release."
      aside={`the last ${timesMs.length} min`}
    >
      <Facts facts={Object.fromEntries(totals)} />
      <div class="side">
        {Object.entries(plots).map(([title, lines]) => (
          <div key={title}>
            <h3>{title}</h3>
            <TimeChart
              timesMs={timesMs}
              lines={lines}
              backdrop={backdrop}
              isFromZero={true}
              label={`${title}; now: ${lines.map(({ name, values }) => `${name} ${values.at(-1) ?? 'none'}`).join(', ')}; releases: ${marked}`}
            />
          </div>
        ))}
      </div>
    </Panel>
  )
}

function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0)
}

/** Rounds up, so that a few errors do not look like none. */
function percentOf(part: number, whole: number): number {
  return Math.ceil((100 * part) / whole)
}
