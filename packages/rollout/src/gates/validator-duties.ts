import { mayFail } from '@windlass/errors/may-fail'
import { type Beacon, findBeacon } from '@windlass/facts/beacon'
import {
  type Attestations,
  askAttestations,
  askRegistered,
  type Registered,
  settledEpochs,
  silentEpochs,
} from '@windlass/facts/beacon-keys'
import type { GateReport } from '@windlass/facts/gate-state'
import { findRecentSignature } from '@windlass/facts/recent-signatures'
import { type DutiesGateSpec, defaultDutySeconds } from '@windlass/interfaces/gate-spec'
import { hasDoppelganger } from '@windlass/target/condition'
import type { Gate, GateContext } from './gate.ts'

/** The most epochs that pass between the readiness of a validator and the settlement of its first attestation. */
const waitedEpochs = silentEpochs + settledEpochs + 1
/** Time in which the nodes of a first release start. */
const nodeStartMs = 60_000
const lookMs = 3_000

function reportOf(state: GateReport['state'], reason: string, note?: string): GateReport {
  return { state, reason, facts: { kind: 'duties', summary: reason, note } }
}

/**
 * Passes once an attestation that was made after the gate began is in a block. It begins when the validator is ready. If
 * no attestation can be waited for, it passes and says so.
 */
export const validatorDuties: Gate<DutiesGateSpec> = async function* (context) {
  const { clock, signal, operation } = context
  const wait = new AttestationWait(context)
  if (operation.stalledNetwork === 'accept') return yield wait.giveUp('this release accepts a network without blocks')
  for (; !signal.aborted; await clock.sleep({ ms: lookMs, signal })) {
    const report = await wait.poll()
    if (report === undefined) continue
    yield report
    if (report.state !== 'waiting') return
  }
}

/** The wait for a validator's first attestation. Its time counts from the first response of a consensus client that is in sync. */
class AttestationWait {
  readonly #context: GateContext<DutiesGateSpec>
  readonly #startedMs: number
  #period: { readonly firstSlot: number; readonly endMs: number } | undefined

  constructor(context: GateContext<DutiesGateSpec>) {
    this.#context = context
    this.#startedMs = context.clock.nowMs()
  }

  /** Returns the state of the gate, or undefined if the target's report may be outdated. */
  async poll(): Promise<GateReport | undefined> {
    const { target, clock, signal, operation } = this.#context
    const seen = await target.observe({ isQuick: true, signal }).catch(mayFail())
    const halted = seen?.resources.find(({ id }) => id === operation.resource)?.stopped?.find(hasDoppelganger)
    if (halted) {
      // Right after `start`, a target may still report the earlier stop.
      const isCurrent = clock.nowMs() - this.#startedMs >= lookMs
      return isCurrent ? reportOf('fail', `${halted.name} ${halted.readiness.detail}`) : undefined
    }
    const beacon = await findBeacon({ ...this.#context, spec: operation.gate })
    return typeof beacon === 'string' ? this.#withoutBeacon(beacon === 'silent') : this.#withBeacon(beacon)
  }

  /** Ends the wait without a result. */
  giveUp(why: string): GateReport {
    return leftOpen(this.#notAwaited(why), `could not wait for an attestation: ${why}`)
  }

  #withoutBeacon(isSilent: boolean): GateReport {
    const { clock, operation } = this.#context
    const why = `no consensus client of ${operation.gate.chain} ${isSilent ? 'answered' : 'said where its chain is'}`
    const endMs = this.#period?.endMs ?? (isSilent ? this.#startedMs + nodeStartMs : 0)
    return clock.nowMs() < endMs ? reportOf('waiting', why) : this.giveUp(`${why} during the wait`)
  }

  async #withBeacon(beacon: Beacon): Promise<GateReport> {
    const { clock, operation } = this.#context
    const { gate: spec, component } = operation
    const neededMs = waitedEpochs * beacon.epochMs
    if (neededMs > spec.waitMs) return this.#skip(neededMs)
    if (this.#period === undefined && beacon.presentEpoch - beacon.headEpoch > 1)
      return this.giveUp(`${spec.chain} is not in sync`)
    this.#period ??= { firstSlot: beacon.presentSlot, endMs: clock.nowMs() + neededMs }

    const registered = await askRegistered(beacon, spec.publicKeys)
    const attestations = registered && (await askAttestations(beacon, registered))
    if (attestations?.due.size === 0) return this.giveUp('none of its keys is active')
    const { firstSlot } = this.#period
    const decision = attestations && (await this.#judge(attestations, { beacon, registered, firstSlot }))
    if (decision) return decision
    if (clock.nowMs() >= this.#period.endMs)
      return this.giveUp(`${spec.chain} ${attestations ? 'adds too few blocks' : 'does not say what was included'}`)
    return reportOf('waiting', `${component} has no attestation in a block yet, at epoch ${beacon.presentEpoch}`)
  }

  /** A chain whose epochs are too long for the default wait leaves no open check, because every change would leave it. */
  #skip(neededMs: number): GateReport {
    const why = `that takes up to ${Math.ceil(neededMs / 60_000)} minutes; \`windlass health\` reports missed ones`
    if (neededMs <= defaultDutySeconds * 1_000) return this.giveUp(why)
    return reportOf('pass', `could not wait for an attestation: ${why}`, this.#notAwaited(why))
  }

  #notAwaited(why: string): string {
    return `no attestation of ${this.#context.operation.component} was awaited: ${why}`
  }

  /** Decides the gate by the attestations of a settled epoch. Returns undefined if that epoch is too early to tell. */
  async #judge({ epoch, due, missed }: Attestations, watched: WatchedKeys): Promise<GateReport | undefined> {
    const { beacon, registered, firstSlot } = watched
    const { operation, isAdded } = this.#context
    const firstEpoch = Math.floor(firstSlot / beacon.slotsPerEpoch)
    if (epoch <= firstEpoch) return undefined
    const included = due.size - missed.size
    const counted = `${included} of ${due.size} attestations of epoch ${epoch} were included`
    if (included > 0) return reportOf('pass', counted)
    if (epoch < firstEpoch + silentEpochs) return undefined
    const signature = await findRecentSignature(beacon, registered, firstSlot)
    if (signature) return leftOpen(`${operation.component} has signed ${signature}, but ${counted}`)
    // A rollback would remove it, so that its keys would sign nowhere.
    if (isAdded) return leftOpen(`${operation.component} runs, but has not been seen to sign: ${counted}`)
    return reportOf('fail', `it runs, but signs nothing: ${counted}`)
  }
}

interface WatchedKeys {
  readonly beacon: Beacon
  readonly registered: readonly Registered[]
  /** The slot in which the wait began. */
  readonly firstSlot: number
}

/** Passes the gate, and leaves the attestation as an open check. */
function leftOpen(what: string, reason = what): GateReport {
  return { ...reportOf('pass', reason), unverified: [{ what, command: 'windlass verify', kind: 'attestation' }] }
}
