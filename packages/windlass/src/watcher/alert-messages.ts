import { isAtLeast } from '@windlass/interfaces/alert-choice'
import {
  alertSummarySchema,
  evidenceLines,
  matchLine,
  namedMatches,
  recoverySchema,
  shownAlertSchema,
} from '@windlass/interfaces/alert-text'
import { decodedLines } from '@windlass/interfaces/monitor-match'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { cut, longestTitle, type NewEvent } from '@windlass/rollout/watch'
import { z } from 'zod'

export const listedAlertSchema = shownAlertSchema.extend({
  /** The time of the block that the alert is about, in seconds. */
  timestamp: z.coerce.number(),
  scoredAtMs: z.number().optional(),
  own: z.array(z.string()).readonly().optional(),
  source: z.string().optional(),
  blockHash: z.string().nullish(),
  blockNumber: z.string().nullish(),
  isWorse: z.boolean().optional(),
  conditions: z.array(z.string()).optional(),
  recovery: recoverySchema.optional(),
  summary: alertSummarySchema.optional(),
  replay: z.string().optional(),
  isLive: z.boolean().optional(),
  isTest: z.boolean().optional(),
})

export type ListedAlert = z.infer<typeof listedAlertSchema>

/** In one interval, the alerts of a monitor get this many messages. The last one counts the rest. */
const messagesOfMonitor = 10
const longestMatchLine = 350
const longestExplanation = 900

/** Alerts share a message only if every receiver wants all of them or none. */
export function groupOf({
  detector,
  monitors,
  own,
  severity,
  replay,
}: Pick<ListedAlert, 'replay' | 'detector' | 'own' | 'monitors' | 'severity'>): string {
  // A theft from one wallet must not wait behind that from another.
  const wallets = monitors === undefined && isAtLeast(severity, 'high') ? own : undefined
  return JSON.stringify([detector, monitors, severity, wallets ?? own !== undefined, replay])
}

/** Limits the messages that each group of alerts gets in one interval. */
export class MessageBudget {
  readonly #sent = new Map<string, number>()

  /** Returns whether an alert must wait for the next interval. A much worse match never does. */
  defers(alert: ListedAlert): boolean {
    return !alert.isWorse && this.#leftFor(alert) === 0
  }

  #leftFor(alert: ListedAlert): number {
    return (alert.monitors === undefined ? 1 : messagesOfMonitor) - (this.#sent.get(groupOf(alert)) ?? 0)
  }

  /** Divides alerts that are not deferred into messages. Each alert is in exactly one of them. */
  spend(alerts: readonly ListedAlert[]): [first: ListedAlert, ...others: ListedAlert[]][] {
    const messages: [ListedAlert, ...ListedAlert[]][] = []
    const lastOfGroup = new Map<string, ListedAlert[]>()
    for (const alert of alerts) {
      const key = groupOf(alert)
      if (this.defers(alert)) {
        lastOfGroup.get(key)?.push(alert)
        continue
      }
      const message: [ListedAlert] = [alert]
      messages.push(message)
      if (alert.isWorse) continue
      lastOfGroup.set(key, message)
      this.#sent.set(key, (this.#sent.get(key) ?? 0) + 1)
    }
    return messages
  }
}

export function messageOf(component: string, first: ListedAlert, others: readonly ListedAlert[]): NewEvent {
  const {
    hash,
    severity,
    detector,
    monitors,
    own,
    isWorse,
    explanation = 'A transaction is unusual.',
    nextStep,
  } = first
  const countOf = (alerts: readonly ListedAlert[]) => alerts.reduce((sum, one) => sum + (one.summary?.matches ?? 1), 0)
  const title = `${component}: ${explanation}`
  const subject = first.isBlock ? 'Block' : 'Transaction'
  const text = [
    `${first.replay === 'summary' ? 'Summary' : subject} ${hash}, severity ${severity}.`,
    ...(others.length > 0 ? [`And ${countOf(others)} more of this kind.`] : []),
    // The end of a long explanation, such as the reason of a failure, is cut from the title.
    ...(title.length > longestTitle ? [cut(explanation, longestExplanation)] : []),
    ...evidenceLines(first),
    ...matchLines(first, others),
    ...(nextStep ? [`Next: ${nextStep}`] : []),
    ...decodedLines(first),
  ]
  return {
    type: 'alert',
    severity: severity === 'critical' ? 'critical' : 'warning',
    title,
    text: text.join('\n'),
    alert: { component, detector, monitors, own, severity, isWorse, matches: countOf([first, ...others]) },
    matches: first.matches,
    omittedMatches: first.omittedMatches,
  }
}

/** Says where all matches of a message are, and names the latest. The newest is first, because a receiver may cut the text. */
function matchLines(first: ListedAlert, others: readonly ListedAlert[]): string[] {
  const matches = [...(first.summary?.latest ?? []), ...others.flatMap((alert) => alert.summary?.latest ?? [alert])]
  if (matches.length === 0) return []
  const ranges = [first, ...others].flatMap(({ summary }) => summary?.blocks ?? [])
  const range = `${Math.min(...ranges.map(({ from }) => from))}..${Math.max(...ranges.map(({ to }) => to))}`
  return [
    ...(others.length > 0 ? ['All alerts: windlass dashboard'] : []),
    ...(ranges.length > 0 ? [`All matches: windlass scan ${range}`] : []),
    'The latest, newest first:',
    ...matches
      .slice(-namedMatches)
      .reverse()
      .map((match) => cut(matchLine(match), longestMatchLine)),
  ]
}

/** Returns a message that also counts the matches of an earlier one of its group, which is then not sent. */
export function withEarlierMatches(message: WatchEvent, earlier: WatchEvent): WatchEvent {
  const count = earlier.alert?.matches ?? 1
  return {
    ...message,
    text: `This also stands for ${count} earlier of its kind, which waited too long: see \`windlass events\`.\n${message.text}`,
    alert: message.alert && { ...message.alert, matches: message.alert.matches + count },
  }
}
