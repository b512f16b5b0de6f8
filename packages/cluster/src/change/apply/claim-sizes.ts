import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { Resource } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IPersistentVolumeClaim } from 'kubernetes-models/v1'
import { listObjects, patchObject, readObject } from '../../api/live/collection.ts'
import { untilObject } from '../../api/live/informer.ts'
import { conditionOf, type Live, parseResourceId } from '../../api/live/live-object.ts'
import type { ServedKinds } from '../../api/live/served-kinds.ts'
import { claimOwnerLabel, type NamespaceScope } from '../../api/ownership.ts'
import { type WantedObject, wantedObject } from './wanted-object.ts'

export type LiveClaim = Live<IPersistentVolumeClaim>

/** An existing claim and its wanted size: `2Gi`. */
export interface SizedClaim {
  readonly claim: LiveClaim
  readonly wanted: string
}

interface ClaimSpec {
  readonly metadata?: { readonly name?: string }
  readonly spec?: { readonly resources?: { readonly requests?: { readonly storage?: string } } }
}

/** The existing claims of a wanted object, or the object itself if it is a claim. */
export async function sizedClaims(
  { connection, namespace }: Pick<NamespaceScope, 'connection' | 'namespace'>,
  { object, signal }: { readonly object: WantedObject; readonly signal: AbortSignal },
): Promise<readonly SizedClaim[]> {
  const { kind, metadata } = object
  const path = claimsPath(namespace)
  if (kind === 'PersistentVolumeClaim') {
    const wanted = sizeOf(object as ClaimSpec)
    const claim = await readObject<LiveClaim>({ connection, path: `${path}/${metadata.name}`, signal })
    return claim === undefined || wanted === undefined ? [] : [{ claim, wanted }]
  }
  if (kind !== 'StatefulSet') return []
  const templates = templatesOf(object)
  if (templates.length === 0) return []
  // The claims of an adopted StatefulSet have no label of ours.
  return (await listObjects<LiveClaim>({ connection, path, signal })).flatMap((claim) => {
    const template = templates.find((one) => isMadeFrom(claim, `${one.metadata?.name}-${metadata.name}-`))
    const wanted = template && sizeOf(template)
    return wanted === undefined ? [] : [{ claim, wanted }]
  })
}

/** Labels the claims of a StatefulSet whose templates do not, so that they can be found once it is deleted. */
export async function labelClaims(scope: NamespaceScope, set: Live<IStatefulSet>, signal: AbortSignal): Promise<void> {
  const { name } = set.metadata
  const object = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec: set.spec }
  const claims = await sizedClaims(scope, { object, signal })
  const content = { metadata: { labels: { [claimOwnerLabel]: name } } }
  for (const { metadata } of claims.map(({ claim }) => claim))
    if (metadata.labels?.[claimOwnerLabel] === undefined)
      await patchObject(scope.connection, `${claimsPath(scope.namespace)}/${metadata.name}`, content, {
        answers: [404],
        signal,
      })
}

export function claimsPath(namespace: string): string {
  return `/api/v1/namespaces/${namespace}/persistentvolumeclaims`
}

/** Bytes that a claim lacks; negative if it is larger than wanted. */
export function lackingBytes({ claim, wanted }: SizedClaim): number {
  return quantityOf(wanted) - quantityOf(sizeOf(claim as ClaimSpec) ?? '0')
}

