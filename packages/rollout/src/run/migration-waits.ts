import { mayFail } from '@windlass/errors/may-fail'
import type { GateReport } from '@windlass/facts/gate-state'
import { decodeReason } from '@windlass/target/condition'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { haltHeightIn } from '../plan/chain-gate.ts'
import type { OperationOf } from '../plan/plan.ts'
import type { TargetContext } from '../store/target-context.ts'
import { describeMigration, type Migrations } from './migrations.ts'

interface MigrationWait extends TargetContext {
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
  gate: MigrationWait & { readonly operation: OperationOf<'gate'> },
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
  keepLooking().catch(mayFail())
  try {
    for await (const report of reports) {
      const { state, condition } = report
      const isExcusable =
        state === 'fail' && (condition === undefined || decodeReason(condition).kind === 'never-healthy')
      if (state === 'pass') migrations.notePassed(operation)
      if (isExcusable && waiting === undefined) await look()
      const isFinal = state === 'pass' || (state === 'fail' && !isExcusable)
      yield isFinal ? report : (waiting ?? report)
    }
  } finally {
    ended.abort()
  }
}

/** Waits for the migrations that an earlier command has left running, before the next replica of their workload is replaced. */
export async function awaitEarlierMigrations(
  { resource, component }: AnyOperation,
  plan: RunnablePlan,
  wait: MigrationWait,
): Promise<void> {
  // At a halt, all nodes migrate together.
  if (haltHeightIn(plan.rendered, component) !== undefined) return
  const replaced = plan.operations.flatMap((one) =>
    one.kind === 'replace-replica' && one.resource === resource ? one.ordinal : [],
  )
  for (; ; await wait.clock.sleep({ ms: lookMs, signal: wait.signal })) {
    const migration = (await wait.migrations.find(wait, resource)).find(({ ordinal }) => !replaced.includes(ordinal))
    if (migration === undefined) return
    wait.report({ state: 'waiting', reason: await describeMigration(wait, migration), isUntimed: wait.hasTimeout })
  }
}
