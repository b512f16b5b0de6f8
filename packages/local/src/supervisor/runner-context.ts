import type { ComposeWatch } from '../compose/compose-commands.ts'
import type { Home } from '../files/home.ts'
import type { AddressKeeper } from './address-keeper.ts'
import type { FileCarrier } from './file-carrier.ts'
import type { PowerCutGuard } from './guards/power-cut-guard.ts'
import type { PlannedStops } from './planned-stops.ts'
import type { HealthFinding } from './watch-health.ts'
import type { WriteWatch } from './write-watch.ts'

/** Writes one event of the supervisor: what happened, to which replica, with which facts. Never contains a secret. */
export type SupervisorLog = (event: string, facts: Readonly<Record<string, unknown>>) => void

/** Shared by the replicas of one home. */
export interface RunnerContext {
  readonly home: Home
  readonly log: SupervisorLog
  readonly running: () => RunningReplicas
  readonly addresses: AddressKeeper
  readonly plannedStops: PlannedStops
  readonly composeWatch: ComposeWatch
  readonly writes: WriteWatch
  readonly files: FileCarrier
  readonly powerCut: PowerCutGuard
}

/** All replicas of a set share these facts. */
export interface SetFacts {
  readonly id: string
  readonly component: string
  readonly needs: readonly string[]
  readonly inherited: Readonly<Record<string, string>>
  /** The component that has to be ready before a process starts. */
  readonly awaited: string | undefined
}

/** The running replicas, by the process group that each of them leads. */
export type RunningReplicas = ReadonlyMap<number, { readonly name: string; readonly draining: boolean }>

/** Says why a replica cannot be started, and when to try again. */
export interface StartObstacle {
  readonly finding: HealthFinding
  readonly retryMs: number
}
