import { findBeacon } from '@windlass/facts/beacon'
import { askAttestations, askRegistered, settledEpochs } from '@windlass/facts/beacon-keys'
import type { GateReport } from '@windlass/facts/gate-state'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'
import { hasDoppelganger } from '@windlass/target/condition'
import type { Gate } from './gate.ts'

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
  const { gate: spec, component, stalledNetwork } = operation
  const unwaited = (why: string): GateReport => ({
    ...reportOf('pass', `could not wait for an attestation: ${why}`),
    unverified: [
      { what: `no attestation of ${component} was awaited: ${why}`, command: 'windlass verify', kind: 'attestation' },
    ],
  })
  if (stalledNetwork === 'accept') return yield unwaited('this release accepts a network without blocks')
  const startedMs = clock.nowMs()
  let first: { readonly epoch: number; readonly endMs: number } | undefined
  for (; !signal.aborted; await clock.sleep({ ms: lookMs, signal })) {
    const seen = await context.target.observe({ isQuick: true, signal }).catch(() => undefined)
    const halted = seen?.resources.find(({ id }) => id === operation.resource)?.stopped?.find(hasDoppelganger)
    // Right after `start`, a target may still report the earlier stop.
    if (halted && clock.nowMs() - startedMs >= lookMs)
      return yield reportOf('fail', `${halted.name} ${halted.readiness.detail}`)
    if (halted) continue
    const beacon = await findBeacon({ ...context, spec })
    if (typeof beacon === 'string') {
      const why = `no consensus client of ${spec.chain} ${beacon === 'silent' ? 'answered' : 'said where its chain is'}`
      const endMs = first?.endMs ?? (beacon === 'silent' ? startedMs + nodeStartMs : 0)
      yield clock.nowMs() < endMs ? reportOf('waiting', why) : unwaited(`${why} during the wait`)
      continue
    }
    const neededMs = waitedEpochs * beacon.epochMs
    if (neededMs > spec.waitMs)
      return yield unwaited(
        `that takes up to ${Math.ceil(neededMs / 60_000)} minutes; \`windlass health\` reports missed ones`,
      )
    if (first === undefined && beacon.presentEpoch - beacon.headEpoch > 1)
      return yield unwaited(`${spec.chain} is not in sync`)
    first ??= { epoch: beacon.presentEpoch, endMs: clock.nowMs() + neededMs }
    const registered = await askRegistered(beacon, spec.publicKeys)
    const found = registered && (await askAttestations(beacon, registered))
    const isLate = clock.nowMs() >= first.endMs
    if (found?.due.size === 0) return yield unwaited('none of its keys is active')
    if (found !== undefined && found.epoch > first.epoch) {
      const included = found.due.size - found.missed.size
      const counted = `${included} of ${found.due.size} attestations of epoch ${found.epoch} were included`
      if (included > 0) return yield reportOf('pass', counted)
      if (found.epoch >= first.epoch + silentEpochs)
        return yield reportOf('fail', `it runs, but signs nothing: ${counted}`)
    }
    if (isLate)
      return yield unwaited(
        found ? `${spec.chain} adds too few blocks` : `${spec.chain} does not say what was included`,
      )
    yield reportOf('waiting', `${component} has no attestation in a block yet, at epoch ${beacon.presentEpoch}`)
  }
}
