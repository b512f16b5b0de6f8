import type { Rendered } from '@windlass/target/resource'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { Live, LiveObject } from '../../../api/live/live-object.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { type Claim, type PodGroup, podGroups, standaloneClaims } from '../rendered-pods.ts'

/** `isRetained`: the volume must outlive the claim. */
type WantedClaim = Claim & { readonly isRetained: boolean }

const id = 'storage'
/** Annotation of a StatefulSet: whether its volumes may be deleted with their claims. */
const reclaimAnnotation = 'windlass.dev/reclaim'

/** Checks that every claim has a storage class, and that its volumes can grow and are created where their pods run. */
export async function checkStorage(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const bodies = new Map(rendered.resources.map(({ id, body }) => [id, body as Partial<LiveObject>]))
  const deletes = ({ resource }: PodGroup) =>
    bodies.get(resource)?.metadata?.annotations?.[reclaimAnnotation] === 'Delete'
  const claims = [
    ...podGroups(rendered).flatMap((group) => group.claims.map((claim) => ({ ...claim, isRetained: !deletes(group) }))),
    ...standaloneClaims(rendered).map((claim) => ({ ...claim, isRetained: true })),
  ]

  // An empty name asks for a volume that an administrator has created.
  const wanted = claims.filter(
    ({ storageClassName: name }) => name !== '' && !bodies.has(`storage.k8s.io/v1/StorageClass/${name}`),
  )
  if (wanted.length === 0) return checkOf(id, [], 'No claim needs a storage class of the cluster.')
  const [classes, nodes] = await Promise.all([
    facts.list<Live<IStorageClass>>('/apis/storage.k8s.io/v1/storageclasses'),
    facts.nodes(),
  ])
  const zones = new Set(nodes?.map(({ metadata }) => metadata.labels?.['topology.kubernetes.io/zone']))
  return judgeStorage(wanted, classes, zones.size)
}

function judgeStorage(
  claims: readonly WantedClaim[],
  classes: readonly Live<IStorageClass>[],
  zones: number,
): CheckResult {
  const byClass = Map.groupBy(claims, ({ storageClassName }) => storageClassName)
  const used = [...byClass.keys()].map((name) => ({
    name,
    found: classes.find((candidate) => isMeant(candidate, name)),
  }))
  const findings = used.flatMap(({ name, found }): Problem[] => {
    const count = `${byClass.get(name)?.length} claims`
    if (found === undefined) {
      const detail =
        name === undefined
          ? `The cluster has no default storage class, which ${count} need.`
          : `The cluster has no storage class ${name}, which ${count} use.`
      const available = classes.map(({ metadata }) => metadata.name).join(', ') || 'none'
      return [fails(detail, `Use an existing storage class (${available}), or create one.`)]
    }
    const isRetained = byClass.get(name)?.some((claim) => claim.isRetained) ?? false
    return [...growth(found), ...binding(found, zones), ...(isRetained ? retention(found) : [])]
  })
  const passed = used.map(({ found }) => `${found?.metadata.name} (${found?.volumeBindingMode ?? 'Immediate'})`)
  return checkOf(id, findings, `${claims.length} claims use ${passed.join(', ')}.`)
}

/** Whether a storage class serves claims that name this class, or none. */
export function isMeant({ metadata }: Live<IStorageClass>, name: string | undefined): boolean {
  const isDefault = metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true'
  return name === undefined ? isDefault : metadata.name === name
}

function growth({ metadata, allowVolumeExpansion = false }: Live<IStorageClass>): Problem[] {
  if (allowVolumeExpansion) return []
  const detail = `Volumes of the storage class ${metadata.name} cannot grow.`
  return [warns(detail, 'Set `allowVolumeExpansion` of the class, or use one that has it.')]
}

function retention({ metadata, reclaimPolicy = 'Delete' }: Live<IStorageClass>): Problem[] {
  if (reclaimPolicy === 'Retain') return []
  const detail = `Volumes of the storage class ${metadata.name} are deleted with their claims, although \`reclaim\` is Retain.`
  const remedy = 'Use a class with `reclaimPolicy: Retain`, or accept this with `reclaim: Delete`.'
  return [warns(detail, remedy)]
}

/** A volume that is created before its pod is scheduled may be in a zone where the pod cannot run. */
function binding({ metadata, volumeBindingMode = 'Immediate' }: Live<IStorageClass>, zones: number): Problem[] {
  if (volumeBindingMode === 'WaitForFirstConsumer' || zones < 2) return []
  const detail = `Volumes of the storage class ${metadata.name} are created in any of ${zones} zones before their pods are scheduled.`
  return [warns(detail, 'Use a class with `volumeBindingMode: WaitForFirstConsumer`.')]
}
