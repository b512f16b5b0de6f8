import { createHmac, randomBytes } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { ensureHome, type Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

export const revisionRecordFile = 'revisions.json'

const baselineSchema = z.object({ parts: z.record(z.string(), z.string()), maySign: z.boolean() })
const recordSchema = z.object({
  version: z.literal(1),
  key: z.string(),
  /** The baseline of each resource, by resource id. */
  baselines: z.record(z.string(), baselineSchema),
})

const recordFile = defineFile({
  name: 'secrets/revisions.json',
  schema: recordSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'Builds and secrets cannot be compared with those of earlier releases.',
  remedy:
    'Put it back from a backup of the state directory. Otherwise delete it, and run `windlass deploy --keep-outputs`, which builds everything again.',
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
    return createHmac('sha256', this.#key()).update(value).digest('hex').slice(0, 16)
  }

  /** Derives a secret from the key. It lasts as long as the home, and no fingerprint reveals it. */
  generatedSecret(label: string): string {
    return createHmac('sha256', `secret ${this.#key()}`).update(label).digest('hex').slice(0, 32)
  }

  /** Whether the file of a secret is named after this value. */
  isFileOf(path: string, value: string): boolean {
    return path.endsWith(`-${this.fingerprint(value)}.secret`)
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
    if (this.#added.size === 0 && this.#newKey === undefined) return
    const stored = this.#read()
    if (stored && this.#newKey)
      throw new CodedError('LOCAL_PROGRAM_CHANGED', 'Another command has deployed meanwhile.', {
        hint: 'Deploy again.',
      })
    const key = stored?.key ?? this.#newKey
    const baselines = { ...stored?.baselines, ...Object.fromEntries(this.#added) }
    if (key !== undefined) {
      ensureHome(this.#home)
      recordFile.write(recordFile.pathIn(this.#home), { version: 1, key, baselines })
    }
    this.discard()
  }

  /** Forgets the additions of a release that was only planned. */
  discard(): void {
    this.#newKey = undefined
    this.#added.clear()
  }

  #key(): string {
    const stored = this.#read()?.key
    if (stored !== undefined) return stored
    this.#newKey ??= randomBytes(32).toString('hex')
    return this.#newKey
  }

  #read(): z.infer<typeof recordSchema> | undefined {
    return recordFile.read(recordFile.pathIn(this.#home))
  }
}
