import * as AbiItem from 'ox/AbiItem'
import { z } from 'zod'
import type { Monitor, MonitorValue } from './monitor-config.ts'

/** A parameter of an event or function, as in an ABI. */
export interface Parameter {
  readonly name?: string | undefined
  readonly type: string
  readonly indexed?: boolean | undefined
  readonly components?: readonly Parameter[] | undefined
}

/** The item of an ABI that a monitor watches. */
export interface Watched {
  readonly kind: (typeof kinds)[number]
  readonly name: string
  /** The topic of an event; its first four bytes are the selector of a function. */
  readonly hash: string
  readonly inputs: readonly Parameter[]
  readonly outputs: readonly Parameter[]
  /**
   * The signature with the names of the parameters, so that the ABI is no longer needed. It is JSON if no signature can
   * say the same.
   */
  readonly signature: string
}

/** A mistake in a monitor, at one of its keys. */
export interface MonitorProblem {
  readonly path: readonly string[]
  readonly message: string
  readonly hint: string
}

const kinds = ['event', 'function', 'view'] as const

const itemsSchema = z.array(z.union([z.string(), z.looseObject({ type: z.string() })]))
const abiSchema = z.union([itemsSchema, z.object({ abi: itemsSchema }).transform(({ abi }) => abi)])

/**
 * Resolves the one event, function or view of a monitor, if it has any, and checks its condition.
 *
 * @param abiText Content of the file that `abi` names.
 */
export function resolveMonitor(
  monitor: Monitor & { readonly [Kind in Watched['kind']]?: string | undefined },
  abiText?: string,
): { readonly watched?: Watched; readonly problem?: MonitorProblem | undefined } {
  const kind = kinds.find((one) => monitor[one] !== undefined)
  const misplaced =
    kind === undefined
      ? (['abi', 'when', 'args'] as const)
      : (['outflowShare', 'tokens', 'expectedRecipients'] as const)
  const key = misplaced.find((one) => monitor[one] !== undefined)
  if (key !== undefined && kind === undefined)
    return mistake([key], 'needs an `event`, a `function` or a `view`', `Name one, or remove \`${key}\`.`)
  if (key !== undefined) return mistake([key], `has no effect beside \`${kind}\``, 'Put it in a monitor of its own.')
  if (kind === undefined) return {}
  const wanted = (monitor[kind] ?? '').trim().replace(/^(event|function) /, '')
  const found = abiText === undefined ? fromSignature(kind, wanted) : fromAbi(kind, wanted, abiText)
  if (found.watched === undefined) return found
  const problem = argumentsProblem(monitor, found.watched) ?? conditionProblem(monitor, found.watched)
  return problem === undefined ? found : { problem }
}

type Resolved = ReturnType<typeof resolveMonitor>

function mistake(path: readonly string[], message: string, hint: string): Resolved {
  return { problem: { path, message, hint } }
}

/** Reads a signature as Solidity has it, also with its final semicolon, or an ABI item in JSON. Throws if it is none. */
function parseSignature(kind: Watched['kind'], signature: string): AbiItem.AbiItem {
  if (signature.startsWith('{')) return abiItemsOf([JSON.parse(signature)])[0] as AbiItem.AbiItem
  return AbiItem.from(`${kind === 'event' ? kind : 'function'} ${signature.replace(/\s*;\s*$/, '')}` as string)
}

/** Returns a signature without names and with full types: `f(uint256)` for `f(uint amount)`. */
function canonical(kind: Watched['kind'], signature: string): string {
  try {
    return AbiItem.getSignature(parseSignature(kind, signature))
  } catch {
    return signature.replaceAll(' ', '')
  }
}

function fromSignature(kind: Watched['kind'], signature: string): Resolved {
  try {
    return fromItem(kind, parseSignature(kind, signature))
  } catch {
    const example = {
      event: 'Paid(address indexed to, uint256 amount)',
      function: 'pay(uint256 amount)',
      view: 'total() returns (uint256)',
    }
    return mistake(
      [kind],
      `\`${signature}\` is not a signature`,
      `Name the artifact in \`abi\`, or write it like ${example[kind]}.`,
    )
  }
}

/** Returns the items of an ABI, or of an artifact with an `abi`. They may be signatures. Throws if it is neither. */
export function abiItemsOf(json: unknown): AbiItem.AbiItem[] {
  return abiSchema.parse(json).map((item) => (typeof item === 'string' ? AbiItem.from(item) : item) as AbiItem.AbiItem)
}

