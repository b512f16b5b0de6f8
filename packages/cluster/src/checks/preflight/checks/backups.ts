import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { IPod } from 'kubernetes-models/v1'
import { hasEnded, type Live, type LiveObject, timeMs } from '../../../api/live/live-object.ts'
import { type CheckResult, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { isMeant } from './storage.ts'

/** A component with data that cannot be recreated. */
export interface KeptData {
  readonly component: string
  /** Whether it is a workload of manifests or a chart. */
  readonly isAdopted?: boolean
  /** The described backup; omitted if there is none. */
  readonly backup?:
    | {
        readonly method: 'snapshot' | 'copy' | 'archive'
        readonly snapshotClass?: string | undefined
        readonly copies?: { readonly class?: string | undefined } | undefined
      }
    | undefined
}

const id = 'backups'
const defaultAnnotation = 'snapshot.storage.kubernetes.io/is-default-class'

/** Checks that all data of the components has a backup, and that the cluster has the snapshot classes for it. */
export async function checkBackups(facts: ClusterFacts, kept: readonly KeptData[]): Promise<CheckResult> {
  const unsaved = kept.filter(({ backup }) => backup === undefined)
  const found = await Promise.all([snapshotClasses(facts, kept), leftVolumes(facts, kept), failedBackups(facts)])
  const findings = [...(unsaved.length > 0 ? [unsavedFinding(unsaved)] : []), ...found.flat()]
  const passed =
    kept.length === 0
      ? 'No component needs one. A cache that may evict its data does not count.'
      : `All ${kept.length} components with data have one.`
  return checkOf(id, findings, passed)
}

function unsavedFinding(unsaved: readonly KeptData[]): Problem {
  return warns(
    `These components have data but no backup: ${unsaved.map(({ component }) => component).join(', ')}.`,
    unsaved.some(({ isAdopted }) => isAdopted)
      ? 'Add `backup` to a component, or name a StatefulSet under `backups` of its chart or manifests. Other claims need a tool of your own.'
      : 'Add `backup` to them.',
  )
}

/** Copies are read from temporary volumes, which a class may keep for ever. */
async function leftVolumes(facts: ClusterFacts, kept: readonly KeptData[]): Promise<readonly Problem[]> {
  const wanted = kept.flatMap(({ backup }) => (backup?.method === 'snapshot' && backup.copies ? [backup.copies] : []))
  if (wanted.length === 0) return []
  const classes = (await facts.ifAllowed<Live<IStorageClass>>('/apis/storage.k8s.io/v1/storageclasses')) ?? []
  const leaving = classes.filter(
    (found) => found.reclaimPolicy === 'Retain' && wanted.some((copies) => isMeant(found, copies.class)),
  )
  const remedy = 'Set `class` of `copies` to a storage class with `reclaimPolicy: Delete`.'
  return leaving.map(({ metadata }) =>
    warns(`Every copy leaves a volume of the class ${metadata.name} behind.`, remedy),
  )
}

/** What went wrong in the last backup of each component, in the words of its pod: a wrong password, a full disk. */
async function failedBackups(facts: ClusterFacts): Promise<readonly Problem[]> {
  const { namespace, stack } = facts.scope
  const nameOf = ({ metadata }: LiveObject) => metadata.labels?.['app.kubernetes.io/name']
  const selector = `app.kubernetes.io/component=backup,app.kubernetes.io/instance=${stack}`
  const pods = await facts.labelled<Live<IPod>>(`/api/v1/namespaces/${namespace}/pods`, selector)
  const jobs = await facts.labelled<Live<ICronJob>>(`/apis/batch/v1/namespaces/${namespace}/cronjobs`, selector)
  // `windlass backup` leaves no pod behind, only the time of its success.
  const savedMs = new Map(jobs.map((job) => [nameOf(job), timeMs(job.status?.lastSuccessfulTime)]))
  const ended = pods
    .filter((pod) => hasEnded(pod) && createdMs(pod) > (savedMs.get(nameOf(pod)) ?? 0))
    .toSorted((one, other) => createdMs(one) - createdMs(other))
  const last = new Map(ended.map((pod) => [nameOf(pod), pod]))
  return [...last].flatMap(([name, { metadata, status }]) => {
    if (status?.phase !== 'Failed') return []
    const reason = status.containerStatuses?.[0]?.state?.terminated?.message ?? `see the log of ${metadata.name}`
    return [warns(`The last run of ${name} failed: ${reason}`, 'Correct the cause, then run `windlass backup`.')]
  })
}

function createdMs({ metadata }: LiveObject): number {
  return timeMs(metadata.creationTimestamp)
}

/** Checks the volume snapshot classes, if a backup needs one. */
async function snapshotClasses(facts: ClusterFacts, kept: readonly KeptData[]): Promise<readonly Problem[]> {
  const wanted = new Set(kept.flatMap(({ backup }) => (backup?.method === 'snapshot' ? [backup.snapshotClass] : [])))
  if (wanted.size === 0) return []
  const classes = await facts.ifAllowed<LiveObject>('/apis/snapshot.storage.k8s.io/v1/volumesnapshotclasses')
  if (classes === undefined) {
    const detail = 'Cannot check whether the cluster supports snapshots.'
    return [warns(detail, 'Grant `list` of volumesnapshotclasses.snapshot.storage.k8s.io.')]
  }
  const isWanted = (name: string | undefined, { metadata }: LiveObject) =>
    name === undefined ? metadata.annotations?.[defaultAnnotation] === 'true' : metadata.name === name
  const there = classes.map(({ metadata }) => metadata.name).join(', ')
  const way = there === '' ? 'Create one' : `Set \`snapshotClass\` to an existing one (${there})`
  return [...wanted]
    .filter((name) => !classes.some((candidate) => isWanted(name, candidate)))
    .map((name) =>
      warns(
        `The cluster has no ${name === undefined ? 'default VolumeSnapshotClass' : `VolumeSnapshotClass ${name}`}, which backups need.`,
        `${way}, or use backups with \`method: copy\`.`,
      ),
    )
}
