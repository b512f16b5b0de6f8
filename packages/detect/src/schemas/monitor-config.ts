import { addressSchema } from '@windlass/interfaces/quantities'
import { severitySchema } from '@windlass/interfaces/severity'
import { z } from 'zod'

const valueSchema = z.union([z.string().max(1_000), z.int(), z.boolean()], {
  error: 'expected a text, true, false or a whole number; put addresses and numbers from 2^53 on in quotes: "1e18"',
})
const valuesSchema = z.union([valueSchema, z.array(valueSchema).min(1)], {
  error: 'expected a value or a list of values; put addresses and numbers from 2^53 on in quotes: "1e18"',
})

const comparisonSchema = z.strictObject({
  is: valuesSchema.optional().describe('The value, or one of these'),
  isNot: valuesSchema.optional().describe('None of these values'),
  above: valueSchema.optional().describe('A larger number, in the smallest units: `"2.5e18"`'),
  below: valueSchema.optional().describe('A smaller number'),
  changePercent: z
    .number()
    .positive()
    .max(1e9)
    .optional()
    .describe('A rise or fall by at least this percentage since the previous reading'),
  direction: z.enum(['up', 'down']).optional().describe('Limits `changePercent` to a rise or to a fall'),
})

const addressHint = 'an address: 0x and 40 hex digits'
const watchedAddressSchema = z.string().regex(/^(0x[0-9a-fA-F]{40}|\$\([a-z][a-z0-9-]*\.\w+\))$/, addressHint)
const itemsSchema = z.union([z.string().min(1), z.array(z.string().min(1)).min(1).max(500)], {
  error: 'expected a name or a signature, or a list of them',
})

/** A contract of the user, and what about it raises an alert. */
export const monitorSchema = z.strictObject({
  name: z.string().min(1).max(100).describe('Name in alerts'),
  address: z
    .union([watchedAddressSchema, z.array(watchedAddressSchema).min(1).max(100)], {
      error: 'expected an address in quotes, or a list of them',
    })
    .describe('Contracts, or outputs of jobs; alone, it watches upgrades, owners, roles, pauses and outflows'),
  chainId: z.int().positive().optional().describe('Chain of the addresses; every chain if left out'),
  abi: z
    .union([z.string().min(1), z.array(z.union([z.string(), z.looseObject({ type: z.string() })]))], {
      error: 'expected the path of a file, or a list of ABI items',
    })
    .optional()
    .describe('Artifact of Foundry or Hardhat, an ABI file, or the ABI itself; alone, it means every event'),
  decodeWith: z
    .array(
      z.union([z.string().min(1), z.looseObject({ type: z.enum(['function', 'error']) })], {
        error: 'expected a file, a signature, or the ABI item of a function or an error',
      }),
      {
        error: 'expected a list of files or signatures',
      },
    )
    .optional()
    .describe('Artifacts, ABI files or signatures whose functions, errors and roles the alerts of all monitors name'),
  event: itemsSchema.optional().describe('Events to watch: names in `abi`, or signatures'),
  function: itemsSchema.optional().describe('Functions to watch: names or signatures; switches `callTraces` on'),
  view: z.string().min(1).optional().describe('View that is read from the node after each block: name or signature'),
  args: z.array(valueSchema).optional().describe('Arguments of the view'),
  when: z
    .record(z.string(), comparisonSchema)
    .optional()
    .describe('Comparisons that must all hold, by parameter, `result` of a view, `caller`, `tx.from` or `tx.value`'),
  balance: comparisonSchema
    .pick({ below: true, above: true, changePercent: true, direction: true })
    .extend({ token: watchedAddressSchema.optional().describe('An ERC-20 token instead of the coin') })
    .optional()
    .describe('Condition on the balance of the address, in the smallest units'),
  failed: z.boolean().optional().describe('Whether failed calls match instead of successful ones'),
  silentSeconds: z.int().positive().optional().describe('Alerts only when nothing has matched for this long'),
  severity: severitySchema.optional().describe('Severity of all its alerts; `critical` stops a canary'),
  outflowShare: z
    .number()
    .gt(0)
    .max(1)
    .optional()
    .describe('Share of a balance whose loss within about an hour raises an alert; 0.2 if left out'),
  tokens: z.array(addressSchema).optional().describe('Tokens whose outflows count, besides the coin; all if left out'),
  expectedRecipients: z
    .array(addressSchema)
    .optional()
    .describe('Addresses whose payments from the contract are no outflow, such as its own strategy'),
  multiSend: z
    .array(addressSchema)
    .optional()
    .describe("Contracts that a Safe may run as a batch, besides Safe's published MultiSend contracts"),
})

export type Monitor = z.infer<typeof monitorSchema>
export type MonitorValue = z.infer<typeof valueSchema>

/** Returns whether a monitor names only addresses, and so watches their control and outflows. */
export function isAddressMonitor(monitor: Monitor): boolean {
  return !(monitor.abi || monitor.event || monitor.function || monitor.failed || keyNeedingNode(monitor))
}

/** Returns whether a monitor watches every event of its ABI. */
export function watchesWholeAbi(monitor: Monitor): boolean {
  return monitor.abi !== undefined && !(monitor.event || monitor.function || monitor.view || monitor.failed)
}

/** Returns whether a monitor matches the failures of all functions. Its ABI then only serves to name them. */
export function watchesAllFailures(monitor: Monitor): boolean {
  return monitor.failed === true && monitor.function === undefined
}

/** Returns whether nodes are asked for traces. A monitor of calls needs them to see those of a Safe or a timelock. */
export function tracesCalls(settings: {
  readonly callTraces?: boolean | undefined
  readonly monitors?: readonly Monitor[] | undefined
}): boolean {
  const { callTraces, monitors = [] } = settings
  return callTraces ?? monitors.some((monitor) => monitor.function !== undefined || monitor.failed === true)
}

/** Returns the key of a monitor that works only with a node as the source, if it has one. */
export function keyNeedingNode(monitor: Monitor): 'view' | 'balance' | 'silentSeconds' | undefined {
  return (['view', 'balance', 'silentSeconds'] as const).find((key) => monitor[key] !== undefined)
}
