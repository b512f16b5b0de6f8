import { logText } from '@windlass/interfaces/log-text'
import { blocked } from '@windlass/target/condition'
import type { Readiness } from '@windlass/target/observation'
import type { IContainerStatus } from 'kubernetes-models/v1'
import { timeMs } from '../api/live/live-object.ts'
import { failed, failsAfter, progressing } from './judge.ts'
import { missingObjectIn } from './messages.ts'

export interface ContainerView {
  readonly status: IContainerStatus
  /** When the pod was scheduled to a node. */
  readonly scheduledMs: number
  /** Since when its creation fails for the current reason, if an event shows that. */
  readonly refusedMs?: number | undefined
  /** Number of restarts above which it has failed. */
  readonly restartBudget: number
  /** Last lines of output of its last run, without secrets, if they were read. */
  readonly lastLines?: string | undefined
  /** Why its image could not be pulled, by the last event about it. Since Kubernetes 1.32, the status has it too. */
  readonly pullError?: string | undefined
  /** The failed probe for which the kubelet has stopped its last run. */
  readonly fatalProbe?: string | undefined
  /** Its memory limit: `128Mi`. */
  readonly memoryLimit?: string | undefined
  readonly nowMs: number
  /** How long its creation may be refused, if that differs from the defaults below. */
  readonly refusalMs?: number | undefined
  /** How long it must run before it counts as working, if no probe asks it: Kubernetes then reports it ready at once. */
  readonly unprobedMs?: number
}

/** How long a Secret or volume that is applied at the same time may take to reach the node. */
const configGraceMs = 15_000
/** How long creating a container may fail: a busy node may succeed at one of its next attempts. */
const creationGraceMs = 60_000
/** A run of this length is not part of a crash loop: the kubelet also resets its back-off after it. */
const settledMs = 600_000
/** How long a container that exceeded its restart budget must run before it counts as working. */
const steadyMs = 60_000
/** A container that crashed within its budget must run longer than the run that crashed, but at most this long. */
const provenMs = 15_000
/** Start and end times of runs are in whole seconds. */
const marginMs = 2_000

/** The reason why a container does not serve; `undefined` if it only has to start and pass its probes. */
export function judgeContainer(view: ContainerView): Readiness | undefined {
  const { status, scheduledMs, refusedMs = scheduledMs, nowMs, refusalMs } = view
  const { waiting, terminated, running } = status.state ?? {}
  if (isCrashing(view)) return crashLoop(view)
  if (running) return undefined
  if (terminated) return progressing('Restarting', `${status.name} ${endOf(view)}`, timeMs(terminated.finishedAt))
  const { reason = 'Waiting', message = '' } = waiting ?? {}
  const detail = `${status.name}: ${message === '' ? reason : message}`
  switch (reason) {
    case 'ImagePullBackOff':
    case 'ErrImagePull':
      return judgePull({ ...view, detail, retried: reason === 'ImagePullBackOff' })
    case 'InvalidImageName':
    case 'ErrImageNeverPull':
      return failed(reason, detail, scheduledMs)
    case 'CreateContainerConfigError':
      return failsAfter(refusalMs ?? configGraceMs, nowMs)(
        'ContainerConfig',
        detail,
        scheduledMs,
        missingObjectIn(message),
      )
    case 'CreateContainerError':
      return failsAfter(refusalMs ?? creationGraceMs, nowMs)('ContainerRefused', detail, refusedMs)
    case 'CrashLoopBackOff':
      return progressing('Restarting', `${status.name} ${endOf(view)}`, lastEndMs(status))
    case 'PodInitializing':
    case 'ContainerCreating':
      return undefined
    default:
      return progressing(reason, detail, scheduledMs)
  }
}