function fromAbi(kind: Watched['kind'], wanted: string, abiText: string): Resolved {
  let items: AbiItem.AbiItem[]
  try {
    items = abiItemsOf(JSON.parse(abiText.replace(/^\uFEFF/, '')))
    items = items.filter(({ type }) => type === (kind === 'event' ? kind : 'function'))
    for (const item of items) AbiItem.format(item)
  } catch {
    const hint = 'Name a file such as out/Vault.sol/Vault.json or artifacts/contracts/Vault.sol/Vault.json.'
    return mistake(['abi'], 'the file is neither an ABI in JSON nor an artifact with an `abi`', hint)
  }
  const signatures = items.map((item) => AbiItem.getSignature(item))
  const matching = items.filter((_, index) => {
    return signatures[index] === canonical(kind, wanted) || signatures[index]?.startsWith(`${wanted}(`)
  })
  const [item, other] = matching
  if (item === undefined)
    return mistake(
      [kind],
      `the ABI has no ${kind} \`${wanted}\``,
      `It has: ${signatures.join(', ') || 'none'}. For a proxy, name the artifact of its implementation.`,
    )
  if (other === undefined) return fromItem(kind, item)
  const choices = matching.map((one) => AbiItem.getSignature(one)).join(', ')
  return mistake([kind], `the ABI has several named \`${wanted}\``, `Write one of: ${choices}.`)
}

function fromItem(kind: Watched['kind'], item: AbiItem.AbiItem): Resolved {
  const watched = watchedOf(kind, item)
  if ('anonymous' in item && item.anonymous)
    return mistake(
      [kind],
      `${watched.name} is anonymous, so its logs do not name it`,
      'Watch the function that logs it, or a view.',
    )
  const unreadable = typesIn([...watched.inputs, ...(kind === 'view' ? watched.outputs : [])]).find(
    (type) => !readableType.test(type),
  )
  if (unreadable === undefined) return { watched }
  return mistake(
    [kind],
    `${watched.name} has a parameter of the type ${unreadable}, which cannot be decoded`,
    'Watch another event, function or view.',
  )
}

const readableType = /^(address|bool|string|tuple|bytes\d*|u?int\d*)(\[\d*\])*$/

function typesIn(parameters: readonly Parameter[]): string[] {
  return parameters.flatMap(({ type, components = [] }) => [type, ...typesIn(components)])
}

/** Old contracts have names that Solidity has reserved since, such as `error`. No signature may contain these. */
function storedForm(kind: Watched['kind'], item: AbiItem.AbiItem): string {
  const signature = AbiItem.format(item).replace(/^(event|function) /, '')
  try {
    const isSame = AbiItem.getSignature(parseSignature(kind, signature)) === AbiItem.getSignature(item)
    return isSame ? signature : JSON.stringify(item)
  } catch {
    return JSON.stringify(item)
  }
}

function watchedOf(kind: Watched['kind'], item: AbiItem.AbiItem): Watched {
  return {
    kind,
    name: 'name' in item ? item.name : '',
    hash: AbiItem.getSignatureHash(item),
    inputs: 'inputs' in item ? (item.inputs ?? []) : [],
    outputs: 'outputs' in item ? (item.outputs ?? []) : [],
    signature: storedForm(kind, item),
  }
}

/** Returns the fields of parameters with their values: `order.amount` for a part of a struct, `0` for the first without a name. */
export function fieldsOf(
  parameters: readonly Parameter[],
  values: readonly unknown[] = [],
): { readonly name: string; readonly type: string; readonly value: unknown }[] {
  return parameters.flatMap(({ name, type, components, indexed }, index) => {
    const own = { name: name || `${index}`, type, value: values[index] }
    // An event only logs the hash of an indexed text, list or struct.
    if (indexed && /^(string|bytes|tuple)$|\]$/.test(type)) return [{ ...own, type: 'bytes32' }]
    if (type !== 'tuple' || components === undefined) return [own]
    return fieldsOf(components, Object.values(own.value ?? {})).map((part) => ({
      ...part,
      name: `${own.name}.${part.name}`,
    }))
  })
}

