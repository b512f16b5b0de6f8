import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Backup } from '@windlass/stack/backup'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Pod } from '@windlass/stack/pod'
import { digestOf } from '@windlass/target/canonical-json'
import type { ObjectContext } from '../../object/context.ts'
import { scriptText } from '../../script-text.ts'
import { jsonFile } from '../objects/config-map.ts'
import { copyTemplateName } from './copy-job.ts'

type Texts = Readonly<Record<string, string>>

export interface BackedUpReplicas {
  readonly replicas: number
  /** For an adopted StatefulSet: its claim template, and the container that runs `before` and `after`. */
  readonly adopted?: { readonly volume: string; readonly container: string }
}

/** A backup that the script makes. */
export type ScriptedBackup = Exclude<Backup, { method: 'archive' }>

/** Rights on the Kubernetes API that the script needs: to take snapshots, to start copies, and to call the replicas. */
export function scriptRights({ method, copies, before, after }: ScriptedBackup): Pod['rights'] {
  const hasCopies = copies !== undefined
  const isCalled = Boolean(before?.length) || after !== undefined
  const rights = [
    [method === 'snapshot', 'snapshot.storage.k8s.io', 'volumesnapshots', 'create', 'delete', 'get', 'list', 'watch'],
    [hasCopies, '', 'podtemplates', 'get'],
    [true, '', 'persistentvolumeclaims', 'list'],
    [hasCopies, 'batch', 'jobs', 'create', 'delete', 'get'],
    [hasCopies, '', 'pods', 'get', 'list'],
    [hasCopies, '', 'pods/log', 'get'],
    [isCalled, '', 'pods', 'get'],
    [isCalled, '', 'pods/exec', 'create', 'get'],
  ] as const
  return rights.flatMap(([isNeeded, group, resource, ...verbs]) =>
    isNeeded ? [{ apiGroups: [group], resources: [resource], verbs }] : [],
  )
}

/**
 * The files and variables of the pod that backs up the volume of each replica. Users' commands are files of their own,
 * one for each word, so that nothing interprets them.
 */
export function scriptInput(options: {
  readonly context: ObjectContext & { readonly component: BackedUpReplicas }
  readonly companion: ObjectContext
  readonly backup: ScriptedBackup
}): { readonly script: string; readonly files: Texts; readonly variables: Texts } {
  const { context, companion, backup } = options
  const { replicas, adopted } = context.component
  const volume = adopted?.volume ?? 'data'
  const pods = Array.from({ length: replicas }, (_, ordinal) => `${context.objectName}-${ordinal}`)
  const items = pods.map((pod) => ({
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { generateName: `${volume}-${pod}-`, namespace: context.namespace, labels: companion.labels },
    spec: {
      volumeSnapshotClassName: backup.method === 'snapshot' ? backup.snapshotClass : undefined,
      source: { persistentVolumeClaimName: `${volume}-${pod}` },
    },
  }))
  const script = backup.method === 'snapshot' ? 'take-snapshots' : 'take-copies'
  const files = omitEmpty<Texts>({
    [script]: scriptText('take-backup'),
    'snapshots.json': backup.method === 'snapshot' ? jsonFile({ apiVersion: 'v1', kind: 'List', items }) : undefined,
    ...wordFiles('before', backup.before),
    ...wordFiles('after', backup.after),
  })
  const variables = omitEmpty<Texts>({
    HOME: '/tmp',
    BACKUP_REPLICAS: pods.join(' '),
    BACKUP_VOLUME: adopted?.volume,
    BACKUP_CONTAINER: adopted?.container ?? originalNameOf(context.stack, context.name),
    BACKUP_LIMIT_SECONDS: String(Math.max(900, Math.ceil(backup.recoveryPointHours * 3600))),
    BACKUP_SELECTOR: Object.entries(companion.selector)
      .map((pair) => pair.join('='))
      .join(),
    BACKUP_KEEP_SNAPSHOTS: String(backup.keep * replicas),
    BACKUP_COPY_TEMPLATE: backup.copies && copyTemplateName(companion),
    BACKUP_COPY_JOB: backup.copies && copyJobName(companion),
  })
  return { script, files, variables }
}

function wordFiles(name: string, words: readonly string[] = []): Texts {
  return Object.fromEntries(words.map((word, index) => [`${name}-${String(index).padStart(3, '0')}`, word]))
}

/** Also the host name in the locks of restic, so it differs in every place that may share the destination. */
function copyJobName({ objectName, namespace, stack }: ObjectContext): string {
  const place = digestOf([objectName, namespace, stack.environment, stack.cluster ?? '']).slice(0, 6)
  // With the suffixes of its pod and of the pod's volume, it must fit into 63 characters.
  return `${objectName.slice(0, 38).replace(/-+$/, '')}-copy-${place}`
}
