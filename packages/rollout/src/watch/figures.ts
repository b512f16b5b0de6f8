import { answeringNodes } from '@windlass/facts/chain-facts'
import { type FigureKind, keptHours, type WatchReport } from '@windlass/interfaces/watcher-report'
import { positionOf } from '../findings/followers.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { fullShare } from '../findings/subjects/usage-findings.ts'
import type { FigureRows } from './watch-state.ts'

type Values = FigureRows[number]['values']

const minuteMs = 60_000
/** Rows of the last hours cover one minute, older ones a quarter of an hour. */
const detailedMs = 6 * 60 * minuteMs
const coarseMs = 15 * minuteMs
const mostValues = 400
const mostPoints = 360

/** Adds a snapshot's measurements to `rows` in place, and drops rows older than a week. */
export function addFigures(rows: FigureRows, snapshot: ReleaseSnapshot): void {
  const { atMs } = snapshot
  const last = rows.at(-1)
  // The clock may have been set back.
  if (last !== undefined && last.atMs >= stepStart(atMs, minuteMs)) {
    last.atMs = Math.max(last.atMs, atMs)
    last.values = merged(last.values, valuesOf(snapshot))
    return
  }
  rows.push({ atMs, values: merged({}, valuesOf(snapshot)) })
  if (last !== undefined && Math.floor(last.atMs / coarseMs) === Math.floor(atMs / coarseMs)) return
  const kept = rows.filter((row) => atMs - row.atMs <= keptHours * 60 * minuteMs)
  const thin = inSteps(kept, (rowMs) => (atMs - rowMs > detailedMs ? coarseMs : minuteMs))
  rows.splice(0, rows.length, ...thin)
}

function valuesOf({ chains = [], followers = [], observation, survey }: ReleaseSnapshot): Values {
  const values: Values = {}
  const add = (kind: FigureKind, name: string, value: number | undefined) => {
    if (value !== undefined) values[`${kind} ${name}`] = Math.round(value)
  }
  for (const { component, facts } of chains) {
    const nodes = answeringNodes(facts)
    const best = Math.max(...nodes.map(({ status }) => status.height))
    for (const { ordinal, status, reference } of nodes) {
      const name = `${component}-${ordinal}`
      add('height', name, status.height)
      add('lag', name, Math.max(best - status.height, status.lagBlocks, reference?.lagBlocks ?? 0))
      add('peers', name, status.peers.length)
    }
  }
  for (const follower of followers)
    add('lag', `${follower.component}-${follower.ordinal}`, positionOf(follower)?.lagBlocks)
  for (const volume of survey?.volumes ?? []) {
    const share = fullShare(volume)
    add('disk', volume.component === '' ? 'disk' : volume.name, share && share * 100)
  }
  // The pods of a Deployment have a new name in every release.
  for (const { component, replicas } of observation?.resources ?? [])
    for (const { ordinal, memoryBytes } of replicas)
      add('memory', `${component}-${ordinal}`, memoryBytes && memoryBytes / 2 ** 20)
  return values
}

/** Keeps the worse of two values, so that a short fault remains visible. */
function merged(earlier: Values, later: Values): Values {
  const values = { ...earlier }
  let room = mostValues - Object.keys(values).length
  for (const [key, value] of Object.entries(later)) {
    const before = values[key]
    if (before === undefined && room-- <= 0) continue
    const isLatest = before === undefined || key.startsWith('height ')
    values[key] = isLatest ? value : key.startsWith('peers ') ? Math.min(before, value) : Math.max(before, value)
  }
  return values
}

function stepStart(atMs: number, stepMs: number): number {
  return atMs - (atMs % stepMs)
}

/** Merges the rows that fall into the same step of time. */
function inSteps(rows: FigureRows, stepOf: (atMs: number) => number): FigureRows {
  const result: FigureRows = []
  for (const row of rows) {
    const { atMs, values } = row
    const last = result.at(-1)
    if (last === undefined || last.atMs < stepStart(atMs, stepOf(atMs))) result.push(row)
    else result[result.length - 1] = { atMs, values: merged(last.values, values) }
  }
  return result
}

/** Returns one point for each step of a span of time. A point has the time of its latest measurement, or is a gap. */
export function figuresBetween(
  rows: FigureRows,
  fromMs: number,
  toMs: number,
): Pick<WatchReport, 'timesMs' | 'figures'> {
  const within = rows.filter(({ atMs }) => atMs >= fromMs - minuteMs && atMs <= toMs)
  const spanMs = toMs - (within[0]?.atMs ?? toMs)
  const stepMs = spanMs <= detailedMs + minuteMs ? minuteMs : Math.ceil(spanMs / mostPoints / coarseMs) * coarseMs
  const stepped = new Map(inSteps(within, () => stepMs).map((row) => [stepStart(row.atMs, stepMs), row]))
  const points: FigureRows = []
  const [firstMs = Number.POSITIVE_INFINITY] = stepped.keys()
  for (let atMs = firstMs; atMs <= toMs; atMs += stepMs) points.push(stepped.get(atMs) ?? { atMs, values: {} })
  const keys = new Set(points.flatMap(({ values }) => Object.keys(values)))
  const figures = [...keys].map((key) => ({
    kind: key.slice(0, key.indexOf(' ')) as FigureKind,
    name: key.slice(key.indexOf(' ') + 1),
    values: points.map(({ values }) => values[key] ?? null),
  }))
  return { timesMs: points.map(({ atMs }) => atMs), figures }
}
