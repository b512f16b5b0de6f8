import { dutiesGateOf, findBeacon, findSyncedBeacon } from '@windlass/facts/beacon'
import { silentEpochs } from '@windlass/facts/beacon-keys'
import { canTestify } from '@windlass/facts/foreign-votes'
import type { Unverified } from '@windlass/facts/gate-state'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Holder } from '@windlass/target/claim'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { readBaseline, updateBaseline } from '../../gates/baseline-record.ts'
import { witnessesOf } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { serves } from '../../plan/replica-state.ts'
import type { Release } from '../../records/release.ts'
import type { TargetContext } from '../../store/target-context.ts'
import type { RuleReport } from '../apply-rules.ts'
import { readSituation } from '../read-situation.ts'
import { mayHaveVoted, replicasOf } from '../situation.ts'

/** Records the replicas that start unchecked, and forgets those that were checked. The caller holds the lock. */
export function recordKeyChecks(
  { target, clock, signal }: TargetContext,
  { unverified, checkedReplicas = [] }: RuleReport,
): Promise<void> {
  const atMs = clock.nowMs()
  const added = unverified.flatMap(({ replica, what }) => (replica === undefined ? [] : { replica, what, atMs }))
  const outdated = [...checkedReplicas, ...added.map(({ replica }) => replica)]
  return updateBaseline(target.records, signal, ({ uncheckedKeys = [] }) => {
    const entries = [...uncheckedKeys.filter(({ replica }) => !outdated.includes(replica)), ...added]
    return { uncheckedKeys: entries.length > 0 ? entries : undefined }
  })
}

/** Forgets the unchecked starts of a stack that is being removed. */
export function forgetKeyChecks({ target, signal }: TargetContext): Promise<void> {
  return updateBaseline(target.records, signal, () => ({ uncheckedKeys: undefined }))
}

/** Lists the running signers that started unchecked, with the next step for each. No gate can see a second signer. */
export async function uncheckedKeys(
  context: TargetContext,
  release: Release,
  observation: Observation,
): Promise<readonly Unverified[]> {
  const { uncheckedKeys: recorded = [], nodes } = await readBaseline(context.target.records, context.signal)
  if (recorded.length === 0) return []
  const situation = await readSituation(context, { wanted: release, releases: [release], observation })
  const signers = situation.wanted.filter(mayHaveVoted)
  const entries = recorded.map(async ({ replica, what, atMs = 0 }): Promise<readonly Unverified[]> => {
    const holder = signers.find((one) =>
      replicasOf(situation, one).some(({ name }) => [name, one.name].includes(replica)),
    )
    if (holder === undefined) return []
    const check = { kind: 'unchecked-key', subject: holder.component, replica } as const
    const [duties] = release.rendered.workloads.flatMap(
      (one) => (one.resource === holder.resource && dutiesGateOf(one)) || [],
    )
    if (duties && checksItself(release, holder.component)) {
      if (replicasOf(situation, holder).some(serves) && (await hadTimeToCheck(context, duties, atMs))) return []
      const advice = `Its client checks that itself before it signs, which takes up to ${silentEpochs} epochs`
      return [{ ...check, what: `${what}. ${advice}`, command: 'windlass verify' }]
    }
    const signer = { rendered: release.rendered, observation, holder, replica, network: nodes[replica]?.network }
    const [advice, command] = (await hasWitnessNow(context, signer))
      ? [
          'A witness answers now. Only an idle key can be checked, so stop it and start it again',
          `windlass stop ${replica}`,
        ]
      : [
          'Make sure that no other machine runs this key. Do not stop it until a witness answers, because `start` may be refused',
          `windlass verify --checked ${holder.component}`,
        ]
    return [{ ...check, what: `${what}. ${advice}`, command }]
  })
  return (await Promise.all(entries)).flat()
}

/** Only its `args` can turn the doppelganger protection of an Ethereum validator off. */
function checksItself({ description }: Release, component: string): boolean {
  return !/doppelganger/i.test(JSON.stringify(componentsIn(description)[component]?.args ?? []))
}

const mainnetEpochMs = 384_000

/** Whether the doppelganger check of an Ethereum validator has ended. Had it failed, the validator would be stopped. */
async function hadTimeToCheck(context: TargetContext, spec: DutiesGateSpec, startedAtMs: number): Promise<boolean> {
  const beacon = await findBeacon({ ...context, spec })
  const epochMs = typeof beacon === 'string' ? mainnetEpochMs : beacon.epochMs
  return context.clock.nowMs() - startedAtMs >= silentEpochs * epochMs
}

interface RunningSigner {
  readonly rendered: Rendered
  readonly observation: Observation
  readonly holder: Holder
  readonly replica: string
  readonly network: string | undefined
}

async function hasWitnessNow(context: TargetContext, signer: RunningSigner): Promise<boolean> {
  const { rendered, holder, replica, network } = signer
  const workload = rendered.workloads.find(({ resource }) => resource === holder.resource)
  const duties = workload && dutiesGateOf(workload)
  if (duties) return (await findSyncedBeacon({ ...context, spec: duties })) !== undefined
  const spec = chainGateOf(workload)
  if (spec === undefined) return false
  const stopping = replica === holder.name ? replicasOf(signer, holder).map(({ name }) => name) : []
  const witnesses = witnessesOf(context, { ...signer, spec }).filter(({ name }) => !stopping.includes(name))
  return canTestify(witnesses, network === undefined ? [] : [network])
}
