import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { VolumeRequest } from '@windlass/target/volumes'
import type { IEvent, IPod, IPodTemplateSpec, IPreferredSchedulingTerm, IVolume } from 'kubernetes-models/v1'
import { cleanUpMs, createObject, listObjects, readObject, requestDeletion } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { hasEnded, type Live, timeMs } from '../api/live/live-object.ts'
import { type NamespaceScope, probeLabel } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { podReadiness } from '../readiness/pod.ts'

/** Time for a volume to be created, a node to be found and an image to be pulled. */
const startMs = 600_000
const reportMs = 10_000

export interface PodRun extends Pick<VolumeRequest, 'report' | 'signal'> {
  /** Names the run: the same one is continued, not started again. */
  readonly name: string
  readonly template: IPodTemplateSpec
  readonly command?: readonly string[]
  readonly args?: readonly string[] | undefined
  /** The volume at `/data`; omitted if the pod needs none. */
  readonly data?: Omit<IVolume, 'name'>
  /** Runs on a node with this label if possible, so that the volume is created there. */
  readonly near?: { readonly label: string; readonly value: string } | undefined
  /** Whether it goes on after an interruption, for the next command to continue. */
  readonly outlives?: boolean
}

/** Runs a pod to its end, deletes it and returns what it printed. Throws `CLUSTER_BACKUP_POD_FAILED`. */
export async function runPod(scope: NamespaceScope, run: PodRun): Promise<string> {
  const { connection } = scope
  const { name, signal } = run
  const path = `${podsPath(scope)}/${name}`
  await createObject(connection, podsPath(scope), podOf(run), { answers: [409], signal })
  const ended = new AbortController()
  // A report that cannot be made does not fail the run.
  reportProgress(scope, { ...run, signal: AbortSignal.any([signal, ended.signal]) }).catch(mayFail())
  try {
    const pod = await untilEnded(scope, run)
    const exitCode = pod && exitCodeOf(run, pod)
    if (pod !== undefined && exitCode === 0) {
      const output = await readLog(scope, pod, { signal })
      await requestDeletion(connection, path, { gracePeriodSeconds: 0 }, { signal })
      if (output !== undefined) return output
    }
    const reason = pod === undefined ? 'it was deleted' : await stateInWords(scope, pod, { tailLines: 6, signal })
    await requestDeletion(connection, path, exitCode === undefined ? {} : { gracePeriodSeconds: 0 }, { signal })
    throw new CodedError('CLUSTER_BACKUP_POD_FAILED', `The pod ${name} failed: ${reason}`, {
      hint: failureHint(reason),
    })
  } finally {
    ended.abort()
    if (signal.aborted && !run.outlives)
      await requestDeletion(connection, path, {}, { signal: AbortSignal.timeout(cleanUpMs) }).catch(mayFail())
  }
}

/** The hint for a pod that failed with this output. */
export function failureHint(output: string): string {
  const state = output.includes("The command 'after' has failed")
    ? 'What `before` has locked or paused may still be so: check the replica.'
    : 'Nothing that runs was changed.'
  return `${state} Correct the cause, and run the command again.`
}

/** The pod once it has ended, or cannot start; `undefined` if it was deleted. */
async function untilEnded(scope: NamespaceScope, run: PodRun): Promise<Live<IPod> | undefined> {
  const { connection } = scope
  const { name, signal } = run
  const path = podsPath(scope)
  const until = (is: (pod: Live<IPod>) => boolean, during: AbortSignal) =>
    untilObject<Live<IPod>>({ connection, path, name, is: (pod) => !pod || is(pod), signal: during })
  const hasFailed = (pod: Live<IPod>) =>
    podReadiness({ pod, events: [], restartBudget: 0, nowMs: connection.now() }).state === 'failed'
  const late = AbortSignal.any([signal, AbortSignal.timeout(startMs)])
  const begun = await until((pod) => hasRun(pod) || hasFailed(pod), late).catch(() =>
    readObject<Live<IPod>>({ connection, path: `${path}/${name}`, signal }),
  )
  if (begun === undefined || !hasRun(begun)) return begun
  return until((pod) => hasEnded(pod) || exitCodeOf(run, pod) !== undefined, signal)
}

