import type { Condition } from '@windlass/target/condition'
import { type ObservedReplica, type Readiness, withCondition } from '@windlass/target/observation'
import type { LiveObject } from '../api/live/live-object.ts'
import type { ObjectIndex } from './object-index.ts'

export interface Judgement {
  readonly readiness: Readiness
  readonly replicas: readonly ObservedReplica[]
  readonly desiredReplicas?: number
  readonly isStartedOutside?: true | undefined
  readonly stopped?: readonly ObservedReplica[] | undefined
  readonly testPod?: ObservedReplica | undefined
}

/** Judges objects of one kind, based on observed objects alone. */
export type Judge<Kind extends LiveObject> = (object: Kind, index: ObjectIndex) => Readiness

/** Judges objects of a kind that has replicas. */
export type WorkloadJudge<Kind extends LiveObject> = (object: Kind, index: ObjectIndex) => Judgement

/** A finding about an object. `sinceMs` comes from the data that the finding is based on. */
export function ready(detail: string, sinceMs: number, condition?: Condition): Readiness {
  return withCondition({ state: 'ready', reason: 'Ready', detail, sinceMs }, condition)
}

export function progressing(reason: string, detail: string, sinceMs: number, condition?: Condition): Readiness {
  return withCondition({ state: 'progressing', reason, detail, sinceMs }, condition)
}

export function failed(reason: string, detail: string, sinceMs: number, condition?: Condition): Readiness {
  return withCondition({ state: 'failed', reason, detail, sinceMs }, condition)
}

/** A problem that may pass by itself, and is a failure once it has lasted `limitMs`. */
export function failsAfter(limitMs: number, nowMs: number): typeof failed {
  return (reason, detail, sinceMs, condition) =>
    (nowMs - sinceMs < limitMs ? progressing : failed)(reason, detail, sinceMs, condition)
}

const severity = { failed: 0, unknown: 1, progressing: 2, ready: 3 } as const

/** The worst of several findings; the first one if several are equally bad. */
export function worst(findings: readonly Readiness[]): Readiness | undefined {
  return findings.toSorted((a, b) => severity[a.state] - severity[b.state])[0]
}
