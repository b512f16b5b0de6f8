import { hexToBigInt, hexToBytes, type PrefixedHexString } from '@ethereumjs/util'
import { z } from 'zod'

/**
 * Errors for JSON of the wrong type in the wording of go-ethereum, including its Go types, because clients and
 * conformance suites compare the text.
 */

/** The Go type that an object schema corresponds to. */
interface GoType {
  /** For example `ethapi.TransactionArgs`. */
  readonly name: string
  /**
   * Returns the Go name of a field from its path without positions in lists; by default `TransactionArgs.` and the path.
   * Undefined for a value that go-ethereum reads on its own.
   */
  readonly fieldName?: (path: readonly string[]) => string | undefined
}

export const goTypes = z.registry<GoType>()

/** Returns the Go type of a parameter, which may be optional. */
export function goTypeOf(schema: z.ZodType): GoType | undefined {
  const isWrapped =
    schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodPrefault
  return goTypes.get(schema) ?? (isWrapped ? goTypeOf(schema.unwrap() as z.ZodType) : undefined)
}

/** Returns the name of a field in a Go structure whose fields start in upper case in errors. */
export function upperCaseField(field: string): string {
  return field.charAt(0).toUpperCase() + field.slice(1)
}

/** The Go types of the items of lists whose required fields are checked one by one. */
const itemTypes: Readonly<Record<string, string>> = {
  accessList: 'AccessTuple',
  authorizationList: 'SetCodeAuthorization',
}

/** Returns the error function of a schema that corresponds to a Go type. */
export function wrongType(goType: string): (issue: { readonly input?: unknown }) => string | undefined {
  return ({ input }) => (input === undefined ? undefined : unmarshal(typeName(input), goType))
}

/** The message for a field that is missing. */
export const missingValue = 'missing value'

