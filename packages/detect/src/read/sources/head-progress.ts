const rememberedAdvances = 32
const minAdvances = 10
const minObservedMs = 20_000
/** On a chain with a steady pace, no pause is longer than this many average ones. */
const maxPauseRatio = 4
/** A head counts as frozen after this time and after this many average pauses. */
const minFrozenMs = 60_000
const frozenPauses = 10

/** Tells a frozen node from a development chain, which makes blocks only for transactions. */
export class HeadProgress {
  /** The head of the node that answered last. */
  height: number | undefined
  #advancedAtMs: number[] = []

  get advancedAtMs(): number {
    return this.#advancedAtMs.at(-1) ?? 0
  }

  note(height: number, nowMs: number): void {
    if (height > (this.height ?? -1)) this.#advancedAtMs = [...this.#advancedAtMs, nowMs].slice(-rememberedAdvances)
    this.height = height
  }

  /** Returns since when the head stands still, if the chain is a public one or has had a steady pace. */
  frozenSinceMs(nowMs: number, isPublic: boolean): number | undefined {
    const times = this.#advancedAtMs
    const lastMs = times.at(-1) ?? nowMs
    const observedMs = lastMs - (times[0] ?? nowMs)
    const averageMs = observedMs / Math.max(1, times.length - 1)
    const isSteady =
      times.length >= minAdvances &&
      observedMs >= minObservedMs &&
      times.every((atMs, index) => atMs - (times[index - 1] ?? atMs) <= maxPauseRatio * averageMs)
    const isOverdue = nowMs - lastMs > Math.max(minFrozenMs, frozenPauses * averageMs)
    return isOverdue && (isPublic || isSteady) ? lastMs : undefined
  }
}
