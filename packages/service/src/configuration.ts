import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { isRecord, jsonIn } from '@windlass/interfaces/json-text'
import { configFileVariable, variableOfKey } from '@windlass/interfaces/process-environment'
import { looksSecret } from '@windlass/interfaces/secret-names'
import { z } from 'zod'

type JsonSchema = z.core.JSONSchema.JSONSchema
type Environment = Readonly<Record<string, string | undefined>>

interface ReadConfigurationOptions<Schema extends z.ZodObject> {
  readonly schema: Schema
  /** The environment variables of the process. */
  readonly environment: Environment
  readonly readFile: (path: string) => Promise<string>
}

/**
 * Reads the configuration of a process from the file and the variables that the contract defines.
 *
 * @throws CodedError `SERVICE_CONFIGURATION_INVALID` with all problems at once, also as `details.problems`.
 */
export async function readConfiguration<Schema extends z.ZodObject>(
  options: ReadConfigurationOptions<Schema>,
): Promise<z.output<Schema>> {
  const { schema, environment, readFile } = options
  const path = environment[configFileVariable]
  const file = path === undefined ? { values: {} } : await readConfigurationFile(path, readFile)
  const variables = readVariables(schema, environment)

  const named = { ...file.values, ...variables }
  const input = withFiles(named, environment) as typeof named
  // Compiling the schema would take longer than its only use.
  const result = schema.safeParse(input, { jitless: true })
  if (result.success && file.problem === undefined) return result.data

  const jsonSchema = jsonSchemaOf(schema)
  const sourceOf = (key: string, missing: boolean): string => {
    if (missing) return `set it as ${variableOfKey(key)} or in ${path ?? `the file named by ${configFileVariable}`}`
    return key in variables || path === undefined ? `from ${variableOfKey(key)}` : `from ${path}`
  }
  const invalid = (result.error?.issues ?? [])
    // Keys that an unreadable file may contain are not reported as missing.
    .filter((issue) => file.problem === undefined || String(issue.path[0]) in variables)
    .flatMap((issue) => problemsOf({ issue, input, jsonSchema, sourceOf }))
  const problems = [...(file.problem === undefined ? [] : [file.problem]), ...invalid]
  throw new CodedError(
    'SERVICE_CONFIGURATION_INVALID',
    `The configuration is invalid: ${problems.map(problemText).join('; ')}`,
    { hint: 'Correct these values and start the process again.', details: { problems } },
  )
}

/**
 * Replaces `$API_KEY_FILE` by the value of that variable in every key that names a file. A target decides where the
 * files of secrets are, and passes their paths in variables. Unset variables stay, and are reported when the file is read.
 */
function withFiles(value: unknown, environment: Environment): unknown {
  if (Array.isArray(value)) return value.map((item) => withFiles(item, environment))
  if (!isRecord(value)) return value
  const pathOf = (text: string) => (text.startsWith('$') ? environment[text.slice(1)] : undefined) ?? text
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [
      key,
      typeof item === 'string' && /File$/.test(key) ? pathOf(item) : withFiles(item, environment),
    ]),
  )
}

interface ConfigurationFile {
  readonly values: Readonly<Record<string, unknown>>
  readonly problem?: ConfigurationProblem
}

async function readConfigurationFile(
  path: string,
  readFile: (path: string) => Promise<string>,
): Promise<ConfigurationFile> {
  const unusable = (given: string): ConfigurationFile => ({
    values: {},
    problem: { key: configFileVariable, given, allowed: 'a readable file that contains one JSON object', source: path },
  })
  let text: string
  try {
    text = await readFile(path)
  } catch (error) {
    return unusable(`cannot read the file: ${describeError(error).message}`)
  }
  try {
    const value: unknown = JSON.parse(text)
    if (isRecord(value)) return { values: value }
    return unusable('the JSON in the file is not an object')
  } catch (error) {
    // Only the position: the parser's message quotes the text, which may contain a secret.
    const position = /\(line \d+ column \d+\)/.exec(describeError(error).message)
    return unusable(`the file is not valid JSON ${position?.[0] ?? ''}`.trimEnd())
  }
}

function jsonSchemaOf(schema: z.ZodType): JsonSchema {
  return z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
}