async function reportProgress(scope: NamespaceScope, { name, report, signal }: PodRun): Promise<void> {
  for (;;) {
    await delay(reportMs, undefined, { signal })
    const pod = await readObject<Live<IPod>>({ ...scope, path: `${podsPath(scope)}/${name}`, signal })
    if (pod !== undefined) report(progressLine(name, await stateInWords(scope, pod, { tailLines: 1, signal })))
  }
}

/** JSON is the result of a pod, not its progress. A long line has lost its beginning, so its end decides. */
export function progressLine(name: string, state: string): string {
  return `pod ${name}: ${/(\}\]|["\d]\}|^\[\]|^\{.*\})$/.test(state) ? 'it is running' : state}`
}

interface LogRequest {
  readonly tailLines?: number
  readonly signal: AbortSignal
}

/** The last lines of a pod, or why it has none. */
async function stateInWords(scope: NamespaceScope, pod: Live<IPod>, request: LogRequest): Promise<string> {
  const output = (await readLog(scope, pod, request))?.trim()
  if (output) return output.slice(-2_000)
  const ending = pod.status?.containerStatuses?.[0]?.state?.terminated
  if (ending !== undefined) return `it ended with code ${ending.exitCode} (${ending.reason})`
  if (hasRun(pod) && !hasEnded(pod)) return 'it is running'
  const { detail } = podReadiness({ pod, events: [], restartBudget: 0, nowMs: scope.connection.now() })
  return (await lastWarning(scope, pod, request.signal)) ?? detail
}

/** The log of the container that a pod has reached; `undefined` if it has none. */
async function readLog(
  scope: NamespaceScope,
  pod: Live<IPod>,
  { tailLines, signal }: LogRequest,
): Promise<string | undefined> {
  const guard = pod.status?.initContainerStatuses?.find(({ name }) => name === 'guard')
  const container = guard && guard.state?.terminated?.exitCode !== 0 ? guard.name : pod.spec?.containers[0]?.name
  const path = `${podsPath(scope)}/${pod.metadata.name}/log`
  const request = { method: 'GET', path, query: { container, tailLines }, accept: '*/*', signal } as const
  const { status, body } = await scope.connection.request({ ...request, answers: [400, 404] })
  return status === 200 ? String(body ?? '') : undefined
}

/** The message of the latest warning about a pod. */
export async function lastWarning(
  { connection, namespace }: NamespaceScope,
  { metadata }: Live<IPod>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const path = `/api/v1/namespaces/${namespace}/events`
  const fieldSelector = `involvedObject.uid=${metadata.uid},type=Warning`
  const events = await listObjects<Live<IEvent>>({ connection, path, fieldSelector, ifAllowed: true, signal })
  const atMs = (event: Live<IEvent>) => timeMs(event.lastTimestamp ?? event.metadata.creationTimestamp)
  return events
    .toSorted((one, other) => atMs(one) - atMs(other))
    .at(-1)
    ?.message?.trim()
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

function podOf({ name, template, command, args, data, near }: PodRun) {
  const { metadata, spec } = template
  const [container] = spec?.containers ?? []
  const isKept = (volume: { readonly name: string }) => volume.name !== 'data'
  // The nodes that the replicas may run on are those that their volumes must be created on.
  const allowed = spec?.affinity?.nodeAffinity
  const preferred: readonly IPreferredSchedulingTerm[] = [
    ...(allowed?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(near ? [{ weight: 100, preference: { matchExpressions: [inValues(near)] } }] : []),
  ]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { ...metadata?.labels, [probeLabel]: 'restore' } },
    spec: {
      ...spec,
      affinity: { nodeAffinity: { ...allowed, preferredDuringSchedulingIgnoredDuringExecution: preferred } },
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

function inValues({ label, value }: NonNullable<PodRun['near']>) {
  return { key: label, operator: 'In' as const, values: [value] }
}
