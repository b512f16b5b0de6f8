import { describeError } from '@windlass/errors/describe-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { looksSecret, maskValues, passwordOfAddress } from '@windlass/interfaces/secret-names'
import type { INode } from 'kubernetes-models/v1'
import { stringify } from 'yaml'
import { listObjects, readObject } from '../../api/live/collection.ts'
import {
  firstSeenMs,
  type Live,
  type LiveEvent,
  type LiveObject,
  lastSeenMs,
  ownerUid,
} from '../../api/live/live-object.ts'
import { collectionPath } from '../../api/live/served-kinds.ts'
import { claimOwnerLabel, componentAnnotation, formerStateAnnotation, stackSelector } from '../../api/ownership.ts'
import { claimsPath } from '../../change/apply/claim-sizes.ts'
import { type ObserveContext, observeNamespace } from '../../observe/observe-namespace.ts'
import { listReplicaPods, type ReplicaPod, readLog, withPanic } from '../../pods/component-pods.ts'
import { claimsOfPods, nodesOfPods, secretsOfPods } from '../../pods/referenced.ts'
import { listTestPods } from '../../pods/test-pod.ts'
import type { SecretValues } from '../../state/secrets/secret-values.ts'
import { containerRuns } from '../logs/container-runs.ts'

const logLines = 300
const logLength = 64 * 1024
/** The server truncates a log at its end, so this must exceed the likely size of `logLines` lines. */
const logBytes = 2 * 1024 * 1024
/** Time limit for collecting everything. It must be shorter than the caller's own: partial evidence beats none. */
const wholeMs = 15_000
/** Time limit for each log: an unreachable node never answers a log request. */
const logMs = 6_000

type Files = Readonly<Record<string, string>>
type Attempt = <T>(what: string, none: T, task: (look: Look) => Promise<T>) => Promise<T>

/**
 * Collects everything in the cluster that explains the state of one component: its observed state, its objects, pods,
 * claims and nodes, their events, and the last lines of the last two runs of every container. Secret values are masked,
 * also in logs. If the Secrets cannot be read, all program output is omitted.
 *
 * `gaps.txt` names whatever could not be read, or not in time, with the reason. Throws only the reason of `signal`.
 */
export async function evidenceOf(
  context: ObserveContext & { readonly secrets: SecretValues },
  { component, signal }: { readonly component: string; readonly signal: AbortSignal },
): Promise<Files> {
  const gaps: string[] = []
  const look: Look = { context, component, signal: AbortSignal.any([signal, AbortSignal.timeout(wholeMs)]) }
  const attempt: Attempt = async (what, none, task) => {
    try {
      return await task(look)
    } catch (error) {
      signal.throwIfAborted()
      gaps.push(`${what}: ${describeError(error).message}\n`)
      return none
    }
  }

  const [observed, replicas, testPods, objects] = await Promise.all([
    attempt('observation', {}, observation),
    attempt('pods', [], ({ signal }) => listReplicaPods(context.scope, { component, foreign: true, signal })),
    attempt('test pods', [], testPodsOf),
    attempt('objects', [], appliedObjects),
  ])
  const live = [...replicas.map(({ pod }) => pod), ...testPods]
  const [claims, nodes, logs, secrets] = await Promise.all([
    attempt('claims', [], (look) => claimsOf(look, live, objects)),
    attempt('machines', [], (look) => nodesOf(look, nodesOfPods(live))),
    logsOf(attempt, live),
    attempt(
      'logs, events and termination messages, because the secrets that they may contain are unknown',
      undefined,
      ({ signal }) => context.secrets.valuesOf(secretsOfPods(live), signal),
    ),
  ])
  const events = await attempt('events', [], (look) => eventsOf(look, [...objects, ...live, ...claims]))
  // Events contain the output of probe commands.
  const output = secrets === undefined ? {} : { 'events.txt': events.map(eventLine).join('') || undefined, ...logs }
  const files = omitEmpty<Files>({
    ...observed,
    ...inYaml('objects.yaml', secrets ? objects : objects.map(withoutTerminationMessages)),
    ...inYaml('pods.yaml', secrets ? live : live.map(withoutTerminationMessages)),
    ...inYaml('claims.yaml', claims),
    ...inYaml('machines.yaml', nodes),
    ...output,
    'gaps.txt': gaps.join('') || undefined,
  })
  return Object.fromEntries(Object.entries(files).map(([name, text]) => [name, maskValues(text, secrets ?? [])]))
}

