import type { SourceState } from './source.ts'

/** Reading is late if it has not reached the head for this time, and its last block is older than a minute. */
const toleratedMs = 10_000
const lateSeconds = 60
/** The head of a public chain is never as old, so the node itself is behind. */
const staleHeadSeconds = 600
/** More blocks than this are skipped at once. */
const farBlocks = 1_000
/** More blocks than this are skipped if reading has not reached the head for a minute. */
const slowBlocks = 128
const slowMs = 60_000

/** Judges the age of the last analysed block. An idle development chain has old blocks too, so age alone is no fault. */
export class Lateness {
  #last: { readonly height: number; readonly atSeconds: number } | undefined
  #behindSinceMs: number | undefined

  noteBlock(block: { readonly height: number; readonly atSeconds: number }, headHeight: number, nowMs: number): void {
    this.#last = block
    this.#behindSinceMs = block.height < headHeight ? (this.#behindSinceMs ?? nowMs) : undefined
  }

  ageSeconds(nowMs: number): number | undefined {
    return this.#last && Math.max(0, Math.round(nowMs / 1_000 - this.#last.atSeconds))
  }

  /** Returns whether the head should be read before the blocks that lead to it. */
  isFarBehind(lagBlocks: number, nowMs: number): boolean {
    return lagBlocks > (nowMs - (this.#behindSinceMs ?? nowMs) > slowMs ? slowBlocks : farBlocks)
  }

  /** Returns why alerts would come late, if so. */
  judge(nowMs: number, isPublic: boolean): SourceState['blind'] {
    const ageSeconds = this.ageSeconds(nowMs) ?? 0
    const isBehind = nowMs - (this.#behindSinceMs ?? nowMs) > toleratedMs && ageSeconds > lateSeconds
    if (this.#last === undefined || !(isBehind || (isPublic && ageSeconds > staleHeadSeconds))) return undefined
    const cause = this.#behindSinceMs === undefined ? 'the node has no newer one' : 'the detector is catching up'
    const reason = `the last analysed block is ${Math.ceil(ageSeconds / 60)} minutes old, and ${cause}`
    return { sinceMs: this.#last.atSeconds * 1_000, reason, fromHeight: this.#last.height + 1, isLate: true }
  }
}
