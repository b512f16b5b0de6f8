import { CodedError } from '@windlass/errors/coded-error'
import type { BackupPlace } from '@windlass/target/drill'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { IPersistentVolumeClaim, IPodTemplate, IPodTemplateSpec, IResourceQuota } from 'kubernetes-models/v1'
import { parseResourceId } from '../api/live/live-object.ts'

/** A component whose volumes have backups, as its release describes it. */
export interface BackedUp {
  readonly component: string
  /** The StatefulSet with the replicas. */
  readonly set: Resource
  readonly setName: string
  readonly replicas: number
  readonly claim: Pick<IPersistentVolumeClaim, 'spec'> & { readonly labels: Readonly<Record<string, string>> }
  /** Pods that take a backup. */
  readonly backup: IPodTemplateSpec
  readonly method: BackupPlace
  /** Pods that run restic; only if there are copies outside the cluster. */
  readonly copies?: IPodTemplateSpec | undefined
  /** What these pods need, in the order to apply it. */
  readonly companions: readonly Resource[]
}

/** The components of a release whose volumes can be restored. Of archives, Windlass reads only those of its node. */
export function backedUpOf({ resources, workloads }: Rendered): readonly BackedUp[] {
  const bodyOf = (id: string) => resources.find((resource) => resource.id === id)?.body
  return workloads.flatMap((workload): readonly BackedUp[] => {
    const set = resources.find(({ id }) => id === workload.resource)
    if (set === undefined) return []
    const setName = parseResourceId(set.id).name
    const job = bodyOf(`batch/v1/CronJob/${setName}-backup`) as ICronJob | undefined
    const backup = job?.spec?.jobTemplate.spec?.template
    const { spec } = set.body as IStatefulSet
    const claim = spec?.volumeClaimTemplates?.find(({ metadata }) => metadata?.name === 'data')
    const method = backup && methodOf(backup)
    if (backup === undefined || method === undefined || claim?.spec === undefined) return []
    return [
      {
        component: workload.component,
        set,
        setName,
        replicas: workload.replicas,
        claim: { spec: claim.spec, labels: spec?.selector.matchLabels ?? {} },
        backup,
        method,
        copies: (bodyOf(`v1/PodTemplate/${setName}-backup-copy`) as IPodTemplate | undefined)?.template,
        companions: resources.filter(({ id, component }) => {
          const { kind, name } = parseResourceId(id)
          return component === workload.component && kind !== 'CronJob' && name.startsWith(`${setName}-backup`)
        }),
      },
    ]
  })
}

function methodOf({ spec }: IPodTemplateSpec): BackupPlace | undefined {
  const { command = [], args = [] } = spec?.containers[0] ?? {}
  if (spec?.volumes?.some(({ name }) => name === 'archive'))
    return args[0] === 'node' && args[1] === 'backup' ? 'archive' : undefined
  return command.at(-1)?.endsWith('take-snapshots') ? 'snapshot' : 'copy'
}

/** `data-shop-database-0` */
export function claimOf({ setName }: BackedUp, ordinal: number): string {
  return `data-${setName}-${ordinal}`
}

/** `shop-database-0` of `data-shop-database-0` */
export function replicaOf({ claim }: { readonly claim: string }): string {
  return claim.replace('data-', '')
}

/** The quota with which earlier versions of Windlass left no room for a restored volume, and the same without that limit. */
export function storageQuota({ resources }: Rendered) {
  const resource = resources.find(({ id }) => id.startsWith('v1/ResourceQuota/'))
  const body = resource?.body as IResourceQuota | undefined
  const { 'requests.storage': limit, persistentvolumeclaims: _, ...hard } = body?.spec?.hard ?? {}
  return resource && limit ? { resource, lifted: { ...resource, body: { ...body, spec: { hard } } } } : undefined
}

/** One replica or all of them: `database`, `database-0`. */
export interface Chosen extends BackedUp {
  readonly ordinals: readonly number[]
}

/** Throws `CLUSTER_NO_BACKUP` if `name` is no component with backups, and no replica of one. */
export function choose(all: readonly BackedUp[], name: string | undefined): readonly Chosen[] {
  const whole = all.filter(({ component }) => name === undefined || component === name)
  if (whole.length > 0)
    return whole.map((found) => ({ ...found, ordinals: Array.from({ length: found.replicas }, (_, index) => index) }))
  const [, wanted = '', ordinal] = /^(.*)-(\d+)$/.exec(name ?? '') ?? []
  const found = all.find(({ component, replicas }) => component === wanted && Number(ordinal) < replicas)
  if (found !== undefined) return [{ ...found, ordinals: [Number(ordinal)] }]
  const known = all.map(({ component }) => component).join(', ')
  const remedy = known === '' ? 'Add `backup` to a component with a volume, and deploy it.' : `Choose one of ${known}.`
  throw new CodedError('CLUSTER_NO_BACKUP', `${name ?? 'The release'} has no backups that Windlass can read.`, {
    hint: `${remedy} Archives of other programs are restored with these programs.`,
  })
}
