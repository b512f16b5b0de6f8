const minuteMs = 60_000
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** Rounded down: `340 ms`, `4.2 s`, `3 min 12 s`, `5 h 3 min`, `2 d 4 h` */
export function durationText(ms: number): string {
  if (ms < 1_000) return `${Math.floor(ms)} ms`
  if (ms < minuteMs) return `${(Math.floor(ms / 100) / 10).toFixed(1)} s`
  if (ms < hourMs) return `${Math.floor(ms / minuteMs)} min ${Math.floor((ms % minuteMs) / 1_000)} s`
  if (ms < dayMs) return `${Math.floor(ms / hourMs)} h ${Math.floor((ms % hourMs) / minuteMs)} min`
  return `${Math.floor(ms / dayMs)} d ${Math.floor((ms % dayMs) / hourMs)} h`
}

/** Returns one unit only: `3 s`, `12 min`, `5 h`, `2 d`. Seconds are rounded up, so that nothing takes `0 s`. */
export function roughDurationText(ms: number): string {
  if (ms < 2 * minuteMs) return `${Math.max(1, Math.ceil(ms / 1_000))} s`
  if (ms < 2 * hourMs) return `${Math.round(ms / minuteMs)} min`
  return ms < 2 * dayMs ? `${Math.round(ms / hourMs)} h` : `${Math.round(ms / dayMs)} d`
}

/** Returns one unit only, rounded down: `40 s`, `12 min`, `15 h` */
export function elapsedText(ms: number): string {
  if (ms < 2 * minuteMs) return `${Math.floor(ms / 1_000)} s`
  return ms < 2 * hourMs ? `${Math.floor(ms / minuteMs)} min` : `${Math.floor(ms / hourMs)} h`
}

/** For sentences: `40 minutes`, `5 hours`, `97 days` */
export function spanText(ms: number): string {
  const hours = ms / hourMs
  if (ms < 2 * minuteMs) return `${Math.ceil(ms / 1_000)} s`
  if (hours < 2) return `${Math.round(hours * 60)} minutes`
  return hours < 100 ? `${Math.round(hours)} hours` : `${Math.round(hours / 24)} days`
}
