/** Converts the value of a `Retry-After` header, which is a number of seconds or a date. Returns undefined for anything else. */
export function retryAfterMs(value: unknown, nowMs = Date.now()): number | undefined {
  const text = String(value ?? '').trim()
  const ms = /^-?\d+(\.\d+)?$/.test(text) ? 1_000 * Number(text) : Date.parse(text) - nowMs
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
