import { omitEmpty } from '@windlass/contract/omit-empty'
import type { Backup, Copies } from '@windlass/stack/backup'
import type { Pod } from '@windlass/stack/pod'
import type { Storage } from '@windlass/stack/workload'
import type { IPersistentVolumeClaimSpec, IPodTemplate, IVolume } from 'kubernetes-models/v1'
import type { ObjectContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { environmentName } from '../../variable-names.ts'
import { componentConfig, lines } from '../objects/config-map.ts'
import { componentSecrets, secretDirectory, secretVariable } from '../objects/secrets.ts'
import { plainVariables } from '../pods/main-container.ts'
import { podTemplate } from '../pods/pod-template.ts'

/** Restic keeps the index of the repository in memory. */
const resources = { requests: { cpu: '100m', memory: '256Mi' }, limits: { cpu: '2', memory: '2Gi' } } as const

/** Mount path of the volume that is copied. */
const dataDirectory = '/data'
const repositoryDirectory = '/copies'
/** The only file in the copy of an empty volume; it is not restored. */
const emptyMark = '.windlass-empty-volume'

/** Words in the template that each run replaces. */
export const placeholders = { claim: 'the-claim', pod: 'the-pod', snapshot: 'the-snapshot', time: 'the-time' } as const

/** A volume that is in use can only be mounted on the node of its replica. */
const besideReplica = {
  requiredDuringSchedulingIgnoredDuringExecution: [
    {
      labelSelector: { matchLabels: { 'statefulset.kubernetes.io/pod-name': placeholders.pod } },
      topologyKey: 'kubernetes.io/hostname',
    },
  ],
}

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
}): readonly KubernetesObject[] {
  const { companion, pod, storage, method, copies } = options
  const secrets = componentSecrets(companion, { ...copies.secrets, password: copies.password })
  const context = { ...companion, objectName: copyTemplateName(companion) }
  const { repository, volumes, host } = destinationOf(`${copies.to}/${companion.objectName}`)
  // ssh refuses to run for a user without a name.
  const user = host === undefined ? {} : { passwd: `copies:x:${pod.user}:${pod.user}::/tmp:/bin/sh\n` }
  const config = componentConfig(context, user)
  const keys = Object.entries(secrets.keys).filter(([name]) => name !== 'password' && name !== 'ssh-key')
  const template = podTemplate({
    // The account of the backup, under the labels that its network policy selects.
    context: companion,
    pod: {
      ...pod,
      command: ['sh', '-ceu', script(copies, host, companion.stack.failover !== undefined), 'copies'],
      affinity: method === 'copy' ? { ...pod.affinity, podAffinity: besideReplica } : pod.affinity,
    },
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
        }),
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
      { volumes: [sourceOf(method, storage, copies)], mounts: [{ name: 'data', mountPath: dataDirectory }] },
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
  return [...secrets.objects, ...config.objects, stored]
}

function sourceOf(method: Backup['method'], storage: Storage, { class: storageClassName }: Copies): IVolume {
  if (method === 'copy') return { name: 'data', persistentVolumeClaim: { claimName: placeholders.claim } }
  const spec = omitEmpty<IPersistentVolumeClaimSpec>({
    accessModes: ['ReadWriteOnce'],
    storageClassName,
    resources: { requests: { storage: storage.size } },
    dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: placeholders.snapshot },
  })
  return { name: 'data', ephemeral: { volumeClaimTemplate: { spec } } }
}

/** The repository as restic names it, the volume that it is on, and what ssh needs to reach it. */
function destinationOf(to: string): { repository: string; volumes: readonly IVolume[]; host?: string } {
  const [, claimName, path] = /^claim:([^/]+)(.*)$/.exec(to) ?? []
  const volumes = claimName === undefined ? [] : [{ name: 'copies', persistentVolumeClaim: { claimName } }]
  if (!to.startsWith('sftp:')) return { repository: claimName ? `${repositoryDirectory}${path}` : to, volumes }
  const { hostname, port, username } = new URL(to)
  return { repository: to, volumes, host: `-p ${port || 22} ${username}@${hostname}` }
}

/**
 * `backup CLAIM TIME`, `list`, or `restore ID`. The data is at the root of each copy, so that restoring it does not touch
 * the mount point, which belongs to root.
 */
