import { CodedError } from '@windlass/errors/coded-error'
import type { ReleaseRule } from './release-facts.ts'

/** Refuses a stored release whose directories have been pruned. */
export const buildsExist: ReleaseRule = {
  exempts: ['halt'],
  riskOf({ changeContext: { target }, rendered }) {
    const pruned = target.builds?.missing(rendered.resources).filter(({ canBuild }) => !canBuild) ?? []
    if (pruned.length === 0) return undefined
    const components = pruned.map(({ component }) => component)
    return new CodedError(
      'ROLLOUT_RELEASE_PRUNED',
      `Nothing was changed: the directory of this release has been pruned for ${components.join(', ')}.`,
      {
        hint: 'Roll back to a later release, or check out the commit that `windlass history` names and deploy it.',
        details: { components },
      },
    )
  },
}
