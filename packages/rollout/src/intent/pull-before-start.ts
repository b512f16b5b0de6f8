import { CodedError } from '@windlass/errors/coded-error'
import type { MissingImage } from '@windlass/target/release-queries'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { TargetContext } from '../store/target-context.ts'

/**
 * Pulls the images that the replicas of a `start` or `restart` lack. Throws `LOCAL_IMAGE_MISSING` before anything is changed, unless
 * those are the images of the release.
 */
export function pullBeforeStart({ target }: Pick<TargetContext, 'target'>, plan: RunnablePlan): void {
  const started = plan.operations.flatMap((one) => {
    if (one.kind === 'restart-replica') return one.name
    return one.kind === 'start-replicas' ? one.replicas.map(({ name }) => name) : []
  })
  const findMissing = (): readonly MissingImage[] =>
    plan.rendered.resources
      .filter(({ id }) => plan.operations.some(({ resource, kind }) => resource === id && kind !== 'gate'))
      .flatMap((resource) => target.machine?.missingImages(resource, started) ?? [])
  const missing = findMissing()
  if (missing.length === 0) return
  for (const { pull } of missing) pull?.()
  const components = [...new Set(findMissing().map(({ component }) => component))]
  if (components.length === 0) return
  throw new CodedError(
    'LOCAL_IMAGE_MISSING',
    `Nothing was started: this machine no longer has the image of ${components.join(', ')} in this release. It was built here, or its tag now names another image.`,
    {
      hint: 'Run `windlass deploy`, which builds it again or deploys the present image, and then repeat this command.',
      details: { components },
    },
  )
}
