import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Analysis, Pipeline } from '../analyse/pipeline.ts'
import type { Model } from '../models/model.ts'
import { seededRandom } from '../models/random.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { type Severity, severities } from '../store/severity.ts'
import { drawExploit, exploits } from './attacks/exploits.ts'
import { Scene, subjectOf } from './attacks/scene.ts'

const blockSeconds = 12n
/** The detector's warm-up. */
const warmUpSeconds = 1_800n

/** The alerts on ordinary transactions in one replay. */
interface FalseAlerts {
  readonly replay: string
  readonly transactions: number
  readonly alerts: Readonly<Record<Severity, number>>
}

export interface RealReport {
  readonly data: string
  readonly blocks: number
  readonly falseAlerts: readonly FalseAlerts[]
  /** How many instances of each exploit raised a `high` or `critical` alert. */
  readonly exploits: readonly {
    readonly exploit: string
    readonly instances: number
    readonly withBalance: number
    readonly withoutHistory: number
  }[]
}

/** Counts the alerts on real blocks with logs, and the rebuilt exploits that are found after them at the pace of Ethereum. */
export async function evaluateReal(options: {
  readonly data: string
  readonly subjects: readonly FeatureSubject[]
  readonly model: Model
  readonly alertsPerDay: number
  readonly seeds: readonly number[]
  readonly signal: AbortSignal
}): Promise<RealReport> {
  const { data, model, alertsPerDay, seeds, signal } = options
  const subjects = withoutNonceGaps(options.subjects)
  const start = () => new Pipeline({ alertsPerDay, models: [model], isFinal: true })
  const paced = atPace(subjects)
  const warm = start()
  warm.analyze(oldPayments(paced))
  const falseAlerts = [
    count('at their own times', start().analyze(subjects)),
    count('12 s apart, from a start', start().analyze(paced)),
    count('12 s apart, after the warm-up', warm.analyze(paced)),
  ]
  const last = paced.at(-1)
  const figures: RealReport['exploits'][number][] = []
  for (const [stream, [name, exploit]] of Object.entries(exploits).entries()) {
    await nextTurn()
    signal.throwIfAborted()
    const found = (isBalanceKnown: boolean) =>
      seeds.filter((seed) => {
        const random = seededRandom({ seed, stream: 2 * stream + Number(isBalanceKnown) })
        const { deposits, attack } = drawExploit(new Scene(random, []), exploit)
        const drafts = isBalanceKnown ? [...deposits, attack] : [attack]
        const { alert } = warm.analyze(drafts.map((draft) => subjectOf(draft, last, last, random))).at(-1) ?? {}
        return alert?.severity === 'high' || alert?.severity === 'critical'
      }).length
    figures.push({ exploit: name, instances: seeds.length, withBalance: found(true), withoutHistory: found(false) })
  }
  const blocks = new Set(subjects.map(({ transaction }) => transaction.blockNumber)).size
  return { data, blocks, falseAlerts, exploits: figures }
}

function count(replay: string, analyses: readonly (Analysis | undefined)[]): FalseAlerts {
  const alerts = { low: 0, medium: 0, high: 0, critical: 0 }
  for (const severity of severities)
    alerts[severity] = analyses.filter((one) => one?.alert?.severity === severity).length
  return { replay, transactions: analyses.length, alerts }
}

/** Blocks that are far apart lack the transactions between them. */
function withoutNonceGaps(subjects: readonly FeatureSubject[]): FeatureSubject[] {
  const next = new Map<string, bigint>()
  return subjects.map((subject) => {
    const { transaction } = subject
    if (transaction.nonce === undefined) return subject
    const nonce = next.get(transaction.from) ?? transaction.nonce
    next.set(transaction.from, nonce + 1n)
    return { ...subject, transaction: { ...transaction, nonce } }
  })
}

/** Lets the blocks follow one another as on Ethereum. */
function atPace(subjects: readonly FeatureSubject[]): FeatureSubject[] {
  const { blockNumber: first, timestampSeconds: startSeconds = 0n } = subjects[0]?.transaction ?? {}
  let blocks = 0n
  return subjects.map((subject, index) => {
    const { transaction } = subject
    if (transaction.blockNumber !== subjects[index - 1]?.transaction.blockNumber) blocks++
    const place = { blockNumber: (first ?? 0n) + blocks, timestampSeconds: startSeconds + blocks * blockSeconds }
    return { ...subject, transaction: { ...transaction, ...place } }
  })
}

/** Returns a plain payment before the first block, early enough for the warm-up to have ended. */
function oldPayments([first]: readonly FeatureSubject[]): FeatureSubject[] {
  if (first === undefined) return []
  const scene = new Scene(seededRandom({ seed: 0, stream: 0 }), [])
  const payment = subjectOf({ from: scene.address(), to: scene.address(), coins: 1 }, first, first, scene.random)
  const timestampSeconds = payment.transaction.timestampSeconds - warmUpSeconds
  return [{ ...payment, transaction: { ...payment.transaction, timestampSeconds } }]
}