/** Judges a container that is ready, but possibly only until it crashes. */
export function judgeSteadiness(view: ContainerView): Readiness | undefined {
  const { status, unprobedMs = 0, nowMs } = view
  const startedMs = timeMs(status.state?.running?.startedAt)
  const ranMs = nowMs - startedMs
  if (status.restartCount === 0)
    return ranMs < unprobedMs
      ? progressing('Starting', `${status.name} has no probe and has just started`, startedMs)
      : undefined
  if (ranMs > (isCrashing(view) ? steadyMs : provingMs(status))) return undefined
  const detail = `${status.name} ${restarts(status)} and may crash again; it ${endOf(view)}`
  return progressing('Restarting', detail, startedMs)
}

const notFound = /not found|manifest unknown|does not exist|name unknown/i
const denied = /unauthorized|denied|forbidden|authentication required/i

/** An unreachable registry comes back, but waiting does not help if the registry does not have the image. */
function judgePull(options: ContainerView & { readonly detail: string; readonly retried: boolean }): Readiness {
  const { status, pullError = '', retried, scheduledMs } = options
  const { name, image } = status
  const isClear = !retried || pullError === '' || notFound.test(options.detail) || denied.test(options.detail)
  const detail = isClear ? options.detail : `${name}: ${pullError}`
  if (retried && notFound.test(detail)) return failed('ImageNotFound', detail, scheduledMs)
  if (retried && denied.test(detail)) return failed('ImageDenied', detail, scheduledMs)
  return progressing(
    'PullingImage',
    retried ? `the registry does not provide ${image}: ${detail}` : detail,
    scheduledMs,
    /: not found|manifest unknown|name unknown/.test(detail) ? blocked('image-not-found') : undefined,
  )
}

/** How long a container must run after a crash to show that it does not crash again at the same point. */
function provingMs({ lastState }: IContainerStatus): number {
  const { exitCode = 0, startedAt, finishedAt } = lastState?.terminated ?? {}
  return exitCode === 0 ? 0 : Math.min(timeMs(finishedAt) - timeMs(startedAt) + marginMs, provenMs)
}

/** Whether it ended more often than its restart budget allows, and did so recently. */
function isCrashing({ status, restartBudget, nowMs }: ContainerView): boolean {
  const { restartCount, state } = status
  const hasEnded = state?.terminated !== undefined || state?.waiting?.reason === 'CrashLoopBackOff'
  const ends = restartCount + (hasEnded ? 1 : 0)
  return ends > restartBudget && nowMs - lastEndMs(status) < settledMs
}

function lastEndMs({ state, lastState }: IContainerStatus): number {
  return timeMs((state?.terminated ?? lastState?.terminated)?.finishedAt)
}

function crashLoop(view: ContainerView): Readiness {
  const { status } = view
  const end = status.state?.terminated ?? status.lastState?.terminated
  const reason = end?.reason === 'OOMKilled' ? 'OOMKilled' : 'CrashLoop'
  const detail = `${status.name} ${restarts(status)}; it ${endOf(view)}`
  return failed(reason, detail, timeMs(end?.startedAt))
}

/**
 * How the last run of a container ended: `exited with code 3:` and its last lines. The message in the status is not
 * used, since it comes from the program and may contain secrets.
 */
export function endOf(view: Pick<ContainerView, 'status' | 'lastLines' | 'memoryLimit' | 'fatalProbe'>): string {
  const { status, lastLines, memoryLimit, fatalProbe } = view
  const end = status.state?.terminated ?? status.lastState?.terminated
  if (end === undefined) return 'was stopped'
  const { reason = 'Error' } = end
  const limit = reason === 'OOMKilled' && memoryLimit !== undefined ? `, at its memory limit of ${memoryLimit}` : ''
  const why = reason === 'Error' ? '' : ` (${reason}${limit})`
  const exited = end.signal ? `was killed by signal ${end.signal}${why}` : `exited with code ${end.exitCode}${why}`
  const ended = fatalProbe ? `was stopped because ${fatalProbe}` : exited
  const lines = lastLines?.trim().split('\n').map(logText).join('\n')
  return lines ? `${ended}:\n${lines}` : ended
}

function restarts({ restartCount }: IContainerStatus): string {
  return `was restarted ${restartCount === 1 ? 'once' : `${restartCount} times`}`
}
