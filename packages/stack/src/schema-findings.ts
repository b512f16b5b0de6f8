import { z } from 'zod'
import { alternatives, type StackFinding } from './finding.ts'
import { isRecord, type Path, valueAt } from './path.ts'

const wordOfType: Readonly<Record<string, string>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'a map of keys',
  record: 'a map of keys',
}

/** Validates `value`, located at `prefix` in the description, against `schema`. */
export function schemaFindings(schema: z.ZodType, value: unknown, prefix: Path): readonly StackFinding[] {
  const parsed = schema.safeParse(value, { error: describeIssue, reportInput: true })
  if (parsed.success) return []
  return parsed.error.issues.flatMap((issue) => findingsOf({ issue, schema, value, prefix }))
}

interface IssueContext {
  readonly issue: z.core.$ZodIssue
  readonly schema: z.ZodType
  readonly value: unknown
  readonly prefix: Path
}

/** Adds the words that may stand in the place of a map, such as `local` for a target, to the hint for an unknown key. */
function withWords(finding: StackFinding, union: z.core.$ZodIssueInvalidUnion): StackFinding {
  const words = union.errors
    .flat()
    .flatMap((one) => (one.code === 'invalid_value' && one.path.length === 0 ? one.values : []))
  if (words.length === 0 || finding.message !== 'unknown key') return finding
  return { ...finding, hint: `Use an allowed key, or write ${words.map(String).join(' or ')} instead of the map.` }
}

function findingsOf(context: IssueContext): readonly StackFinding[] {
  const { issue, schema, value, prefix } = context
  const local = issue.path.map((key) => (typeof key === 'symbol' ? String(key) : key))
  const path = [...prefix, ...local]
  const here = schemaAt(schema, local, value)

  if (issue.code === 'unrecognized_keys') {
    const keys = here === undefined ? [] : keysOf(here, valueAt(value, local))
    return issue.keys.map((key) => ({
      path: [...path, key],
      at: 'key',
      message: 'unknown key',
      ...keyAdvice(key, keys),
    }))
  }
  if (issue.code === 'invalid_union') {
    const branch = issue.errors.find((errors) => errors.length > 0 && errors.every((error) => error.path.length > 0))
    const unknown = issue.errors.find((errors) => errors.some((error) => error.code === 'unrecognized_keys'))
    const inner = branch ?? unknown
    if (inner !== undefined)
      return inner
        .flatMap((nested) => findingsOf({ ...context, issue: { ...nested, path: [...issue.path, ...nested.path] } }))
        .map((finding) => (finding.path.length === path.length + 1 ? withWords(finding, issue) : finding))
  }
  const about = here === undefined ? undefined : descriptionOf(here)
  const message = issue.code === 'invalid_key' ? (issue.issues[0]?.message ?? issue.message) : issue.message
  const allowed = allowedBy(issue, here)
  const at = issue.code === 'invalid_key' || issue.input === undefined ? 'key' : 'value'
  const finding = { path, at, message, hint: hintFor(issue, about, here && exampleOf(here, issue.input)) } as const
  const written = typeof issue.input === 'string' ? issue.input : ''
  return [allowed.length === 0 ? finding : { ...finding, ...alternatives(written, allowed.map(String)) }]
}

/** Keys of compose, Kubernetes and process managers, with the key that does their job here. */
const foreignKeys: readonly { readonly pattern: RegExp; readonly key: string; readonly hint: string }[] = [
  { pattern: /^(cwd|work(ing)?_?dir)$/i, key: 'directory', hint: 'Set the working directory with `directory`.' },
  { pattern: /^depends_?on$/i, key: 'needs', hint: 'List the components that must start first under `needs`.' },
  { pattern: /^environment$/, key: 'env', hint: 'Set variables under `env`.' },
  { pattern: /^env_?file$/i, key: 'env', hint: 'Set variables under `env`, or let the program read the file itself.' },
]

function keyAdvice(written: string, keys: readonly string[]): Pick<StackFinding, 'hint' | 'allowed' | 'nearest'> {
  const foreign = foreignKeys.find(({ pattern, key }) => pattern.test(written) && keys.includes(key))
  return foreign
    ? { hint: foreign.hint }
    : { hint: 'Remove it, or use an allowed key.', ...alternatives(written, keys) }
}

function allowedBy(issue: z.core.$ZodIssue, schema: z.core.$ZodType | undefined): readonly string[] {
  if (issue.code === 'invalid_value') return issue.values.map(String)
  if (issue.code !== 'invalid_union') return []
  if ('options' in issue && Array.isArray(issue.options)) return issue.options.map(String)
  return schema === undefined ? [] : optionsOf(schema)
}

function hintFor(issue: z.core.$ZodIssue, about: string | undefined, example: string | undefined): string {
  const isMap =
    issue.code === 'invalid_type' ? ['object', 'record'].includes(issue.expected) : issue.code === 'invalid_union'
  const isUnquoted =
    issue.code === 'invalid_type' && issue.expected === 'string' && /^(number|boolean)$/.test(typeof issue.input)
  const hint = [
    ...(isUnquoted ? ['Put it in quotes.'] : []),
    ...(isMap && example?.startsWith('{') ? [`Write it as ${example}.`] : []),
    ...(about !== undefined && saysMore(about, issue.message) ? [`${about}.`] : []),
  ]
  return hint.join(' ') || 'Correct the value; `windlass schema` describes every key.'
}

function saysMore(about: string, message: string): boolean {
  const known = message.toLowerCase()
  return about
    .toLowerCase()
    .split(/\W+/)
    .some((word) => !known.includes(word))
}

