import { z } from 'zod'
import { monitorMatchSchema } from './monitor-match.ts'
import { roleText } from './role-text.ts'
import { severitySchema } from './severity.ts'
import { testOutcomesSchema } from './watcher-report.ts'

/** A message that stands for several matches names this many of the latest. */
export const namedMatches = 5

const matchSchema = z.object({ hash: z.string(), explanation: z.string().optional() })

/** The matches that one alert stands for. A stored summary may lack `latest` and `blocks`. */
export const alertSummarySchema = z.object({
  matches: z.int(),
  hashes: z.array(z.string()),
  /** The latest matches, oldest first. A scan lists all of them. */
  latest: z.array(matchSchema).optional(),
  blocks: z.object({ from: z.int(), to: z.int() }).optional(),
})

/** The end of one of the `conditions` of earlier alerts, with the severity of those alerts. */
export const recoverySchema = z.object({ condition: z.string(), severity: severitySchema })

/** A GET of this path with `?hashes=A,B` returns those of the blocks that a reorganisation has undone. */
export const undoneBlocksPath = '/api/v1/blocks/undone'
export const maxAskedBlocks = 50
export const undoneBlocksSchema = z.object({ undone: z.array(z.string()) })

/** Names one match of a summary. */
export function matchLine({ hash, explanation }: z.infer<typeof matchSchema>): string {
  return explanation === undefined ? hash : `${hash}: ${explanation}`
}

/** The fields of a detector's alert that are shown to people. */
export const shownAlertSchema = z.object({
  hash: z.string(),
  severity: severitySchema,
  detector: z.string().optional(),
  monitors: z.array(z.string()).readonly().optional(),
  explanation: z.string().optional(),
  nextStep: z.string().optional(),
  addresses: z
    .array(z.object({ address: z.string(), role: z.string() }))
    .readonly()
    .optional(),
  chain: z.string().optional(),
  link: z.string().optional(),
  matches: z.array(monitorMatchSchema).readonly().optional(),
  omittedMatches: z.int().optional(),
  isBlock: z.boolean().optional(),
})

/** A POST to this path makes a detector raise a test alert. */
export const testAlertPath = '/api/v1/alerts/test'

export const testAlertSchema = z.object({ alert: shownAlertSchema, receivers: testOutcomesSchema })

/** Returns the chain, the link and the whole addresses of an alert, one in each line. */
export function evidenceLines({ chain, link, detector, addresses = [] }: z.infer<typeof shownAlertSchema>): string[] {
  const byAddress = Map.groupBy(addresses, ({ address }) => address)
  return [
    ...(chain === undefined ? [] : [`chain: ${chain}`]),
    ...(link === undefined ? [] : [`link: ${link}`]),
    ...[...byAddress].map(
      ([address, entries]) => `${entries.map(({ role }) => roleText(role, detector)).join(', ')}: ${address}`,
    ),
  ]
}
