import { quoted } from '@windlass/interfaces/monitor-match'
import * as AbiItem from 'ox/AbiItem'
import * as Hash from 'ox/Hash'
import * as Hex from 'ox/Hex'
import type { CallFailure } from '../../read/transactions/transaction.ts'
import { decodeParameters, type Fields } from '../../schemas/abi-data.ts'
import { type DecodingItem, decodingItemsIn, isRoleGetter } from '../../schemas/decoding-items.ts'
import { commonRoles, commonSignatures, panics } from './common-names.ts'
import { fieldsText } from './fields-text.ts'

const selectorLength = 10
const maxNestedCalls = 2
const maxReasonLength = 200
const maxForwardedCalls = 20
const defaultAdminRole = `0x${'0'.repeat(64)}`

/** Puts calldata, revert data and the IDs of roles into words. */
export class Decoder {
  readonly #items = new Map<string, DecodingItem>()
  readonly #roles = new Map<unknown, string>(commonRoles.map((name) => [hashOfName(name), name]))

  constructor() {
    this.learn(decodingItemsIn(commonSignatures))
  }

  learn(items: readonly DecodingItem[]): void {
    for (const item of items) {
      this.#items.set(`${item.type} ${AbiItem.getSelector(item as AbiItem.AbiItem)}`, item)
      if (isRoleGetter(item) && item.name !== 'DEFAULT_ADMIN_ROLE') this.#roles.set(hashOfName(item.name), item.name)
    }
  }

  /** Returns the name of the role in a field, if it is known. */
  roleOf({ name, type, value }: Fields[number]): string | undefined {
    if (type !== 'bytes32') return undefined
    return value === defaultAdminRole && /role/i.test(name) ? 'DEFAULT_ADMIN_ROLE' : this.#roles.get(value)
  }

  /** Returns the names of the known roles by their fields; `undefined` if there are none. */
  rolesIn(fields: Fields): Record<string, string> | undefined {
    const roles = fields.map((field) => [field.name, this.roleOf(field)]).filter(([, role]) => role !== undefined)
    return roles.length === 0 ? undefined : Object.fromEntries(roles)
  }

  /** Formats calldata: `setFee(fee 5)`. */
  callText(input: string): string {
    if (input.length < selectorLength) return 'a plain payment'
    return this.#text('function', input) ?? `the unknown function ${input.slice(0, selectorLength)}`
  }

  /** Says why a call failed. */
  reasonText({ output = '0x', error }: CallFailure): string {
    if (output.length < selectorLength)
      return /^(execution )?reverted$/i.test(error)
        ? 'a revert without a reason'
        : quoted(error.slice(0, maxReasonLength))
    const { name, fields: [first] = [] } = this.#decode('error', output) ?? {}
    if (name === 'Error' && typeof first?.value === 'string') return quoted(first.value.slice(0, maxReasonLength))
    const panic = name === 'Panic' ? panics.get(first?.value) : undefined
    return panic ?? this.#text('error', output) ?? `the unknown error ${output.slice(0, selectorLength)}`
  }

  /** Formats the calls that the event or function of a timelock or a governor carries: `setFee(fee 5) on 0x…`. */
  forwardedCalls(fields: Fields): string[] {
    const valuesOf = (names: RegExp, type: string) =>
      [fields.find((field) => names.test(field.name) && field.type.replace('[]', '') === type)?.value ?? []]
        .flat()
        .map(String)
    const inputs = valuesOf(/^_?(data|payload|calldata)s?$/i, 'bytes')
    const signatures = valuesOf(/^_?signatures?$/, 'string')
    return valuesOf(/^_?targets?$/, 'address')
      .slice(0, Math.min(inputs.length, maxForwardedCalls))
      .map((target, index) => {
        const [input = '0x', signature] = [inputs[index], signatures[index]]
        return `${signature ? this.#signedCallText(signature, input) : this.callText(input)} on ${target.toLowerCase()}`
      })
  }

  /** Compound's timelock has the signature as a text, and the arguments without a selector. */
  #signedCallText(signature: string, data: string): string {
    const known = this.#text('function', `${hashOfName(signature).slice(0, selectorLength)}${data.slice(2)}`)
    if (known !== undefined) return known
    const [, name, types = ''] = /^(\w{1,80})\(([a-z0-9,]{0,200})\)$/.exec(signature) ?? []
    const fields = decodeParameters(
      types.split(',').flatMap((type) => (type ? { type } : [])),
      data,
    )
    return name && fields ? `${name}(${fieldsText(fields)})` : quoted(signature.slice(0, maxReasonLength))
  }

  #text(type: DecodingItem['type'], data: string, depth = 0): string | undefined {
    const decoded = this.#decode(type, data)
    const meaningOf = (field: Fields[number]) =>
      field.type === 'bytes' && depth < maxNestedCalls
        ? this.#text('function', String(field.value), depth + 1)
        : this.roleOf(field)
    return decoded && `${decoded.name}(${decoded.fields ? fieldsText(decoded.fields, meaningOf) : 'invalid arguments'})`
  }

  #decode(
    type: DecodingItem['type'],
    data: string,
  ): { readonly name: string; readonly fields: Fields | undefined } | undefined {
    const item = this.#items.get(`${type} ${data.slice(0, selectorLength).toLowerCase()}`)
    return item && { name: item.name, fields: decodeParameters(item.inputs, `0x${data.slice(selectorLength)}`) }
  }
}

function hashOfName(name: string): string {
  return Hash.keccak256(Hex.fromString(name))
}
