import type { Home } from '../files/home.ts'
import type { RunningReplicas } from './start-obstacle.ts'
import type { WriteWatch } from './write-watch.ts'

/** Writes one event of the supervisor: what happened, to which replica, with which facts. Never contains a secret. */
export type SupervisorLog = (event: string, facts: Readonly<Record<string, unknown>>) => void

/** Shared by the replicas of one home. */
export interface RunnerContext {
  readonly home: Home
  readonly log: SupervisorLog
  readonly running: () => RunningReplicas
  readonly writes: WriteWatch
}
