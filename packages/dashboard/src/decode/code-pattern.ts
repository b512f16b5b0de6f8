/** The code of an artifact in hex digits, with the ranges in which it may differ on a chain. */
export interface CodePattern {
  readonly digits: string
  readonly gaps: readonly { readonly start: number; readonly end: number }[]
  /** The hash of the sources that solc appends. It tells apart contracts whose instructions are the same. */
  readonly sourceHash: string | undefined
}

const sourceHash = /a2646970667358221220[0-9a-f]{64}/g
const immutableValue = /7f0{64}/
const linkedLibrary = /__.{36}__/
const ownAddressOfLibrary = /^730{40}/
const gap = new RegExp(
  [sourceHash, immutableValue, linkedLibrary, ownAddressOfLibrary].map(({ source }) => source).join('|'),
  'g',
)

/** `undefined` for an interface, which has no code. */
export function patternOf(code: string): CodePattern | undefined {
  const digits = digitsOf(code)
  if (digits === '') return undefined
  const gaps = Array.from(digits.matchAll(gap), ({ index, 0: { length } }) => ({ start: index, end: index + length }))
  return { digits, gaps, sourceHash: digits.match(sourceHash)?.at(-1) }
}

/** Returns what follows the pattern in `code`, such as a constructor's arguments; `undefined` if it begins otherwise. */
export function restAfter({ digits, gaps }: CodePattern, code: string): string | undefined {
  const actual = digitsOf(code)
  if (actual.length < digits.length) return undefined
  let from = 0
  for (const { start, end } of [...gaps, { start: digits.length, end: digits.length }]) {
    if (!actual.startsWith(digits.slice(from, start), from)) return undefined
    from = end
  }
  return `0x${actual.slice(from)}`
}

function digitsOf(code: string): string {
  return code.replace(/^0x/, '').toLowerCase()
}
