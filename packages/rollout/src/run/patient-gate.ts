import type { GateContext } from '../gates/gate.ts'
import type { GateReport } from '../gates/verdict.ts'
import { describeMigration, type Migrations } from './migrations.ts'

interface PatientGate extends Pick<GateContext, 'target' | 'clock' | 'signal' | 'operation'> {
  readonly migrations: Migrations
  /** Whether the whole plan has a time limit. A migration may use all of it. */
  readonly hasTimeout: boolean
  readonly report: (report: GateReport) => void
}

/** Most programs answer sooner, so an ordinary start is never called a migration. */
const lookMs = 10_000

/**
 * Yields the reports of a gate, but keeps it waiting while one of its replicas may be migrating. Silence, a chain that stalls
 * without that replica, and the "unhealthy" of compose are then no failure.
 */
export async function* awaitingMigrations(
  reports: AsyncIterable<GateReport> | Iterable<GateReport>,
  gate: PatientGate,
): AsyncGenerator<GateReport> {
  const { target, clock, operation, migrations } = gate
  const ended = new AbortController()
  const context = { target, clock, signal: AbortSignal.any([gate.signal, ended.signal]) }
  let waiting: GateReport | undefined
  const look = async () => {
    const [migration] = await migrations.find(context, operation.resource)
    const reason = migration && (await describeMigration(context, migration))
    waiting = reason === undefined ? undefined : { state: 'waiting', reason, isUntimed: gate.hasTimeout }
  }
  // A gate that watches the target reports nothing while only the log changes.
  const keepLooking = async () => {
    for (;;) {
      await clock.sleep({ ms: lookMs, signal: context.signal })
      await look()
      if (waiting && !context.signal.aborted) gate.report(waiting)
    }
  }
  keepLooking().catch(() => undefined)
  try {
    for await (const report of reports) {
      const { state, condition } = report
      const isExcusable = state === 'fail' && (condition === undefined || condition === 'Unhealthy')
      if (state === 'pass') migrations.notePassed(operation)
      if (isExcusable && waiting === undefined) await look()
      const isFinal = state === 'pass' || (state === 'fail' && !isExcusable)
      yield isFinal ? report : (waiting ?? report)
    }
  } finally {
    ended.abort()
  }
}
