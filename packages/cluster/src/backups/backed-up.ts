import { lastVoteVolume } from '@windlass/data/vote'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { BackupPlace } from '@windlass/target/drill'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { BackedUpComponent, VolumeRequest } from '@windlass/target/volumes'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { IPersistentVolumeClaim, IPodTemplate, IPodTemplateSpec } from 'kubernetes-models/v1'
import { parseResourceId } from '../api/live/live-object.ts'
import { secretsOfPods } from '../pods/referenced.ts'

/** A StatefulSet whose replicas have one volume for their data, as its release describes it. */
export interface DataSet {
  readonly component: string
  /** The StatefulSet with the replicas. */
  readonly set: Resource
  readonly setName: string
  readonly replicas: number
  /** The name of the claim template, with which the names of its claims begin. */
  readonly volume: string
  readonly claim: Pick<IPersistentVolumeClaim, 'spec'> & { readonly labels: Readonly<Record<string, string>> }
}

/** A component whose volumes have backups. */
export interface BackedUp extends DataSet {
  /** Pods that take a backup. */
  readonly backup: IPodTemplateSpec
  readonly method: BackupPlace
  /** Pods that run restic; only if there are copies outside the cluster. */
  readonly copies?: IPodTemplateSpec | undefined
  /** The resources that these pods need, in the order to apply them. */
  readonly companions: readonly Resource[]
}

/** The StatefulSets of a release with a claim template that their backup names, that is their only one, or is called `data`. */
export function dataSetsOf({ resources, workloads }: Rendered): readonly DataSet[] {
  return resources.flatMap((set) => {
    if (!set.id.startsWith('apps/v1/StatefulSet/')) return []
    const setName = parseResourceId(set.id).name
    const { spec } = set.body as IStatefulSet
    const claims = spec?.volumeClaimTemplates?.filter(({ metadata }) => metadata?.name !== lastVoteVolume) ?? []
    const variables = backupJobOf(resources, setName)?.template.spec?.containers[0]?.env
    const adopted = variables?.find(({ name }) => name === 'BACKUP_VOLUME')?.value
    const volume = adopted ?? (claims.length === 1 ? claims[0]?.metadata?.name : 'data') ?? ''
    const claim = claims.find(({ metadata }) => metadata?.name === volume)
    const workload = workloads.find(({ resource }) => resource === set.id)
    const component = adopted === undefined ? workload?.component : setName
    if (component === undefined || claim?.spec === undefined) return []
    const labels = spec?.selector.matchLabels ?? {}
    const replicas = workload?.replicas ?? spec?.replicas ?? 1
    return { component, set, setName, replicas, volume, claim: { spec: claim.spec, labels } }
  })
}

/** Adopted files may have a CronJob of this name, which is not Windlass's. */
function backupJobOf(resources: readonly Resource[], setName: string) {
  const job = resources.find(({ id, isGuest }) => id === `batch/v1/CronJob/${setName}-backup` && !isGuest)
  const template = (job?.body as ICronJob | undefined)?.spec?.jobTemplate.spec?.template
  return job && template && { component: job.component, template, method: job.backupMethod }
}

export function dataSetOf({ rendered, component }: VolumeRequest): DataSet {
  const found = dataSetsOf(rendered).find((dataSet) => dataSet.component === component)
  if (found === undefined) throw new Error(`The release has no volumes of ${component}.`)
  return found
}

/** The components of a release whose volumes can be restored. */
export function backedUpOf(rendered: Rendered): readonly BackedUp[] {
  const { resources } = rendered
  const bodyOf = (id: string) => resources.find((resource) => resource.id === id)?.body
  return dataSetsOf(rendered).flatMap((dataSet) => {
    const { setName } = dataSet
    const { component = '', template: backup, method } = backupJobOf(resources, setName) ?? {}
    if (backup === undefined || method === undefined) return []
    const copies = (bodyOf(`v1/PodTemplate/${setName}-backup-copy`) as IPodTemplate | undefined)?.template
    return { ...dataSet, backup, method, copies, companions: companionsOf(resources, component, setName) }
  })
}

