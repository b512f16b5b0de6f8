import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { callReplica, callRpc } from '@windlass/facts/replica-call'
import { counted } from '@windlass/interfaces/wording'
import type { Canary, Rendered } from '@windlass/target/resource'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { TargetContext } from '../store/target-context.ts'
import { failsMore, failuresText } from './compare-versions.ts'

/** These checks can stop a canary. Each throws if the chain or the detector does not answer. */
type Watch = TargetContext & Pick<Canary, 'component' | 'reverts' | 'detector'> & { readonly rendered: Rendered }

/** The number of blocks before a canary that are used to measure the baseline revert rate. */
const usualBlocks = 100
/** Blocks per request. The receipts of a full block take about a megabyte. */
const batch = 10

const baselineSchema = z.object({
  height: z.int(),
  /** The keys are the addresses of the contracts in lower case. A call has `failed` if it reverted. */
  calls: z.record(z.string(), z.object({ requests: z.int(), failed: z.int() })),
  /** The number of critical alerts that each replica of the detector had raised. */
  alerts: z.record(z.string(), z.number()),
})
const baselineRecord = defineRecord({
  name: 'baseline-*',
  schema: baselineSchema,
  onDamage: 'ignore',
  loss: 'An interrupted canary measures the usual reverts and alerts again.',
})

type Baseline = z.infer<typeof baselineSchema>
const none = { requests: 0, failed: 0 }

const receiptsSchema = z.array(z.array(z.object({ to: z.string().nullish(), status: z.string().optional() })))
const critical = new RegExp(`^${detectorMetrics.anomaliesDetected.name}\\{.*severity="critical".*\\} (\\S+)$`, 'm')
/** Critical matches that a monitor holds for a summary must also stop the release. */
const folded = new RegExp(
  `^${detectorMetrics.withheldMatches.name}\\{.*detector="monitor".*severity="critical".*\\} (\\S+)$`,
  'm',
)

/** Records the state before the new version starts. Every step compares with it, even after its command was killed. */
export async function takeBaseline(watch: Watch): Promise<Baseline> {
  const { target, component, signal } = watch
  const height = await headOf(watch)
  const calls = await countCalls(watch, {}, { after: Math.max(0, height - usualBlocks), height })
  const value = { height, calls, alerts: await countAlerts(watch) }
  await baselineRecord.write({ records: target.records, signal }, value, component)
  return value
}

/**
 * Returns a function that checks the chain during one step and returns any reason to stop the release. Its first check covers all calls
 * since the baseline. Later checks cover only this step, so that earlier successes do not mask new reverts.
 */
export function harmWatch(watch: Watch): () => Promise<string | undefined> {
  const { target, component, reverts, detector, signal } = watch
  let baseline: Baseline | undefined
  let step: (Pick<Baseline, 'height' | 'calls'> & { readonly after: number }) | undefined
  return async () => {
    if (reverts === undefined && detector === undefined) return undefined
    baseline ??= await baselineRecord.read({ records: target.records, signal }, component)
    baseline ??= await takeBaseline(watch)
    const { alerts, calls: usual } = baseline
    // A replica that has restarted counts from zero again.
    const since = (now: number, before = 0) => (now < before ? now : now - before)
    const raised = Object.entries(await countAlerts(watch)).reduce(
      (sum, [name, now]) => sum + since(now, alerts[name]),
      0,
    )
    if (raised > 0) return `${detector} has raised ${counted(raised, 'critical alert')} since the release began`
    const known = step ?? { after: baseline.height, height: baseline.height, calls: {} }
    const height = Math.max(known.height, await headOf(watch))
    const calls = await countCalls(watch, known.calls, { after: known.height, height })
    step = step ? { ...step, height, calls } : { after: height, height, calls: {} }
    const [contract, now] = Object.entries(calls).find(([one, now]) => failsMore(now, usual[one] ?? none)) ?? []
    if (contract === undefined || now === undefined) return undefined
    return `${failuresText(now)} calls of ${contract} reverted since block ${known.after} (before the release: ${failuresText(usual[contract] ?? none)})`
  }
}

async function headOf(watch: Watch): Promise<number> {
  return watch.reverts ? z.coerce.number().parse((await askChain(watch, 'eth_blockNumber', [[]]))[0]) : 0
}

/** Adds the calls in the blocks up to `height`. */
async function countCalls(watch: Watch, known: Baseline['calls'], range: { after: number; height: number }) {
  const calls = { ...known }
  const contracts = watch.reverts?.contracts.map((address) => address.toLowerCase()) ?? []
  for (let first = range.after + 1; first <= range.height; first += batch) {
    const length = Math.min(batch, range.height - first + 1)
    const heights = Array.from({ length }, (_, index) => [`0x${(first + index).toString(16)}`])
    for (const { to, status } of receiptsSchema.parse(await askChain(watch, 'eth_getBlockReceipts', heights)).flat()) {
      const contract = to?.toLowerCase() ?? ''
      const { requests, failed } = calls[contract] ?? none
      if (contracts.includes(contract))
        calls[contract] = { requests: requests + 1, failed: failed + Number(status === '0x0') }
    }
  }
  return calls
}

/** The results of the first node that answers every call. */
async function askChain(watch: Watch, method: string, parameters: readonly unknown[][]): Promise<readonly unknown[]> {
  const component = watch.reverts?.chain ?? ''
  const { replicas = 1, gates = [] } = watch.rendered.workloads.find((one) => one.component === component) ?? {}
  const port = gates.find((gate) => gate.kind === 'chain')?.rpcPort ?? 'rpc'
  const calls = parameters.map((params) => ({ method, params }))
  for (let ordinal = 0; ordinal < replicas; ordinal++) {
    const answer = await callRpc({ ...watch, component, ordinal, port, calls, callMs: 10_000 })
    if (answer.state === 'answered' && answer.results.every((result) => result != null)) return answer.results
  }
  throw new Error(`no replica of ${component} answers ${method}`)
}

async function countAlerts({ detector: component, ...watch }: Watch): Promise<Baseline['alerts']> {
  if (component === undefined) return {}
  const { resources } = await watch.target.observe({ isQuick: true, signal: watch.signal })
  const replicas = resources.flatMap((resource) => (resource.component === component ? resource.replicas : []))
  if (replicas.length === 0) throw new Error(`${component} does not run`)
  const request = { method: 'GET', path: '/api/metrics' } as const
  const counts = replicas.map(async ({ name, ordinal }) => {
    const answer = await callReplica({ ...watch, component, ordinal, port: 'api', request })
    if (answer.state === 'silent' || answer.reply.status !== 200) throw new Error(`${name} does not report its alerts`)
    const countOf = (metric: RegExp) => Number(metric.exec(answer.reply.body)?.[1] ?? 0)
    return [name, countOf(critical) + countOf(folded)] as const
  })
  return Object.fromEntries(await Promise.all(counts))
}
