import { describeError } from '@windlass/errors/describe-error'
import type { HealthCheck } from '@windlass/interfaces/health'
import type { Detector } from '../analyse/detector.ts'
import type { ActiveModel } from '../models/active-model.ts'
import type { Source } from '../read/sources/source.ts'
import type { RedisState } from '../store/redis/redis-connection.ts'

/** An outage of less than this time, which covers a restart, is no problem. */
const toleratedOutageMs = 10_000
/** How long a gap is reported. */
const reportedGapMs = 60 * 60 * 1000
const maxNamedRanges = 10

/**
 * A check that passes although something is wrong is degraded: every other replica has the same problem, and this one
 * still does the rest of its work. The stream status lists these problems.
 */
export interface DegradableCheck extends HealthCheck {
  readonly isDegraded?: boolean
  /** The same in fixed words, for a request without a key. */
  readonly summary: Pick<HealthCheck, 'name' | 'reason'>
}

type DetailedCheck = Omit<DegradableCheck, 'summary'>

export interface ReadyChecksOptions {
  readonly detector: Detector
  /** `undefined` if anomalies are stored in memory. */
  readonly redis: RedisState | undefined
  readonly nowMs: number
}

/** Passes if a model is loaded or being trained on a live chain, where training takes as long as the blocks do. */
export function startupChecks({ model }: Detector): DegradableCheck[] {
  const check = modelCheck(model)
  return [model.training?.source.kind === 'node' ? { ...check, state: 'pass' } : check]
}

/**
 * Passes if a model is loaded, the histories are restored, and every source and Redis have been available since the start: if
 * not, the configuration of this replica may be wrong.
 */
export function readyChecks(options: ReadyChecksOptions): DegradableCheck[] {
  const { detector, redis } = options
  const checks = [
    modelCheck(detector.model),
    ...detector.sources.map((source, index) => ({
      ...sourceCheck(source, options),
      summary: { name: `source ${index + 1}`, reason: sourceSummary(source, detector) },
    })),
    ...announcementChecks(detector),
    ...restoreChecks(detector),
  ]
  if (redis === undefined) return checks
  const summary = { name: 'cache', reason: redis.phase === 'up' ? 'Redis answers' : 'Redis does not answer' }
  return [...checks, { ...cacheCheck(redis, options.nowMs), summary }]
}

/** Without monitors, a history is restored only once there is a model. */
function restoreChecks({ isRestoring, model }: Detector): DegradableCheck[] {
  const summary = { name: 'history', reason: 'The history of the chain is being restored' }
  return isRestoring && model.current !== undefined ? [{ ...summary, state: 'fail', summary }] : []
}

/** Fails for a contract with `announces`, which would promise pages that cannot come. */
function announcementChecks({ announcements }: Detector): DegradableCheck[] {
  const [contract] = announcements.contracts
  if (contract === undefined) return []
  const name = 'announcements'
  const fault = 'is a contract, which sends no transactions. Remove its `announces`, and give it a `dailyLimit`'
  const reason = `${contract.name} ${contract.address} ${fault}`
  return [{ name, state: 'fail', reason, isDegraded: true, summary: { name, reason: `An own address ${fault}` } }]
}

function modelCheck({ current, training }: ActiveModel): DegradableCheck {
  const name = 'model'
  const check = (state: HealthCheck['state'], reason: string) => ({ name, state, reason, summary: { name, reason } })
  if (current !== undefined) return check('pass', `${current.id}, trained on ${current.transactions} transactions`)
  if (training === undefined) return check('fail', 'No model is loaded yet')
  const { source, transactions } = training
  const remedy =
    source.kind === 'node' ? '. On a quiet chain, put { kind: blocks, path: mainnet-sample } first in `sources`' : ''
  const progress = `${transactions} transactions seen so far${remedy}`
  return { ...check('fail', `Training: ${progress}`), reason: `Training on ${source.name}: ${progress}` }
}

