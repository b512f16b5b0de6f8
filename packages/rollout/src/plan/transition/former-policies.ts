import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { hasKindName, nameInId } from '@windlass/target/resource-id'

interface Peer {
  readonly podSelector?: object
  readonly namespaceSelector?: object
  readonly ipBlock?: object
}

/** A rule without peers or without ports allows all of them. */
interface Rule {
  readonly from?: readonly Peer[]
  readonly to?: readonly Peer[]
  readonly ports?: readonly object[]
}

interface Policy {
  readonly metadata: { readonly name: string }
  readonly spec: { readonly podSelector: object; readonly ingress?: readonly Rule[]; readonly egress?: readonly Rule[] }
}

/** Says what still works as in the earlier release while a plan runs. */
export interface Outgoing {
  /** Whether the plan replaces or removes the pods with this selector. */
  hasOldPods(selector: object | undefined): boolean
  /** Whether the plan changes where an ingress controller sends requests. */
  readonly hasOldRoutes: boolean
}

/** Whether a resource is a network policy that Windlass has rendered. */
export function isOwnPolicy({ id, isGuest }: Resource): boolean {
  return hasKindName(id, 'NetworkPolicy') && !isGuest
}

/** Whether a resource was made by {@link formerPolicy}. No component has a dot in its name. */
export function isFormerPolicy(id: string): boolean {
  return hasKindName(id, 'NetworkPolicy') && /.\.former-[0-9a-f]{8}$/.test(nameInId(id))
}

/**
 * Returns a policy with the connections that the applied policy allows, the desired one does not, and old pods or routes may still
 * use. Policies add up, so with both each release keeps its own connections and gets no other. Returns `undefined` if there are none.
 */
export function formerPolicy(applied: Resource, desired: Resource, outgoing: Outgoing): Resource | undefined {
  const [before, next] = [applied.body as Policy, desired.body as Policy]
  const isReplaced = outgoing.hasOldPods(before.spec.podSelector)
  const isOld = (peer: Peer | undefined) =>
    peer?.namespaceSelector ? outgoing.hasOldRoutes : outgoing.hasOldPods(peer?.podSelector)
  // A peer that is still listed has only moved to another port. An address that is no longer listed loses its access at once.
  const ingress = lostRules('from', before.spec.ingress, next.spec.ingress)
    .filter(({ peer, isListed }) => isOld(peer) || (isReplaced && isListed))
    .map(({ rule }) => rule)
  const egress = lostRules('to', before.spec.egress, next.spec.egress)
    .filter(({ peer, isListed }) => isReplaced || (isOld(peer) && isListed))
    .map(({ rule }) => rule)
  if (ingress.length + egress.length === 0) return undefined
  const spec = { ...before.spec, ingress, egress }
  const suffix = `.former-${digestOf(spec).slice(0, 8)}`
  const body = { ...before, metadata: { ...before.metadata, name: before.metadata.name + suffix }, spec }
  return { ...desired, id: desired.id + suffix, needs: [], digest: digestOf(body), body }
}

/** Splits rules by their peers, and returns those that the next rules do not cover. */
function lostRules(side: 'from' | 'to', before: readonly Rule[] = [], next: readonly Rule[] = []) {
  const includes = (list: readonly object[] | undefined, item: object | undefined) =>
    list === undefined || (item !== undefined && list.some((one) => canonicalJson(one) === canonicalJson(item)))
  return before.flatMap((rule) =>
    (rule[side] ?? [undefined]).flatMap((peer) => {
      const listing = next.filter((other) => includes(other[side], peer))
      const isCovered = (rule.ports ?? [undefined]).every((port) => listing.some(({ ports }) => includes(ports, port)))
      return isCovered ? [] : { peer, rule: peer ? { ...rule, [side]: [peer] } : rule, isListed: listing.length > 0 }
    }),
  )
}
