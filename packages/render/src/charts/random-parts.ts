/*
 * A value of a chart may mix random and chosen parts, as a URL with a generated password does. Two renderings show which words
 * are random. They are taken from the value that runs, and all others from the new one.
 */

/** The words of a text at odd indexes, and what separates them at even ones. Encoded bytes are one word, and so is a PEM block. */
function partsOf(text: string, hasAddress: boolean): readonly string[] {
  const word = hasAddress
    ? /(-----BEGIN.+?-----END|[\w\x80-\xff+=.-]+)/s
    : /(-----BEGIN.+?-----END|[\w\x80-\xff+=./-]+)/s
  return text.split(word)
}

const escaped = (text: string) => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')

const isWord = (index: number) => index % 2 === 1

/**
 * The text `one` with the random parts of `former`. `other` is a second rendering of `one`. Undefined if `former` has changed so
 * much that they cannot be found in it.
 */
export function withFormerRandomParts(one: string, other: string, former: string): string | undefined {
  const [ones = [], others = [], earlierParts = []] = [one, other, former].map((text) =>
    partsOf(text, one.includes('://')),
  )
  const hasPattern =
    ones.length === others.length &&
    ones.every((part, index) => isWord(index) || part === others[index]) &&
    // Random punctuation may agree by chance.
    ones.some((part, index) => part.length > 1 && part === others[index])
  if (!hasPattern) return hasSameEnds(one, other, former) ? former : undefined
  const random = [...ones.keys()].filter((index) => ones[index] !== others[index])
  // Where only the random parts differ, they may have any form: a person may have chosen them.
  const fixed = [-1, ...random].map((after, index) => ones.slice(after + 1, random[index]).join(''))
  const unchanged = new RegExp(`^${fixed.map(escaped).join('(-----BEGIN.+?-----END|\\S*?)')}$`, 's').exec(former)
  const chosen = new Set(ones.filter((part, index) => part === others[index]))
  const unknown = [...earlierParts.keys()].filter((index) => isWord(index) && !chosen.has(earlierParts[index] ?? ''))
  const [masked = [], maskedEarlier = []] = [ones, earlierParts].map((parts) =>
    parts.map((part, index) => (isWord(index) && !chosen.has(part) ? '*'.repeat(part.length) : part)),
  )
  const formerWord = (index: number, likeness: typeof byName) => {
    const wanted = random.filter((at) => likeness(masked, at) === likeness(masked, index))
    const present = unknown.filter((at) => likeness(maskedEarlier, at) === likeness(masked, index))
    return wanted.length === present.length ? earlierParts[present[wanted.indexOf(index)] ?? -1] : undefined
  }
  const parts = ones.map((part, index) => {
    if (!random.includes(index)) return part
    const found =
      unchanged?.[random.indexOf(index) + 1] ??
      formerWord(index, byName) ??
      (random.length === 1 ? formerWord(index, byForm) : undefined)
    return found !== undefined && hasSameEnds(part, others[index] ?? '', found) ? found : undefined
  })
  return parts.includes(undefined) ? undefined : parts.join('')
}

/** What precedes a word, such as `password: `, and the character that ends it. */
function byName(parts: readonly string[], index: number): string {
  const name = parts[index - 2] === '=' ? index - 4 : index - 2
  return parts.slice(Math.max(name, 0), index).join('').replaceAll(/\*+/g, '*') + (parts[index + 1]?.[0] ?? '\n')
}

/** Its length and its separators, for the only random word of a text whose name has changed. */
function byForm(parts: readonly string[], index: number): string {
  return `${parts[index - 1]}${parts[index]?.length}${parts[index + 1]}`
}

/** Whether both renderings begin and end with nothing chosen, as `prod-` before a random part, that `former` lacks. */
function hasSameEnds(one: string, other: string, former: string): boolean {
  const reversed = (text: string) => [...text].toReversed().join('')
  return hasSameStart(one, other, former) && hasSameStart(reversed(one), reversed(other), reversed(former))
}

function hasSameStart(one: string, other: string, former: string): boolean {
  let length = 0
  while (length < one.length && one[length] === other[length]) length++
  // Up to the last separator: what follows it may agree by chance, and so may the digits of a time and the lines of a key.
  const [start = ''] = /^.*[^a-z0-9+]/is.exec(one.slice(0, length)) ?? []
  return !/[a-z]/i.test(start) || start.includes('-----') || former.startsWith(start)
}

/** A shorter word might stand in another value by chance. */
const shortestRandom = 8

/** The texts of `rendered` that a second rendering lacks, each with what has its place in `kept`. */
export function replacedParts(rendered: string, again: string, kept: string): readonly (readonly [string, string])[] {
  const [ones = [], others = []] = [rendered, kept].map((text) => partsOf(text, rendered.includes('://')))
  const words = ones.length === others.length ? ones.map((part, index) => [part, others[index] ?? ''] as const) : []
  return [[rendered, kept] as const, ...words].filter(
    ([from]) => !again.includes(from) && from.length >= shortestRandom,
  )
}
