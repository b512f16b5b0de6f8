import type { FeatureSubject } from '../features/feature-subject.ts'
import type { FlowRecord, SourceState } from '../sources/source.ts'

const toleratedPauseMs = 10 * 60_000
/** The blocks are judged in windows of this much of the chain's time. */
const windowSeconds = 300
const minShareOfBlocks = 0.9
/** A chain with fewer blocks in a window mines on demand. */
const minBlocksInWindow = 10
/** A window with an outage of the producer fails, which alone does not show that the topic is sparse. */
const rememberedWindows = 2

/**
 * Judges whether a topic has stopped bringing blocks. Only a topic that brought nearly every block can stop: one with
 * selected transactions pauses by nature. So does one that is filled in batches, which its last pause shows.
 */
export class BlockFlow {
  #record: FlowRecord | undefined

  /** @param record What an earlier consumer had seen, so that a restart ends no alarm. */
  constructor(record: FlowRecord | undefined) {
    this.#record = record
  }

  get record(): FlowRecord | undefined {
    return this.#record
  }

  /** Notes transactions in the order of their chain. */
  note(subjects: readonly FeatureSubject[], nowMs: number): void {
    for (const { transaction } of subjects) {
      if (transaction.blockNumber === null) continue
      const height = Number(transaction.blockNumber)
      if (height !== this.#record?.last.height) this.#noteBlock(height, Number(transaction.timestampSeconds), nowMs)
    }
  }

  ageSeconds(nowMs: number): number | undefined {
    return this.#record && Math.max(0, Math.round(nowMs / 1_000 - this.#record.last.atSeconds))
  }

  /** Returns why the monitors see nothing, for a topic whose messages have all been read. */
  judge(nowMs: number): SourceState['blind'] {
    if (this.#record === undefined || this.#record.completeWindows === 0) return undefined
    const { last, pause } = this.#record
    const pausedMs = nowMs - last.readAtMs
    if (pausedMs < Math.max(toleratedPauseMs, 2 * (pause?.durationMs ?? 0))) return undefined
    const reason = `the topic has brought no block for ${Math.floor(pausedMs / 60_000)} minutes; check its producer`
    return { sinceMs: last.readAtMs, reason, fromHeight: last.height + 1, isLate: true }
  }

  #noteBlock(height: number, atSeconds: number, nowMs: number): void {
    const last = { height, atSeconds, readAtMs: nowMs }
    const newWindow = { fromHeight: height, fromSeconds: atSeconds, blocks: 0 }
    if (this.#record === undefined) {
      this.#record = { last, window: newWindow, completeWindows: 0 }
      return
    }
    let { window, completeWindows } = this.#record
    if (height <= window.fromHeight) window = newWindow
    else if (height > this.#record.last.height) window = { ...window, blocks: window.blocks + 1 }
    if (atSeconds - window.fromSeconds >= windowSeconds) {
      const isComplete = window.blocks >= Math.max(minBlocksInWindow, minShareOfBlocks * (height - window.fromHeight))
      completeWindows = isComplete ? rememberedWindows : Math.max(0, completeWindows - 1)
      window = newWindow
    }
    this.#record = { last, window, completeWindows, pause: pauseAfter(this.#record, nowMs) }
  }
}

/** Returns the last long pause, which is forgotten once blocks have come for as long as a pause is tolerated. */
function pauseAfter({ last, pause }: FlowRecord, nowMs: number): FlowRecord['pause'] {
  const durationMs = nowMs - last.readAtMs
  if (durationMs >= toleratedPauseMs) return { durationMs, endedAtMs: nowMs }
  return pause !== undefined && nowMs - pause.endedAtMs < toleratedPauseMs ? pause : undefined
}
