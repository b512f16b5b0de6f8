import { withOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import type { RunningRelease } from './kubernetes/running-pods.ts'
import { withFollowers } from './with-followers.ts'

/**
 * Renders a stack for its target. Loads only the renderer of that target. Where `running` has the same pods, they stay as
 * they are. `latest` is the release that ran last, even if it was stopped.
 */
export async function renderStack(described: Stack, running?: RunningRelease, latest = running): Promise<Rendered> {
  const rendered = await renderComponents(withOutputs(described), running, latest)
  if (described.externalChains === undefined) return withFollowers(rendered, described)
  const { withExternalChains } = await import('./external-chain.ts')
  return withFollowers(withExternalChains(rendered, described), described)
}

async function renderComponents(stack: Stack, running?: RunningRelease, latest?: RunningRelease): Promise<Rendered> {
  if (stack.target === 'local') {
    const { renderWithRunningScripts, withUnchangedJobs } = await import('./processes/running-scripts.ts')
    const rendered = renderWithRunningScripts(stack, running)
    return latest ? withUnchangedJobs(rendered, latest) : rendered
  }
  const { renderKubernetes } = await import('./kubernetes/render-kubernetes.ts')
  return renderKubernetes({ stack, running })
}

/** Whether the running release can affect how a stack is rendered. On this machine, it does for jobs, databases, ingresses and other programs' nodes. */
export function dependsOnRunning({ target, components }: Stack): boolean {
  return (
    target !== 'local' ||
    Object.values(components).some(
      (one) =>
        one.kind === 'job' ||
        one.kind === 'database' ||
        one.kind === 'ingress' ||
        one.kind === 'validator' ||
        (one.kind === 'chain' && (one.beacon ?? one.facts) !== undefined),
    )
  )
}
