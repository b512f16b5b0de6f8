import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { Fields } from '../../schemas/abi-data.ts'
import type { Watched } from '../../schemas/monitor-abi.ts'
import { ownerAmountText } from '../detectors/words.ts'
import { parseAddress } from '../history/address.ts'
import { involves, soleCaller } from './causes.ts'
import { balanceQuery } from './contract-facts.ts'
import { fieldsText, unitOf } from './fields-text.ts'
import { argumentsOf } from './match-details.ts'
import { sizesOf } from './match-sizes.ts'
import { canonicalSignature } from './similar-events.ts'
import type { Block, Request } from './state-request.ts'
import { callOfView, decodeFields, hasLastingCondition, holds, readingKey, type Watch } from './watches.ts'

/** A view is reported once it has reverted in this many consecutive blocks. */
export const revertsBeforeAlert = 3
const weiPerCoin = 1e18

/** What a view has returned. */
interface Result {
  readonly data: string
  readonly fields: Fields
}

/** Why a view has no result: the node `refused` the call, the view `reverted` or returned nonsense, or nothing came back. */
type Failure = 'refused' | 'reverted' | 'empty'

/** Reads a view or a balance, and reports it if its condition has begun to hold or, without one, if it has changed. */
export function viewRequest(watch: Watch, watched: Watched, block: Block): Request {
  const { height, state, next } = block
  const query = watch.balance
    ? balanceQuery(watch.address, watch.balance.token)
    : { method: 'eth_call', params: [{ to: watch.address, data: callOfView(watch, watched) }] }
  const dataAt = (at: number | 'latest') => {
    const data = state.dataOf(query, at)
    return data && query.method === 'eth_getBalance' ? `0x${data.slice(2).padStart(64, '0')}` : data
  }
  // Only a change needs the result of the previous block, and later ones are remembered.
  const readsPrevious = !hasLastingCondition(watch) && !next.results.has(watch)
  const heights = readsPrevious ? [height, height - 1] : [height]
  const read = (before: Result | undefined): Result | Failure => {
    const isRefused = state.problemOf(query, height) !== undefined
    const data = dataAt(isRefused && block.isHead ? 'latest' : height)
    if (isRefused && data === undefined) return 'refused'
    const result = resultOf(watched, data)
    if (result !== undefined) return result
    // A contract that is not deployed yet returns nothing.
    const isInvalid = data !== undefined && (data !== '0x' || before !== undefined)
    return isInvalid || state.hasReverted(query, height) ? 'reverted' : 'empty'
  }
  const apply = () => {
    const before = resultOf(watched, readsPrevious ? dataAt(height - 1) : next.results.get(watch))
    const now = read(before)
    if (typeof now === 'string') return addFailure(watch, watched, now, block)
    next.results.set(watch, now.data)
    next.reverts.delete(watch)
    if (hasRecovered(watch, now, before))
      block.readingsOf(undefined).recoveries.set(readingKey(watch), answerText(watch, watched, now.fields, block))
    else if (isNewMatch(watch, now, before))
      addMatch(watch, watched, { now: now.fields, before: before?.fields }, block)
  }
  const isDecisive = () => dataAt(height) !== next.results.get(watch)
  return { queries: heights.map((at) => [query, at]), isDecisive, apply }
}

function resultOf(watched: Watched, data: string | undefined): Result | undefined {
  if (data === undefined) return undefined
  const fields = decodeFields(watched, data)
  return fields && { data, fields }
}

/** Returns whether a lasting condition has ended. Before the first reading, it may have held for an earlier process. */
function hasRecovered(watch: Watch, now: Result, before: Result | undefined): boolean {
  if (!hasLastingCondition(watch) || holds(watch, now.fields)) return false
  return before === undefined || holds(watch, before.fields)
}

/** Returns whether a lasting condition has begun to hold, or the result has changed in the way that the monitor watches. */
function isNewMatch(watch: Watch, now: Result, before: Result | undefined): boolean {
  const isNew = hasLastingCondition(watch)
    ? before === undefined || !holds(watch, before.fields)
    : before !== undefined && now.data !== before.data
  return isNew && holds(watch, now.fields, before?.fields)
}

