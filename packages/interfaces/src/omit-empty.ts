/** The fields of `Result`, of which the optional ones may also be `undefined`. */
type Fields<Result> = {
  readonly [Name in keyof Result]: Result[Name] | (Record<never, never> extends Pick<Result, Name> ? undefined : never)
}

/**
 * Leaves out the fields that are `undefined`, an empty list or an empty map, like `omitempty` in Go. For objects in which
 * a field that is present counts: those of Kubernetes, headers, and settings that override others.
 */
export function omitEmpty<Result extends object = Record<string, unknown>>(fields: Fields<NoInfer<Result>>): Result {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isEmpty(value))) as Result
}

function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  return value === undefined || (value?.constructor === Object && Object.keys(value).length === 0)
}
