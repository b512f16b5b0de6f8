import { type Document, visit } from 'yaml'
import { isRecord, valueAt } from '../path.ts'

/* In these paths, `*` matches any key. */
const componentPaths = ['components.*', 'environments.*.overrides.*.*', 'environments.*.clusters.*.overrides.*.*']
const variablePaths = ['env.*', 'beacon.env.*', 'pod.sidecars.*.env.*', 'build.args.*']

/**
 * Converts a stack file to plain data, in which each boolean value of a variable is the text that the file has, such as `True`.
 * Aliases are expanded first, because the same anchor may also serve a setting that needs the boolean.
 */
export function expandWithTextVariables(document: Document): unknown {
  let description: unknown = document.toJS()
  const spellings = withBooleansAsText(document)
  for (const component of componentPaths)
    for (const variable of variablePaths)
      description = replaceBooleans(description, spellings, `${component}.${variable}`.split('.'))
  return description
}

function withBooleansAsText(document: Document): unknown {
  const copy = document.clone()
  visit(copy, {
    Scalar(_, scalar) {
      if (typeof scalar.value === 'boolean') scalar.value = scalar.source
    },
  })
  return copy.toJS()
}

/** Returns a copy of `value` in which the booleans at a path are replaced by what `spellings` has there. */
function replaceBooleans(value: unknown, spellings: unknown, [step, ...rest]: readonly string[]): unknown {
  if (step === undefined) return typeof value === 'boolean' ? spellings : value
  // YAML tags can also produce sets, dates and buffers, which the schema has to see unchanged.
  if (!isRecord(value) || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, child]) => [
      key,
      step === '*' || step === key ? replaceBooleans(child, valueAt(spellings, [key]), rest) : child,
    ]),
  )
}