function sourceSummary(source: Source, detector: Detector): string {
  const { phase, lastError } = source.state
  const failure = detector.failureOf(source) ?? (phase === 'away' ? lastError : undefined)
  return failure ? `It cannot be read (${describeError(failure.error).code}); the log has the details` : phase
}

function sourceCheck(source: Source, { detector, nowMs }: ReadyChecksOptions): DetailedCheck {
  const name =
    source.kind === 'kafka'
      ? `${source.work === 'rules' ? 'rules' : 'broker'} of ${source.name}`
      : `source ${source.name}`
  const { phase, height, lagBlocks = 0, lagMessages, awaySinceMs = nowMs, lastError } = source.state
  const wasRead = height !== undefined || lagMessages !== undefined
  const problem = (reason: string): DetailedCheck => ({
    name,
    state: wasRead ? 'pass' : 'fail',
    reason,
    isDegraded: true,
  })
  const losses = recentLosses(source, nowMs)
  const earlier = losses.length > 0 ? `; earlier, ${losses.join('; ')}` : ''
  const failure = detector.failureOf(source)
  if (failure !== undefined) return problem(`Reading stopped: ${describeError(failure.error).message}${earlier}`)
  const at = height === undefined ? '' : `, at height ${height}`
  const awayMs = nowMs - awaySinceMs
  if (phase === 'away') {
    const cause = lastError === undefined ? '' : `: ${describeError(lastError.error).message}`
    const check = problem(`No response for ${awayMs} ms${at}${cause}${earlier}`)
    return { ...check, isDegraded: !wasRead || awayMs > toleratedOutageMs || losses.length > 0 }
  }
  const { gaps = [], late } = source.state
  const searches = gaps.map(({ from, to }) => `the logs of blocks ${from} to ${to} are still being searched`)
  const problems = [late, ...searches, ...losses].filter((text) => text !== undefined)
  if (problems.length > 0) return problem(problems.join('; '))
  const blocks = lagBlocks === 0 ? '' : `, ${lagBlocks} blocks behind the head`
  const messages = lagMessages ? `, ${lagMessages} messages behind` : ''
  return { name, state: 'pass', reason: `${phase}${at}${blocks}${messages}` }
}

/** Lists what a source has recently failed to read. That stays true whether or not the source answers now. */
function recentLosses(source: Source, nowMs: number): string[] {
  const recent = (source.state.losses ?? []).filter(({ atMs }) => nowMs - atMs < reportedGapMs)
  return [unreadText(source, nowMs), ...recent.map(({ message }) => message)].filter((text) => text !== undefined)
}

/** Names the blocks that were recently given up. */
function unreadText({ state: { unreadBlocks = [] } }: Source, nowMs: number): string | undefined {
  const recent = unreadBlocks.filter(({ atMs }) => nowMs - atMs < reportedGapMs)
  if (recent.length === 0) return undefined
  const ranges = recent
    .slice(-maxNamedRanges)
    .map(({ from, to }) => (from === to ? `block ${from}` : `blocks ${from} to ${to}`))
  const more = recent.length > maxNamedRanges ? ' and earlier ones' : ''
  return `${ranges.join(', ')}${more} could not be read completely: ${recent.at(-1)?.reason}`
}

/** Judges Redis by the last command for each purpose: an open connection does not show that it stores anything. */
function cacheCheck(redis: RedisState, nowMs: number): DetailedCheck {
  const name = 'cache'
  if (redis.phase === 'up') {
    const refused = [...redis.refused.values()].map((error) => describeError(error).message)
    const isDegraded = refused.length > 0
    return { name, state: 'pass', reason: isDegraded ? refused.join('; ') : 'Redis answers', isDegraded }
  }
  const awayMs = nowMs - redis.sinceMs
  const cause = redis.lastError === undefined ? '' : `: ${describeError(redis.lastError).message}`
  const degraded = redis.wasUp ? '; anomalies cannot be listed, predictions can be made' : ''
  const reason = `No Redis for ${awayMs} ms${cause}${degraded}`
  return { name, state: redis.wasUp ? 'pass' : 'fail', reason, isDegraded: !redis.wasUp || awayMs > toleratedOutageMs }
}
