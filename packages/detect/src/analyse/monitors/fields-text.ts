import { quoted } from '@windlass/interfaces/monitor-match'
import type { Fields } from '../../schemas/abi-data.ts'
import type { Watched } from '../../schemas/monitor-abi.ts'
import type { Monitor } from '../../schemas/monitor-config.ts'
import { parseAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'

const maxValueLength = 80
const maxShownFields = 8

/** Formats a field by its meaning, such as whole tokens; `undefined` if none is known. */
type Unit = (field: Fields[number], all: Fields) => string | undefined

const amountNames = /amount|value|wad|balance|supply|allowance/i

/**
 * An ABI has no units. A number counts as tokens if the transaction moved as many, or if it is named like an amount and
 * one token is at hand: among the fields and arguments, or else the contract itself.
 */
export function unitOf(
  {
    address,
    args = [],
    watched,
  }: Pick<Monitor, 'args'> & { readonly address: string; readonly watched: Watched | undefined },
  assets: Assets,
  moved: readonly Amount[] = [],
): Unit {
  return ({ name, type, value }, all) => {
    if (!type.startsWith('uint') || Array.isArray(value)) return undefined
    const amount = Number(value)
    const namedAmong = (values: readonly unknown[]) =>
      values
        .filter((one) => typeof one === 'string' && /^0x(?!0{40})[0-9a-f]{40}$/i.test(one))
        .map((one) => parseAddress(String(one)))
        .filter((token) => assets.named({ amount, token }).name !== null)
    const mentioned = namedAmong([...all.map((field) => field.value), ...args])
    const atHand = mentioned.length > 0 ? mentioned : namedAmong([address])
    const isAmount = amountNames.test(name === 'result' ? (watched?.name ?? '') : name)
    const token =
      moved.find((one) => one.token !== undefined && Math.abs(one.amount / amount - 1) < 1e-12)?.token ??
      (isAmount && atHand.length === 1 ? atHand[0] : undefined)
    const whole = token && assets.named({ amount, token })
    return whole?.name
      ? `${whole.units.toLocaleString('en', { maximumSignificantDigits: 15 })} ${whole.name}`
      : undefined
  }
}

/** Formats fields for a sentence: `to 0x…, amount 5`. */
export function fieldsText(fields: Fields, unit?: Unit): string {
  const shown = fields
    .slice(0, maxShownFields)
    .map((field) => `${field.name} ${unit?.(field, fields) ?? valueText(field)}`)
  return (fields.length > maxShownFields ? [...shown, '…'] : shown).join(', ')
}

function valueText({ type, value }: Fields[number]): string {
  if (Array.isArray(value)) return `of ${value.length} items`
  const text = type === 'address' ? String(value).toLowerCase() : String(value)
  const shown = text.length > maxValueLength ? `${text.slice(0, maxValueLength)}…` : text
  return type === 'string' ? quoted(shown) : shown
}
