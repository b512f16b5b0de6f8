import type { ClusterQuestions } from '@windlass/cluster/open-cluster'
import { CodedError } from '@windlass/errors/coded-error'
import { controllerPodsOf } from '@windlass/stack/controller-pods'
import type { Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'

interface ControlledRelease {
  readonly stack: Stack
  readonly rendered: Pick<Rendered, 'resources'>
  readonly running?: { readonly description?: Stack | undefined } | undefined
}

/**
 * Warns of each ingress whose `controller` selects no pod, because the network policies admit only those pods.
 *
 * Throws `STACK_INVALID` if the setting of the running release selects some. No test request would show that mistake: open
 * connections outlast a policy, so clients lose the site only at a later restart.
 */
export async function checkControllerPods(
  { stack, rendered, running }: ControlledRelease,
  cluster: Pick<ClusterQuestions, 'namespace' | 'hasPods'> | undefined,
  signal: AbortSignal,
): Promise<readonly Problem[]> {
  if (cluster === undefined || !rendered.resources.some(({ id }) => id.includes('/NetworkPolicy/'))) return []
  const warnings: Problem[] = []
  for (const [name, ingress] of Object.entries(stack.components)) {
    if (ingress.kind !== 'ingress' || ingress.controller.addresses.length > 0) continue
    const pods = controllerPodsOf(ingress)
    // In its own namespace, the release may be about to start the controller.
    if (pods.namespace === cluster.namespace || (await cluster.hasPods(pods, signal)) !== false) continue
    const problem = {
      file: stack.name,
      path: `components.${name}.controller`,
      message: `no pod in the namespace ${pods.namespace} has the labels ${JSON.stringify(pods.labels)}, so the network policies would keep the ingress controller out`,
      hint: 'Set `namespace` and `labels` as `kubectl get pods --all-namespaces --show-labels` shows them, or `addresses` for a controller outside the cluster.',
    }
    const before = running?.description?.components[name]
    if (before?.kind === 'ingress' && (await cluster.hasPods(controllerPodsOf(before), signal)))
      throw new CodedError('STACK_INVALID', `${problem.path}: ${problem.message}.`, { hint: problem.hint })
    warnings.push({ ...problem, severity: 'warning' })
  }
  return warnings
}
