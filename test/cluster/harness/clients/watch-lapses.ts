import { lookRepeatedly } from './look-repeatedly.ts'

export interface LapseWatch extends AsyncDisposable {
  /** The problem found by each poll that found one. */
  readonly lapses: readonly string[]
  /** Number of polls. */
  readonly looks: number
}

/** Polls until disposal; `look` resolves with a description of the problem, if there is one. */
export function watchLapses(look: () => Promise<string | undefined>): LapseWatch {
  const lapses: string[] = []
  let looks = 0
  const looking = lookRepeatedly(
    async () => {
      const lapse = await look()
      looks++
      if (lapse !== undefined) lapses.push(lapse)
    },
    { pauseMs: 250 },
  )
  return {
    lapses,
    get looks() {
      return looks
    },
    [Symbol.asyncDispose]: () => looking[Symbol.asyncDispose](),
  }
}