function addMatch(
  watch: Watch,
  watched: Watched,
  { now, before }: { readonly now: Fields; readonly before: Fields | undefined },
  block: Block,
): void {
  const changes = before === undefined ? [] : percentChanges(watch, before, now)
  const sizes = sizesOf(watch, [now])
  for (const { name, direction, percent } of changes) sizes.set(`${name} percent ${direction}`, percent)
  const was = before ? `, and before ${resultText(watch, before, block)}${percentChangeText(changes, now)}` : ''
  const detail = watch.balance ? { kind: 'balance' } : { kind: 'view', signature: canonicalSignature(watched) }
  // A condition that holds at the first reading may have held for long.
  block.readingsOf(before && causeOf(watch, block)).changes.set(readingKey(watch), {
    text: `${answerText(watch, watched, now, block)} after block ${block.height}${was}`,
    detail: { ...detail, arguments: argumentsOf(now) },
    sizes,
    weight: changes.length === 0 ? undefined : Math.max(...changes.map(({ percent }) => percent)),
  })
}

function addFailure(watch: Watch, watched: Watched, failure: Failure, block: Block): void {
  block.readingsOf(undefined).unread.add(readingKey(watch))
  if (failure === 'refused') return
  const problem = `${watched.name} of ${watch.address} reverts or returns nothing in block ${block.height}`
  block.next.problems.set(watch, problem)
  if (failure === 'reverted') countRevert(watch, watched, block)
}

interface PercentChange {
  readonly name: string
  readonly direction: 'up' | 'down'
  readonly percent: number
}

/** Returns the change of each field with a `changePercent`. A change from zero has no percentage. */
function percentChanges({ when = {} }: Watch, before: Fields, after: Fields): PercentChange[] {
  return after.flatMap(({ name, value }, index) => {
    if (!when[name]?.changePercent) return []
    const from = BigInt(String(before[index]?.value))
    if (from === 0n) return []
    const change = Number(BigInt(String(value)) - from)
    return { name, direction: change > 0 ? 'up' : 'down', percent: Math.abs((100 * change) / Number(from)) }
  })
}

/** Formats changes: ` (down 12.5 %)`. */
function percentChangeText(changes: readonly PercentChange[], fields: Fields): string {
  const texts = changes.map(
    ({ name, direction, percent }) =>
      `${fields.length > 1 ? `${name} ` : ''}${direction} ${percent.toLocaleString('en', { maximumSignificantDigits: 4 })} %`,
  )
  return texts.length === 0 ? '' : ` (${texts.join(', ')})`
}

function countRevert(watch: Watch, watched: Watched, { height, next, readingsOf }: Block): void {
  const reverts = (next.reverts.get(watch) ?? 0) + 1
  next.reverts.set(watch, reverts)
  if (reverts !== revertsBeforeAlert) return
  readingsOf(undefined).changes.set(readingKey(watch), {
    text: `cannot be read: ${watched.name} has reverted or returned no valid result in ${reverts} blocks up to ${height}`,
    detail: { kind: 'revert', signature: watch.balance ? undefined : canonicalSignature(watched) },
  })
}

function causeOf({ address, balance }: Watch, { subjects }: Block): FeatureSubject | undefined {
  if (balance === undefined) return soleCaller(subjects, address)
  const [only, other] = subjects.filter(({ transaction }) => involves(transaction, address))
  return other === undefined && only?.transaction.from === address ? only : undefined
}

function answerText(watch: Watch, watched: Watched, fields: Fields, block: Block): string {
  return `${watch.balance ? 'holds' : `answers ${watched.name} with`} ${resultText(watch, fields, block)}`
}

function resultText(watch: Watch, fields: Fields, { assets }: Block): string {
  if (watch.balance === undefined) return fieldsText(fields, unitOf(watch, assets))
  const token = watch.balance.token === undefined ? undefined : parseAddress(watch.balance.token)
  return ownerAmountText({ token, amount: Number(fields[0]?.value) / (token ? 1 : weiPerCoin) }, assets)
}
