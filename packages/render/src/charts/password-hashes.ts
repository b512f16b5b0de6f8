import { isRecord } from '@windlass/stack/path'
import { compareSync } from 'bcryptjs'
import { type ChartObject, counterpartIn } from './chart-objects.ts'
import { bytesOf, type Renderings, randomValuesOf, setBytes } from './kept-values.ts'

/*
 * Helm's `htpasswd` and `bcrypt` give a password a new salt each time, so its hash looks like a generated value. If it were kept as
 * one, a new password would never take effect.
 */

const bcryptHash = /\$2[aby]\$\d\d\$[./A-Za-z0-9]{53}/g

/**
 * Gives both renderings the same hash for each password among the user's `values`: the one in `sources` if that still fits, and
 * otherwise a new one. The hashes of generated passwords stay random.
 */
export function withChosenHashes(
  renderings: Renderings,
  sources: readonly (readonly ChartObject[])[],
  values: unknown,
): Renderings {
  const [ones, others] = structuredClone(renderings)
  const passwords = [...new Set(possiblePasswords(values, ''))]
  for (const one of ones.objects) {
    const other = counterpartIn(others.objects, one)
    for (const place of randomValuesOf(one, other)) {
      const textOf = (object: ChartObject | undefined) => bytesOf(object, place.key) ?? ''
      const earlier = sources.flatMap((objects) => hashesIn(textOf(counterpartIn(objects, one))))
      const again = hashesIn(textOf(other))
      for (const [index, hash] of hashesIn(textOf(one)).entries()) {
        const twin = again[index] ?? hash
        const password = twin === hash ? undefined : passwords.find((candidate) => compareSync(candidate, hash))
        if (password === undefined) continue
        // Two users may have the same password, so the hash in the same position comes first.
        const chosen = [earlier[index] ?? [], earlier].flat().find((old) => compareSync(password, old)) ?? hash
        setBytes(one, place, textOf(one).split(hash).join(chosen))
        setBytes(other, place, textOf(other).split(twin).join(chosen))
      }
    }
  }
  return [ones, others]
}

function hashesIn(text: string): readonly string[] {
  return text.match(bcryptHash) ?? []
}

/** A comparison takes a tenth of a second, so only values below keys like these are tried. */
const loginKey = /pass|pw|auth|secret|cred|user|login|account|admin|token/i

function possiblePasswords(value: unknown, path: string): readonly string[] {
  if (isRecord(value) || Array.isArray(value))
    return Object.entries(value).flatMap(([key, inner]) => possiblePasswords(inner, `${path}.${key}`))
  return loginKey.test(path) && (typeof value === 'string' || typeof value === 'number') ? [String(value)] : []
}
