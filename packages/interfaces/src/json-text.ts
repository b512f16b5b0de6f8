/** The value in a text from outside; `undefined` if the text is not JSON. */
export function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** The fields of the object in a text from outside; none if the text holds anything else. */
export function jsonFieldsIn(text: string): Readonly<Record<string, unknown>> {
  const value = jsonIn(text)
  return isRecord(value) ? value : {}
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