async function observation({ context, component, signal }: Look): Promise<Files> {
  const seen = await observeNamespace(context, { signal })
  const resources = seen.resources.filter((resource) => resource.component === component)
  return { 'observation.json': `${JSON.stringify({ ...seen, resources }, null, 2)}\n` }
}

async function testPodsOf({ context, component, signal }: Look): Promise<readonly ReplicaPod['pod'][]> {
  const pods = await listTestPods(context.scope, signal)
  return pods.filter(({ metadata }) => metadata.annotations?.[componentAnnotation] === component)
}

async function logsOf(attempt: Attempt, pods: readonly ReplicaPod['pod'][]): Promise<Files> {
  const runs = pods.flatMap((pod) => containerRuns(pod, 'all').map((run) => ({ pod: pod.metadata.name, run })))
  const logs = await Promise.all(
    runs.flatMap(({ pod, run }) => {
      const { container, hasPrevious, state } = run
      const read = (name: string, previous: boolean) =>
        attempt(name, {}, async ({ context, signal }): Promise<Files> => {
          const bounded = AbortSignal.any([signal, AbortSignal.timeout(logMs)])
          const options = { pod, container, tailLines: logLines, limitBytes: logBytes, previous, signal: bounded }
          const end = (await readLog(context.scope, options)).slice(-logLength)
          return { [name]: await withPanic(context.scope, options, end) }
        })
      const last = read(`${pod}.${container}.log`, false)
      // While a container waits for its restart, the current and the previous log are the same.
      const isAnother = hasPrevious && state !== 'waiting'
      return isAnother ? [last, read(`${pod}.${container}.previous.log`, true)] : [last]
    }),
  )
  return Object.assign({}, ...logs)
}

function inYaml(name: string, objects: readonly object[]): Files {
  const documents = objects.map((object) => `---\n${stringify(shownObject(object), { aliasDuplicateObjects: false })}`)
  return objects.length === 0 ? {} : { [name]: documents.join('') }
}

/** Formats an event as a line: time, count, type, reason, object and message. */
function eventLine(event: LiveEvent): string {
  const { type = '', reason = '', message = '', involvedObject } = event
  const count = event.series?.count ?? event.count ?? 1
  const since = count > 1 ? ` (${count} times since ${isoTime(firstSeenMs(event))})` : ''
  const about = `${involvedObject.kind}/${involvedObject.name}`
  return `${isoTime(lastSeenMs(event))}${since} ${type} ${reason} ${about}: ${message.trim()}\n`
}

function isoTime(atMs: number): string {
  return new Date(atMs).toISOString()
}

/** The component to collect evidence for, and the signal that ends the collection. */
interface Look {
  readonly context: ObserveContext
  readonly component: string
  readonly signal: AbortSignal
}

/** The applied objects of the component. For Secrets only the metadata are requested. */
async function appliedObjects({ context, component, signal }: Look): Promise<readonly LiveObject[]> {
  const { scope } = context
  const { connection, namespace } = scope
  const entered = await context.inventory.read(signal)
  const found = await Promise.all(
    entered.map(async (entry) => {
      const served = await context.kinds.find({ ...entry, signal })
      if (served === undefined) return []
      const { apiVersion, kind } = served
      const detail = kind === 'Secret' ? 'metadata' : 'whole'
      const path = collectionPath(served, namespace)
      const objects = await listObjects({ connection, path, labelSelector: stackSelector(scope), detail, signal })
      return objects.map((object) => ({ ...object, apiVersion, kind }))
    }),
  )
  return found.flat().filter(({ metadata }) => metadata.annotations?.[componentAnnotation] === component)
}

