import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import { callReplica } from '@windlass/facts/replica-call'
import type { CallRequest } from '@windlass/interfaces/caller'
import { jsonIn } from '@windlass/interfaces/json-text'
import {
  type Acknowledgement,
  type Alarm,
  alarmSchema,
  type TestOutcomes,
  testOutcomesSchema,
  type WatchReport,
  watcherPaths,
  watchReportSchema,
} from '@windlass/interfaces/watcher-report'
import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import { watcherIn } from '@windlass/rollout/release'
import { reportOf } from '@windlass/rollout/watch'
import type { z } from 'zod'
import type { CommandContext } from '../command.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { readStoredWatch } from '../watcher/stored-watch.ts'

/** The report of the release's watcher. On this machine, one that does not run has left it on the disk. */
export async function watchReport(target: OpenedTarget, hours: number, context: CommandContext): Promise<WatchReport> {
  const signal = context.interruption.drain
  const component = await watcherOf(target, signal)
  const request = { method: 'GET', path: `${watcherPaths.report}?hours=${hours}` } as const
  try {
    return await ask({ target, component, request, schema: watchReportSchema, signal })
  } catch (error) {
    if (target.place !== undefined || signal.aborted) throw error
    const stored = await readStoredWatch(join(context.home, 'data', `${component}-0`), clock.nowMs())
    return {
      ...reportOf(stored, clock.nowMs(), hours),
      notes: [`${component} does not answer; this is what it has stored`],
    }
  }
}

/**
 * Lets the watcher send a test to each receiver, so that its secrets and its network are tested too. With `alert`, it
 * fetches that test alert from a detector, and sends it to the receivers that have chosen it.
 */
export async function testReceivers(
  target: OpenedTarget,
  signal: AbortSignal,
  alert?: { readonly component: string; readonly hash: string },
): Promise<TestOutcomes> {
  const component = await watcherOf(target, signal)
  const request = {
    method: 'POST',
    path: alert === undefined ? watcherPaths.test : watcherPaths.testAlert,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(alert ?? {}),
  } as const
  return ask({ target, component, request, schema: testOutcomesSchema, signal })
}

/** Lists the open alarms of the running watcher. */
export async function openAlarms(target: OpenedTarget, signal: AbortSignal): Promise<readonly Alarm[]> {
  const component = await watcherOf(target, signal)
  const request = { method: 'GET', path: `${watcherPaths.report}?hours=1` } as const
  const schema = watchReportSchema.required({ alarms: true })
  return (await ask({ target, component, request, schema, signal })).alarms
}

/** Returns the acknowledged alarm; `undefined` if it has ended meanwhile. */
export async function acknowledgeAlarm(
  target: OpenedTarget,
  wanted: Acknowledgement,
  signal: AbortSignal,
): Promise<Alarm | undefined> {
  const component = await watcherOf(target, signal)
  const headers = { 'content-type': 'application/json' }
  const request = { method: 'POST', path: watcherPaths.acknowledge, headers, body: JSON.stringify(wanted) } as const
  const [alarm] = await ask({ target, component, request, schema: alarmSchema.array(), signal })
  return alarm
}

async function watcherOf({ records }: OpenedTarget, signal: AbortSignal): Promise<string> {
  const { releases } = await readUsableReleases({ records, signal })
  const name = watcherIn(latestRelease(releases)?.description)
  if (name !== undefined) return name
  throw new CodedError('WINDLASS_NO_WATCHER', 'The release has no watcher.', {
    hint: 'Add a component with `kind: watcher`, and deploy.',
  })
}

async function ask<Answer>(options: {
  readonly target: OpenedTarget
  readonly component: string
  readonly request: CallRequest
  readonly schema: z.ZodType<Answer>
  readonly signal: AbortSignal
}): Promise<Answer> {
  const { component, schema, request } = options
  const callMs = request.method === 'POST' ? 30_000 : 8_000
  const answer = await callReplica({
    ...options,
    request: { ...request, needsReaderKey: true },
    clock,
    ordinal: 0,
    port: 'api',
    callMs,
  })
  const data = answer.state === 'answered' ? schema.safeParse(jsonIn(answer.reply.body)).data : undefined
  if (data !== undefined) return data
  const why = answer.state === 'silent' ? answer.reason : `status ${answer.reply.status}`
  throw new CodedError('WINDLASS_WATCHER_SILENT', `${component} does not answer: ${why}`, {
    hint: `See \`windlass status\` and \`windlass logs ${component}\`.`,
  })
}
