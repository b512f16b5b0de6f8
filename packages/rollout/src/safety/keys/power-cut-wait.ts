import { CodedError } from '@windlass/errors/coded-error'
import { awaitsKeyCheck, hasCondition, isBlockedBy, isHeldForVotes } from '@windlass/target/condition'
import type { ObservedReplica } from '@windlass/target/observation'
import { holdsVotingKeys } from '../../gates/voter-witnesses.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import { flagOf } from '../../store/consent.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { startsReplicas } from '../plan-effects.ts'
import { hasLostPower } from './key-start.ts'

interface Wait {
  /** When the change was planned. */
  readonly sinceMs: number
  readonly untilMs: number
  readonly report: (reason: string) => void
  /** Passes the user's consent to the guard of these replicas, if there is one. */
  readonly accept: ((replicas: readonly string[]) => Promise<void>) | undefined
}

const pollMs = 500

/**
 * Delays the gates of nodes while the target checks the keys of the plan after a power cut. Their chain may need those keys, so no
 * gate may count that time as a stall. Throws `WINDLASS_KEY_SIGNS` or `WINDLASS_KEY_UNCHECKED` if a key stays idle.
 */
export async function awaitPowerCutChecks(facts: ChangeFacts, operation: AnyOperation, wait: Wait): Promise<void> {
  const { changeContext, plan, situation } = facts
  const { target, clock, signal } = changeContext
  if (!target.keys?.guardsStarts) return
  const signers = plan.rendered.workloads
    .filter(
      (one) => holdsVotingKeys(chainGateOf(one)) && plan.operations.some(({ resource }) => resource === one.resource),
    )
    .map(({ resource }) => resource)
  const isChainGate = operation.kind === 'gate' && operation.gate.kind === 'chain'
  const isOfSigner =
    signers.includes(operation.resource) && (operation.kind === 'gate' || startsReplicas[operation.kind])
  if (signers.length === 0 || !(isChainGate || isOfSigner)) return

  const before = situation.observation.resources.flatMap(({ replicas }) => replicas)
  // A replica that was stopped has its own rules, and the plan may keep it so.
  const stopped = [
    ...situation.observation.resources.flatMap((resource) => resource.stopped ?? []),
    ...(plan.keptStops ?? []),
  ]
  const wasIdle = ({ name }: ObservedReplica) =>
    before.some((one) => one.name === name && hasLostPower(one)) ||
    (situation.observation.unclearedKeys?.includes(name) === true && !stopped.some((one) => one.name === name))
  for (; ; await clock.sleep({ ms: pollMs, signal })) {
    const { resources } = await target.observe({ isQuick: true, signal })
    const own = resources.find(({ id }) => id === operation.resource)
    const held = own?.stopped?.find((replica) => isHeldForVotes(replica) && wasIdle(replica))
    if (held) throw secondSignerRefusal(held)

    const replicas = resources.flatMap(({ id, replicas }) => (signers.includes(id) ? replicas : []))
    const checked = replicas.filter(awaitsKeyCheck)
    await wait.accept?.(checked.map(({ name }) => name))
    const unwitnessed = wait.accept ? [] : checked.filter((replica) => isBlockedBy(replica, 'no-witness'))
    // An older result must not stop the change that brings a witness back.
    const refused = unwitnessed.find(({ readiness }) => readiness.sinceMs >= wait.sinceMs)
    if (refused) throw uncheckedRefusal(refused)

    // The check of a signer begins only once the sentries that it needs are ready.
    const hasFailure = resources.some(({ readiness }) => readiness.state === 'failed')
    const isQueued = (replica: ObservedReplica) =>
      wasIdle(replica) && hasCondition(replica, 'unsupervised', 'starting', 'other') && !hasFailure
    const awaited = checked.find((replica) => !unwitnessed.includes(replica)) ?? replicas.find(isQueued)
    if (awaited === undefined || operation.kind !== 'gate' || clock.nowMs() >= wait.untilMs) return
    if (isChainGate && awaitsKeyCheck(awaited))
      wait.report(`checking the key of ${awaited.name} for a second signer: ${awaited.readiness.detail}`)
  }
}

function secondSignerRefusal({ name }: ObservedReplica): CodedError {
  return new CodedError(
    'WINDLASS_KEY_SIGNS',
    `Something else has signed with the key of ${name}, which stays stopped.`,
    {
      hint: `Stop that signer for good, and then run \`windlass start ${name}\`.`,
    },
  )
}

function uncheckedRefusal({ name, readiness }: ObservedReplica): CodedError {
  const message = `${name} is kept idle, because no witness can say whether its key signs elsewhere: ${readiness.detail}.`
  return new CodedError('WINDLASS_KEY_UNCHECKED', message, {
    hint: `It starts by itself once a witness clears it. If the key certainly runs nowhere else, run \`windlass restart ${name} ${flagOf('double-signing')}\`.`,
  })
}
