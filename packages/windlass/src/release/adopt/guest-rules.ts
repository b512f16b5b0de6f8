import { CodedError } from '@windlass/errors/coded-error'
import { namespaceComponent } from '@windlass/render/object/context'
import type { ReleaseRule } from '@windlass/rollout/release-context'
import { type RuleName, rulesOff } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import type { OpenedTarget } from '../../target/opened-target.ts'

/** The kind of the object that imposes each rule. */
const kindOfRule: Readonly<Record<RuleName, string>> = {
  podSecurity: 'Namespace',
  defaultDeny: 'NetworkPolicy',
  quota: 'ResourceQuota',
  limits: 'LimitRange',
}

const shownPods = 5

/** Refuses a first release that would impose rules on the pods of others without being asked to. */
export function guestRule(stack: Stack, target: Pick<OpenedTarget, 'existing'>): ReleaseRule {
  return {
    warnsInDryRun: true,
    async riskOf({ plan, releases, observation, site: { signal } }) {
      if (releases.some(({ status }) => status === 'deployed' || status === 'applied' || status === 'removed'))
        return undefined
      const present = new Set(observation.resources.map(({ id }) => id))
      const added = plan.operations.filter(
        ({ kind, component, resource }) =>
          kind === 'apply' && component === namespaceComponent && !present.has(resource),
      )
      const off = rulesOff(stack)
      const imposed = (Object.keys(kindOfRule) as RuleName[]).filter(
        (rule) =>
          !off.includes(rule) &&
          stack.rules?.[rule] === undefined &&
          added.some(({ resource }) => resource.includes(`/${kindOfRule[rule]}/`)),
      )
      const pods = imposed.length === 0 ? [] : ((await target.existing?.podsOfOthers(signal)) ?? [])
      if (pods.length === 0) return undefined
      const more = pods.length > shownPods ? ` and ${pods.length - shownPods} more` : ''
      const message = `The release would impose its rules (${imposed.join(', ')}) on pods that already run here: ${pods.slice(0, shownPods).join(', ')}${more}.`
      const hint = `Set each under environments.${stack.environment}.rules. To leave the pods alone: { podSecurity: unchanged, defaultDeny: false, quota: false, limits: false }.`
      return new CodedError('WINDLASS_RULES_IMPOSED', message, { hint, details: { pods } })
    },
  }
}
