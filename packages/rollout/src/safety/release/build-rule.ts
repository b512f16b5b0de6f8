import { CodedError } from '@windlass/errors/coded-error'
import { startsProgram } from '../../plan/data/changed-data.ts'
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

/** Refuses a rollback that would start a program whose stored code is damaged. */
export const storedCodeIsIntact: ReleaseRule = {
  exempts: ['deploy', 'halt'],
  async riskOf({ changeContext: { target }, plan }) {
    const started = plan.operations.filter(startsProgram).map(({ resource }) => resource)
    for (const resource of plan.rendered.resources.filter(({ id }) => started.includes(id))) {
      const files = (await target.programs?.damagedCode(resource)) ?? []
      if (files.length === 0) continue
      return new CodedError(
        'ROLLOUT_CODE_DAMAGED',
        `Nothing was changed: the stored code of ${resource.component} in this release is damaged: ${files.join(', ')}.`,
        {
          hint: 'Roll back to another release, or check out the commit that `windlass history` names and deploy it.',
          details: { component: resource.component, files },
        },
      )
    }
    return undefined
  },
}
