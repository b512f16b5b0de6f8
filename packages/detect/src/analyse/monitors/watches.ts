import { readFile } from 'node:fs/promises'
import { CodedError } from '@windlass/errors/coded-error'
import * as AbiParameters from 'ox/AbiParameters'
import { decodeParameters, type Fields } from '../../schemas/abi-data.ts'
import { decodingItems } from '../../schemas/decoding-items.ts'
import { comparedParameters, valueAs, type Watched } from '../../schemas/monitor-abi.ts'
import { isAddressMonitor, type Monitor, type MonitorValue } from '../../schemas/monitor-config.ts'
import { resolveItems } from '../../schemas/monitor-items.ts'
import type { NamedAddress } from '../own-addresses.ts'
import type { ControlKind } from './controls.ts'
import { Decoder } from './decoder.ts'

/** One address of a monitor, with one of its events, functions or views. */
export interface Watch extends Monitor {
  readonly address: string
  /** `undefined` if the monitor names none. */
  readonly watched: Watched | undefined
  /** The index of the monitor, whose name need not be unique. */
  readonly monitorIndex: number
  /** The decoder knows the functions, errors and roles of all monitors. */
  readonly decoder: Decoder
}

/** A balance is compared like the result of a view. */
const balanceView: Watched = {
  kind: 'view',
  name: 'the balance',
  hash: '',
  signature: '',
  inputs: [],
  outputs: [{ type: 'uint256' }],
}

/**
 * Reads the ABI files of monitors, and checks their conditions.
 *
 * @throws CodedError `DETECT_MONITOR_INVALID`
 */
export async function loadWatches(monitors: readonly Monitor[]): Promise<Watch[]> {
  const watches: Watch[] = []
  const decoder = new Decoder()
  for (const [monitorIndex, monitor] of monitors.entries()) {
    const invalid = (problem: string, hint: string, cause?: unknown) =>
      new CodedError('DETECT_MONITOR_INVALID', `the monitor ${monitor.name} is invalid: ${problem}`, { hint, cause })
    const abiPath = typeof monitor.abi === 'string' ? monitor.abi : undefined
    const abiText =
      abiPath &&
      (await readFile(abiPath, 'utf8').catch((cause: unknown) => {
        throw invalid(`abi: cannot read the file ${abiPath}`, 'Build the contracts first, or correct the path.', cause)
      }))
    const { items, problem } = resolveItems(monitor, abiText)
    if (problem !== undefined) throw invalid(`${problem.path.join('.')}: ${problem.message}`, problem.hint)
    const decoding = await decodingItems(monitor, (path) => readFile(path, 'utf8'))
    if (decoding.problem)
      throw invalid(`${decoding.problem.path.join('.')}: ${decoding.problem.message}`, decoding.problem.hint)
    decoder.learn(decoding.items)
    decoder.learn(
      items.filter(({ kind }) => kind !== 'event').map(({ name, inputs }) => ({ type: 'function', name, inputs })),
    )
    const common = {
      ...monitor,
      tokens: monitor.tokens?.map((token) => token.toLowerCase()),
      expectedRecipients: monitor.expectedRecipients?.map((recipient) => recipient.toLowerCase()),
      monitorIndex,
      decoder,
    }
    for (const address of new Set([monitor.address].flat().map((one) => one.toLowerCase()))) {
      if (monitor.balance) watches.push({ ...common, address, when: { result: monitor.balance }, watched: balanceView })
      else if (items.length === 0) watches.push({ ...common, address, watched: undefined })
      else watches.push(...items.map((watched) => ({ ...common, address, watched })))
    }
  }
  return watches
}

/**
 * Returns a watch for the control of each own address that has no default monitor for all chains, by its address. It has no rule for
 * outflows, because the daily limit judges those.
 */
