import { isCodedError } from '@windlass/errors/coded-error'
import { expectedRelease, readHistory, readRecentReleases } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import { parseStack, type Stack } from '@windlass/stack/stack'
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
    const releases = await read(this.#known.slice(0, -1))
    // After `down --volumes` the numbers start again, so that those known may stand for other releases.
    const again = releases.find(({ number }) => number === newest?.number)
    this.#known = again?.createdAtMs === newest?.createdAtMs ? releases : await read([])
    return this.#known
  }
}

const stacks = new WeakMap<Release, Stack | undefined>()

/** The description of a release; `undefined` if it is lost, or if this version cannot read it. */
export function describedStack(release: Release | undefined): Stack | undefined {
  if (release === undefined) return undefined
  // Each section asks again and again, and a release that has ended stays the same object.
  if (!stacks.has(release)) stacks.set(release, parsedStack(release))
  return stacks.get(release)
}

function parsedStack({ description }: Release): Stack | undefined {
  try {
    return description ? parseStack(description) : undefined
  } catch (error) {
    if (isCodedError(error, 'STACK_RECORD_INVALID')) return undefined
    throw error
  }
}
