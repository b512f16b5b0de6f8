import { type Beacon, findBeacon } from '@windlass/facts/beacon'
import { type Attestations, askAttestations, askRegistered, settledEpochs } from '@windlass/facts/beacon-keys'
import type { GateReport } from '@windlass/facts/gate-state'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'
import { hasDoppelganger } from '@windlass/target/condition'
import type { Gate, GateContext } from './gate.ts'

/** A validator that has started looks for a doppelganger for up to three epochs, and attests in the one after. */
const silentEpochs = 4
/** The most epochs that pass between the start of a validator and the settlement of its first attestation. */
const waitedEpochs = silentEpochs + settledEpochs + 1
/** Time in which the nodes of a first release start. */
const nodeStartMs = 60_000
const lookMs = 3_000

function reportOf(state: GateReport['state'], reason: string): GateReport {
  return { state, reason, facts: { kind: 'duties', summary: reason } }
}

/**
 * Passes once an attestation that was made after the gate began is in a block. If that cannot be waited for, it passes and
 * says so.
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
  #period: { readonly firstEpoch: number; readonly endMs: number } | undefined

  constructor(context: GateContext<DutiesGateSpec>) {
    this.#context = context
    this.#startedMs = context.clock.nowMs()
  }

  /** Returns the state of the gate, or undefined if the target's report may be outdated. */
  async poll(): Promise<GateReport | undefined> {
    const { target, clock, signal, operation } = this.#context
    const seen = await target.observe({ isQuick: true, signal }).catch(() => undefined)
    const halted = seen?.resources.find(({ id }) => id === operation.resource)?.stopped?.find(hasDoppelganger)
    if (halted) {
      // Right after `start`, a target may still report the earlier stop.
      const isCurrent = clock.nowMs() - this.#startedMs >= lookMs
      return isCurrent ? reportOf('fail', `${halted.name} ${halted.readiness.detail}`) : undefined
    }
    const beacon = await findBeacon({ ...this.#context, spec: operation.gate })
    return typeof beacon === 'string' ? this.#withoutBeacon(beacon === 'silent') : this.#withBeacon(beacon)
  }

  /** Passes the gate, and leaves the attestation as an open check. */
  giveUp(why: string): GateReport {
    const what = `no attestation of ${this.#context.operation.component} was awaited: ${why}`
    return {
      ...reportOf('pass', `could not wait for an attestation: ${why}`),
      unverified: [{ what, command: 'windlass verify', kind: 'attestation' }],
    }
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
    if (neededMs > spec.waitMs)
      return this.giveUp(
        `that takes up to ${Math.ceil(neededMs / 60_000)} minutes; \`windlass health\` reports missed ones`,
      )
    if (this.#period === undefined && beacon.presentEpoch - beacon.headEpoch > 1)
      return this.giveUp(`${spec.chain} is not in sync`)
    this.#period ??= { firstEpoch: beacon.presentEpoch, endMs: clock.nowMs() + neededMs }

    const registered = await askRegistered(beacon, spec.publicKeys)
    const attestations = registered && (await askAttestations(beacon, registered))
    if (attestations?.due.size === 0) return this.giveUp('none of its keys is active')
    const decision = attestations && judgeAttestations(attestations, this.#period.firstEpoch)
    if (decision) return decision
    if (clock.nowMs() >= this.#period.endMs)
      return this.giveUp(`${spec.chain} ${attestations ? 'adds too few blocks' : 'does not say what was included'}`)
    return reportOf('waiting', `${component} has no attestation in a block yet, at epoch ${beacon.presentEpoch}`)
  }
}

/** Decides the gate by the attestations of a settled epoch. Returns undefined if that epoch is too early to tell. */
function judgeAttestations({ epoch, due, missed }: Attestations, firstEpoch: number): GateReport | undefined {
  if (epoch <= firstEpoch) return undefined
  const included = due.size - missed.size
  const counted = `${included} of ${due.size} attestations of epoch ${epoch} were included`
  if (included > 0) return reportOf('pass', counted)
  return epoch >= firstEpoch + silentEpochs ? reportOf('fail', `it runs, but signs nothing: ${counted}`) : undefined
}
