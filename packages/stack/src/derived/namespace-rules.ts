import type { Stack } from '../stack.ts'

type WrittenRules = NonNullable<Stack['rules']>
export type NamespaceRules = { readonly [Name in keyof WrittenRules]-?: NonNullable<WrittenRules[Name]> }
export type RuleName = keyof NamespaceRules

const strictDefaults: NamespaceRules = { podSecurity: 'restricted', defaultDeny: true, quota: true, limits: true }
const userManifestDefaults: NamespaceRules = {
  podSecurity: 'unchanged',
  defaultDeny: false,
  quota: false,
  limits: false,
}
const ruleNames = Object.keys(strictDefaults) as readonly RuleName[]

/** Whether a stack runs what other files describe, whose pods were not made for the rules of Windlass. */
function hasUserManifests({ components }: Stack): boolean {
  return Object.values(components).some(
    (component) =>
      (component.kind === 'manifests' && component.path !== undefined) ||
      ((component.kind === 'manifests' || component.kind === 'chart') && component.chains !== undefined),
  )
}

/** The rules that a stack gives its namespace. */
export function rulesOf(stack: Stack): NamespaceRules {
  return {
    ...(hasUserManifests(stack) ? userManifestDefaults : strictDefaults),
    ...stack.keptRules,
    ...stack.rules,
  } as NamespaceRules
}

/** The rules that do not restrict the pods of the namespace. */
export function rulesOff(stack: Stack): readonly RuleName[] {
  const rules = rulesOf(stack)
  return ruleNames.filter((name) => rules[name] === userManifestDefaults[name] || rules[name] === 'privileged')
}

/** The stack with the defaults that the `former` release had: adding or removing `path` or `chains` changes no rule. */
export function withFormerRules(stack: Stack, former: Stack | undefined): Stack {
  if (former === undefined) return stack
  const { keptRules: _, ...described } = stack
  const [before, now] = [rulesOf(former), rulesOf(described)]
  const kept = ruleNames.filter(
    (name) => former.rules?.[name] === undefined && stack.rules?.[name] === undefined && before[name] !== now[name],
  )
  if (kept.length === 0) return described
  return { ...described, keptRules: Object.fromEntries(kept.map((name) => [name, before[name]])) }
}

/** Advice on the rules that do not protect the namespace. */
export function ruleRecommendations(stack: Stack): readonly string[] {
  const gains: Readonly<Record<RuleName, string>> = {
    podSecurity: 'podSecurity: restricted, so that no pod can take over its machine',
    defaultDeny: 'defaultDeny: true, so that pods accept only the described connections',
    quota: 'quota: true, so that the namespace cannot use up the cluster',
    limits: 'limits: true, so that no container runs without a limit',
  }
  return rulesOff(stack).map(
    (rule) => `Set rules.${gains[rule]}. \`windlass check\` names the pods that have to change first.`,
  )
}

/** Owner of the objects that belong to no component: the namespace, its quota and limits, its default policies. */
export const namespaceComponent = 'namespace'
