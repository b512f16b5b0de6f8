import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Backup, Copies } from '@windlass/stack/backup'
import type { Pod } from '@windlass/stack/pod'
import type { Storage } from '@windlass/stack/workload'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import type { IPersistentVolumeClaimSpec, IPodTemplate, IVolume } from 'kubernetes-models/v1'
import type { ObjectContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { scriptText } from '../../script-text.ts'
import { environmentName } from '../../variable-names.ts'
import { componentConfig } from '../objects/config-map.ts'
import { componentSecrets, secretDirectory, secretVariable } from '../objects/secrets.ts'
import { plainVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'

/** Restic keeps the index of the repository in memory. */
const resources = { requests: { cpu: '100m', memory: '256Mi' }, limits: { cpu: '2', memory: '2Gi' } } as const

/** Mount path of the volume that is copied. */
const dataDirectory = '/data'
const repositoryDirectory = '/copies'

/** Values of the fields of the template that each run sets. */
const placeholders = { claim: 'the-claim', snapshot: 'the-snapshot', time: 'the-time' } as const

/** Name of the PodTemplate for the pods that make, list and restore copies. */
export function copyTemplateName({ objectName }: ObjectContext): string {
  return `${objectName}-copy`
}

/**
 * The template of the pods that run restic, which the scheduled backup and `windlass restore` start. They read a volume
 * made from a snapshot or, with the method `copy`, the volume in use, on the node that has it.
 */
export function copyObjects(options: {
  readonly companion: ObjectContext
  readonly pod: Pod
  readonly storage: Storage
  readonly method: Backup['method']
  readonly copies: Copies
  /** Whether the data moves between clusters. Otherwise each cluster has copies of its own. */
  readonly isShared: boolean
}): readonly KubernetesObject[] {
  const { companion, pod, storage, method, copies, isShared } = options
  const { cluster } = companion.stack
  const secrets = componentSecrets(companion, { ...copies.secrets, password: copies.password })
  const context = { ...companion, objectName: copyTemplateName(companion) }
  const { repository, volumes, ssh } = destinationOf(`${copies.to}/${companion.objectName}`, copies)
  const temporary = method === 'snapshot' ? temporaryClass(companion, storage, copies) : undefined
  // ssh refuses to run for a user without a name.
  const user = ssh === undefined ? {} : { passwd: `copies:x:${pod.user}:${pod.user}::/tmp:/bin/sh\n` }
  const config = componentConfig(context, user)
  const keys = Object.entries(secrets.keys).filter(([name]) => name !== 'password' && name !== 'ssh-key')
  const template = podTemplate({
    // The account of the backup, under the labels that its network policy selects.
    context: companion,
    pod: { ...pod, command: ['sh', '-c', scriptText('copies'), 'copies'] },
    container: {
      name: 'copies',
      image: copies.image,
      args: ['backup', placeholders.claim, placeholders.time],
      env: [
        ...plainVariables({
          HOME: '/tmp',
          COPIES_ENVIRONMENT: companion.stack.environment,
          RESTIC_REPOSITORY: repository,
          RESTIC_PASSWORD_FILE: `${secretDirectory}/password`,
          ...retention(copies),
          ...ssh,
        }),
        ...plainVariables(cluster === undefined || isShared ? {} : { COPIES_CLUSTER: cluster }),
        ...keys.map(([name, key]) => secretVariable(environmentName(name), key)),
      ],
      resources,
    },
    volumes: [
      { volumes: secrets.volumes, mounts: secrets.mounts },
      {
        volumes: config.volumes,
        mounts: config.volumes.map(({ name }) => ({ name, mountPath: '/etc/passwd', subPath: 'passwd' })),
      },
      { volumes, mounts: volumes.map(({ name }) => ({ name, mountPath: repositoryDirectory })) },
      { volumes: [sourceOf(method, storage, temporary?.name)], mounts: [{ name: 'data', mountPath: dataDirectory }] },
    ],
    restartPolicy: 'Never',
  })
  const { objectName: name, namespace, labels } = context
  const stored: Manifest<IPodTemplate> = {
    apiVersion: 'v1',
    kind: 'PodTemplate',
    metadata: { name, namespace, labels },
    template,
  }
  return [...(temporary?.objects ?? []), ...secrets.objects, ...config.objects, stored]
}

function sourceOf(method: Backup['method'], storage: Storage, storageClassName: string | undefined): IVolume {
  if (method === 'copy') return { name: 'data', persistentVolumeClaim: { claimName: placeholders.claim } }
  const spec = omitEmpty<IPersistentVolumeClaimSpec>({
    accessModes: ['ReadWriteOnce'],
    storageClassName,
    resources: { requests: { storage: storage.size } },
    dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: placeholders.snapshot },
  })
  return { name: 'data', ephemeral: { volumeClaimTemplate: { spec } } }
}

/** The temporary volumes need a class that can read the snapshots. One of Windlass that retains volumes gets a twin. */
function temporaryClass(
  { namespace, objectName, labels }: ObjectContext,
  { provisioner, class: existing }: Storage,
  copies: Copies,
): { readonly name: string | undefined; readonly objects: readonly KubernetesObject[] } {
  if (copies.class !== undefined || provisioner === undefined) return { name: copies.class ?? existing, objects: [] }
  const name = `${namespace}-${objectName}`
  const twin: Manifest<IStorageClass> = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name, labels },
    provisioner,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'WaitForFirstConsumer',
  }
  return { name, objects: [twin] }
}

interface Destination {
  /** As restic names it. */
  readonly repository: string
  /** The volume that it is on. */
  readonly volumes: readonly IVolume[]
  /** Variables with what ssh needs to reach it. */
  readonly ssh?: Readonly<Record<string, string>>
}

function destinationOf(to: string, { hostKey = '' }: Copies): Destination {
  const [, claimName, path] = /^claim:([^/]+)(.*)$/.exec(to) ?? []
  const volumes = claimName === undefined ? [] : [{ name: 'copies', persistentVolumeClaim: { claimName } }]
  if (!to.startsWith('sftp:')) return { repository: claimName ? `${repositoryDirectory}${path}` : to, volumes }
  const { hostname, port, username } = new URL(to)
  const ssh = {
    COPIES_SSH_HOST: hostname,
    COPIES_SSH_PORT: port || '22',
    COPIES_SSH_USER: username,
    COPIES_SSH_KEY_FILE: `${secretDirectory}/ssh-key`,
    COPIES_HOST_KEY: hostKey,
  }
  return { repository: to, volumes, ssh }
}

/** Without these variables the script deletes nothing. */
function retention({ keep, appendOnly }: Copies): Readonly<Record<string, string>> {
  if (appendOnly) return {}
  const { days, weeks, months } = keep
  return { COPIES_KEEP_DAYS: String(days), COPIES_KEEP_WEEKS: String(weeks), COPIES_KEEP_MONTHS: String(months) }
}