/** Claims mounted by the component's pods or created for its StatefulSets. */
async function claimsOf(
  look: Look,
  live: readonly ReplicaPod['pod'][],
  objects: readonly LiveObject[],
): Promise<readonly LiveObject[]> {
  const mounted = new Set(claimsOfPods(live))
  const makers = new Set(objects.map(({ metadata }) => metadata.name))
  const { connection, namespace } = look.context.scope
  const claims = await listObjects({ connection, path: claimsPath(namespace), signal: look.signal })
  return claims.filter(
    ({ metadata }) => mounted.has(metadata.name) || makers.has(metadata.labels?.[claimOwnerLabel] ?? ''),
  )
}

/** The nodes with these names; missing ones are omitted. */
async function nodesOf({ context: { scope }, signal }: Look, names: readonly string[]): Promise<readonly LiveObject[]> {
  const nodes = await Promise.all(
    names.map((name) =>
      readObject<Live<INode>>({ connection: scope.connection, path: `/api/v1/nodes/${name}`, signal }),
    ),
  )
  // The list of pulled images is long and explains nothing.
  return nodes
    .filter((node) => node !== undefined)
    .map(({ status, ...node }) => ({ ...node, status: { ...status, images: undefined } }))
}

/** Events about these objects and about the ReplicaSets and Jobs they own, oldest first. */
async function eventsOf({ context, signal }: Look, subjects: readonly LiveObject[]): Promise<readonly LiveEvent[]> {
  const { connection, namespace } = context.scope
  const uids = new Set(subjects.map(({ metadata }) => metadata.uid))
  const paths = [`/apis/apps/v1/namespaces/${namespace}/replicasets`, `/apis/batch/v1/namespaces/${namespace}/jobs`]
  const between = await Promise.all(paths.map((path) => listObjects({ connection, path, detail: 'metadata', signal })))
  for (const object of between.flat()) if (uids.has(ownerUid(object) ?? '')) uids.add(object.metadata.uid)
  const events = await listObjects<LiveEvent>({ connection, path: `/api/v1/namespaces/${namespace}/events`, signal })
  return events
    .filter(({ involvedObject }) => uids.has(involvedObject.uid ?? ''))
    .toSorted((a, b) => lastSeenMs(a) - lastSeenMs(b))
}

const mask = '***'

/** Annotations that hold whole objects. */
const wholeObjects: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  formerStateAnnotation,
])

/**
 * An object as shown in evidence: without fields that only the API server needs, and without values that may be secret.
 * These are the data of Secrets, variables whose names suggest a secret, and passwords in addresses.
 */
export function shownObject(value: unknown, path: readonly string[] = []): unknown {
  if (typeof value === 'string') return value.replaceAll(passwordOfAddress, mask)
  if (Array.isArray(value)) return value.map((item) => shownObject(item, path))
  if (typeof value !== 'object' || value === null) return value
  const isSecret = 'kind' in value && value.kind === 'Secret'
  const entries = Object.entries(value).flatMap(([key, field]): [string, unknown][] => {
    if (key === 'managedFields' || wholeObjects.has(key)) return []
    if (isSecret && (key === 'data' || key === 'stringData')) return [[key, masked(field)]]
    return [[key, shownObject(field, [...path, key])]]
  })
  const fields = Object.fromEntries(entries)
  const isSecretVariable =
    path.at(-1) === 'env' && typeof fields['value'] === 'string' && looksSecret(String(fields['name']))
  return isSecretVariable ? { ...fields, value: mask } : fields
}

/** An object without the termination messages of its containers: a program may write anything there. */
function withoutTerminationMessages(object: object): object {
  const withoutMessage = (key: string, value: unknown) =>
    key === 'terminated' && typeof value === 'object' ? { ...value, message: undefined } : value
  return JSON.parse(JSON.stringify(object, withoutMessage))
}

function masked(data: unknown): Record<string, string> {
  return Object.fromEntries(Object.keys(data ?? {}).map((key) => [key, mask]))
}