/** Keeps the size of a claim that is larger than wanted, and of the template that it was made from: volumes cannot shrink. */
export function withKeptSize(object: WantedObject, claims: readonly SizedClaim[], live?: object): WantedObject {
  const larger = claims.filter((claim) => lackingBytes(claim) < 0).map(({ claim }) => claim)
  const spec = object['spec'] as Readonly<Record<string, unknown>>
  if (larger[0] === undefined) return object
  if (object.kind === 'PersistentVolumeClaim')
    return { ...object, spec: { ...spec, resources: larger[0].spec?.resources } }
  const wanted = templatesOf(object)
  const kept = wanted.map((template) => {
    const name = template.metadata?.name
    const present = templatesOf(live).find(({ metadata }) => metadata?.name === name)
    const hasGrown = larger.some((claim) => isMadeFrom(claim, `${name}-${object.metadata.name}-`))
    if (!hasGrown || !present || quantityOf(sizeOf(present) ?? '0') <= quantityOf(sizeOf(template) ?? '0'))
      return template
    return { ...template, spec: { ...template.spec, resources: present.spec?.resources } }
  })
  return kept.every((template, index) => template === wanted[index])
    ? object
    : { ...object, spec: { ...spec, volumeClaimTemplates: kept } }
}

function templatesOf(set: object | undefined): readonly ClaimSpec[] {
  const { spec } = (set ?? {}) as { readonly spec?: { readonly volumeClaimTemplates?: readonly ClaimSpec[] } }
  return spec?.volumeClaimTemplates ?? []
}

function sizeOf({ spec }: ClaimSpec): string | undefined {
  return spec?.resources?.requests?.storage
}

function isMadeFrom({ metadata: { name } }: LiveClaim, prefix: string): boolean {
  return name.startsWith(prefix) && /^\d+$/.test(name.slice(prefix.length))
}

/**
 * Expands the claims of a resource to their wanted size. Waits until their volumes have grown or, if the driver cannot
 * expand volumes in use, until they only need a restart of their pods.
 */
export async function expandClaims(
  { scope, kinds }: { readonly scope: NamespaceScope; readonly kinds: ServedKinds },
  { resource, signal }: { readonly resource: Resource; readonly signal: AbortSignal },
): Promise<void> {
  signal.throwIfAborted()
  const { apiVersion, kind } = parseResourceId(resource.id)
  const { namespaced } = await kinds.require({ apiVersion, kind, signal })
  const object = wantedObject(scope, resource, namespaced)
  const claims = await sizedClaims(scope, { object, signal })
  // An unused claim has no volume yet and cannot grow.
  const bound = claims.filter(({ claim }) => claim.status?.phase === 'Bound')
  await Promise.all(bound.map((sized) => growClaim(scope, sized, signal)))
}

async function growClaim(
  { connection, namespace }: NamespaceScope,
  sized: SizedClaim,
  signal: AbortSignal,
): Promise<void> {
  const { claim, wanted } = sized
  const { name, uid } = claim.metadata
  const path = claimsPath(namespace)
  if (lackingBytes(sized) > 0) {
    const content = { metadata: { uid }, spec: { resources: { requests: { storage: wanted } } } }
    await withinQuota(() => patchObject(connection, `${path}/${name}`, content, { signal }), signal)
  }
  const is = (seen: LiveClaim | undefined) => seen === undefined || hasGrown(seen, quantityOf(wanted))
  await untilObject<LiveClaim>({ connection, path, name, is, signal })
}

/** How long to retry if the quota refuses the change: the same release may be raising the quota at this moment. */
const quotaPatienceMs = 15_000
const askAgainMs = 500

async function withinQuota(change: () => Promise<unknown>, signal: AbortSignal): Promise<unknown> {
  const startedMs = performance.now()
  for (;;) {
    try {
      return await change()
    } catch (error) {
      const waits = isCodedError(error, 'CLUSTER_QUOTA_EXCEEDED') && performance.now() - startedMs < quotaPatienceMs
      if (!waits) throw error
      await delay(askAgainMs, undefined, { signal }).catch(mayFail({ signal }))
    }
  }
}

function hasGrown(claim: LiveClaim, wantedBytes: number): boolean {
  const waitsForPod = conditionOf(claim, 'FileSystemResizePending')?.status === 'True'
  return waitsForPod || quantityOf(claim.status?.capacity?.['storage'] ?? '0') >= wantedBytes
}
