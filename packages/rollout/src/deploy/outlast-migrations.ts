import { CodedError } from '@windlass/errors/coded-error'
import { type Aftermath, leftMigrating } from '../findings/paragraph.ts'
import type { TargetContext } from '../plan/clock.ts'
import { lastDeployed } from '../releases/history.ts'
import type { Release } from '../releases/release.ts'
import { deadlineMs, defaultDeadlines } from '../run/deadlines.ts'
import { describeMigration, lastLineOf, Migrations } from '../run/migrations.ts'
import type { Precondition, ReleaseRun } from './release-context.ts'

const lookMs = 2_000

/**
 * Waits before a rollback until no replica may be migrating, whichever component has failed. If one still is at the time limit,
 * returns why the release is left as it is.
 */
export async function outlastMigrations(run: ReleaseRun, migrations: Migrations): Promise<Aftermath | undefined> {
  const { target, clock, lost, signal, plan, release, emit } = run
  const context = { target, clock, signal: lost }
  const failedAtMs = clock.nowMs()
  for (; ; await clock.sleep({ ms: lookMs, signal: lost })) {
    const found = await migrations.find(context)
    const [first] = found
    if (first === undefined) return undefined
    const gate = plan.operations.find(({ kind, resource }) => kind === 'gate' && resource === first.resource)
    const limitMs = gate ? deadlineMs(gate, plan.rendered, { ...defaultDeadlines, ...run.deadlines }) : 0
    if (!gate || signal.aborted || release.failure?.cause === 'deadline' || clock.nowMs() - failedAtMs >= limitMs) {
      const replicas = found.map(({ replica }) => replica)
      return { kind: 'migrating', replicas, lastLine: await lastLineOf(context, first) }
    }
    const { id: operation, kind, component, phase } = gate
    const verdict = { state: 'waiting', reason: await describeMigration(context, first) } as const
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

/** Refuses a release that would replace a replica which the last one has left migrating. Throws `ROLLOUT_MIGRATING`. */
export function migrationGuard(context: TargetContext): Precondition {
  return async ({ plan, releases }) => {
    const left = releases.at(-1)
    if (plan.intent.kind === 'rollback' || !left?.paragraph?.includes(leftMigrating)) return
    const digestIn = ({ resources }: typeof plan.rendered, id: string) => resources.find((one) => one.id === id)?.digest
    const found = await new Migrations(left, lastDeployed(releases)).find(context)
    const replaced = found.find(
      ({ resource }) => digestIn(plan.rendered, resource) !== digestIn(left.rendered, resource),
    )
    if (replaced === undefined) return
    throw new CodedError('ROLLOUT_MIGRATING', await describeMigration(context, replaced), {
      hint: `Nothing was changed, because this release would stop it. Wait until it answers. If it hangs, run \`windlass stop ${replaced.replica}\`, deploy, and start it again.`,
    })
  }
}

/** Throws `ROLLOUT_MIGRATING` if a release that has not succeeded has left a replica of this resource migrating. */
export async function refuseMigrating(
  context: TargetContext,
  releases: readonly Release[],
  resource: string,
): Promise<void> {
  const [left, good] = [releases.at(-1), lastDeployed(releases)]
  if (left === undefined || left === good || left.status === 'rolled-back') return
  const found = (await new Migrations(left, good).find(context)).find((one) => one.resource === resource)
  if (found === undefined) return
  throw new CodedError('ROLLOUT_MIGRATING', await describeMigration(context, found), {
    hint: `Nothing was changed, because this would stop it. Wait until it answers. If it hangs, run \`windlass stop ${found.replica}\` first.`,
  })
}