/** The smallest value of a schema, `{kind: node, component: …}`, in the form that `input` names, if it names one. */
function exampleOf(schema: z.core.$ZodType, input: unknown): string {
  if (schema instanceof z.ZodUnion) {
    const examples = schema.options.map((option) => exampleOf(option, undefined))
    return examples.find((example) => example.includes(`: ${String(input)},`)) ?? examples[0] ?? '…'
  }
  if (schema instanceof z.ZodLiteral) return String(schema.value)
  if (schema instanceof z.ZodArray) return `[${exampleOf(schema.element, undefined)}]`
  if (schema instanceof z.ZodRecord) return `{name: ${exampleOf(schema.valueType, undefined)}}`
  if (schema instanceof z.ZodObject) {
    const fields = Object.entries(schema.shape)
    const required = fields.filter(([, field]) => !z.safeParse(field, undefined).success)
    const shown = required.length > 0 ? required : fields.slice(0, 1)
    return `{${shown.map(([key, field]) => `${key}: ${exampleOf(field, undefined)}`).join(', ')}}`
  }
  const inner = unwrapOnce(schema)
  if (inner !== undefined) return exampleOf(inner, input)
  if (!(schema instanceof z.ZodNumber)) return '…'
  return schema.maxValue === 65_535 ? '8080' : String(Math.max(1, schema.minValue ?? 1))
}

/** Error messages in the terms of the description. They never contain the value: it might be a secret. */
function describeIssue(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.input === undefined && issue.code !== 'unrecognized_keys') return 'is missing'
  switch (issue.code) {
    case 'invalid_type':
      return `expected ${wordOfType[String(issue.expected)] ?? String(issue.expected)}, found ${wordFor(issue.input)}`
    case 'invalid_value':
    case 'invalid_union':
      return 'is not one of the allowed values'
    case 'too_small':
      return boundMessage('at least', issue.minimum, issue.origin)
    case 'too_big':
      return boundMessage('at most', issue.maximum, issue.origin)
    default:
      return undefined
  }
}

function boundMessage(relation: string, bound: unknown, origin: unknown): string {
  if (origin === 'string') return bound === 1 ? 'is empty' : `expected ${relation} ${String(bound)} characters`
  return `expected ${relation} ${String(bound)}${origin === 'array' ? ' entries' : ''}`
}

function wordFor(value: unknown): string {
  if (value === null) return 'nothing'
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object') return 'a map of keys'
  return wordOfType[typeof value] ?? typeof value
}

/** The schema that applies at `path` of `value`, or undefined if it cannot be determined. */
function schemaAt(schema: z.core.$ZodType, path: Path, value: unknown): z.core.$ZodType | undefined {
  const [key, ...rest] = path
  if (key === undefined) return schema
  const next = step(unwrap(schema, value), key)
  return next === undefined ? undefined : schemaAt(next, rest, valueAt(value, [key]))
}

/** The description of the schema, or of one that it wraps. */
function descriptionOf(schema: z.core.$ZodType): string | undefined {
  const description = z.globalRegistry.get(schema)?.description
  const inner = description === undefined ? unwrapOnce(schema) : undefined
  return inner === undefined ? description : descriptionOf(inner)
}

/** The keys that `schema` allows in the map `value`; empty if any key is allowed. */
function keysOf(schema: z.core.$ZodType, value: unknown): readonly string[] {
  const inner = unwrap(schema, value)
  if (inner instanceof z.ZodRecord && inner.keyType instanceof z.ZodEnum) return inner.keyType.options.map(String)
  return inner instanceof z.ZodObject ? Object.keys(inner.shape) : []
}

/** The alternatives to suggest if no option of a union matches: its literals, and the keys of its maps. */
function optionsOf(schema: z.core.$ZodType): readonly string[] {
  if (!(schema instanceof z.ZodUnion)) return []
  return schema.options.flatMap((option) => {
    if (option instanceof z.ZodLiteral) return [...option.values].map(String)
    return option instanceof z.ZodObject ? [`{${Object.keys(option.shape).join(', ')}}`] : []
  })
}

function step(schema: z.core.$ZodType, key: string | number): z.core.$ZodType | undefined {
  if (schema instanceof z.ZodObject) return schema.shape[key]
  if (schema instanceof z.ZodRecord) return schema.valueType
  if (schema instanceof z.ZodArray) return schema.element
  return undefined
}

function unwrap(schema: z.core.$ZodType, value: unknown): z.core.$ZodType {
  const option = schema instanceof z.ZodUnion ? optionFor(schema, value) : undefined
  const inner = option ?? unwrapOnce(schema)
  return inner === undefined ? schema : unwrap(inner, value)
}

function unwrapOnce(schema: z.core.$ZodType): z.core.$ZodType | undefined {
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault || schema instanceof z.ZodOptional)
    return schema.unwrap()
  return schema instanceof z.ZodPipe ? schema.in : undefined
}

/** The union option that `value` was meant for: selected by its discriminator, or the only option that is a map. */
function optionFor(union: z.ZodUnion, value: unknown): z.core.$ZodType | undefined {
  const maps = union.options.filter((option) => option instanceof z.ZodObject)
  if (!isRecord(value)) return undefined
  if (!(union instanceof z.ZodDiscriminatedUnion)) return maps[0]
  const { discriminator } = union.def
  return maps.find((option) => {
    const tag: unknown = option.shape[discriminator]
    return tag instanceof z.ZodLiteral && tag.values.has(value[discriminator] as never)
  })
}
