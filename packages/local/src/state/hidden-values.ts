import { CodedError } from '@windlass/errors/coded-error'
import { hiddenValue, hiddenValues } from '@windlass/interfaces/container-settings'
import { z } from 'zod'
import { ensureHome, type Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { readReferringDocuments } from '../files/referring-documents.ts'

/* Values that releases know only by a number. Unlike a hash, a number does not let anyone guess a weak password. */

export const hiddenValuesFile = 'hidden-values.json'

const storeSchema = z.strictObject({ last: z.int(), values: z.record(z.string(), z.string()) })

const storeFile = defineFile({
  name: 'secrets/hidden-values.json',
  schema: storeSchema,
  onDamage: 'refuse',
  spare: 'if-damaged-or-missing',
  loss: 'The passwords of backups, secret outputs and the variables of compose are unknown.',
  remedy:
    'Put it back from a backup of the state directory. Otherwise delete it and deploy, but do not roll back to an earlier release.',
})

function readStore(home: Home): z.infer<typeof storeSchema> {
  return storeFile.read(storeFile.pathIn(home)) ?? { last: 0, values: {} }
}

function writeStore(home: Home, store: z.infer<typeof storeSchema>): void {
  ensureHome(home)
  storeFile.write(storeFile.pathIn(home), store)
}

/** The hidden values of a home, and the new ones of a release that is not stored yet. */
export class HiddenValues {
  readonly #home: Home
  readonly #added = new Map<string, string>()

  constructor(home: Home) {
    this.#home = home
  }

  /** Returns the placeholder of a value in a release. Equal values get the same one, and nothing is written. */
  hide(value: string): string {
    const { last, values } = readStore(this.#home)
    const known = [...Object.entries(values), ...this.#added].find(([, other]) => other === value)?.[0]
    const number = Number(known ?? Math.max(last, ...[...this.#added.keys()].map(Number)) + 1)
    if (known === undefined) this.#added.set(String(number), value)
    return hiddenValue(number)
  }

  /** Throws `LOCAL_SECRET_MISSING` for a value that is no longer stored. */
  reveal(text: string): string {
    return text.replaceAll(hiddenValues, (_, number: string) => {
      const value = this.#added.get(number) ?? readStore(this.#home).values[number]
      if (value !== undefined) return value
      throw new CodedError('LOCAL_SECRET_MISSING', `The hidden value ${number} of this release is not stored.`, {
        hint: 'Deploy the stack again, with its secrets.',
      })
    })
  }

  /** Stores the new values. Throws `LOCAL_PROGRAM_CHANGED` if another command has used their numbers meanwhile. */
  store(): void {
    if (this.#added.size === 0) return
    const { last, values } = readStore(this.#home)
    if ([...this.#added].some(([number, value]) => Number(number) <= last && values[number] !== value))
      throw new CodedError('LOCAL_PROGRAM_CHANGED', 'Another command has deployed other values meanwhile.', {
        hint: 'Deploy again.',
      })
    const numbers = [...this.#added.keys()].map(Number)
    writeStore(this.#home, {
      last: Math.max(last, ...numbers),
      values: { ...values, ...Object.fromEntries(this.#added) },
    })
    this.#added.clear()
  }
}

/** Every stored value, and what follows the name in one such as `--password=VALUE`. */
export function storedHiddenValues(home: Home): string[] {
  return Object.values(storeFile.readIfIntact(storeFile.pathIn(home))?.values ?? {}).flatMap((value) => [
    value,
    value.replace(/^--?[\w.-]+=/, ''),
  ])
}

/** Deletes the values that neither a release of the history nor the wanted state refers to. */
export function pruneHiddenValues(home: Home): void {
  const { last = 0, values = {} } = storeFile.readIfIntact(storeFile.pathIn(home)) ?? {}
  if (last === 0) return
  const texts = readReferringDocuments(home)
  const referred = new Set(texts.flatMap((text) => [...text.matchAll(hiddenValues)].map(([, number]) => number)))
  writeStore(home, {
    last,
    values: Object.fromEntries(Object.entries(values).filter(([number]) => referred.has(number))),
  })
}
