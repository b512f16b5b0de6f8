import type { Backup } from '@windlass/stack/backup'
import { moves } from '@windlass/stack/failover'
import type { Pod } from '@windlass/stack/pod'
import type { SecretSource } from '@windlass/stack/secret'
import type { Storage } from '@windlass/stack/workload'
import type { IPersistentVolumeClaim } from 'kubernetes-models/v1'
import { companionContext, type ObjectContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { serviceOf } from '../../object/service-names.ts'
import { componentConfig, configDirectory } from '../objects/config-map.ts'
import { connectionVariables } from '../objects/connection-variables.ts'
import { componentSecrets } from '../objects/secrets.ts'
import { serviceAccount } from '../objects/service-account.ts'
import { cronJob } from '../objects/workloads.ts'
import { plainVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'
import { copyObjects } from './copy-job.ts'
import { type BackedUpReplicas, type ScriptedBackup, scriptInput, scriptRights } from './snapshot-files.ts'

const resources = { requests: { cpu: '50m', memory: '64Mi' }, limits: { cpu: '1', memory: '512Mi' } } as const

/** The pod owns the Jobs that it starts, so that they end with it. */
const podIdentity = [
  { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
  { name: 'POD_UID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
]

/** Directory that archives are written to. */
const archiveDirectory = '/backup'

interface BackedUp extends BackedUpReplicas {
  readonly pod: Pod
  readonly backup?: Backup | undefined
  readonly secrets: Readonly<Record<string, SecretSource>>
  readonly storage?: Storage | undefined
}

/** The objects that back up the data of a component on a schedule; empty if its description has no backup. */
export function backupObjects(context: BackupContext): readonly KubernetesObject[] {
  const { backup } = context.component
  if (backup === undefined) return []
  return backup.method === 'archive' ? archives(context, backup) : scripted(context, backup)
}

type BackupContext = ObjectContext & { readonly component: BackedUp }

function scripted(context: BackupContext, backup: ScriptedBackup): KubernetesObject[] {
  const { pod: described, storage } = context.component
  const companion = companionContext(context, 'backup')
  const rights = scriptRights(backup)
  const pod = companionPod(described, rights)
  const { script, files, variables } = scriptInput({ context, companion, backup })
  const config = componentConfig(companion, files)
  const command = ['sh', `${configDirectory}/${script}`]
  const template = podTemplate({
    context: companion,
    pod: { ...pod, command },
    container: { name: 'backup', image: backup.image, env: [...plainVariables(variables), ...podIdentity], resources },
    volumes: [config],
    restartPolicy: 'Never',
  })
  const { method, copies } = backup
  const isShared = moves(context.stack, context.name)
  return [
    ...serviceAccount(companion, rights),
    ...config.objects,
    cronJob({ context: companion, schedule: backup.schedule, template }),
    ...(copies && storage
      ? copyObjects({ companion, pod: companionPod(described, []), storage, method, copies, isShared })
      : []),
  ]
}

function archives(context: BackupContext, backup: Extract<Backup, { method: 'archive' }>): KubernetesObject[] {
  const companion = companionContext(context, 'backup')
  const { namespace, labels, objectName } = companion
  const claim: Manifest<IPersistentVolumeClaim> = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: objectName, namespace, labels },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: backup.size } } },
  }
  // The secrets of the component itself, from the Secrets that it already has.
  const secrets = componentSecrets(context, context.component.secrets)
  const archive = {
    volumes: [{ name: 'archive', persistentVolumeClaim: { claimName: objectName } }],
    mounts: [{ name: 'archive', mountPath: archiveDirectory }],
  }
  const template = podTemplate({
    context: companion,
    pod: companionPod(context.component.pod, []),
    container: {
      name: 'backup',
      image: backup.image,
      args: backup.args,
      env: [
        ...connectionVariables({ ...context, component: { needs: [context.name], talksTo: [] } }),
        ...plainVariables({
          BACKUP_DIRECTORY: archiveDirectory,
          BACKUP_KEEP: String(backup.keep),
          ...snapshotSource(context),
        }),
        ...secrets.env,
      ],
      resources,
    },
    volumes: [secrets, archive],
    restartPolicy: 'Never',
  })
  return [...serviceAccount(companion, []), claim, cronJob({ context: companion, schedule: backup.schedule, template })]
}

/** Where `windlass node backup` reads the chain from. */
function snapshotSource({ stack, name }: BackupContext): Record<string, string> {
  if (stack.components[name]?.kind !== 'chain') return {}
  const service = serviceOf(stack, name, 'metrics')
  return { BACKUP_SOURCE: `http://${service.name}:${service.port}` }
}

/** Pod settings of a backup: those of the component, without the ones that only suit the component itself. */
function companionPod({ command: _, ...pod }: Pod, rights: Pod['rights']): Pod {
  return { ...pod, sidecars: {}, writable: { tmp: '/tmp' }, rights, priority: 'normal' }
}
