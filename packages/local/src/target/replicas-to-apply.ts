import { join } from 'node:path'
import { type RevisionContext, valuesOfRevision } from '../revisions/revision.ts'
import { type SecretContext, withSecretFiles } from '../revisions/secret-variables.ts'
import { type DesiredReplica, readDesiredSet } from '../state/desired-set.ts'
import { hasFinished, keepFinishedAfterMove } from '../state/finished-jobs.ts'
import { processSetOf, renderReplicas } from '../state/render-desired.ts'
import { type ResolvedSecret, resolveSecrets } from '../state/secret-files.ts'

type RenderOptions = Parameters<typeof renderReplicas>[0]

/** The secrets of a resource with the values of its revision. Throws `LOCAL_SECRET_MISSING`. */
export function secretsToApply(
  resource: RenderOptions['resource'],
  context: SecretContext,
  prepared?: Pick<RevisionContext, 'environment'>,
): ResolvedSecret[] {
  const { secrets } = processSetOf(resource)
  // A rollback may need variables that no prepared release declares.
  const known = { ...context, environment: prepared?.environment ?? context.environment }
  return resolveSecrets({
    ...context,
    environment: withSecretFiles(known, [resource], 'keep').environment,
    component: resource.component,
    secrets,
    known: valuesOfRevision(resource, context),
  })
}

/**
 * Renders the replicas of a resource, with each secret in a file that is named after its fingerprint. Earlier versions (up to format 4) named it
 * after a plain hash. That name stays until something else changes, because a new one would restart a process or run a job again.
 */
export function replicasToApply(options: RenderOptions & RevisionContext): {
  readonly applied: readonly DesiredReplica[]
  readonly secrets: readonly ResolvedSecret[]
} {
  const { home, resource, revisions } = options
  const render = (secrets: readonly ResolvedSecret[]) => {
    const applied = renderReplicas({ ...options, secrets })
    for (const replica of applied) keepFinishedAfterMove(home, replica)
    return { applied, secrets }
  }
  const former = render(options.secrets)
  const running = readDesiredSet(home, resource.id)?.replicas ?? []
  const isUnchanged = (replica: DesiredReplica) =>
    hasFinished(home, replica) || running.some(({ revision }) => revision.startsWith(replica.revision))
  if (options.secrets.length === 0 || former.applied.some(isUnchanged)) return former
  const pathOf = ({ name, value }: ResolvedSecret) =>
    join(home.secrets, `${name}-${revisions.fingerprint(value)}.secret`)
  const secrets = options.secrets.map((secret) => ({ ...secret, path: pathOf(secret) }))
  revisions.store()
  return render(secrets)
}
