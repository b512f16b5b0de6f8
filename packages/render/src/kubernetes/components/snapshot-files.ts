import type { Backup } from '@windlass/stack/backup'
import type { Pod } from '@windlass/stack/pod'
import type { ObjectContext } from '../../object/context.ts'
import { configDirectory, jsonFile, lines } from '../objects/config-map.ts'
import { copyTemplateName, placeholders } from './copy-job.ts'

/** A backup that the script of this file makes. */
export type ScriptedBackup = Exclude<Backup, { method: 'archive' }>

/** Rights on the Kubernetes API that the script needs: to take snapshots, to start copies, and to call the replicas. */
export function scriptRights({ method, copies, before, after }: ScriptedBackup): Pod['rights'] {
  const hasCopies = copies !== undefined
  const isCalled = before !== undefined || after !== undefined
  const rights = [
    [method === 'snapshot', 'snapshot.storage.k8s.io', 'volumesnapshots', 'create', 'delete', 'get', 'list', 'watch'],
    [hasCopies, '', 'podtemplates', 'get'],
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

/** A shell function that waits up to 15 minutes for a condition of the snapshots in `taken`, and fails with the cause. */
const untilSnapshots = [
  'until_snapshots() {',
  '  for _ in $(seq 60); do',
  '    reason=$(kubectl wait --for=jsonpath="$1" --timeout=15s $taken 2>&1) && return',
  `    error=$(kubectl get $taken -o jsonpath='{..error.message}' || true)`,
  '    # Other errors may pass. Snapshots without a class hold nothing, and would count among those that are kept.',
  '    case $error in *"snapshot class"* | *SnapshotClass*) kubectl delete --wait=false $taken; break ;; esac',
  '  done',
  `  echo "The snapshots are not usable: \${error:-$reason}" | tee /dev/termination-log`,
  '  return 1',
  '}',
]

/**
 * The script that backs up the volume of each replica, and the snapshot objects that it creates. Surplus old snapshots
 * are deleted.
 */
export function scriptFiles(options: {
  readonly context: ObjectContext & { readonly component: { readonly replicas: number } }
  readonly companion: ObjectContext
  readonly backup: ScriptedBackup
}): Readonly<Record<string, string>> {
  const { context, companion, backup } = options
  const { replicas } = context.component
  const pods = Array.from({ length: replicas }, (_, ordinal) => `${context.objectName}-${ordinal}`)
  const copies = backup.copies === undefined ? [] : copyLines(companion, backup.recoveryPointHours)
  const call = (command: readonly string[] | undefined) =>
    (command && pods.map((pod) => `kubectl exec ${pod} -c ${context.name} -- ${command.map(quoted).join(' ')}`)) ?? []
  if (backup.method === 'copy') {
    const copied = pods.map((pod) => `copy data-${pod} ${pod} none "$(date -u '+%F %T')"`)
    return { 'take-copies': lines('set -eu', ...copies, ...between(call, backup, copied)) }
  }
  const items = pods.map((pod) => ({
    apiVersion: 'snapshot.storage.k8s.io/v1',
    kind: 'VolumeSnapshot',
    metadata: { generateName: `data-${pod}-`, namespace: context.namespace, labels: companion.labels },
    spec: { volumeSnapshotClassName: backup.snapshotClass, source: { persistentVolumeClaimName: `data-${pod}` } },
  }))
  const labels = Object.entries(companion.selector).map(([key, value]) => `${key}=${value}`)
  const isCalled = backup.before !== undefined || backup.after !== undefined
  const taken = [
    `taken=$(kubectl create --validate=false -f ${configDirectory}/snapshots.json -o name)`,
    ...(isCalled ? ["until_snapshots '{.status.creationTime}'"] : []),
  ]
  return {
    'snapshots.json': jsonFile({ apiVersion: 'v1', kind: 'List', items }),
    'take-snapshots': lines(
      'set -eu',
      ...untilSnapshots,
      ...copies,
      ...between(call, backup, taken),
      '# A snapshot that does not become usable is a backup that failed.',
      "until_snapshots '{.status.readyToUse}=true'",
      ...(copies.length === 0 ? [] : copySnapshots),
      `kubectl get volumesnapshots -l ${labels.join(',')} --sort-by=.metadata.creationTimestamp -o name |`,
      `  head -n -${backup.keep * replicas} | xargs -r kubectl delete`,
    ),
  }
}

/** Runs `steps` between the commands that prepare and release the replicas. */
function between(
  call: (command: readonly string[] | undefined) => readonly string[],
  { before, after }: ScriptedBackup,
  steps: readonly string[],
): readonly string[] {
  if (after === undefined) return [...call(before), ...steps]
  const release = ['release() {', '  trap - EXIT', ...call(after), '}', 'trap release EXIT']
  return [...release, ...call(before), ...steps, 'release']
}

const copySnapshots = [
  '# A release that waits for its backup only needs the snapshots.',
  '[ "$*" != quick ] || taken=',
  'for snapshot in $taken; do',
  `  set -- $(kubectl get "$snapshot" -o jsonpath='{.spec.source.persistentVolumeClaimName} {.metadata.name} {.status.creationTime}')`,
  `  copy "$1" "" "$2" "$(echo "$3" | tr TZ '  ' | sed 's/ $//')"`,
  'done',
]

/** A shell function that runs one copy to its end: CLAIM POD SNAPSHOT TIME. */
function copyLines(companion: ObjectContext, hours: number): readonly string[] {
  const name = copyTemplateName(companion)
  const { claim, pod, snapshot, time } = placeholders
  const replaced = `s/${claim}/$1/g; s/${pod}/$2/g; s/${snapshot}/$3/g; s/${time}/$4/g`
  return [
    'copy() {',
    `  job=${name}-$(date +%s)`,
    `  template=$(kubectl get podtemplate ${name} -o jsonpath='{.template}' | sed "${replaced}")`,
    '  kubectl create --validate=false -f - <<JOB',
    `{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"$job"},"spec":{"backoffLimit":0,"activeDeadlineSeconds":${hours * 3600},"template":$template}}`,
    'JOB',
    '  state=',
    '  # Other conditions, such as SuccessCriteriaMet, come before the end.',
    `  until echo "$state" | grep -qwE 'Complete|Failed'; do`,
    '    sleep 2',
    `    state=$(kubectl get job "$job" -o jsonpath='{.status.conditions[?(@.status=="True")].type}')`,
    '  done',
    '  output=$(kubectl logs "job/$job" --tail=50 || true)',
    '  printf "%s\\n" "$output"',
    '  kubectl delete job "$job"',
    '  case $state in *Complete*) ;; *) printf "%s" "$output" | tail -c 2000 >/dev/termination-log; return 1 ;; esac',
    '}',
  ]
}

/** A word for the shell, whatever it contains. */
function quoted(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\\''`)}'`
}