function readVariables(schema: z.ZodObject, environment: Environment): Readonly<Record<string, unknown>> {
  const values: Record<string, unknown> = {}
  for (const [key, property] of Object.entries(schema.shape)) {
    const text = environment[variableOfKey(key)]
    if (text === undefined) continue
    const isText = jsonSchemaOf(property).type === 'string'
    const json = isText ? undefined : jsonIn(text)
    // Text that is not JSON is left for the schema to reject, because the schema knows what is allowed instead.
    values[key] = json === undefined ? text : json
  }
  return values
}

/** One problem in a configuration. Contains no value that looks like a secret. */
export interface ConfigurationProblem {
  /** Path of the key: `consensus.blockTimeSeconds`. */
  readonly key: string
  /** The value that was found, in words. */
  readonly given: string
  /** The allowed values, in words. */
  readonly allowed: string
  /** The file or variable that the value came from, or where to set it. */
  readonly source: string
}

/** The problem as one line of text. */
function problemText({ key, given, allowed, source }: ConfigurationProblem): string {
  return `${key}: ${given}, expected ${allowed} (${source})`
}

/** Converts an issue that a schema found in `input` into problems. */
function problemsOf(options: {
  readonly issue: z.core.$ZodIssue
  readonly input: unknown
  readonly jsonSchema: JsonSchema
  readonly sourceOf: (topLevelKey: string, missing: boolean) => string
}): readonly ConfigurationProblem[] {
  const { issue, input, jsonSchema, sourceOf } = options
  const path = issue.path.map(String)
  if (issue.code === 'unrecognized_keys') {
    const known = Object.keys(valueAt(jsonSchema, ['properties', ...path.flatMap((key) => [key, 'properties'])]) ?? {})
    return issue.keys.map((key) => ({
      key: [...path, key].join('.'),
      given: 'unknown key',
      allowed: known.length > 0 ? `one of ${known.join(', ')}` : 'none',
      source: sourceOf(path[0] ?? key, false),
    }))
  }
  const value = valueAt(input, path)
  const given = issue.code === 'invalid_key' ? 'unknown key' : givenText(path, value)
  const missing = path.length === 1 && value === undefined
  return [{ key: path.join('.'), given, allowed: allowedText(issue), source: sourceOf(path[0] ?? '', missing) }]
}

/**
 * A value in a form that can be shown: hidden if a key of its path looks like a secret, credentials in addresses
 * masked.
 */
function givenText(path: readonly string[], value: unknown): string {
  if (value === undefined) return 'missing'
  if (path.some(looksSecret)) return 'found a hidden value'
  if (Array.isArray(value)) return `found a list of ${value.length}`
  if (typeof value === 'object' && value !== null) return 'found an object'
  const text = (typeof value === 'string' ? JSON.stringify(value) : String(value)).replaceAll(userInfo, '//…@')
  return `found ${text.length > 80 ? `${text.slice(0, 80)}…` : text}`
}

const userInfo = /\/\/[^/@\s]+@/g

function valueAt(input: unknown, path: readonly string[]): unknown {
  let value = input
  for (const key of path) {
    value = typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined
  }
  return value
}

const typeNames: Readonly<Record<string, string>> = {
  array: 'a list',
  boolean: 'true or false',
  int: 'a whole number',
  number: 'a number',
  object: 'an object',
  record: 'an object',
  string: 'text',
}

function allowedText(issue: z.core.$ZodIssue): string {
  switch (issue.code) {
    case 'invalid_type':
      return typeNames[issue.expected] ?? issue.expected
    case 'invalid_value':
      return `one of ${issue.values.map(String).join(', ')}`
    case 'too_big':
      return `${issue.inclusive ? 'at most' : 'less than'} ${issue.maximum}${unitOf(issue.origin)}`
    case 'too_small':
      return `${issue.inclusive ? 'at least' : 'more than'} ${issue.minimum}${unitOf(issue.origin)}`
    case 'invalid_key':
      return issue.issues.map(allowedText).join(' and ')
    case 'invalid_format':
      return issue.format === 'url' ? 'an address such as http://127.0.0.1:8546' : issue.message
    case 'invalid_union':
      if ('options' in issue && issue.options !== undefined) return `one of ${issue.options.map(String).join(', ')}`
      return issue.errors.flatMap((issues) => issues.map(allowedText)).join(' or ') || issue.message
    default:
      return issue.message
  }
}

function unitOf(origin: string): string {
  if (origin === 'array') return ' entries'
  return origin === 'string' ? ' characters' : ''
}
