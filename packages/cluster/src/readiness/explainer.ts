import { mayFail } from '@windlass/errors/may-fail'
import type { CallReply } from '@windlass/interfaces/caller'
import { failureReasons } from '@windlass/interfaces/health'
import { crashLines, lacksPanic, readCrashLines } from '@windlass/interfaces/log-text'
import { maskValues } from '@windlass/interfaces/secret-names'
import type { IPod } from 'kubernetes-models/v1'
import { type Live, type LiveEvent, lastEvent } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { readLog, withPanic } from '../pods/component-pods.ts'
import { secretsOfPods } from '../pods/referenced.ts'
import type { SecretValues } from '../state/secrets/secret-values.ts'
import type { ObservedObjects, PodExplanation } from './object-index.ts'
import { isProbedByCommand } from './pod.ts'

/** Requests a path on a port of a pod; resolves with any reply, whatever its status. */
export type AskPod = (options: {
  readonly pod: Live<IPod>
  readonly port: number
  readonly path: string
  readonly signal: AbortSignal
}) => Promise<CallReply>

/** How long a pod's explanation is cached. */
const freshMs = 3_000
const answerMs = 2_000
/** Number of pods that are asked at once: after a node comes back, many pods are not ready for the same reason. */
const askedAtOnce = 8
const notShown = '(not shown, because the secrets that it may contain cannot be read)'

/** Masks the values of a pod's secrets in a text from the pod. */
type Mask = (text: string) => Promise<string>

/**
 * Collects what pods that are not ready report themselves: the reply of the failing probe, of which the kubelet reports
 * only the status, and the last lines of a run that ended, which nothing else reports.
 *
 * The output of programs may contain anything, including credentials of their connections, and ends up in terminals and
 * in the history. The values of secrets are therefore masked here. They are read only if there is any output.
 */
export class Explainer {
  readonly #scope: NamespaceScope
  readonly #ask: AskPod
  readonly #secrets: Pick<SecretValues, 'valuesOf'>
  readonly #explanations = new Map<string, { readonly key: string; readonly atMs: number } & PodExplanation>()
  readonly #asked = new Map<string, Promise<void>>()

  constructor(scope: NamespaceScope, secrets: Pick<SecretValues, 'valuesOf'>, ask: AskPod) {
    this.#scope = scope
    this.#secrets = secrets
    this.#ask = ask
  }

  /** Known explanations, by uid of the pod. */
  get explanations(): ReadonlyMap<string, PodExplanation> {
    return this.#explanations
  }

