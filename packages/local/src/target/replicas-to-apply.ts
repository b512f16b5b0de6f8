import { join } from 'node:path'
import { earlierSecretFiles } from '../conversions/secret-paths.ts'
import { type RevisionContext, valuesOfRevision } from '../revisions/revision.ts'
import { type SecretContext, withSecretFiles } from '../revisions/secret-variables.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { keepFinishedAfterMove } from '../state/finished-jobs.ts'
import { processSetOf, renderReplicas } from '../state/render-desired.ts'
import { type ResolvedSecret, resolveSecrets, type SecretFile } from '../state/secret-files.ts'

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

/** Renders the replicas of a resource, with each secret in a file that is named after its fingerprint. */
export function replicasToApply(
  options: Omit<RenderOptions, 'secrets'> & RevisionContext & { readonly secrets: readonly ResolvedSecret[] },
): { readonly applied: readonly DesiredReplica[]; readonly secrets: readonly SecretFile[] } {
  const { home, resource, revisions } = options
  const render = (secrets: readonly SecretFile[]) => {
    const applied = renderReplicas({ ...options, secrets })
    for (const replica of applied) keepFinishedAfterMove(home, replica)
    return applied
  }
  if (options.secrets.length === 0) return { applied: render([]), secrets: [] }
  const pathOf = ({ name, value }: ResolvedSecret) =>
    join(home.secrets, `${name}-${revisions.fingerprint(value)}.secret`)
  const secrets =
    earlierSecretFiles(home, { id: resource.id, secrets: options.secrets }, render) ??
    options.secrets.map((secret) => ({ ...secret, path: pathOf(secret) }))
  revisions.store()
  return { applied: render(secrets), secrets }
}
