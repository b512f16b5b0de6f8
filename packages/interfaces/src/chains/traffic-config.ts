import { z } from 'zod'
import { tcpPortSchema } from '../quantities.ts'
import { logLevelSchema } from '../service-settings.ts'

/**
 * Settings that the traffic generator reads at start. It sends a steady stream of signed transfers from accounts funded
 * at genesis.
 */
export const trafficConfigSchema = z.strictObject({
  name: z.string(),
  dataDir: z.string(),
  listenHost: z.string().default('127.0.0.1'),
  metricsPort: tcpPortSchema.default(9190).describe('Port for health endpoints and metrics'),
  urls: z
    .array(z.url({ protocol: /^https?$/ }))
    .min(1)
    .describe('JSON-RPC addresses of the nodes, used in turn'),
  transfersPerSecond: z.number().min(0.01).default(2),
  accounts: z.int().min(1).max(1000).default(10).describe('Number of development accounts that send transactions'),
  seed: z.int().min(0).default(1),
  logLevel: logLevelSchema,
})

export type TrafficConfig = z.infer<typeof trafficConfigSchema>

/** Digits in the middle of the recipient of a simulated attack. No real attacker can have the key of such an address. */
const simulatedDigits = 'a77ac4'.repeat(5).slice(0, 28)

/** Returns an address with the same first and last six digits, to which the traffic program pays by mistake. */
export function simulatedLookAlike(address: string): string {
  return `${address.slice(0, 8)}${simulatedDigits}${address.slice(-6)}`
}

export function isSimulatedLookAlike(address: string): boolean {
  return simulatedLookAlike(address) === address
}
