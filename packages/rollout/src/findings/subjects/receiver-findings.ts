import { callReplica, jsonBody } from '@windlass/facts/replica-call'
import { watcherPaths, watchReportSchema } from '@windlass/interfaces/watcher-report'
import { z } from 'zod'
import { serves } from '../../plan/replica-state.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { AskedRelease } from './network-findings.ts'

/** Builds the finding for a receiver with undelivered alerts. A rollback would not help, so it has no suspects. */
export function receiverFinding(component: string, replica: string, text: string): Finding {
  return findingFor('receiver-down', { component, replica, facts: `${replica}: ${text}`, suspects: [] })
}

/** What a watcher reports about itself. */
export interface WatcherSeen {
  /** The receivers that refuse its messages. One of an earlier version (up to format 8) names none. */
  readonly receivers: readonly Finding[]
  /** The titles of its open alarms. */
  readonly alarms: readonly string[]
}

/** Queries a watcher. One that is not ready or does not respond has findings of its own. */
export async function askWatcher(asked: AskedRelease, component: string): Promise<WatcherSeen | undefined> {
  const replica = asked.observation.resources
    .flatMap((one) => (one.component === component ? one.replicas : []))
    .find(serves)
  if (replica === undefined) return undefined
  const get = async (path: string) => {
    const request = { method: 'GET', path, needsReaderKey: true } as const
    const answer = await callReplica({ ...asked, component, ordinal: replica.ordinal, port: 'api', request })
    return answer.state === 'silent' ? undefined : jsonBody(answer.reply)
  }
  const [undelivered, report] = await Promise.all([
    get(watcherPaths.undelivered),
    get(`${watcherPaths.report}?hours=1`),
  ])
  const { data: texts = [] } = z.array(z.string()).safeParse(undelivered)
  return {
    receivers: texts.map((text) => receiverFinding(component, replica.name, text)),
    alarms: watchReportSchema.pick({ open: true }).safeParse(report).data?.open ?? [],
  }
}