function companionsOf(resources: readonly Resource[], owner: string, setName: string): readonly Resource[] {
  return resources.filter(({ id, component }) => {
    const { kind, name } = parseResourceId(id)
    return component === owner && kind !== 'CronJob' && name.startsWith(`${setName}-backup`)
  })
}

const copiesId = /^v1\/PodTemplate\/(.*)-backup-copy$/

/** The pods that run restic for a component, and what they need. A standby has these, too. */
export function copiesOf(
  { resources }: Rendered,
  component: string,
): Pick<BackedUp, 'setName' | 'companions'> & { readonly template: IPodTemplateSpec } {
  const found = resources.find((resource) => resource.component === component && copiesId.test(resource.id))
  const setName = copiesId.exec(found?.id ?? '')?.[1] ?? ''
  const { template = {} } = (found?.body ?? {}) as IPodTemplate
  return { setName, template, companions: companionsOf(resources, component, setName) }
}

/** `data-shop-database-0` */
export function claimOf({ volume, setName }: DataSet, ordinal: number): string {
  return `${volume}-${setName}-${ordinal}`
}

/** `shop-database-0` of `data-shop-database-0` */
export function replicaOf({ volume }: DataSet, claim: string): string {
  return claim.slice(`${volume}-`.length)
}

/** Whether this is the claim of a replica of the StatefulSet. */
export function isClaimOf({ volume, setName }: Pick<DataSet, 'volume' | 'setName'>, claim: string): boolean {
  return claim.replace(/-\d+$/, '') === `${volume}-${setName}`
}

export function summaryOf(dataSet: DataSet & Partial<BackedUp>): BackedUpComponent {
  const { component, set, setName, method, copies, replicas } = dataSet
  return {
    component,
    resource: set.id,
    places: method === 'snapshot' && copies ? [method, 'copy'] : [method ?? []].flat(),
    replicas: Array.from({ length: replicas }, (_, ordinal) => ({
      ordinal,
      name: `${setName}-${ordinal}`,
      claim: claimOf(dataSet, ordinal),
    })),
  }
}

/** The pods that run restic; with `formerSet`, on the repository that the component had under that name. */
export function copiesUnder(
  { copies, setName }: BackedUp,
  formerSet: string | undefined,
): IPodTemplateSpec | undefined {
  if (copies === undefined || formerSet === undefined) return copies
  const changed = structuredClone(copies)
  const repository = changed.spec?.containers[0]?.env?.find(({ name }) => name === 'RESTIC_REPOSITORY')
  if (repository?.value)
    repository.value = `${repository.value.slice(0, -`${setName}-backup`.length)}${formerSet}-backup`
  return changed
}

/** Returns for each component a text that changes with the secrets that open its copies. */
export function accessOf({ resources }: Rendered): ReadonlyMap<string, string> {
  const templates = resources.filter(({ id }) => copiesId.test(id))
  return new Map(
    templates.map(({ component, body }) => {
      const spec = (body as IPodTemplate).template?.spec ?? { containers: [] }
      const names = [...secretsOfPods([{ spec }])].toSorted()
      const sources = resources.flatMap(({ id, body: secret }) => {
        const { kind, name } = parseResourceId(id)
        const { stringData, spec: fetched } = secret as { readonly stringData?: unknown; readonly spec?: unknown }
        return /^(External)?Secret$/.test(kind) && names.includes(name) ? [stringData ?? fetched] : []
      })
      return [
        component,
        canonicalJson([spec.volumes?.find(({ name }) => name === 'secrets'), ...sources.filter(Boolean)]),
      ]
    }),
  )
}

/** Without a release, copies are read from its namespace. A later deploy keeps these objects. */
export function preparationOf(rendered: Rendered): readonly Resource[] {
  const basics = rendered.resources.filter(({ id }) =>
    /\/(Namespace|StorageClass|PersistentVolume|PriorityClass|NetworkPolicy)\//.test(id),
  )
  return [...new Set([...basics, ...backedUpOf(rendered).flatMap(({ companions }) => companions)])]
}
