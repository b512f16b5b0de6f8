import { z } from 'zod'
import { replicasSchema } from './workload.ts'

const percentSchema = z.int().min(1).max(100)

const autoscalingFields = {
  maxReplicas: replicasSchema.describe('Maximum number of replicas; `replicas` is the minimum'),
  scaleDownWindowSeconds: z
    .int()
    .min(0)
    .default(300)
    .describe('How long the load must stay low before replicas are removed'),
}

const usage = (defaults: { readonly cpuPercent: number; readonly memoryPercent: number }) => ({
  cpuPercent: percentSchema
    .default(defaults.cpuPercent)
    .describe('CPU usage above which replicas are added, in percent of the request'),
  memoryPercent: percentSchema
    .default(defaults.memoryPercent)
    .describe('Memory usage above which replicas are added, in percent of the request'),
})

export const autoscalingSchema = z
  .strictObject({ ...autoscalingFields, ...usage({ cpuPercent: 70, memoryPercent: 80 }) })
  .meta({ id: 'autoscaling', description: 'Adds replicas under load and removes them afterwards' })

export const chainAutoscalingSchema = z
  .strictObject({
    ...autoscalingFields,
    ...usage({ cpuPercent: 70, memoryPercent: 75 }),
    peers: z.int().min(1).default(45).describe('Peers below which nodes are added, provided that as many are known'),
    syncLagBlocks: z.int().min(1).default(10).describe('Lag of synced nodes, in blocks, above which nodes are added'),
    poolTransactions: z.int().min(1).default(500).describe('Pending transactions above which nodes are added'),
  })
  .meta({ id: 'chainAutoscaling', description: 'Adds nodes under load and removes them afterwards' })

export const detectorAutoscalingSchema = z
  .strictObject({
    ...autoscalingFields,
    ...usage({ cpuPercent: 70, memoryPercent: 80 }),
    consumerLag: z
      .int()
      .min(1)
      .optional()
      .describe('Consumer lag per replica, in messages, above which replicas are added'),
  })
  .meta({ id: 'detectorAutoscaling', description: 'Adds replicas under load and removes them afterwards' })
