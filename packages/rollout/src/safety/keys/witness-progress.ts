import type { Clock } from '@windlass/facts/clock'
import { askIsSyncing, longestCheckMs, type Witness } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import { withOutsidePeers } from '@windlass/facts/witness-peers'
import { hasCondition } from '@windlass/target/condition'
import type { Observation } from '@windlass/target/observation'
import { CatchUp } from './catch-up.ts'

/** The state of the witnesses of a key at one look. */
export interface Progress {
  /** All witnesses but the nodes of other chains. */
  readonly witnesses: readonly Witness[]
  /** These have caught up, and still add blocks. */
  readonly upToDate: readonly Witness[]
  /** The names of those that are starting, or are gaining blocks on their way to the present. */
  readonly advancing: readonly string[]
  /** Whether none has advanced for so long that waiting alone will not help. */
  readonly isStalled: boolean
  /** The names of the nodes that have had outside peers for that long, and have not got a block from them. */
  readonly connected: readonly string[]
}

interface Track {
  readonly catchUp: CatchUp
  height?: number
  grownAtMs?: number
  advancedAtMs?: number
  connectedSinceMs?: number | undefined
}

interface Circumstances {
  readonly observation: Observation
  /** The chain IDs of the key. */
  readonly networks: readonly string[]
}

const callMs = 3_000
/** A node with a large database takes minutes until it answers. */
const longestLoadMs = 600_000
const stalledBlocks = 3

/** Follows the witnesses of a key from one look to the next. */
export class WitnessProgress {
  readonly #clock: Clock
  readonly #startedAtMs: number
  readonly #tracks = new Map<string, Track>()

  constructor(clock: Clock) {
    this.#clock = clock
    this.#startedAtMs = clock.nowMs()
  }

  async look(all: readonly Witness[], circumstances: Circumstances): Promise<Progress> {
    const states = await Promise.all(all.map((witness) => this.#ask({ ...witness, callMs }, circumstances)))
    const witnesses = all.filter((_, index) => states[index] !== 'unrelated')
    await this.#notePeers(witnesses, circumstances.observation)
    // A sentry needs time to find its peers, and a round whose proposer is absent takes longer.
    const stallMs = Math.max(longestCheckMs, ...all.map(({ spec }) => stalledBlocks * spec.blockTimeSeconds * 1_000))
    const isLately = (atMs: number | undefined) => atMs !== undefined && this.#clock.nowMs() - atMs < stallMs
    const namesOf = (matches: (track: Track) => boolean) =>
      witnesses.filter((witness) => matches(this.#trackOf(witness))).map(({ name }) => name)
    const advancing = namesOf(({ advancedAtMs }) => isLately(advancedAtMs))
    return {
      witnesses,
      upToDate: all.filter(
        (witness, index) => states[index] === 'caught-up' && isLately(this.#trackOf(witness).grownAtMs),
      ),
      advancing,
      isStalled: advancing.length === 0 && !isLately(this.#startedAtMs),
      connected: namesOf(({ connectedSinceMs }) => connectedSinceMs !== undefined && !isLately(connectedSinceMs)),
    }
  }

  async #ask(witness: Witness, { observation, networks }: Circumstances) {
    const { name, reference } = witness
    const track = this.#trackOf(witness)
    const [head, isSyncing] = await Promise.all([sourceOf(witness.spec).head(witness), askIsSyncing(witness)])
    const nowMs = this.#clock.nowMs()
    if (head.state === 'silent') {
      if (this.#isLoading(name, observation)) track.advancedAtMs = nowMs
      return 'behind'
    }
    if (head.network !== undefined && networks.length > 0 && !networks.includes(head.network))
      return reference === undefined ? 'unrelated' : 'behind'

    const hasCaughtUp = track.catchUp.isComplete(head, isSyncing)
    if (head.height > (track.height ?? -1)) {
      track.height = head.height
      track.grownAtMs = nowMs
      // The sync of a reference may take days, and is not the user's to wait for.
      if (!hasCaughtUp && !(reference !== undefined && isSyncing)) track.advancedAtMs = nowMs
    }
    return hasCaughtUp ? 'caught-up' : 'behind'
  }

  /** Whether a node of the stack is about to answer. One that has crashed since the check began is not. */
  #isLoading(name: string, { resources }: Observation): boolean {
    const replica = resources.flatMap(({ replicas }) => replicas).find((one) => one.name === name)
    const hasCrashed = (replica?.lastEnd?.atMs ?? 0) > this.#startedAtMs
    const isStarting = hasCondition(replica, 'starting', 'probe-fails', 'other')
    return isStarting && !hasCrashed && this.#clock.nowMs() - this.#startedAtMs < longestLoadMs
  }

  async #notePeers(witnesses: readonly Witness[], { resources }: Observation): Promise<void> {
    const idle = resources
      .flatMap(({ replicas }) => replicas)
      .filter((replica) => hasCondition(replica, 'blocked', 'crashed', 'down'))
    const nodes = witnesses.filter(
      ({ name, reference }) => reference === undefined && !idle.some((replica) => replica.name === name),
    )
    const connected = await withOutsidePeers(nodes.map((node) => ({ ...node, callMs })))
    for (const [name, track] of this.#tracks)
      track.connectedSinceMs = connected.includes(name) ? (track.connectedSinceMs ?? this.#clock.nowMs()) : undefined
  }

  #trackOf({ name, spec }: Witness): Track {
    const track = this.#tracks.get(name) ?? { catchUp: new CatchUp(this.#clock, spec) }
    this.#tracks.set(name, track)
    return track
  }
}
