import type { Stack } from '@windlass/stack/stack'
import type { OpenedTarget } from '../target/opened-target.ts'

/** This is well below the time limit of an apply, because a slow chain must not fail the release. */
const fundingMs = 30_000

/**
 * The target, which funds the accounts of the mnemonic before it starts a job that needs a chain on this machine: scripts that
 * deploy contracts use them.
 */
export function fundingBeforeJobs(target: OpenedTarget, stack: Stack): OpenedTarget {
  const { components } = stack
  if (stack.target !== 'local') return target
  return {
    ...target,
    async apply(request) {
      const component = components[request.resource.component]
      if (component?.kind === 'job' && component.needs.some((name) => components[name]?.kind === 'chain')) {
        const { nextSteps } = await import('../operate/next-steps.ts')
        const { resources } = await target.observe({ signal: request.signal })
        await nextSteps(stack, resources, AbortSignal.any([request.signal, AbortSignal.timeout(fundingMs)]))
      }
      return target.apply(request)
    },
  }
}
