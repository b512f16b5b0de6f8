import { CodedError } from '@windlass/errors/coded-error'
import type { IPod, IPodTemplateSpec, IVolume } from 'kubernetes-models/v1'
import { createObject, patchObject, requestDeletion } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { hasEnded, type Live } from '../api/live/live-object.ts'
import { type Place, probeLabel } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { podReadiness } from '../readiness/pod.ts'
import type { BackedUp } from './backed-up.ts'

/** Time for a volume to be created, a node to be found and an image to be pulled. */
const startMs = 600_000

export interface PodRun {
  /** Names the run: the same one is continued, not started again. */
  readonly name: string
  readonly template: IPodTemplateSpec
  readonly command?: readonly string[]
  readonly args?: readonly string[] | undefined
  /** The volume at `/data`; omitted if the pod needs none. */
  readonly data?: Omit<IVolume, 'name'>
  /** Runs there if possible, so that the volume is created near it. */
  readonly node?: string | undefined
  readonly signal: AbortSignal
}

/**
 * Takes a backup as the schedule does. It counts as a run of the CronJob, which alerts and checks look at. `isQuick`
 * leaves out the copies if there are snapshots, and does not count. Throws `CLUSTER_BACKUP_POD_FAILED`.
 */
export async function takeBackup(
  place: Place,
  { setName, method, backup: template }: BackedUp,
  { isQuick, signal }: { readonly isQuick?: boolean; readonly signal: AbortSignal },
): Promise<void> {
  const { connection, namespace } = place
  const name = `${setName}-backup`
  const args = isQuick && method !== 'archive' ? ['quick'] : undefined
  await runPod(place, { name: `${name}-${Date.now().toString(36)}`, template, args, signal })
  if (isQuick) return
  const status = { lastSuccessfulTime: new Date(connection.now()).toISOString() }
  const path = `/apis/batch/v1/namespaces/${namespace}/cronjobs/${name}/status`
  await patchObject(connection, path, { status }, { answers: [403, 404], signal })
}

/** Runs a pod to its end, deletes it and returns what it printed. Throws `CLUSTER_BACKUP_POD_FAILED`. */
export async function runPod(place: Place, run: PodRun): Promise<string> {
  const { connection } = place
  const { name, signal } = run
  const path = podsPath(place)
  await createObject(connection, path, podOf(run), { answers: [409], signal })
  const until = (is: (pod: Live<IPod> | undefined) => boolean, during: AbortSignal) =>
    untilObject<Live<IPod>>({ connection, path, name, is, signal: during })
  const readinessOf = (pod: Live<IPod>) => podReadiness({ pod, events: [], restartBudget: 0, nowMs: connection.now() })
  const late = AbortSignal.any([signal, AbortSignal.timeout(startMs)])
  const begun = await until((pod) => !pod || hasRun(pod) || readinessOf(pod).state === 'failed', late).catch(() => {
    signal.throwIfAborted()
    return undefined
  })
  const isOver = (pod: Live<IPod> | undefined) => !pod || hasEnded(pod) || exitCodeOf(run, pod) !== undefined
  const ended = begun && hasRun(begun) ? await until(isOver, signal) : undefined
  const log = { method: 'GET', path: `${path}/${name}/log`, accept: '*/*', answers: [400, 404], signal } as const
  const output = ended ? String((await connection.request(log)).body) : ''
  await requestDeletion(connection, `${path}/${name}`, ended ? { gracePeriodSeconds: 0 } : {}, { signal })
  if (ended && exitCodeOf(run, ended) === 0) return output
  const reason =
    output.trim().split('\n').slice(-5).join('\n') || (begun ? readinessOf(begun).detail : 'it did not start')
  throw new CodedError('CLUSTER_BACKUP_POD_FAILED', `The pod ${name} failed: ${reason}`, {
    hint: 'Nothing that runs was changed. Correct the cause, and run the command again.',
  })
}

/** A program that ends at once may have done so before the pod counts as running. */
function hasRun({ status }: Live<IPod>): boolean {
  const states = status?.containerStatuses ?? []
  return status?.phase !== 'Pending' || states.some(({ state }) => state?.running ?? state?.terminated)
}

/** Known about a second before the phase of the pod says that it has ended. */
function exitCodeOf({ template }: PodRun, { status }: Live<IPod>): number | undefined {
  const main = status?.containerStatuses?.find(({ name }) => name === template.spec?.containers[0]?.name)
  return main?.state?.terminated?.exitCode
}

function podOf({ name, template, command, args, data, node }: PodRun) {
  const { metadata, spec } = template
  const [container] = spec?.containers ?? []
  const isKept = (volume: { readonly name: string }) => volume.name !== 'data'
  const near = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { ...metadata?.labels, [probeLabel]: 'restore' } },
    spec: {
      ...spec,
      affinity:
        node === undefined
          ? undefined
          : { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: near }] } },
      containers: [
        {
          ...container,
          command: command ?? container?.command,
          args: args ?? container?.args,
          volumeMounts: [
            ...(container?.volumeMounts ?? []).filter(isKept),
            ...(data ? [{ name: 'data', mountPath: '/data' }] : []),
          ],
        },
      ],
      volumes: [...(spec?.volumes ?? []).filter(isKept), ...(data ? [{ name: 'data', ...data }] : [])],
    },
  }
}
