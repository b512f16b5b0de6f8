/** A part of a JSON Schema, as far as the schema of stack files uses it. */
export interface SchemaNode {
  readonly $ref?: string
  readonly allOf?: readonly SchemaNode[]
  readonly anyOf?: readonly SchemaNode[]
  readonly oneOf?: readonly SchemaNode[]
  readonly type?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly default?: unknown
  readonly format?: string
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly properties?: Readonly<Record<string, SchemaNode>>
  readonly required?: readonly string[]
  readonly additionalProperties?: SchemaNode | boolean
  readonly propertyNames?: SchemaNode
  readonly items?: SchemaNode
}

/** One field that holds a plain value. */
export interface SchemaField {
  /** `pod.sidecars.*.image` */
  readonly name: string
  readonly values: readonly unknown[]
  /** Returns `present` with the field set, or left out, and with all that the objects around it require. */
  readonly set: (present: unknown, value: unknown) => unknown
}

/** Texts for fields; those that fit the pattern of a field are tried. */
const texts = `other second http metrics /other /second 7Gi 9Gi 700m 900m other.example.org https://other.example.org
  https://second.example.org/path redis://other.example.org s3:https://other.example.org/bucket other.example.org:9092
  203.0.113.0/24 198.51.100.0/24 203.0.113.7 #other #second Service StatefulSet OTHER_NAME 7000 9000 0x07 0x09`
  .split(/\s+/)
  .concat('7 3 * * *', '9 3 * * *', `0x${'7'.repeat(40)}`, `0x${'9'.repeat(40)}`, `0x${'7'.repeat(96)}`)

/** Lists the fields below a part of a schema. */
export function fieldsOf(node: SchemaNode, definitions: Readonly<Record<string, SchemaNode>>): readonly SchemaField[] {
  const resolved = (part: SchemaNode): SchemaNode => {
    const inner = part.allOf?.[0] ?? definitions[part.$ref?.split('/').at(-1) ?? '']
    return inner ? { ...resolved(inner), default: part.default ?? inner.default } : part
  }
  const formsOf = (part: SchemaNode): readonly SchemaNode[] => {
    const whole = resolved(part)
    return (whole.anyOf ?? whole.oneOf)?.flatMap(formsOf) ?? [whole]
  }
  const example = (part: SchemaNode): unknown => {
    const [form = {}] = formsOf(part)
    if (form.type === 'array') return [example(form.items ?? {})]
    return form.type === 'object' ? requiredOf(form, {}) : valuesOf(form)[0]
  }
  const requiredOf = ({ required = [], properties = {} }: SchemaNode, present: unknown): Record<string, unknown> => {
    const constants = required.filter((key) => properties[key]?.const !== undefined)
    const isThisForm =
      typeof present === 'object' && constants.every((key) => Object(present)[key] === properties[key]?.const)
    return {
      ...Object.fromEntries(required.map((key) => [key, example(properties[key] ?? {})])),
      ...(isThisForm ? present : {}),
    }
  }
  const below = (part: SchemaNode): readonly SchemaField[] =>
    formsOf(part).flatMap((form): readonly SchemaField[] => {
      if (form.type === 'array')
        return below(form.items ?? {}).map((field) => ({
          ...field,
          set: (present, value) => [field.set(Object(present)[0], value)].filter((item) => item !== undefined),
        }))
      if (form.type !== 'object')
        return [
          {
            name: '',
            values: valuesOf(form).filter((value) => value !== resolved(part).default),
            set: (_, value) => value,
          },
        ]
      const { properties, additionalProperties, propertyNames = { type: 'string' } } = form
      const anyKey = String(example(propertyNames))
      const entries = Object.entries(
        properties ?? { '*': typeof additionalProperties === 'object' ? additionalProperties : {} },
      )
      return entries.flatMap(([name, property]) =>
        below(property).map((field) => ({
          name: field.name === '' ? name : `${name}.${field.name}`,
          values: field.values,
          set: (present, value) => {
            const [object, key] = [requiredOf(form, present), name === '*' ? anyKey : name]
            return { ...object, [key]: field.set(object[key], value) }
          },
        })),
      )
    })
  return below(node)
}

function valuesOf(node: SchemaNode): readonly unknown[] {
  if (node.const !== undefined) return [node.const]
  if (node.enum) return node.enum
  if (node.type === 'boolean') return [true, false]
  if (node.type === 'integer' || node.type === 'number') {
    const { minimum = 1, maximum = Number.POSITIVE_INFINITY } = node
    const usual = typeof node.default === 'number' ? node.default : Math.max(minimum, 7)
    return [usual + 1, usual * 2 + 3, usual - 1, usual / 2].filter((value) => value >= minimum && value <= maximum)
  }
  const pattern = new RegExp(node.pattern ?? (node.format === 'uri' ? '^https?://' : ''))
  return texts.filter((text) => pattern.test(text)).slice(0, 4)
}