/** Returns the parameters that a condition may compare. The only result of a view is named `result`. */
export function comparedParameters({ kind, inputs, outputs }: Watched): readonly Parameter[] {
  if (kind !== 'view') return inputs
  return outputs.length === 1 ? outputs.map((output) => ({ ...output, name: 'result' })) : outputs
}

/** Converts a value of a monitor to one of an ABI type, hex digits to lower case; `undefined` if it does not fit. */
export function valueAs(type: string, value: MonitorValue): bigint | string | boolean | undefined {
  if (type === 'bool') return typeof value === 'boolean' ? value : undefined
  const text = String(value)
  if (type === 'string') return text
  if (type === 'address') return /^0x[0-9a-f]{40}$/i.test(text) ? text.toLowerCase() : undefined
  const size = /^bytes(\d*)$/.exec(type)?.[1]
  if (size !== undefined)
    return new RegExp(`^0x([0-9a-f]{2})${size ? `{${size}}` : '*'}$`, 'i').test(text) ? text.toLowerCase() : undefined
  if (!/^u?int\d*$/.test(type)) return undefined
  if (/^0x[0-9a-f]{1,64}$/i.test(text)) return BigInt(text)
  const [, whole, fraction = '', exponent = '0'] =
    /^(-?\d{1,78})(?:\.(\d+))?(?:e\+?(\d\d?))?$/i.exec(text.replaceAll('_', '')) ?? []
  const zeros = Number(exponent) - fraction.length
  return whole === undefined || zeros < 0 ? undefined : BigInt(`${whole}${fraction}${'0'.repeat(zeros)}`)
}

function argumentsProblem(
  { args = [] }: Monitor,
  { kind, name, inputs, outputs }: Watched,
): MonitorProblem | undefined {
  if (kind !== 'view')
    return args.length === 0
      ? undefined
      : { path: ['args'], message: 'only a view has arguments', hint: 'Compare parameters under `when`.' }
  if (outputs.length === 0)
    return { path: ['view'], message: `${name} returns nothing`, hint: `Name its result: ${name}() returns (uint256).` }
  if (
    args.length === inputs.length &&
    inputs.every(({ type }, index) => valueAs(type, args[index] ?? '') !== undefined)
  )
    return undefined
  const types = inputs.map(({ type }) => type).join(', ')
  return {
    path: ['args'],
    message: `${name} takes (${types})`,
    hint: 'Give one value of each type; lists and structs are not supported.',
  }
}

export const directionAlone = {
  message: '`direction` needs `changePercent`',
  hint: 'Add `changePercent`, or remove `direction`.',
}

function conditionProblem({ when = {} }: Monitor, watched: Watched): MonitorProblem | undefined {
  const types = new Map(fieldsOf(comparedParameters(watched)).map(({ name, type }) => [name, type]))
  if (watched.kind !== 'view') types.set('tx.from', 'address').set('tx.value', 'uint256')
  if (watched.kind === 'function' && !types.has('caller')) types.set('caller', 'address')
  for (const [field, comparison] of Object.entries(when)) {
    const path = ['when', field]
    const type = types.get(field)
    if (type === undefined)
      return {
        path,
        message: `${watched.name} has no \`${field}\``,
        hint: `Use one of: ${[...types.keys()].join(', ')}.`,
      }
    if (Object.keys(comparison).length === 0)
      return { path, message: 'compares nothing', hint: 'Add `is`, `isNot`, `above` or `below`.' }
    const { changePercent, direction, ...values } = comparison
    if (direction !== undefined && changePercent === undefined) return { path, ...directionAlone }
    if (changePercent !== undefined && watched.kind !== 'view')
      return { path, message: '`changePercent` needs a `view` or a `balance`', hint: 'Use `above` or `below`.' }
    if ((values.above ?? values.below ?? changePercent) !== undefined && !/^u?int\d*$/.test(type))
      return { path, message: `\`${field}\` has the type ${type}, which has no order`, hint: 'Use `is` or `isNot`.' }
    const wrong = Object.values(values)
      .flat()
      .find((value) => value !== undefined && valueAs(type, value) === undefined)
    if (wrong !== undefined)
      return {
        path,
        message: `${JSON.stringify(wrong)} is not a value of the type ${type}`,
        hint: 'Write amounts in the smallest units, such as "2.5e18", and addresses in quotes. Lists cannot be compared.',
      }
  }
  return undefined
}
