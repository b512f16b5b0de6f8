import { z } from 'zod'
import { componentKinds, isComponentKind } from './component.ts'
import { variablesSchema } from './components/name.ts'
import { descriptionSchema } from './description.ts'
import { componentOverrideSchema, kindOverridesSchema } from './environment.ts'
import { isRecord } from './path.ts'

/** Identifies the schema wherever it is copied to. */
const schemaId = 'urn:windlass:stack'
const definitionsPath = '#/definitions/'

/**
 * The structure of a description as JSON Schema draft 7, which YAML editors support. Semantic rules are left to the
 * checks.
 */
export function stackJsonSchema(): Readonly<Record<string, unknown>> {
  const { definitions, ...schema } = z.toJSONSchema(descriptionSchema, {
    io: 'input',
    target: 'draft-7',
    override: ({ zodSchema, jsonSchema }) => {
      // Safe-integer limits and string keys carry no information for an editor.
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum
      if (Object.keys(jsonSchema.propertyNames ?? {}).join() === 'type') delete jsonSchema.propertyNames
      // The YAML loader turns these booleans into text.
      if (zodSchema === variablesSchema.valueType) {
        jsonSchema.anyOf = [{ ...jsonSchema }, { type: 'boolean' }]
        delete jsonSchema.type
        delete jsonSchema.maxLength
      }
      if (zodSchema === componentOverrideSchema)
        Object.assign(jsonSchema, { anyOf: componentKinds.map((kind) => partReference(kind)) })
      if (zodSchema === kindOverridesSchema) {
        delete jsonSchema.propertyNames
        const properties = componentKinds.map((kind) => [kind, partReference(kind)])
        Object.assign(jsonSchema, { properties: Object.fromEntries(properties), additionalProperties: false })
      }
    },
  })
  const whole = isRecord(definitions) ? definitions : {}
  // On a local target, `run` or `build` replace the image. A validator has that of its client.
  for (const kind of ['service', 'job', 'database', 'validator']) {
    const program = whole[kind]
    if (isRecord(program) && Array.isArray(program['required']))
      Object.assign(program, { required: program['required'].filter((key) => key !== 'image') })
  }
  // Omitted resource sizes default to those of the kind.
  for (const sizes of [whole['resources'], whole['amounts']]) if (isRecord(sizes)) delete sizes['required']
  return {
    $id: schemaId,
    title: 'Windlass stack',
    ...schema,
    definitions: { ...whole, ...partsOf(whole) },
  }
}

/** Derives a partial definition for every definition that an override may contain in part. */
function partsOf(whole: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const parts: Record<string, unknown> = {}
  const pending: string[] = [...componentKinds]
  for (const name of pending) {
    if (Object.hasOwn(parts, partOf(name))) continue
    const part = partial(whole[name], `${definitionsPath}${name}`, (other) => pending.push(other))
    // The kind of a component cannot be overridden.
    if (isRecord(part) && isRecord(part['properties']) && isComponentKind(name)) delete part['properties']['kind']
    parts[partOf(name)] = part
  }
  return parts
}

/** Name of the definition that accepts any part of definition `name`. */
function partOf(name: string): string {
  return `${name}Part`
}

function partReference(name: string): Readonly<Record<string, unknown>> {
  return { $ref: `${definitionsPath}${partOf(name)}` }
}

/**
 * Makes all keys of a schema optional and nullable: null removes a key. This is the schema of an environment's overrides.
 * `place` is the path of the original schema, which is referenced if an override must contain the value as a whole.
 */
function partial(schema: unknown, place: string, needPart: (definition: string) => void): unknown {
  if (!isRecord(schema)) return schema
  const reference = referenceOf(schema)
  if (reference !== undefined) {
    needPart(reference)
    return partReference(reference)
  }
  const form = ['oneOf', 'anyOf'].find((key) => Array.isArray(schema[key]))
  if (form !== undefined && Array.isArray(schema[form]))
    // `anyOf`, because a partial value may match more than one option.
    return { anyOf: schema[form].map((option, index) => partial(option, `${place}/${form}/${index}`, needPart)) }
  const { id: _, required: __, default: ___, properties, additionalProperties, ...rest } = schema
  if (isRecord(additionalProperties)) {
    const part = partial(additionalProperties, `${place}/additionalProperties`, needPart)
    return { ...rest, additionalProperties: orNull(part) }
  }
  if (!isRecord(properties)) return { $ref: place }
  const parts = Object.entries(properties).map(([key, value]) => [
    key,
    orNull(partial(value, `${place}/properties/${key}`, needPart)),
  ])
  return { ...rest, properties: Object.fromEntries(parts), additionalProperties: false }
}

/** The name of the definition, if the schema is only a reference to one. */
function referenceOf(schema: Readonly<Record<string, unknown>>): string | undefined {
  const inner: unknown = Array.isArray(schema['allOf']) ? schema['allOf'][0] : schema
  const reference = isRecord(inner) ? inner['$ref'] : undefined
  return typeof reference === 'string' ? reference.slice(definitionsPath.length) : undefined
}

function orNull(schema: unknown): unknown {
  return { anyOf: [schema, { type: 'null' }] }
}