  /** Asks the pods that may have an explanation and were not asked recently. Resolves with whether it asked any. */
  async ask({ pods, events }: Pick<ObservedObjects, 'pods' | 'events'>): Promise<boolean> {
    const there = new Set(pods.map(({ metadata }) => metadata.uid))
    for (const uid of this.#explanations.keys()) if (!there.has(uid)) this.#explanations.delete(uid)
    const unknown = pods.filter((pod) => this.#isAskedFor(pod)).slice(0, askedAtOnce)
    await Promise.all(
      unknown.map((pod) => {
        const podEvents = events.filter(({ involvedObject }) => involvedObject.uid === pod.metadata.uid)
        return this.#askOnce(pod, podEvents)
      }),
    )
    return unknown.length > 0
  }

  #isAskedFor(pod: Live<IPod>): boolean {
    const waits = failingProbe(pod) !== undefined || isProbedInVain(pod)
    if (!waits && badEnds(pod).length === 0) return false
    const known = this.#explanations.get(pod.metadata.uid)
    const stale = known === undefined || known.key !== keyOf(pod)
    // The secrets of a pod whose container ended may be readable the next time.
    const changes = waits || Object.values(known?.lastLines ?? {}).includes(notShown)
    return stale || (changes && performance.now() - known.atMs > freshMs)
  }

  #askOnce(pod: Live<IPod>, events: readonly LiveEvent[]): Promise<void> {
    const { uid } = pod.metadata
    const asking =
      this.#asked.get(uid) ??
      this.#explain(pod, events)
        .then((explanation) => {
          this.#explanations.set(uid, { key: keyOf(pod), atMs: performance.now(), ...explanation })
        })
        .finally(() => this.#asked.delete(uid))
    this.#asked.set(uid, asking)
    return asking
  }

  /** Never throws: a pod that does not reply has no explanation. */
  async #explain(pod: Live<IPod>, events: readonly LiveEvent[]): Promise<PodExplanation> {
    const signal = AbortSignal.any([this.#scope.connection.closed, AbortSignal.timeout(answerMs)])
    const mask: Mask = async (text) => {
      if (text.trim() === '') return ''
      const values = await this.#secrets.valuesOf(secretsOfPods([pod]), signal).catch(mayFail())
      return values === undefined ? notShown : maskValues(text, values)
    }
    const probe = failingProbe(pod)
    const [answer, ...lines] = await Promise.all([
      probe && this.#ask({ pod, ...probe, signal }).catch(mayFail()),
      ...badEnds(pod).map(async ({ name, message }) => {
        const hasReason = message !== '' && !lacksPanic(message.split('\n'))
        return [name, await mask(hasReason ? message : (await this.#linesOf(pod, name, signal)) || message)] as const
      }),
    ])
    const printed = isProbedInVain(pod) ? lastEvent(events, ['Unhealthy'])?.message : undefined
    const output = probe && answer ? await probeAnswer(probe.path, answer, mask) : printed && (await mask(printed))
    return { probe: output || undefined, lastLines: Object.fromEntries(lines) }
  }

  async #linesOf({ metadata, status }: Live<IPod>, container: string, signal: AbortSignal): Promise<string> {
    const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
    const found = statuses.find(({ name }) => name === container)
    const previous = found?.state?.terminated === undefined
    const options = { pod: metadata.name, container, tailLines: readCrashLines, previous, signal }
    const text = await readLog(this.#scope, options).catch(mayFail({ fallback: '' }))
    return crashLines((await withPanic(this.#scope, options, text)).split('\n')).join('\n')
  }
}

/** Changes with each restart and each end of a container. */
function keyOf({ status }: Live<IPod>): string {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  return statuses.map(({ restartCount, state }) => `${restartCount}${state?.terminated ? '!' : ''}`).join()
}

/** Containers that ended with a failure, with their termination messages. */
function badEnds({ status }: Live<IPod>): readonly { readonly name: string; readonly message: string }[] {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  return statuses.flatMap(({ name, ready, state, lastState }) => {
    const end = state?.terminated ?? lastState?.terminated
    return !ready && end !== undefined && end.exitCode !== 0 ? [{ name, message: end.message?.trim() ?? '' }] : []
  })
}

/** Port and path of a readiness probe that a running container fails. */
function failingProbe({ spec, status }: Live<IPod>): { readonly port: number; readonly path: string } | undefined {
  for (const container of spec?.containers ?? []) {
    const found = status?.containerStatuses?.find(({ name }) => name === container.name)
    if (found?.state?.running === undefined || found.ready) continue
    const { path, port } = container.readinessProbe?.httpGet ?? {}
    const number = typeof port === 'string' ? container.ports?.find(({ name }) => name === port)?.containerPort : port
    if (path !== undefined && number !== undefined) return { port: number, path }
  }
  return undefined
}

/** Whether a running container fails a probe command, whose output is in the events. */
function isProbedInVain(pod: Live<IPod>): boolean {
  return (
    isProbedByCommand(pod) && (pod.status?.containerStatuses ?? []).some(({ ready, state }) => !ready && state?.running)
  )
}

/**
 * Summarizes the reply to a probe: `peers: 0 connected, 1 needed` if its body lists checks in our format. Only the
 * kubelet's own result counts, and the kubelet may not have seen yet that the probe passes now.
 */
async function probeAnswer(path: string, reply: CallReply, mask: Mask): Promise<string> {
  const { status } = reply
  if (status >= 200 && status < 400) return `${path} passes now; the next probe follows soon`
  const body = await mask(reply.body)
  const reasons = failureReasons(body)
  if (reasons !== undefined) return reasons
  const text = body.trim()
  return text === '' ? `${path} answers ${status}` : `${path} answers ${status}: ${text.slice(0, 200)}`
}
