import { expectedRelease, readHistory, readRecentReleases } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import type { RecordStore } from '@windlass/target/record-store'

/** Readers within this time share one answer. */
const freshMs = 500

/** The history, read again and again at the cost of what has changed since. */
export class ReleaseLog {
  readonly #options: { readonly records: RecordStore; readonly signal: AbortSignal }
  #known: readonly Release[] = []
  #reading: Promise<readonly Release[]> | undefined
  #startedMs = Number.NEGATIVE_INFINITY

  constructor(options: { readonly records: RecordStore; readonly signal: AbortSignal }) {
    this.#options = options
  }

  /** All releases, oldest first. */
  read(): Promise<readonly Release[]> {
    if (this.#reading === undefined || performance.now() - this.#startedMs > freshMs) {
      this.#startedMs = performance.now()
      this.#reading = this.#readNew()
    }
    return this.#reading
  }

  /** At least the releases back to the last good one, oldest first. Until all are read, this takes fewer requests. */
  recent(): Promise<readonly Release[]> {
    return this.#reading === undefined ? readRecentReleases(this.#options) : this.read()
  }

  /** The release whose components run or are being started; `undefined` if there is none. */
  async running(): Promise<Release | undefined> {
    return expectedRelease(await this.read())
  }

  async #readNew(): Promise<readonly Release[]> {
    const newest = this.#known.at(-1)
    const read = async (known: readonly Release[]) => (await readHistory({ ...this.#options, known })).releases
    // Later commands open and close the checks in the verdict of the running release.
    const running = expectedRelease(this.#known)
    const releases = await read(this.#known.filter((one) => one !== newest && one !== running))
    // After `down --volumes` the numbers start again, so that those known may stand for other releases.
    const again = releases.find(({ number }) => number === newest?.number)
    this.#known = again?.createdAtMs === newest?.createdAtMs ? releases : await read([])
    return this.#known
  }
}
