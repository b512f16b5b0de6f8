import { listed } from '@windlass/interfaces/wording'
import { objectBody } from '@windlass/target/resource-body'
import { objectName } from '@windlass/target/resource-id'
import type { ProposedStep } from '../change/intent.ts'
import { changesSecretKeys } from '../plan/release/reverted-secrets.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { type Command, commandOf, commandText } from '../store/command.ts'

/** Names the command that finishes the work of a rollback that has completed or was undone, if its verdict shows what is missing. Pure. */
export function rollbackRepairs(
  release: Release,
  verdict: Verdict,
  typed: Command | undefined,
): readonly ProposedStep[] {
  const { intent, status } = release
  if (intent.kind !== 'rollback') return []
  const ofSecrets = secretAdvice(release, verdict, typed ?? commandOf('rollback', intent.to))
  if (status === 'rolled-back') return ofSecrets
  return status === 'deployed' ? [...ofSecrets, ...restartAdvice(verdict)] : []
}

/** Pods that have started with the undone settings keep them, whichever release the user goes to. */
function restartAdvice({ unverified }: Verdict): readonly ProposedStep[] {
  const stale = unverified.filter(({ kind, isHarm }) => isHarm && kind === 'unread-settings')
  const restarts = [...new Set(stale.map(({ command }) => `\`${command}\``))]
  if (restarts.length === 0) return []
  return [{ kind: 'person', task: `to give all pods the present settings, run ${listed(restarts)}` }]
}

/** A version that has failed its test, or a route that still fails, may lack a password that the rollback has reverted. */
function secretAdvice(
  { status, operations, rendered }: Release,
  verdict: Verdict,
  typed: Command,
): readonly ProposedStep[] {
  const ids = operations.filter(changesSecretKeys).map(({ resource }) => resource)
  const stillFails =
    verdict.outcome === 'not-verified' &&
    verdict.unverified.some(({ kind, awaitsCertificate }) => kind === 'route' && !awaitsCertificate)
  const isSettled = typed.arguments.some((word) => word === '--keep-secrets' || word === '--restore')
  if (ids.length === 0 || !(stillFails || status === 'rolled-back') || isSettled) return []
  const names = ids.map(objectName).join(', ')
  // Values in `stringData` are part of their release, and cannot be kept.
  if (rendered.resources.some(({ id, body }) => ids.includes(id) && objectBody(body).stringData)) {
    const task = `if the earlier values of ${names} are revoked, put the later ones into the earlier files`
    return [{ kind: 'person', task, afterwards: commandOf('deploy') }]
  }
  const words = typed.arguments.filter((word) => word !== '--keep-secrets=false' && word !== '--emergency')
  const keeping = commandText(commandOf('rollback', ...words, '--keep-secrets'))
  const task = `if the earlier values of ${names} are revoked, roll back with the later ones: \`windlass ${keeping}\``
  return [{ kind: 'person', task }]
}
