/** Words that mark the value of a field or variable as secret; `requirepass` and `masterauth` are settings of Redis. */
const secretWord =
  /secret|passw|passphrase|requirepass|masterauth|token|credential|mnemonic|private|(^|[^a-z])(api|access|signing|encryption)[-_]?key/i

/** Whether a field or variable of this name is treated as a secret. */
export function looksSecret(name: string): boolean {
  return !namesSecret(name) && secretWord.test(name.replaceAll(/([a-z0-9])([A-Z])/g, '$1_$2'))
}

/** Matches the password in a URL, `//user:password@host`, regardless of the name of the field that contains it. */
export const passwordOfAddress = /(?<=:\/\/[^:/@\s]*:)[^/@\s]+(?=@)/g

/** Whether a field of this name only identifies a secret, even if it is among the fields of one. */
export function namesSecret(name: string): boolean {
  return name === 'name' || name === 'secretName'
}

/**
 * Masks every value of a secret in a text: verbatim, URL-encoded, as part of JSON, and in base64. Values shorter than
 * `shortest` are not masked, since they would also match ordinary words.
 */
export function maskValues(text: string, values: readonly string[], shortest = 6): string {
  const found = values
    .flatMap((value) => [value, ...value.split('\n'), ...(value.match(passwordOfAddress) ?? [])])
    .map((value) => value.trim())
    .filter((value) => value.length >= shortest)
    .flatMap((value) => [
      value,
      encodeURIComponent(value),
      JSON.stringify(value).slice(1, -1),
      Buffer.from(value).toString('base64').replace(/=+$/, ''),
    ])
  // Mask longer values first: they may contain shorter ones.
  const byLength = [...new Set(found)].toSorted((a, b) => b.length - a.length)
  return byLength.reduce((masked, value) => masked.replaceAll(value, '***'), text)
}
