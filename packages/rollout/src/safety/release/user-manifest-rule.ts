import { CodedError } from '@windlass/errors/coded-error'
import { firstListed } from '@windlass/interfaces/wording'
import { namespaceComponent, type RuleName, rulesOff } from '@windlass/stack/namespace-rules'
import { hasKindName, type KindName } from '@windlass/target/resource-id'
import type { StackRule } from './release-facts.ts'

/** The kind of the object that imposes each rule. */
const kindOfRule: Readonly<Record<RuleName, KindName>> = {
  podSecurity: 'Namespace',
  defaultDeny: 'NetworkPolicy',
  quota: 'ResourceQuota',
  limits: 'LimitRange',
}

const shownPods = 5

/** Refuses a first release that would impose rules on the pods of others without being asked to. */
export const userManifestRule: StackRule = {
  exempts: ['rollback'],
  warnsInDryRun: true,
  async riskOf({ stack, plan, releases, observation, changeContext: { target, signal } }) {
    if (releases.some(({ status }) => status === 'deployed' || status === 'applied' || status === 'removed'))
      return undefined
    const present = new Set(observation.resources.map(({ id }) => id))
    const added = plan.operations.filter(
      ({ kind, component, resource }) => kind === 'apply' && component === namespaceComponent && !present.has(resource),
    )
    const off = rulesOff(stack)
    const imposed = (Object.keys(kindOfRule) as RuleName[]).filter(
      (rule) =>
        !off.includes(rule) &&
        stack.rules?.[rule] === undefined &&
        added.some(({ resource }) => hasKindName(resource, kindOfRule[rule])),
    )
    const pods = imposed.length === 0 ? [] : ((await target.otherPods?.podsOfOthers(signal)) ?? [])
    if (pods.length === 0) return undefined
    const message = `The release would impose its rules (${imposed.join(', ')}) on pods that already run here: ${firstListed(pods, shownPods)}.`
    const hint = `Set each under environments.${stack.environment}.rules. To leave the pods alone: { podSecurity: unchanged, defaultDeny: false, quota: false, limits: false }.`
    return new CodedError('WINDLASS_RULES_IMPOSED', message, { hint, details: { pods } })
  },
}
