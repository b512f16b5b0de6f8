import { randomBytes } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { testAlertPath, testAlertSchema } from '@windlass/interfaces/alert-text'
import { severitySchema } from '@windlass/interfaces/severity'
import { z } from 'zod'
import type { Monitor } from '../schemas/monitor-config.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import { type Anomaly, jsonOf } from '../store/scored-transaction.ts'
import type { Severity } from '../store/severity.ts'
import type { Webhooks } from '../store/webhooks.ts'
import { parseRequest, route, type ServerApp } from './requests.ts'

const body = z.strictObject({ monitor: z.string().optional(), severity: severitySchema.optional() })
const tested = route('admin', 'Lists a test alert, and sends it to the webhooks', { body, answer: testAlertSchema })

interface TestAlertOptions {
  readonly monitors: readonly Monitor[]
  readonly anomalies: AnomalyStore
  readonly webhooks: Webhooks | undefined
  readonly now: () => number
}

/** Adds the route that raises a test alert. No metric counts that alert, so it stops no canary. */
export function addTestAlertRoute(app: ServerApp, { monitors, anomalies, webhooks, now }: TestAlertOptions): void {
  app.post(testAlertPath, tested, async (request) => {
    const { monitor: name = monitors[0]?.name, severity } = parseRequest(body, request.body ?? {})
    const monitor = monitors.find((one) => one.name === name)
    if (name !== undefined && monitor === undefined)
      throw new CodedError('DETECT_BAD_REQUEST', `the running detector has no monitor ${name}`, {
        hint:
          monitors.length === 0 ? 'Add it, and deploy.' : `Use one of: ${monitors.map((one) => one.name).join(', ')}.`,
      })
    const alert = testAlert(monitor, severity ?? monitor?.severity ?? 'high', now())
    await anomalies.add([alert])
    return { alert: jsonOf(alert), receivers: (await webhooks?.test(alert)) ?? [] }
  })
}

function testAlert(monitor: Monitor | undefined, severity: Severity, nowMs: number): Anomaly {
  const zeroAddress = `0x${'0'.repeat(40)}`
  const address = [monitor?.address].flat()[0]?.toLowerCase() ?? zeroAddress
  const monitors = monitor && [monitor.name]
  return {
    transaction: {
      hash: `0x${randomBytes(32).toString('hex')}`,
      from: zeroAddress,
      to: address,
      valueWei: 0n,
      gas: 0n,
      gasPriceWei: 0n,
      blockNumber: null,
      timestampSeconds: BigInt(Math.floor(nowMs / 1_000)),
    },
    blockHash: null,
    source: 'test',
    model: 'test',
    score: 1,
    scoredAtMs: nowMs,
    contributions: [],
    isTest: true,
    severity,
    detector: monitor ? 'monitor' : 'test',
    monitors,
    own: monitors ?? ['test'],
    addresses: monitor && [{ address, role: 'contract' }],
    explanation: `This is a test of ${monitor ? `the monitor ${monitor.name}` : 'the detector'}; nothing has happened on the chain.`,
  }
}
