import * as AbiItem from 'ox/AbiItem'
import { abiItemsOf, type MonitorProblem, type Parameter } from './monitor-abi.ts'
import { type Monitor, watchesAllFailures } from './monitor-config.ts'

/** A function or an error of an ABI, with only what decoding needs. */
export type DecodingItem = {
  readonly type: 'function' | 'error'
  readonly name: string
  readonly inputs: readonly Parameter[]
}

/** Reads the functions and errors that a monitor adds to those that messages can name. */
export async function decodingItems(
  monitor: Monitor,
  read: (path: string) => Promise<string>,
): Promise<{ readonly items: readonly DecodingItem[]; readonly problem?: MonitorProblem }> {
  const sources: (readonly [key: string, source: string | object])[] = (monitor.decodeWith ?? []).map((source) => [
    'decodeWith',
    typeof source === 'string' && !/^(function|error) .*\(/.test(source) ? source : [source],
  ])
  if (monitor.abi !== undefined && watchesAllFailures(monitor)) sources.push(['abi', monitor.abi])
  const items: DecodingItem[] = []
  for (const [key, source] of sources)
    try {
      const json = typeof source === 'string' ? JSON.parse((await read(source)).replace(/^\uFEFF/, '')) : source
      items.push(...decodingItemsIn(json))
    } catch {
      const message = `cannot read an ABI from ${typeof source === 'string' ? `the file ${source}` : JSON.stringify(source)}`
      const hint =
        'Name a built artifact or an ABI file, or write a signature such as "error TooLate(uint256 deadline)".'
      return { items: [], problem: { path: [key], message, hint } }
    }
  return { items }
}

/** Returns the errors of an ABI, its functions that change state, and its getters of roles. Throws if it is no ABI. */
export function decodingItemsIn(json: unknown): DecodingItem[] {
  return abiItemsOf(json).flatMap((item) => {
    if (item.type !== 'function' && item.type !== 'error') return []
    const isView = item.type === 'function' && ['view', 'pure'].includes(item.stateMutability)
    if (isView && !isRoleGetter(item)) return []
    // This throws for an item without a valid name or parameters.
    AbiItem.getSelector(item)
    return { type: item.type, name: item.name, inputs: item.inputs }
  })
}

/** Returns whether a function is named like a public constant, whose value by convention is the hash of its name. */
export function isRoleGetter({ name, inputs }: DecodingItem): boolean {
  return inputs.length === 0 && /^[A-Z][A-Z0-9_]*$/.test(name)
}
