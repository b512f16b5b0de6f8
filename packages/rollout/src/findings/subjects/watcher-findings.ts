import { callReplica, jsonBody, type NodeContext } from '@windlass/facts/replica-call'
import { isRecord } from '@windlass/interfaces/json-text'
import { watcherPaths, watchReportSchema } from '@windlass/interfaces/watcher-report'
import { z } from 'zod'
import { serves } from '../../plan/replica-state.ts'
import { readIntactReleases } from '../../records/history.ts'
import { recordName, releaseFormat } from '../../records/release.ts'
import type { TargetAccess, TargetContext } from '../../store/target-context.ts'
import { type Finding, findingFor } from '../finding.ts'
import { receiverFinding } from './detector-findings.ts'
import type { AskedRelease } from './network-findings.ts'

/** What a watcher reports about itself. */
export interface WatcherSeen {
  /** Its blindness, and the receivers that refuse its messages. */
  readonly findings: readonly Finding[]
  /** The titles of its open alarms. */
  readonly alarms: readonly string[]
}

/** Queries a watcher. One that is not ready or does not respond has findings of its own. */
export async function askWatcher(context: AskedRelease, component: string): Promise<WatcherSeen | undefined> {
  const replica = context.observation.resources
    .flatMap((one) => (one.component === component ? one.replicas : []))
    .find(serves)
  if (replica === undefined) return undefined
  const [undelivered, report] = await Promise.all([
    get(context, component, watcherPaths.undelivered),
    askReport(context, component),
  ])
  const { data: texts = [] } = z.array(z.string()).safeParse(undelivered)
  const cannotRead = report !== undefined && (await hasLaterFormat(context, report.format))
  return {
    findings: [
      ...(cannotRead ? [findingFor('watcher-blind', { component, facts: blindText(component), suspects: [] })] : []),
      ...texts.map((text) => receiverFinding(component, replica.name, text)),
    ],
    alarms: report?.open ?? [],
  }
}

/** Whether a watcher can read the releases that this version writes. Returns `undefined` if it does not answer. */
export async function readsNewReleases(
  context: NodeContext & Pick<AskedRelease, 'callMs'>,
  component: string,
): Promise<boolean | undefined> {
  const report = await askReport(context, component)
  return report && (report.format ?? 0) >= releaseFormat
}

/** Whether a watcher answers, and cannot read the running release. */
export async function isBlind(context: TargetContext, component: string): Promise<boolean> {
  const report = await askReport(context, component)
  return report !== undefined && hasLaterFormat(context, report.format)
}

export function blindText(component: string): string {
  return `${component} is blind: it runs an earlier version of Windlass, which cannot read the running release`
}

/** Whether one of the releases that a watcher reads is stored in a later format than this one. */
async function hasLaterFormat({ target: { records }, signal }: TargetAccess, format = 0): Promise<boolean> {
  if (format >= releaseFormat) return false
  const recent = await readIntactReleases({ records, signal })
  const stored = await Promise.all(
    recent.map(({ number }) => records.read({ name: recordName('release', number), signal })),
  )
  return stored.some((one) => isRecord(one) && Number(one['format']) > format)
}

const reportSchema = watchReportSchema.pick({ open: true, format: true })

async function askReport(context: NodeContext, component: string) {
  return reportSchema.safeParse(await get(context, component, `${watcherPaths.report}?hours=1`)).data
}

async function get(context: NodeContext, component: string, path: string): Promise<unknown> {
  const request = { method: 'GET', path, needsReaderKey: true } as const
  const answer = await callReplica({ ...context, component, ordinal: 0, port: 'api', request })
  return answer.state === 'silent' ? undefined : jsonBody(answer.reply)
}
