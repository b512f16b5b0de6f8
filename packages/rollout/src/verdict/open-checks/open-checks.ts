import { describeError } from '@windlass/errors/describe-error'
import { type Unverified, type UnverifiedKind, unverifiedKinds } from '@windlass/facts/gate-state'
import { withoutRepeats } from '../../plan/unverified.ts'
import type { CheckContext, EventLifetime, StateLifetime } from './check-row.ts'
import { checkTable } from './check-table.ts'

/**
 * Lists the checks that are open now: those that a run has just found, those of the present state, and the `stored` ones that
 * are not settled. Every command, the watcher and the page decide by this function. A check that cannot be judged stays open.
 */
export async function openChecks(now: CheckContext, stored: readonly Unverified[]): Promise<readonly Unverified[]> {
  const judged = await Promise.all(unverifiedKinds.map((kind) => openOfKind(kind, now, stored)))
  const found = (now.run?.found ?? []).map((check) =>
    checkTable[check.kind].lifetime === 'event' ? { ...check, sinceMs: check.sinceMs ?? now.clock.nowMs() } : check,
  )
  // Of two entries for one check, the more recent has the better advice: the present state, then the run, then the store.
  const { state = [], event = [] } = Object.groupBy(judged.flat(), ({ kind }) => checkTable[kind].lifetime)
  const ofReplicas = state.filter(({ replica }) => replica !== undefined)
  return withoutRepeats([...except(event, found), ...except(found, ofReplicas), ...state])
}

/** Reports that the state after a change could not be read. */
export function unknownState(error: unknown): readonly Unverified[] {
  const what = `the final state is unknown: ${describeError(error).message}`
  return [{ what, command: 'windlass verify', kind: 'unobserved' }]
}

async function openOfKind(
  kind: UnverifiedKind,
  now: CheckContext,
  allStored: readonly Unverified[],
): Promise<readonly Unverified[]> {
  const row = checkTable[kind]
  if (row.lifetime === 'remark') return []
  const stored = allStored.filter((check) => check.kind === kind)
  try {
    return await (row.lifetime === 'state' ? openStates(row, now, stored) : openEvents(row, now, stored))
  } catch (error) {
    return now.run ? [...stored, ...unknownState(error)] : stored
  }
}

async function openStates(
  row: StateLifetime,
  now: CheckContext,
  stored: readonly Unverified[],
): Promise<readonly Unverified[]> {
  const { run, isQuick } = now
  const searches = !isQuick && (run?.stage !== 'action' || row.concernsAction?.(run, now))
  const open = searches || stored.length > 0 ? ((await row.find(now, stored)) ?? stored) : []
  if (run?.before === undefined) return open
  const change = { rendered: now.release.rendered, operations: run.operations, before: run.before }
  const fresh = except(open, stored)
  return open.map((check) =>
    fresh.includes(check) && row.isCausedBy?.(check, change) ? { ...check, isHarm: true } : check,
  )
}

async function openEvents(
  row: EventLifetime,
  now: CheckContext,
  stored: readonly Unverified[],
): Promise<readonly Unverified[]> {
  const open: Unverified[] = []
  for (const check of stored) {
    const { subject } = check
    const isRemoved = subject !== undefined && !now.release.rendered.resources.some((one) => one.component === subject)
    if (isRemoved || (await row.isSettled(check, now))) continue
    open.push({ ...check, command: row.command?.(check, now) ?? check.command })
  }
  return open
}

function except(checks: readonly Unverified[], newer: readonly Unverified[]): readonly Unverified[] {
  const identities = new Set(newer.map(identityOf))
  return checks.filter((check) => !identities.has(identityOf(check)))
}

function identityOf({ kind, subject, replica, resource, settings }: Unverified): string {
  return [kind, replica ?? resource ?? subject, settings].join(' ')
}