export function controlWatches(own: readonly NamedAddress[], watches: readonly Watch[]): ReadonlyMap<string, Watch> {
  const covered = new Set(watches.filter((one) => isAddressMonitor(one) && !one.chainId).map(({ address }) => address))
  const decoder = watches[0]?.decoder ?? new Decoder()
  const common = { watched: undefined, monitorIndex: -1, decoder }
  const all = own.map(({ name, address }): Watch => ({ ...common, name, address: address.toLowerCase() }))
  return new Map(all.filter(({ address }) => !covered.has(address)).map((watch) => [watch.address, watch]))
}

/** Returns whether a monitor applies to a chain. It does if either of them has no chain ID. */
export function isOnChain(watch: Watch, chainId: number | undefined): boolean {
  return watch.chainId === undefined || chainId === undefined || watch.chainId === chainId
}

/** Returns whether a monitor matches calls, of which only a trace shows all. */
export function watchesCalls({ watched, failed }: Watch): boolean {
  return watched?.kind === 'function' || failed === true
}

/** Returns whether a monitor watches a state that holds for a while, such as a low balance, rather than a change. */
export function hasLastingCondition({ watched, when }: Watch): boolean {
  return watched?.kind === 'view' && when !== undefined && !Object.values(when).some((one) => one.changePercent)
}

/** Identifies one address of a monitor, or one of its controls, as the readings of a block do. */
export function readingKey({ monitorIndex, address }: Watch, control?: ControlKind): string {
  return control === undefined ? `${monitorIndex} ${address}` : `${monitorIndex} ${address} ${control}`
}

/** Returns the address in a {@link readingKey}. */
export function addressOfReading(key: string): string | undefined {
  return key.split(' ')[1]
}

/** Decodes the arguments of a call or the result of a view; `undefined` if the data has another form. */
export function decodeFields(watched: Watched, data: string): Fields | undefined {
  return decodeParameters(comparedParameters(watched), data)
}

/** Returns the calldata that reads the view of a monitor. */
export function callOfView({ args = [] }: Watch, { hash, inputs }: Watched): string {
  const values = inputs.map(({ type }, index) => valueAs(type, args[index] ?? ''))
  return `${hash.slice(0, 10)}${inputs.length === 0 ? '' : AbiParameters.encode(inputs as AbiParameters.AbiParameters, values).slice(2)}`
}

/** Returns whether all comparisons of a monitor hold. `before` is the previous result of a view. */
export function holds({ when = {} }: Pick<Watch, 'when'>, fields: Fields, before: Fields = []): boolean {
  return Object.entries(when).every(([name, { is, isNot, above, below, changePercent, direction }]) => {
    const { type = '', value: decoded } = fields.find((field) => field.name === name) ?? {}
    if (decoded === undefined) return false
    const value = valueAs(type, typeof decoded === 'boolean' ? decoded : String(decoded))
    const previous = before.find((field) => field.name === name)?.value ?? decoded
    if (changePercent && !hasChanged(BigInt(String(previous)), value as bigint, changePercent)) return false
    if (direction && direction !== ((value as bigint) > BigInt(String(previous)) ? 'up' : 'down')) return false
    const isAmong = (values: MonitorValue | MonitorValue[]) =>
      [values].flat().some((one) => valueAs(type, one) === value)
    if ((is !== undefined && !isAmong(is)) || (isNot !== undefined && isAmong(isNot))) return false
    if (above !== undefined && !((value as bigint) > (valueAs(type, above) as bigint))) return false
    return below === undefined || (value as bigint) < (valueAs(type, below) as bigint)
  })
}

const percentScale = 1e9

function hasChanged(from: bigint, to: bigint, percent: number): boolean {
  const magnitude = (value: bigint) => (value < 0n ? -value : value)
  const threshold = magnitude(from) * BigInt(Math.round(percent * percentScale))
  return from !== to && magnitude(to - from) * BigInt(100 * percentScale) >= threshold
}

/** Returns the calldata that asks a token for the balance of an address. */
export function callOfBalance(address: string): string {
  return `0x70a08231${address.slice(2).padStart(64, '0')}`
}
