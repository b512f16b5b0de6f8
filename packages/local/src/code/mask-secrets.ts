import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { looksSecret, maskValues } from '@windlass/interfaces/secret-names'
import { listFiles, readFileIfPresent } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { appliedRelease, readDesiredSets } from '../state/desired-set.ts'
import { storedHiddenValues } from '../state/hidden-values.ts'
import { writtenSecretOutputs } from '../state/job-outputs.ts'
import { secretOfFile } from '../state/secret-files.ts'
import { latestManifests, storedFile } from './code-store.ts'
import { isDotenv } from './file-kinds.ts'

/** Masks every secret value of the home in a text, so that it can be shown and stored. */
export function maskSecrets(home: Home, text: string): string {
  return secretMask(home)(text)
}

/** Reads the secret values of the home once, and returns a function that masks them. */
export function secretMask(home: Home): (text: string) => string {
  const files = listFiles(home.secrets).filter(secretOfFile)
  const values = files.flatMap((file) => readFileIfPresent(join(home.secrets, file)) ?? [])
  const declared = [...values, ...writtenSecretOutputs(home)]
  const others = [...storedHiddenValues(home), ...(ifReadable(() => dotenvSecrets(home)) ?? [])]
  return (text) => maskValues(maskValues(text, declared, shortestMasked), others)
}

/** Returns the secrets in all deployed `.env` files. */
function dotenvSecrets(home: Home): readonly string[] {
  const inPlace = latestManifests(home)
    .flatMap(({ files }) => Object.entries(files).filter(([name]) => isDotenv(name)))
    .map(([, { hash }]) => storedFile(home, hash))
  const inReleases = readDesiredSets(home)
    .flatMap((set) => appliedRelease(home, set) ?? [])
    .flatMap(({ directory, sources: { files, rule } }) =>
      [...Object.keys(files), ...rule.shared].filter(isDotenv).map((name) => join(directory, name)),
    )
  return [...inPlace, ...inReleases].flatMap(secretsInDotenv)
}

/** Returns the values of a `.env` file that may be secret: all but plain words and numbers under harmless names. */
export function secretsInDotenv(path: string): readonly string[] {
  return Object.entries(parseEnv(readFileIfPresent(path) ?? '')).flatMap(([name, value = '']) =>
    looksSecret(name) || !plainValue.test(value) ? value : [],
  )
}

export const shortestMasked = 4
const plainValue = /^([a-z]{1,12}|[\d.:]{1,21})$/
