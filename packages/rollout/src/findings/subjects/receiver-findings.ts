import { callReplica, jsonBody } from '@windlass/facts/replica-call'
import { watcherPaths } from '@windlass/interfaces/watcher-report'
import { z } from 'zod'
import { serves } from '../../plan/replica-state.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { AskedRelease } from './network-findings.ts'

/** Returns the problem of a receiver for which alerts wait. No rollback repairs a receiver, so no release is suspected. */
export function receiverFinding(component: string, replica: string, text: string): Finding {
  return findingFor('receiver-down', { component, replica, facts: `${replica}: ${text}`, suspects: [] })
}

/** Asks a ready watcher which receivers refuse its messages. One of an earlier version names none. */
export async function askReceivers(asked: AskedRelease, component: string): Promise<readonly Finding[]> {
  const replica = asked.observation.resources
    .flatMap((one) => (one.component === component ? one.replicas : []))
    .find(serves)
  if (replica === undefined) return []
  const request = { method: 'GET', path: watcherPaths.undelivered } as const
  const answer = await callReplica({ ...asked, component, ordinal: replica.ordinal, port: 'api', request })
  if (answer.state === 'silent') return []
  const { data: texts = [] } = z.array(z.string()).safeParse(jsonBody(answer.reply))
  return texts.map((text) => receiverFinding(component, replica.name, text))
}
