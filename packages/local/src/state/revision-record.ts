import { createHmac, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { readDocument } from '../files/json-document.ts'

export const revisionRecordFile = 'revisions.json'

const baselineSchema = z.object({ parts: z.record(z.string(), z.string()), maySign: z.boolean() })
const recordSchema = z.object({
  version: z.literal(1),
  key: z.string(),
  /** The baseline of each resource, by resource id. */
  baselines: z.record(z.string(), baselineSchema),
})

/** The fingerprint that each part of a revision had when it was first seen. */
type Baseline = z.infer<typeof baselineSchema>

/** The key of a home's fingerprints and the baselines of its revisions, with the additions that are not stored yet. */
export class RevisionRecord {
  readonly #home: Home
  readonly #added = new Map<string, Baseline>()
  #newKey: string | undefined

  constructor(home: Home) {
    this.#home = home
  }

  /** A digest that may be shown: without the key, nobody can test a guess of the value against it. */
  fingerprint(value: string): string {
    const stored = this.#read()?.key
    if (stored === undefined) this.#newKey ??= randomBytes(32).toString('hex')
    return createHmac('sha256', stored ?? this.#newKey ?? '')
      .update(value)
      .digest('hex')
      .slice(0, 16)
  }

  baselineOf(id: string): Baseline {
    return this.#added.get(id) ?? this.#read()?.baselines[id] ?? { parts: {}, maySign: false }
  }

  /** Adds the parts that the baseline lacks. The others never change, because stored releases depend on them. */
  extend(id: string, { parts, maySign }: Baseline): void {
    if (Object.keys(parts).length === 0) return
    const known = this.baselineOf(id)
    this.#added.set(id, { parts: { ...parts, ...known.parts }, maySign: maySign || known.maySign })
  }

  /** Replaces the parts under an id that no resource has. */
  replace(id: string, parts: Baseline['parts']): void {
    if (Object.keys({ ...parts, ...this.baselineOf(id).parts }).length > 0)
      this.#added.set(id, { parts, maySign: false })
  }

  /** Throws `LOCAL_PROGRAM_CHANGED` if another command has stored a key of its own meanwhile. */
  store(): void {
    const stored = this.#read()
    if (stored && this.#newKey)
      throw new CodedError('LOCAL_PROGRAM_CHANGED', 'Another command has deployed meanwhile.', {
        hint: 'Deploy again.',
      })
    const key = stored?.key ?? this.#newKey
    const baselines = { ...stored?.baselines, ...Object.fromEntries(this.#added) }
    const text = JSON.stringify({ version: 1, key, baselines })
    if (key !== undefined && text !== JSON.stringify(stored)) {
      ensureHome(this.#home)
      writeFileAtomic(join(this.#home.secrets, revisionRecordFile), text, { durable: true })
    }
    this.discard()
  }

  /** Forgets the additions of a release that was only planned. */
  discard(): void {
    this.#newKey = undefined
    this.#added.clear()
  }

  #read(): z.infer<typeof recordSchema> | undefined {
    return readDocument(join(this.#home.secrets, revisionRecordFile), recordSchema)
  }
}
