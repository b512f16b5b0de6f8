import type { Resource } from '@windlass/target/resource'
import { stringify } from 'yaml'
import type { NamespaceScope } from '../api/ownership.ts'
import type { NeededRight } from './rights.ts'

const apiVersion = 'rbac.authorization.k8s.io/v1'

type PolicyRule = Partial<Record<'apiGroups' | 'resources' | 'verbs', readonly string[]>>

/**
 * Writes a Role with the rights in the namespace, and a ClusterRole if the release cannot be deployed without one. Both include the
 * rules of the release's own roles, because Kubernetes lets an account grant only what it holds.
 */
export function roleManifest(
  { namespace, stack }: Pick<NamespaceScope, 'namespace' | 'stack'>,
  needed: readonly NeededRight[],
  resources: readonly Resource[],
): string {
  const document = (kind: string, metadata: object, rights: readonly NeededRight[]): string => {
    const granted = resources.flatMap(({ id, body }) =>
      id.startsWith(`${apiVersion}/${kind}/`) ? ((body as { readonly rules?: readonly PolicyRule[] }).rules ?? []) : [],
    )
    const lines = [...policyRules(rights), ...granted.filter((rule) => !isCovered(rule, rights))].map(
      (rule) => `  - ${stringify(rule, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 })}`,
    )
    return `---\n${stringify({ apiVersion, kind, metadata })}rules:\n${[...new Set(lines)].join('')}`
  }
  const inNamespace = needed.filter(({ namespaced }) => namespaced)
  const inCluster = needed.filter(({ namespaced }) => !namespaced)
  const role = document('Role', { name: `${stack}-deployer`, namespace }, inNamespace)
  if (inCluster.every(({ optional }) => optional)) return role
  return role + document('ClusterRole', { name: `${namespace}-${stack}-deployer` }, inCluster)
}

/** Whether the rights include everything that a rule grants. */
function isCovered(
  { apiGroups = [], resources = [], verbs = [] }: PolicyRule,
  rights: readonly NeededRight[],
): boolean {
  const held = rights.filter(({ name }) => name === undefined).map((one) => `${one.group} ${pathOf(one)} ${one.verb}`)
  const granted = apiGroups.flatMap((group) =>
    resources.flatMap((path) => verbs.map((verb) => `${group} ${path} ${verb}`)),
  )
  return granted.length > 0 && granted.every((right) => held.includes(right))
}

function pathOf({ resource, subresource }: NeededRight): string {
  return subresource === undefined ? resource : `${resource}/${subresource}`
}

/** Combines rights into one rule for each resource. */
function policyRules(rights: readonly NeededRight[]): readonly object[] {
  const rules = new Map<string, { readonly verbs: string[] }>()
  for (const right of rights) {
    const { group, name, verb } = right
    const resources = [pathOf(right)]
    const subject = { apiGroups: [group], resources, resourceNames: name === undefined ? undefined : [name] }
    const key = JSON.stringify(subject)
    rules.set(key, { ...subject, verbs: [...(rules.get(key)?.verbs ?? []), verb] })
  }
  return [...rules.values()]
}
