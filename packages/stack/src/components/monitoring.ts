import { z } from 'zod'
import { dnsLabelSchema, labelsSchema, objectNameSchema, secretKeySchema } from './name.ts'
import { placementFields } from './settings/placement.ts'

const secretEntrySchema = z.strictObject({
  name: objectNameSchema.describe('Secret that already exists in the namespace of the stack'),
  key: secretKeySchema.describe('Key in the Secret'),
})

const alertsSchema = z
  .strictObject({
    slack: z
      .strictObject({
        channel: z.string().regex(/^#/, 'expected a channel: #alerts').describe('Receives every Prometheus alert'),
        secret: secretEntrySchema.describe('Contains the address of the incoming webhook'),
      })
      .optional(),
    pagerduty: z
      .strictObject({ secret: secretEntrySchema.describe('Contains the integration key') })
      .optional()
      .describe('Receives critical Prometheus alerts'),
  })
  .describe('Receivers of Prometheus alerts; without any, they only appear in Prometheus')

const thresholdsSchema = z
  .strictObject({
    syncLagBlocks: z.int().min(1).default(10).describe('Lag of a node that was synced, in blocks'),
    stuckPoolTransactions: z.int().min(1).default(20).describe('Pending transactions while none is included'),
    validationErrorsPerMinute: z
      .number()
      .positive()
      .default(10)
      .describe('Blocks and transactions that a node rejects'),
    consumerLag: z.int().min(1).default(10_000).describe('Lag of all consumers together, in messages'),
    apiErrorPercent: z.number().positive().max(100).default(5).describe('Responses of the detector with status 5xx'),
    apiLatencySeconds: z.number().positive().default(1).describe("95th percentile of the detector's response time"),
    restartsPerHour: z.int().min(1).default(3).describe('Restarts of one container'),
    volumeDaysUntilFull: z.number().positive().default(4).describe('Days until a growing volume is full'),
  })
  .describe('Thresholds above which Prometheus alerts fire')

export const monitoringSchema = z
  .strictObject({
    kind: z
      .literal('monitoring')
      .describe('Scraping, Prometheus alerts and dashboards for all components of the stack'),
    ...placementFields('support'),
    scrapeIntervalSeconds: z.int().min(1).default(15).describe('Time between two scrapes'),
    namespace: dnsLabelSchema
      .default('monitoring')
      .describe('Namespace of Prometheus, which may scrape the components'),
    labels: labelsSchema
      .default({ release: 'prometheus' })
      .describe('Labels by which Prometheus and Alertmanager select their objects'),
    runbooks: z
      .string()
      .min(1)
      .default('docs/runbooks')
      .describe('Address that serves the runbooks of Prometheus alerts; if omitted, they link to Prometheus'),
    thresholds: thresholdsSchema.prefault({}),
    alerts: alertsSchema.prefault({}),
    loki: z.strictObject({ url: z.url().describe('Address of a Loki that stores the logs, for Grafana') }).optional(),
  })
  .meta({ id: 'monitoring' })
