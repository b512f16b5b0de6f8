import { dirname, resolve } from 'node:path'
import { jsonFieldsIn } from '@windlass/interfaces/json-text'
import type { StackFinding } from '../finding.ts'
import { recordAt } from '../path.ts'

type Fields = Readonly<Record<string, unknown>>

/** Returns the texts of the JSON files in a folder and of the keystores below it, by their paths. A folder that cannot be read has none. */
export type ReadJsonFiles = (folder: string) => Readonly<Record<string, string>>

/**
 * Gives the validators, as they are written, the public keys and the file names of their keystores. A release thus names its keys,
 * and a file that is added later signs only after the next deploy.
 */
export function withKeystores(written: Fields, directory: string, read: ReadJsonFiles | undefined) {
  const components = { ...written }
  const findings: StackFinding[] = []
  const validators = Object.keys(written).filter((name) => recordAt(written, [name])['kind'] === 'validator')
  const listedAnywhere = new Set(validators.flatMap((name) => recordAt(written, [name])['publicKeys']))
  const folders = validators.map((name) => resolve(directory, String(recordAt(written, [name, 'keys'])['path'])))
  for (const name of validators) {
    const validator = recordAt(written, [name])
    const { from, path: folder } = recordAt(validator, ['keys'])
    if (!read || from !== 'file' || typeof folder !== 'string' || validator['enabled'] === false) continue
    const { files, broken, nested } = keystoresIn(read(resolve(directory, folder)))
    const { publicKeys = [...files.keys()].toSorted() } = validator
    if (!Array.isArray(publicKeys)) continue
    const renamed = [...files].filter(([key, file]) => publicKeys.includes(key) && file !== `${key}.json`)
    const keystoreFiles = renamed.length > 0 ? Object.fromEntries(renamed) : undefined
    components[name] = { keystoreFiles, ...validator, publicKeys }
    if (validator['signing'] === false) continue

    const path = ['components', name, 'keys']
    const isListed = 'publicKeys' in validator
    const unlisted = isListed ? [...files].filter(([key]) => !listedAnywhere.has(key)).map(([, file]) => file) : []
    if (unlisted.length > 0)
      findings.push({
        path,
        severity: 'warning',
        message: `has keystores that will not sign, because \`publicKeys\` lacks them: ${unlisted.join(', ')}`,
        hint: 'Add their keys, or take the files out of the folder.',
      })
    const unread = nested.filter((file) => !folders.includes(resolve(directory, folder, dirname(file))))
    if (unread.length > 0 && !isListed)
      findings.push({
        path,
        severity: 'warning',
        message: `has keystores that will not sign, because they are in a subfolder: ${[...new Set(unread.map(dirname))].join(', ')}`,
        hint: `If they should sign here and run nowhere else, move them up into \`${folder}\`. Otherwise take them out of it.`,
      })
    if (broken.length > 0 && !isListed)
      findings.push({
        path,
        message: `has keystores without a readable \`pubkey\`, which cannot sign: ${broken.join(', ')}`,
        hint: 'Copy them again, or take them out of the folder.',
      })
    else if (publicKeys.length === 0)
      findings.push({
        path,
        message: `has no keystore to sign with in \`${folder}\``,
        hint: 'Name the folder with the files `keystore-*.json`, relative to the stack file, and make sure that you may read them.',
      })
  }
  return { components, findings }
}

/**
 * The deposit tool writes its `deposit_data` into the same folder. Of two copies, the one that is named after the key counts, and
 * otherwise the shorter name, so that a stray `… copy.json` restarts nothing.
 */
function keystoresIn(texts: Readonly<Record<string, string>>) {
  const files = new Map<string, string>()
  const broken: string[] = []
  const below = new Map<string, string>()
  for (const file of Object.keys(texts).toSorted()) {
    const { pubkey, crypto } = jsonFieldsIn(texts[file] ?? '')
    const key = `0x${String(pubkey).toLowerCase().replace(/^0x/, '')}`
    const isKeystore = crypto !== undefined && /^0x[0-9a-f]{96}$/.test(key)
    if (file.includes('/')) {
      if (isKeystore) below.set(key, file)
      continue
    }
    const other = files.get(key)
    const isShorter = other === undefined || (other !== `${key}.json` && file.length < other.length)
    if (isKeystore && (isShorter || file === `${key}.json`)) files.set(key, file)
    if (!isKeystore && (crypto !== undefined || /^(keystore|0x)/.test(file))) broken.push(file)
  }
  return { files, broken, nested: [...below].filter(([key]) => !files.has(key)).map(([, file]) => file) }
}
