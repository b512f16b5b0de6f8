import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { readFileIfPresent } from './atomic-file.ts'

/** The version of a record that was first written without one. Readers from that time ignore the field. */
export const firstVersionSchema = z.literal(1).default(1)

/**
 * Reads a JSON file and validates it; `undefined` if it does not exist.
 *
 * Throws `LOCAL_STATE_UNREADABLE` if the content does not match the schema.
 */
export function readDocument<Document>(path: string, schema: z.ZodType<Document>): Document | undefined {
  const text = readFileIfPresent(path)
  return text === undefined ? undefined : parseDocument(text, schema, path)
}

/** Parses a text that was read from `place`; throws `LOCAL_STATE_UNREADABLE` if it does not match the schema. */
export function parseDocument<Document>(text: string, schema: z.ZodType<Document>, place: string): Document {
  try {
    return schema.parse(JSON.parse(text))
  } catch (error) {
    throw new CodedError(
      'LOCAL_STATE_UNREADABLE',
      `${place} is not in the format that this version of Windlass writes.`,
      {
        hint: 'If another version wrote it, use that version; if it was edited, restore or delete it.',
        cause: error,
      },
    )
  }
}

/**
 * Returns a parser that keeps the last document of each place and returns it again while the text is the same.
 *
 * A home is read many times per second while something changes, and most of its files have not changed since.
 */
export function parserWithMemory<Document>(
  parse: (text: string, place: string) => Document,
): (text: string, place: string) => Document {
  const known = new Map<string, { readonly text: string; readonly document: Document }>()
  return (text, place) => {
    const last = known.get(place)
    if (last?.text === text) return last.document
    const document = parse(text, place)
    known.set(place, { text, document })
    return document
  }
}
