import { dutiesGateOf, findBeacon, findSyncedBeacon, isSynced } from '@windlass/facts/beacon'
import { askRegistered, hasDuties, stateAt } from '@windlass/facts/beacon-keys'
import { type AttestingKey, askForeignAttestations } from '@windlass/facts/foreign-attestations'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'
import type { SignsElsewhere } from '@windlass/interfaces/safety-answer'
import type { Holder } from '@windlass/target/claim'
import type { TargetContext } from '../../store/target-context.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { type KeyStart, latestEndMs, runningKeys, startingReplicas } from './key-start.ts'

/** Asks the beacon nodes about the Ethereum keys that a plan starts in one holder, unless they were signing here already. */
export async function askAttesterStarts(facts: ChangeFacts, holder: Holder): Promise<readonly KeyStart[]> {
  const { changeContext, situation } = facts
  const spec = dutiesOf(facts, holder)
  const [replica] = startingReplicas(facts, holder)
  if (!spec || !replica || !hasWitness(facts, spec)) return []
  const { isRemote, importedEpochs } = holder.slashingHistory ?? {}
  const [signing, added] = [new Set(runningKeys(situation)), new Set(newKeysOf(facts, holder))]
  const endedAtMs = replica.stopped?.readiness.sinceMs ?? latestEndMs(situation, holder)
  const keys = spec.publicKeys
    .filter((id) => (isRemote ? added.has(id) : !signing.has(id)))
    .map((id) => ({ id, endedAtMs: added.has(id) ? undefined : endedAtMs, importedEpoch: importedEpochs?.[id] }))
  if (keys.length === 0) return []
  const answer = await askBeacon(changeContext, spec, keys)
  // A remote signer keeps the history for all its clients.
  if (isRemote && answer.state === 'unknown') return []
  const needsAnswer = added.size > 0 || replica.stopped !== undefined
  return [{ name: holder.name, answer, needsAnswer, remedy: 'wait for three epochs' }]
}

/** Names the new Ethereum keys that arrive without a slashing history, and the checks of them that cannot run. */
export async function arrivingKeyWarnings(facts: ChangeFacts): Promise<readonly string[]> {
  const warnings: string[] = []
  for (const holder of facts.situation.wanted) {
    const spec = dutiesOf(facts, holder)
    const { isRemote, imports, importedEpochs } = holder.slashingHistory ?? {}
    const added = spec && !isRemote ? newKeysOf(facts, holder) : []
    if (!spec || added.length === 0) continue
    const { whyStrangersUnseen } = facts.situation
    if (whyStrangersUnseen)
      warnings.push(
        `Windlass could not check whether another stack has the keys of ${holder.name}: ${whyStrangersUnseen}.`,
      )
    const canAsk = hasWitness(facts, spec)
    if (!canAsk)
      warnings.push(
        `No beacon node runs yet, so only the client checks whether the keys of ${holder.name} sign elsewhere.`,
      )
    // The content of a history in a Secret is unknown.
    const bare = imports && !importedEpochs ? [] : added.filter((id) => importedEpochs?.[id] === undefined)
    const active = canAsk && bare.length > 0 ? await activeAmong(facts.changeContext, spec, bare) : undefined
    const names = (active ?? bare).map((id) => `${id.slice(0, 10)}…`).join(', ')
    if (names !== '')
      warnings.push(
        `${holder.name} gets ${active ? 'active keys' : 'keys'} without a slashing history: ${names}. If they have signed before, put their EIP-3076 export beside the keystores.`,
      )
  }
  return warnings
}

async function activeAmong(
  context: TargetContext,
  spec: DutiesGateSpec,
  keys: readonly string[],
): Promise<readonly string[] | undefined> {
  const beacon = await findSyncedBeacon({ ...context, spec })
  if (beacon === undefined) return undefined
  return (await askRegistered(beacon, keys))
    ?.filter(({ validator }) => hasDuties(stateAt(beacon.headEpoch, validator)))
    .map(({ validator }) => validator.pubkey)
}

function dutiesOf({ plan }: ChangeFacts, holder: Holder): DutiesGateSpec | undefined {
  const workload = plan.rendered.workloads.find(({ resource }) => resource === holder.resource)
  return workload && dutiesGateOf(workload)
}

function newKeysOf({ situation: { signers, present } }: ChangeFacts, holder: Holder): readonly string[] {
  const known = new Set([...signers, ...present].flatMap(({ keys }) => keys))
  return holder.keys.filter((key) => !known.has(key))
}

function hasWitness(
  { situation: { observation } }: ChangeFacts,
  { chain, nodes, beaconNodes }: DutiesGateSpec,
): boolean {
  const runs = observation.resources.some(({ component, replicas }) => component === chain && replicas.length > 0)
  return beaconNodes !== undefined || (nodes > 0 && runs && !observation.isAllStopped)
}

async function askBeacon(
  context: TargetContext,
  spec: DutiesGateSpec,
  keys: readonly AttestingKey[],
): Promise<SignsElsewhere> {
  const beacon = await findBeacon({ ...context, spec })
  if (beacon === 'silent') return { state: 'unknown', reason: 'no beacon node answers', isPartial: false }
  // A private chain stalls without its validators, and its nodes then look unsynced.
  if (beacon === 'unknown' || !isSynced(beacon))
    return { state: 'unknown', reason: 'no beacon node is in sync', isPartial: true }
  const registered = await askRegistered(
    beacon,
    keys.map(({ id }) => id),
  )
  if (registered === undefined)
    return { state: 'unknown', reason: 'the beacon node does not list its validators', isPartial: false }
  return askForeignAttestations(beacon, registered, { keys, nowMs: context.clock.nowMs() })
}
