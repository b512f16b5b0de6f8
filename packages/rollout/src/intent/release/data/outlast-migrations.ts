import type { Aftermath } from '../../../findings/paragraph.ts'
import { deadlineMs, defaultDeadlines } from '../../../run/deadlines.ts'
import { describeMigration, lastLineOf } from '../../../run/migrations.ts'
import type { ReleaseRun } from '../release-context.ts'

const lookMs = 2_000

/**
 * Waits before a rollback until no replica may be migrating, whichever component has failed. If one still is at the time limit,
 * returns why the release is left as it is.
 */
export async function outlastMigrations(run: ReleaseRun): Promise<Aftermath | undefined> {
  const { clock, lost, locked, signal, plan, release, migrations, emit } = run
  const failedAtMs = clock.nowMs()
  for (; ; await clock.sleep({ ms: lookMs, signal: lost })) {
    const found = await migrations.find(locked)
    const [first] = found
    if (first === undefined) return undefined
    const gate = plan.operations.find(({ kind, resource }) => kind === 'gate' && resource === first.resource)
    const limitMs = gate ? deadlineMs(gate, plan.rendered, { ...defaultDeadlines, ...run.deadlines }) : 0
    if (!gate || signal.aborted || release.failure?.cause === 'deadline' || clock.nowMs() - failedAtMs >= limitMs) {
      const replicas = found.map(({ replica }) => replica)
      return { kind: 'migrating', replicas, lastLine: await lastLineOf(locked, first) }
    }
    const { id: operation, kind, component, phase } = gate
    const verdict = { state: 'waiting', reason: await describeMigration(locked, first) } as const
    emit({
      type: 'operation-progress',
      stage: 'release',
      operation,
      kind,
      component,
      phase,
      verdict,
      atMs: clock.nowMs(),
    })
  }
}
