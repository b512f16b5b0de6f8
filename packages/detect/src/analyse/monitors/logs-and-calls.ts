import * as AbiParameters from 'ox/AbiParameters'
import type { FeatureSubject, MatchDetail } from '../../read/features/feature-subject.ts'
import type { Call, Transaction, TransactionLog } from '../../read/transactions/transaction.ts'
import type { Fields } from '../../schemas/abi-data.ts'
import { decodeEvent } from '../../schemas/abi-data.ts'
import type { Watched } from '../../schemas/monitor-abi.ts'
import { fieldsOf, type Parameter } from '../../schemas/monitor-abi.ts'
import { type Address, parseAddress, shortAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { fieldsText, unitOf } from './fields-text.ts'
import { argumentsOf, type Seen } from './match-details.ts'
import { sizesOf } from './match-sizes.ts'
import { canonicalSignature } from './similar-events.ts'
import { decodeFields, holds, type Watch } from './watches.ts'

/** A log or a call that meets the condition of a monitor. */
interface Hit {
  readonly fields: Fields
  readonly detail: MatchDetail
}

const unknownReason = 'the reason is unknown without a call trace'
const maxNamedCalls = 5
const ambiguous = 'the layout of the log is ambiguous, so mark the `indexed` parameters or name an `abi`'
const undecodable = 'the arguments cannot be decoded with this signature'

/** Returns the logs or calls of a transaction that a monitor matches. The sentence names the worst. */
export function matchLogsAndCalls(watch: Watch, { subject, movements }: ChainEvent, assets: Assets): Seen[] {
  const { transaction } = subject
  const { watched, decoder } = watch
  if (watched === undefined) return failedCalls(watch, subject)
  const hits = (watched.kind === 'event' ? matchingLogs : matchingCalls)(watch, watched, subject)
  const sizeOf = ({ fields }: Hit) => Math.max(-Number.MAX_VALUE, ...sizesOf(watch, [fields]).values())
  const [first] = hits.toSorted((one, other) => sizeOf(other) - sizeOf(one))
  if (first === undefined) return []
  const { caller = transaction.from, warning, reason } = first.detail
  const roles = innerCallRoles(caller, transaction)
  const action = watched.kind === 'event' ? 'logged' : watch.failed ? 'had a failed call of' : 'was called with'
  const details = hits.map(({ detail, fields }) => {
    const calls = decoder.forwardedCalls(fields)
    return { ...detail, roles: decoder.rolesIn(fields), calls: calls.length > 0 ? calls : undefined }
  })
  const calls = details.flatMap((detail) => detail.calls ?? [])
  const unit = unitOf(watch, assets, movements)
  // The calls of a timelock say more than its IDs and encoded data, and a title may be cut.
  const shown = calls.length === 0 ? first.fields : first.fields.filter(({ type }) => /int\d*$/.test(type))
  const text = [
    `${action} ${watched.name}(${fieldsText(shown, (field) => decoder.roleOf(field) ?? unit(field, first.fields))})`,
    roles ? ` by ${shortAddress(roles.caller)}` : '',
    hits.length > 1 ? ` and ${hits.length - 1} more` : '',
    calls.length > 0 ? `, for ${calls.slice(0, maxNamedCalls).join(' and ')}` : '',
    calls.length > maxNamedCalls ? ' and further calls' : '',
    watch.failed ? reasonClause(reason) : '',
    warning ? `; ${warning}` : '',
  ].join('')
  const addresses = hits.flatMap(({ fields }) => fields).filter(({ type }) => type.startsWith('address'))
  const particulars = [...new Set([...addresses.map(({ value }) => String(value)), ...calls])].join()
  const context = transactionFields(transaction).filter(
    ({ name }) => watch.when?.[name] || (watched.kind === 'function' && transaction.valueWei > 0n),
  )
  const sizes = sizesOf(
    watch,
    hits.map(({ fields }) => [...fields, ...context]),
  )
  return [{ rule: 0, severity: 'high', text, roles, sizes, particulars, details }]
}

/** Decodes a log, and returns it if any plausible decoding meets a condition, or if it has no decoding. */
export function matchLog(
  watched: Watched,
  log: TransactionLog,
  isWanted: (fields: Fields) => boolean = () => true,
): Hit | undefined {
  const detail = { kind: 'event', signature: canonicalSignature(watched) }
  const decodings = decodingsOf(watched, log)
  if (decodings.length === 0) return { fields: [], detail: { ...detail, warning: undecodable } }
  const fields = decodings.find(isWanted)
  const warning = decodings.length > 1 ? ambiguous : undefined
  return fields && { fields, detail: { ...detail, arguments: argumentsOf(fields), warning } }
}

function matchingLogs(watch: Watch, watched: Watched, { transaction }: FeatureSubject): Hit[] {
  return (transaction.logs ?? []).flatMap((log, position) => {
    if (log.address !== watch.address || log.topics[0] !== watched.hash) return []
    const context = transactionFields(transaction)
    // These comparisons also apply to a log that cannot be decoded.
    const when = Object.entries(watch.when ?? {}).filter(([field]) => context.some(({ name }) => name === field))
    if (!holds({ when: Object.fromEntries(when) }, context)) return []
    const hit = matchLog(watched, log, (fields) => holds(watch, [...fields, ...context]))
    return hit === undefined ? [] : { ...hit, detail: { ...hit.detail, position } }
  })
}

function matchingCalls(watch: Watch, watched: Watched, subject: FeatureSubject): Hit[] {
  const { transaction } = subject
  const kind = watch.failed ? 'failed' : 'function'
  return callsOf(transaction, watch.address).flatMap((call) => {
    const { from: caller, input, isFailed, position } = call
    if (isFailed !== (kind === 'failed') || input.slice(0, 10).toLowerCase() !== watched.hash.slice(0, 10)) return []
    const decoded = decodeFields(watched, `0x${input.slice(10)}`)
    const fields = decoded ?? []
    const context = [...transactionFields(transaction), { name: 'caller', type: 'address', value: caller }]
    if (!holds(watch, [...fields, ...context])) return []
    const detail = {
      kind,
      signature: canonicalSignature(watched),
      position,
      caller,
      reason: reasonOf(call, watch, subject),
    }
    return {
      fields,
      detail: decoded ? { ...detail, arguments: argumentsOf(fields) } : { ...detail, warning: undecodable },
    }
  })
}

/** Matches every failed call of an address, and every failed transaction that it sent. */
function failedCalls(watch: Watch, subject: FeatureSubject): Seen[] {
  const { address, decoder } = watch
  const { transaction } = subject
  const isSender = transaction.from === address && transaction.isFailed
  const failed = isSender ? [rootCall(transaction)] : callsOf(transaction, address).filter(({ isFailed }) => isFailed)
  const [first] = failed
  if (first === undefined) return []
  const roles = innerCallRoles(first.from, transaction)
  const by = roles ? ` by ${shortAddress(roles.caller)}` : ''
  const details = failed.map((call) => ({
    kind: 'failed',
    position: call.position,
    caller: call.from,
    arguments: { selector: call.input.slice(0, 10) },
    calls:
      transaction.input === undefined || call.to === null
        ? undefined
        : [`${decoder.callText(call.input)} on ${call.to}`],
    reason: reasonOf(call, watch, subject),
  }))
  const [called] = details[0]?.calls ?? []
  const action = isSender
    ? `sent a transaction that failed${called ? `: ${called}` : ''}`
    : `had a failed call${called ? ` of ${decoder.callText(first.input)}` : ''}${by}`
  const text = `${action}${reasonClause(details[0]?.reason)}`
  return [{ rule: 0, severity: 'high', text, roles, details, particulars: first.input.slice(0, 10) }]
}

function reasonOf({ failure, position }: Call, { decoder }: Watch, { readings }: FeatureSubject): string | undefined {
  if (failure !== undefined) return decoder.reasonText(failure)
  const replayed = position === 0 ? readings?.replayedFailure : undefined
  return replayed && `${decoder.reasonText(replayed)}, when replayed on the block before`
}

function reasonClause(reason: string | undefined): string {
  return `; ${reason === undefined ? unknownReason : `the reason: ${reason}`}`
}

/** Returns the caller and the sender of the transaction, if they differ. */
function innerCallRoles(caller: string, { from }: Transaction): Record<'caller' | 'sender', Address> | undefined {
  return caller === from ? undefined : { caller: parseAddress(caller), sender: parseAddress(from) }
}

/** Returns the calls of an address in a transaction: the transaction itself, and its inner calls if it has a trace. */
export function callsOf(transaction: Transaction, address: string): Call[] {
  const inner = transaction.innerCalls?.filter(({ to }) => to === address) ?? []
  return transaction.to === address ? [rootCall(transaction), ...inner] : inner
}

function rootCall({ from, to, input = '0x', isFailed = false, failure }: Transaction): Call {
  return { from, to, input, isFailed, failure, position: 0 }
}

function transactionFields({ from, valueWei }: Transaction): Fields {
  return [
    { name: 'tx.from', type: 'address', value: from },
    { name: 'tx.value', type: 'uint256', value: valueWei },
  ]
}

/** Data that no compiler would write counts against a layout more than any number of odd values. */
const malformedPenalty = 1_000
/** Nearly all addresses are in this range, and hardly any amount or hash. */
const addressRange = { from: 2n ** 128n, to: 2n ** 160n }

/**
 * Returns the plausible decodings of a log: several if its layout is ambiguous, none if it cannot be decoded. A topic does
 * not tell which parameters are indexed, so every choice is tried unless the declared one fits.
 */
function decodingsOf({ inputs }: Watched, log: TransactionLog): Fields[] {
  const declared = decodeLayout(inputs, log)
  if (declared?.isCanonical) return [declared.fields]
  const others = [...layoutsOf(inputs, log.topics.length - 1)].map((layout) => decodeLayout(layout, log))
  const candidates = [declared, ...others]
    .filter((one) => one !== undefined)
    .map(({ fields, isCanonical }) => ({
      fields,
      penalty: fields.filter(isOdd).length + (isCanonical ? 0 : malformedPenalty),
    }))
  const lowest = Math.min(...candidates.map(({ penalty }) => penalty))
  if (declared !== undefined && lowest >= malformedPenalty) return [declared.fields]
  const best = candidates.filter(({ penalty }) => penalty === lowest).map(({ fields }) => fields)
  return [...new Map(best.map((fields) => [fields.map(({ value }) => String(value)).join(), fields])).values()]
}

/** Yields each way to index a number of parameters, beginning with the first ones. */
function* layoutsOf([first, ...rest]: readonly Parameter[], count: number): Generator<Parameter[]> {
  if (first === undefined) {
    if (count === 0) yield []
    return
  }
  if (count > 0) for (const others of layoutsOf(rest, count - 1)) yield [{ ...first, indexed: true }, ...others]
  for (const others of layoutsOf(rest, count)) yield [{ ...first, indexed: false }, ...others]
}

function decodeLayout(
  inputs: readonly Parameter[],
  log: TransactionLog,
): { readonly fields: Fields; readonly isCanonical: boolean } | undefined {
  const fields = decodeEvent({ inputs }, log)
  if (fields === undefined) return undefined
  const inTopics = fieldsOf(inputs.filter(({ indexed }) => indexed))
  if (!inTopics.every(({ type }, index) => isCanonical([{ type }], log.topics[index + 1] ?? '0x'))) return undefined
  const inData = inputs.filter(({ indexed }) => !indexed)
  return { fields, isCanonical: isCanonical(inData, log.data) }
}

/** Returns whether the decoded values encode to the same data. Decoding alone ignores stray bits. */
function isCanonical(parameters: readonly Parameter[], data: string): boolean {
  if (parameters.length === 0) return data === '0x'
  const types = parameters as AbiParameters.AbiParameters
  try {
    return AbiParameters.encode(types, AbiParameters.decode(types, data as `0x${string}`)) === data.toLowerCase()
  } catch {
    return false
  }
}

/** Returns whether an address looks like a number, or a number like an address. */
function isOdd({ type, value }: Fields[number]): boolean {
  if (!/^(address|bytes32|u?int256)$/.test(type)) return false
  const number = BigInt(String(value))
  const isLikeAddress = number >= addressRange.from && number < addressRange.to
  return type === 'address' ? number !== 0n && !isLikeAddress : isLikeAddress
}
