import { setTimeout as delay } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import { maskValues } from '@windlass/interfaces/secret-names'
import type { CutOffAttempt, FollowedMigration, FollowMigrationOptions } from '@windlass/target/migration-job'
import type { IJob } from 'kubernetes-models/batch/v1'
import type { IContainerStatus, IPod } from 'kubernetes-models/v1'
import { linesOf } from '../../api/connection/exchange.ts'
import { listObjects, readObject } from '../../api/live/collection.ts'
import { conditionOf, isTerminating, type Live, ownerUid, parseResourceId } from '../../api/live/live-object.ts'
import type { SharedInformers } from '../../api/live/shared-informers.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { podsPath } from '../../pods/component-pods.ts'
import { hasJobEnded, workContainers } from '../../pods/job-runs.ts'
import { secretsOfPods } from '../../pods/referenced.ts'
import type { SecretValues } from '../../state/secrets/secret-values.ts'
import { allowEvictions } from './protect-job.ts'

interface FollowContext {
  readonly scope: NamespaceScope
  readonly informers: SharedInformers
  readonly secrets: Pick<SecretValues, 'valuesOf'>
}

/** More lines are kept than shown, so that a secret of several lines is still recognised. */
const keptLines = 200
const shownLines = 3
/** The log of a pod on a lost machine never ends. */
const logEndMs = 2_000

/** Follows the pods of a migration job and their logs, until it is disposed. */
export async function followMigration(
  { scope, informers, secrets }: FollowContext,
  { id, onCutOff, signal: outerSignal }: FollowMigrationOptions,
): Promise<FollowedMigration> {
  const { connection, namespace } = scope
  const ended = new AbortController()
  const signal = AbortSignal.any([outerSignal, ended.signal])
  const path = `/apis/batch/v1/namespaces/${namespace}/jobs/${parseResourceId(id).name}`
  const readJob = () => readObject<Live<IJob>>({ connection, path, signal })
  const job = await readJob()
  const containers = job ? workContainers(job) : []
  const attempts = new Map<string, Attempt>()
  const logs = new Map<string, LogTail>()

  function note(pod: Live<IPod>): void {
    if (job === undefined || ownerUid(pod) !== job.metadata.uid) return
    const { name } = pod.metadata
    const known = attempts.get(name)
    const attempt = nextAttempt(known, pod, containers)
    const { hasStarted, hasEnded, cause } = attempt
    attempts.set(name, attempt)
    if (hasStarted && (!hasEnded || cause) && !logs.has(name))
      logs.set(name, tailLog(scope, { pod: name, container: containers[0] }, signal))
    if (cause && !known?.cause) onCutOff({ replica: name, cause })
  }

  async function watchPods(): Promise<void> {
    for await (const { objects } of informers.watch({ path: podsPath(scope), detail: 'whole' }, signal))
      for (const pod of objects.values()) note(pod as Live<IPod>)
  }

  async function describe(pod: Live<IPod>, cause: string): Promise<CutOffAttempt> {
    const log = logs.get(pod.metadata.name)
    await Promise.race([log?.ended, delay(logEndMs, undefined, { signal })])
    const values = await secrets.valuesOf(secretsOfPods([pod]), signal).catch(mayFail())
    const text = values && log ? maskValues(log.lines.join('\n'), values) : ''
    const lastLines = text.split('\n').filter(Boolean).slice(-shownLines)
    return { replica: pod.metadata.name, cause, lastLines, countsAsSuccess: pod.status?.phase === 'Succeeded' }
  }

  // Without the watch, the counters of the Job still show a missing attempt.
  watchPods().catch(mayFail())
  return {
    async finish() {
      const [last, pods] = await Promise.all([
        readJob(),
        listObjects<Live<IPod>>({ connection, path: podsPath(scope), signal }),
      ])
      for (const pod of pods) note(pod)
      if (last && hasJobEnded(last)) await allowEvictions(scope, last, signal)
      const cutOff = [...attempts].flatMap(([name, { pod, hasStarted, hasEnded, cause }]) => {
        if (cause) return describe(pod, cause)
        const hasVanished = hasStarted && !hasEnded && !pods.some(({ metadata }) => metadata.name === name)
        return hasVanished ? describe(pod, 'was deleted') : []
      })
      return [...(await Promise.all(cutOff)), ...unseenAttempts(last, attempts.size)]
    },
    [Symbol.dispose]: () => ended.abort(),
  }
}

/** Reports the pods that a Job has counted, but that were deleted while no command followed it. */
function unseenAttempts(job: Live<IJob> | undefined, seenCount: number): readonly CutOffAttempt[] {
  const { failed = 0, succeeded = 0 } = job?.status ?? {}
  if (failed + succeeded <= seenCount) return []
  return [
    {
      replica: `a pod of ${job?.metadata.name}`,
      cause: 'was deleted, possibly',
      lastLines: [],
      countsAsSuccess: false,
    },
  ]
}

interface LogTail {
  readonly lines: readonly string[]
  readonly ended: Promise<void>
}

/** Keeps the last lines of a container while it runs. A log that cannot be read has none. */
function tailLog(
  scope: NamespaceScope,
  { pod, container }: { readonly pod: string; readonly container: string | undefined },
  signal: AbortSignal,
): LogTail {
  const lines: string[] = []
  const read = async () => {
    const query = { container, follow: true, tailLines: keptLines }
    const path = `${podsPath(scope)}/${pod}/log`
    for await (const line of linesOf(
      await scope.connection.stream({ method: 'GET', path, query, accept: '*/*', signal }),
    ))
      if (lines.push(line) > keptLines) lines.shift()
  }
  return { lines, ended: read().catch(mayFail()) }
}

/** What is known about one pod of a migration job. */
interface Attempt {
  readonly pod: Live<IPod>
  readonly hasStarted: boolean
  readonly hasEnded: boolean
  /** Says what has cut it off, if anything has. */
  readonly cause: string | undefined
}

/** Updates an attempt with the next state of its pod. `containers` do its work. What follows their end does not count. */
function nextAttempt(known: Attempt | undefined, pod: Live<IPod>, containers: readonly string[]): Attempt {
  if (known?.hasEnded) return { ...known, pod }
  const statuses = (pod.status?.containerStatuses ?? []).filter(({ name }) => containers.includes(name))
  const hasStarted = known?.hasStarted || statuses.some(({ state }) => state?.running || state?.terminated?.startedAt)
  const isRestarted = pod.spec?.restartPolicy === 'OnFailure'
  const hasEnded =
    statuses.length > 0 &&
    statuses.every(({ state }) => state?.terminated && (state.terminated.exitCode === 0 || !isRestarted))
  return { pod, hasStarted, hasEnded, cause: hasStarted ? (known?.cause ?? causeOf(pod, statuses)) : undefined }
}

/** These exit codes follow SIGKILL and SIGTERM. */
const killedCodes = [137, 143]

function causeOf(pod: Live<IPod>, statuses: readonly IContainerStatus[]): string | undefined {
  const disruption = conditionOf(pod, 'DisruptionTarget')
  if (disruption?.status === 'True') return `was evicted (${disruption.reason})`
  if (isTerminating(pod)) return 'was deleted'
  if (pod.status?.reason) return `was stopped (${pod.status.reason})`
  const ends = statuses.flatMap(({ state, lastState }) => [state?.terminated ?? [], lastState?.terminated ?? []].flat())
  if (ends.some(({ reason }) => reason === 'OOMKilled')) return 'was killed at its memory limit'
  return ends.some(({ exitCode }) => killedCodes.includes(exitCode)) ? 'was killed' : undefined
}
