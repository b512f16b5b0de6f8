import { Cron } from 'croner'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** Start of a leap year, so that its 366 days include every date. */
const start = Date.UTC(2028, 0, 1)

/** A recurring schedule. */
export interface Schedule {
  /** The longest time between two runs. */
  readonly longestPauseHours: number
}

/** Every environment of a stack is checked, typically with the same schedules. */
const parsed = new Map<string, Schedule | undefined>()

/** Parses a cron expression of five fields, in UTC; undefined if it is invalid or never matches. */
export function parseSchedule(text: string): Schedule | undefined {
  if (!parsed.has(text)) parsed.set(text, readSchedule(text))
  return parsed.get(text)
}

/** The first time of a schedule after `afterMs`; infinite if there is none. */
export function nextRunMs(text: string, afterMs: number, timeZone?: string): number {
  return parse(text, timeZone)?.nextRun(new Date(afterMs))?.getTime() ?? Number.POSITIVE_INFINITY
}

function readSchedule(text: string): Schedule | undefined {
  if (parse(text)?.nextRun(new Date(start)) == null) return undefined
  // Evaluate each field separately, since a year has half a million minutes.
  const [minute, hour, ...day] = text.trim().split(/\s+/)
  const minutes = runs(`${minute} * * * *`, hourMs)
  const hours = runs(`0 ${hour} * * *`, dayMs)
  const days = day.join(' ') === '* * *' ? [0, dayMs] : runs(`0 0 ${day.join(' ')}`, 366 * dayMs)
  const times = hours.slice(0, -1).flatMap((begin) => minutes.slice(0, -1).map((offset) => begin + offset))
  const overNight = (times[0] ?? 0) - (times.at(-1) ?? 0)
  return { longestPauseHours: Math.max(longestStep(times), longestStep(days) + overNight) / hourMs }
}

/** Run times within a span, in milliseconds since its start, and the first one after it. */
function runs(text: string, spanMs: number): readonly number[] {
  const cron = parse(text)
  const times: number[] = []
  for (let run = cron?.nextRun(new Date(start - 1)); run; run = cron?.nextRun(run)) {
    times.push(run.getTime() - start)
    if (run.getTime() - start >= spanMs) break
  }
  return times
}

function longestStep(times: readonly number[]): number {
  return times.reduce((longest, time, index) => Math.max(longest, time - (times[index - 1] ?? time)), 0)
}

function parse(text: string, timezone = 'UTC'): Cron | undefined {
  try {
    return new Cron(text, { mode: '5-part', timezone, paused: true })
  } catch {
    return undefined
  }
}