function typeName(value: unknown): string {
  if (Array.isArray(value)) return 'array'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

/** Returns the message of an issue, with its path if the issue is inside the value. */
export function issueText(issue: z.core.$ZodIssue, goType: GoType | undefined): string {
  const { message, path } = issue
  const [keyIssue] = issue.code === 'invalid_key' ? issue.issues : []
  if (keyIssue) return issueText({ ...keyIssue, path: path.slice(0, -1) }, goType)
  if (path.length === 0) return message
  const fields = path.filter((step) => typeof step === 'string')
  if (message === missingValue) {
    const item = itemTypes[fields.at(-2) ?? '']
    return `missing required field '${fields.at(-1)}'${item === undefined ? '' : ` for ${item}`}`
  }
  if (message.includes(' into Go value of type ')) {
    if (goType === undefined) return message
    const { name, fieldName = (steps) => [name.split('.').at(-1), ...steps].join('.') } = goType
    const field = fieldName(fields)
    return field === undefined ? message : message.replace('Go value', `Go struct field ${field}`)
  }
  // Messages of go-ethereum do not contain the path. They start in lower case, unlike those of the schema library.
  return /^[a-z]/.test(message) ? message : `${path.join('.')}: ${message}`
}

/**
 * Schemas for hexadecimal text that is converted to bytes or bigints.
 *
 * Errors use the wording of go-ethereum, including its Go types, because clients and conformance suites compare the
 * text.
 */

/** Accepts text without a problem and converts it. `pattern` and `title` describe the type in the OpenRPC document. */
function hexSchema<Output>(options: {
  readonly title: string
  readonly pattern: string
  /** Returns the problem with a text; `undefined` if it is valid. */
  readonly problemOf: (text: string) => string | undefined
  readonly convert: (hex: PrefixedHexString) => Output
  /** Name of the Go type in error messages. */
  readonly goType: string
}) {
  const { title, pattern, problemOf, convert, goType } = options
  return z
    .string({ error: ({ input }) => (input === undefined ? missingValue : unmarshal('non-string', goType)) })
    .transform((text, context): Output => {
      const problem = problemOf(text)
      if (problem === undefined) return convert(lowerPrefix(text))
      context.addIssue(problem)
      return z.NEVER
    })
    .meta({ title, type: 'string', pattern })
}

/** Replaces the prefix `0X`, which is allowed, with `0x`, which conversions require. */
export function lowerPrefix(text: string): PrefixedHexString {
  return text.startsWith('0X') ? `0x${text.slice(2)}` : (text as PrefixedHexString)
}

/** Returns the problem with hexadecimal bytes; `undefined` if they are valid. Empty text means no bytes. */
export function digitsProblem(text: string): string | undefined {
  return formProblem(text) ?? (/^(0[xX][0-9a-fA-F]*)?$/.test(text) ? undefined : 'invalid hex string')
}

function formProblem(text: string): string | undefined {
  if (text === '') return undefined
  if (!/^0[xX]/.test(text)) return 'hex string without 0x prefix'
  return text.length % 2 === 0 ? undefined : 'hex string of odd length'
}

/** Returns the problem with a hexadecimal number of at most `bits` bits; `undefined` if it is valid. */
export function quantityProblem(text: string, bits: 64 | 256): string | undefined {
  if (text === '') return 'empty hex string'
  if (!/^0[xX]/.test(text)) return 'hex string without 0x prefix'
  if (text.length === 2) return 'hex string "0x"'
  if (text.length > 3 && text[2] === '0') return 'hex number with leading zero digits'
  if (text.length - 2 > bits / 4) return `hex number > ${bits} bits`
  return /^0[xX][0-9a-fA-F]+$/.test(text) ? undefined : 'invalid hex string'
}

function unmarshal(problem: string | undefined, goType: string): string | undefined {
  return problem && `json: cannot unmarshal ${problem} into Go value of type ${goType}`
}

function bytesSchema(length: number, title: string, goType: string) {
  return hexSchema({
    title,
    goType,
    pattern: `^0x[0-9a-fA-F]{${length * 2}}$`,
    convert: hexToBytes,
    problemOf(text) {
      const digits = Math.max(0, text.length - 2)
      if (formProblem(text) === undefined && digits !== length * 2)
        return `hex string has length ${digits}, want ${length * 2} for ${goType}`
      return unmarshal(digitsProblem(text), goType)
    },
  })
}

export const addressBytesSchema = bytesSchema(20, 'address', 'common.Address')
export const hashBytesSchema = bytesSchema(32, '32-byte hash', 'common.Hash')

/** Text that `schema` accepts. There may be thousands, so that it only checks those that do not match `usual`. */
function textSchema(schema: z.ZodType, usual: RegExp) {
  return z.string().superRefine((text, context) => {
    if (usual.test(text)) return
    const [issue] = schema.safeParse(text).error?.issues ?? []
    if (issue) context.addIssue(issue.message)
  })
}

export const addressTextSchema = textSchema(addressBytesSchema, /^0x[0-9a-fA-F]{40}$/)
const hash = /^0x[0-9a-fA-F]{64}$/
const slotsByHashSchema = z.record(textSchema(hashBytesSchema, hash), hashBytesSchema, {
  error: wrongType('map[common.Hash]common.Hash'),
})

/** Values of storage slots, both as text. Tens of thousands are checked at once, because the library takes 100 ms for them. */
export const slotsSchema = z
  .unknown()
  .transform((slots, context) => {
    const isUsual =
      typeof slots === 'object' && Object.entries(slots ?? {}).every((slot) => slot.every((text) => hash.test(text)))
    if (!isUsual)
      for (const issue of slotsByHashSchema.safeParse(slots).error?.issues ?? []) context.addIssue({ ...issue })
    return slots as Readonly<Record<string, string>>
  })
  .meta({
    type: 'object',
    additionalProperties: { title: '32-byte hash', type: 'string', pattern: '^0x[0-9a-fA-F]{64}$' },
  })

export const dataSchema = hexSchema({
  title: 'bytes',
  goType: 'hexutil.Bytes',
  pattern: '^0x([0-9a-fA-F]{2})*$',
  problemOf: (text) => unmarshal(digitsProblem(text), 'hexutil.Bytes'),
  convert: (hex) => hexToBytes(hex.length === 0 ? '0x' : hex),
})

function numberSchema(bits: 64 | 256, goType: string) {
  return hexSchema({
    goType,
    title: bits === 64 ? 'hex-encoded 64-bit number' : 'hex-encoded number',
    pattern: `^0x(0|[1-9a-fA-F][0-9a-fA-F]{0,${bits / 4 - 1}})$`,
    // Empty text means 0.
    problemOf: (text) => (text === '' ? undefined : unmarshal(quantityProblem(text, bits), goType)),
    convert: (hex) => (hex.length === 0 ? 0n : hexToBigInt(hex)),
  })
}

/** A number of up to 256 bits. */
export const quantitySchema = numberSchema(256, '*hexutil.Big')

/** A number of up to 256 bits that is part of a signature. */
export const wordQuantitySchema = numberSchema(256, '*uint256.Int')

/** A number of up to 64 bits. */
export const uint64Schema = numberSchema(64, 'hexutil.Uint64')

/** An index in a list. */
export const indexSchema = numberSchema(64, 'hexutil.Uint')