function script({ keep, appendOnly, hostKey }: Copies, host: string | undefined, hasStandbys: boolean): string {
  const { days, weeks, months } = keep
  const ssh = `ssh -i /tmp/ssh-key -o UserKnownHostsFile=/tmp/known_hosts -o BatchMode=yes ${host} -s sftp || true`
  const forget = `restic forget --host "$2" --group-by host,tags --keep-within 2d --keep-daily ${days} --keep-weekly ${weeks} --keep-monthly ${months} --prune`
  return lines(
    ...(host === undefined
      ? ['restic() { command restic --no-cache "$@"; }']
      : [
          `printf '%s\\n' '* ${hostKey ?? ''}' >/tmp/known_hosts`,
          '# ssh needs the line break at the end, which a shell removes from a variable.',
          `(umask 077; { cat ${secretDirectory}/ssh-key; echo; } >/tmp/ssh-key)`,
          '# Some servers end a session without a status, which restic would take for a failure.',
          `echo '${ssh}' >/tmp/sftp`,
          `restic() { command restic --no-cache -o sftp.command='sh /tmp/sftp' "$@"; }`,
        ]),
    '# Restic also asks whether there is a repository if it cannot reach it.',
    'snapshots() {',
    '  output=$(restic --no-lock snapshots --json "$@" 2>&1) ||',
    '    case $output in *"does not exist"* | *"no such file"*) output="[]" ;; *) printf "%s\\n" "$output" >&2; exit 1 ;; esac',
    '  printf "%s\\n" "$output"',
    '}',
    'case $1 in',
    'backup)',
    '  if ! output=$(restic --no-lock cat config 2>&1 >/dev/null); then',
    '    case $output in',
    '    *"Is there a repository"*) restic init ;;',
    '    *) printf "%s\\n" "$output" >&2; exit 1 ;;',
    '    esac',
    '  fi',
    '  # Another backup may be running, or one that was killed has left its lock, which is stale after 30 minutes.',
    '  while [ -n "$(restic --no-lock list locks)" ]; do restic unlock; sleep 5; done',
    `  cd ${dataDirectory}`,
    '  # Restic refuses a copy without files.',
    `  [ -n "$(ls -A | grep -vxF lost+found)" ] || { cd "$(mktemp -d)"; touch ${emptyMark}; }`,
    '  tags="windlass,format=1,environment=$COPIES_ENVIRONMENT"',
    '  if ! restic backup --host "$2" --time "$3" --tag "$tags" --exclude lost+found . >/tmp/output; then',
    '    # An incomplete copy must not be taken for a backup. Where it cannot be deleted, a note says so.',
    "    partial=$(sed -n 's/^snapshot \\(.*\\) saved$/\\1/p' /tmp/output)",
    '    [ -z "$partial" ] || { restic forget "$partial"; ! restic cat snapshot "$partial" >/dev/null 2>&1; } ||',
    '      echo incomplete | restic backup --stdin --tag "windlass,incomplete=$partial"',
    '    exit 1',
    '  fi',
    '  cat /tmp/output',
    ...(appendOnly ? [] : [`  ${forget}`]),
    '  ;;',
    'list) snapshots --tag windlass ;;',
    ...(hasStandbys ? markLines : []),
    `restore) restic --no-lock restore "$2" --exclude ${emptyMark} --target ${dataDirectory} ;;`,
    'esac',
  )
}

/**
 * `mark CLUSTER`, `active`, and `guard CLUSTER NAMESPACE`. The mark names the active cluster. It is an entry beside the
 * copies, the one place that all clusters reach also when they do not reach each other.
 */
const markLines = [
  'mark)',
  '  # A cluster that held a lock is stopped or lost.',
  '  restic unlock --remove-all',
  '  echo "$2" | restic backup --stdin --host "active-in-$COPIES_ENVIRONMENT" --tag "$2"',
  '  ;;',
  'active | guard)',
  '  # A drill runs in a closed namespace.',
  '  [ "$1" = active ] || [ "$NAMESPACE" = "$3" ] || exit 0',
  '  until found=$(snapshots --host "active-in-$COPIES_ENVIRONMENT" --latest 1); do [ "$1" = guard ] || exit 1; sleep 5; done',
  `  cluster=$(printf %s "$found" | sed -n 's/.*"tags":\\["\\([^"]*\\)".*/\\1/p')`,
  '  [ "$1" = guard ] || { echo "$cluster"; exit 0; }',
  '  [ -z "$cluster" ] || [ "$cluster" = "$2" ] || { echo "$cluster has taken over; this data is outdated"; exit 1; }',
  '  ;;',
]
