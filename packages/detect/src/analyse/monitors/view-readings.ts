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

/** Reads a view or a balance, and reports it if its condition has begun to hold or, without one, if it has changed. */
export function viewRequest(watch: Watch, watched: Watched, block: Block): Request {
  const { height, state, next, readingsOf } = block
  const query = watch.balance
    ? balanceQuery(watch.address, watch.balance.token)
    : { method: 'eth_call', params: [{ to: watch.address, data: callOfView(watch, watched) }] }
  const dataAt = (at: number | 'latest') => {
    const data = state.dataOf(query, at)
    return data && query.method === 'eth_getBalance' ? `0x${data.slice(2).padStart(64, '0')}` : data
  }
  const watchesChange = !hasLastingCondition(watch)
  const heights = watchesChange && !next.results.has(watch) ? [height, height - 1] : [height]
  const apply = () => {
    const isRefused = state.problemOf(query, height) !== undefined
    const now = dataAt(isRefused && block.isHead ? 'latest' : height)
    const earlier = heights.length > 1 ? dataAt(height - 1) : next.results.get(watch)
    const [fields, before] = [now, earlier].map((data) => (data === undefined ? data : decodeFields(watched, data)))
    if (now === undefined || fields === undefined) {
      readingsOf(undefined).unread.add(readingKey(watch))
      if (isRefused && now === undefined) return
      next.problems.set(watch, `${watched.name} of ${watch.address} reverts or returns nothing in block ${height}`)
      // A contract that is not deployed yet returns nothing.
      const isInvalid = now !== undefined && (now !== '0x' || before !== undefined)
      if (isInvalid || state.hasReverted(query, height)) countRevert(watch, watched, block)
      return
    }
    next.results.set(watch, now)
    next.reverts.delete(watch)
    const action = watch.balance ? 'holds' : `answers ${watched.name} with`
    // Before the first reading, the condition may have held for an earlier process.
    if (!watchesChange && !holds(watch, fields) && (before === undefined || holds(watch, before)))
      readingsOf(undefined).recoveries.set(readingKey(watch), `${action} ${resultText(watch, fields, block)}`)
    const isNew = watchesChange
      ? before !== undefined && now !== earlier
      : before === undefined || !holds(watch, before)
    if (!isNew || !holds(watch, fields, before)) return
    const changes = before === undefined ? [] : percentChanges(watch, before, fields)
    const sizes = sizesOf(watch, [fields])
    for (const { name, direction, percent } of changes) sizes.set(`${name} percent ${direction}`, percent)
    const was =
      before === undefined
        ? ''
        : `, and before ${resultText(watch, before, block)}${percentChangeText(changes, fields)}`
    const detail = watch.balance ? { kind: 'balance' } : { kind: 'view', signature: canonicalSignature(watched) }
    // A condition that holds at the first reading may have held for long.
    readingsOf(before && causeOf(watch, block)).changes.set(readingKey(watch), {
      text: `${action} ${resultText(watch, fields, block)} after block ${height}${was}`,
      detail: { ...detail, arguments: argumentsOf(fields) },
      sizes,
      weight: changes.length === 0 ? undefined : Math.max(...changes.map(({ percent }) => percent)),
    })
  }
  const isDecisive = () => dataAt(height) !== next.results.get(watch)
  return { queries: heights.map((at) => [query, at]), isDecisive, apply }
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

function resultText(watch: Watch, fields: Fields, { assets }: Block): string {
  if (watch.balance === undefined) return fieldsText(fields, unitOf(watch, assets))
  const token = watch.balance.token === undefined ? undefined : parseAddress(watch.balance.token)
  return ownerAmountText({ token, amount: Number(fields[0]?.value) / (token ? 1 : weiPerCoin) }, assets)
}
