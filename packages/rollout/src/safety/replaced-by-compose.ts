import { CodedError } from '@windlass/errors/coded-error'
import type { Replacement } from '@windlass/target/observation'
import type { AnyOperation } from '../plan/action-operation.ts'
import { replacedReplicas } from '../plan/resource/outside-stops.ts'
import type { ChangeFacts, Rule } from './apply-rules.ts'

/**
 * What compose has applied is in no release. So only a deploy of the compose files changes a replica that compose has replaced:
 * any other start would run a second instance, or return to earlier data.
 */
export const replacedByCompose: Rule<ChangeFacts> = {
  riskOf({ plan, situation }) {
    // After a deploy has failed, the other components must be able to go back.
    const isRollback = plan.intent?.kind === 'rollback' && situation.releases?.at(-1)?.status === 'deployed'
    const affected = replacedReplicas(situation.observation.resources).filter(
      ({ resource, component, ordinal }) =>
        (isRollback && (plan.only?.includes(component) ?? true)) ||
        plan.operations.some((one) => one.resource === resource && startsStopped(one, ordinal)),
    )
    if (affected.length === 0) return undefined
    const reasons = affected.map(({ name, replacement }) => replacementInWords(name, replacement))
    // `up` leaves a signer alone that a user has stopped through Windlass.
    const hasOtherData = affected.some(({ replacement }) => replacement.otherData !== undefined)
    const otherwise = isRollback ? 'To go back, undo your edits of them first.' : 'Or stop that container first.'
    const hint = hasOtherData
      ? 'If the compose files still have that mount, run `windlass up --detach`. To return to the earlier data, undo your edit and run `windlass up --detach --force-conflicts`.'
      : `Run \`windlass up --detach\`, which takes over what the compose files describe. ${otherwise}`
    return new CodedError('LOCAL_TAKEOVER_REFUSED', `Nothing was changed: ${reasons.join('; ')}.`, { hint })
  },
}

function startsStopped(operation: AnyOperation, ordinal: number): boolean {
  if (operation.kind === 'exchange-volumes') return true
  if (operation.kind === 'restart-replica') return operation.ordinal === ordinal
  return operation.kind === 'start-replicas' && operation.replicas.some((replica) => replica.ordinal === ordinal)
}

function replacementInWords(replica: string, { container, isRunning, otherData }: Replacement): string {
  const data = otherData === undefined ? '' : `, with ${otherData}`
  return `compose ${isRunning ? 'runs' : 'has last run'} ${replica} in its own container ${container}${data}`
}
