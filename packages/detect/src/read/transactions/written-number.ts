export const decimalMarks = ['point', 'comma'] as const
export type DecimalMark = (typeof decimalMarks)[number]

interface Digits {
  readonly whole: string
  readonly fraction: string
  readonly exponent: number | undefined
}

/** Plain digits may have an exponent. Thousands are grouped by the other mark, by an apostrophe or by a space. */
const forms: Readonly<Record<DecimalMark, readonly RegExp[]>> = {
  point: [
    /^(\d{1,78})(?:\.(\d{1,255}))?(?:e([+-]?\d{1,2}))?$/i,
    /^([1-9]\d{0,2}(?:(?:,\d{3})+|(?:['\u2019\s]\d{3})+))(?:\.(\d+))?$/,
  ],
  comma: [
    /^(\d{1,78})(?:,(\d{1,255}))?(?:e([+-]?\d{1,2}))?$/i,
    /^([1-9]\d{0,2}(?:(?:\.\d{3})+|(?:['\u2019\s]\d{3})+))(?:,(\d+))?$/,
  ],
}

function digitsWith(mark: DecimalMark, text: string): Digits | undefined {
  for (const form of forms[mark]) {
    const [, whole, fraction = '', exponent] = form.exec(text) ?? []
    if (whole !== undefined)
      return {
        whole: whole.replaceAll(/\D/g, ''),
        fraction,
        exponent: exponent === undefined ? undefined : Number(exponent),
      }
  }
  return undefined
}

/** Returns the decimal marks with which a text is a number. One without a mark has both. */
export function possibleMarks(text: string): DecimalMark[] {
  return decimalMarks.filter((mark) => digitsWith(mark, text) !== undefined)
}

/** Returns whether a number has one mark, which may stand before its decimals or between its thousands. */
export function hasDoubtfulMark(text: string): boolean {
  return /^[1-9]\d{0,2}[.,]\d{3}$/.test(text)
}

/** Rewrites a number with a doubtful mark so that no reader can mistake it. */
export function withoutDoubt(text: string, mark: DecimalMark): string {
  const { whole, fraction } = digitsWith(mark, text) as Digits
  return fraction === '' ? whole : `${whole}.${fraction}0`
}

/** Parses a number, with the preferred mark if both are possible. */
function digitsOf(text: string, preferred: DecimalMark): Digits | undefined {
  return digitsWith(preferred, text) ?? digitsWith(preferred === 'point' ? 'comma' : 'point', text)
}

interface NumberFormat {
  readonly decimals: number
  /** Whether 1,250 is known to mean 1250. */
  readonly isCommaGrouping: boolean
}

/**
 * Converts an amount of whole coins or tokens to base units: `0.05`, `1,250.5`, `12.500,5`, `4.2E-05`.
 *
 * @returns `undefined` for anything else, and where a comma may stand for a point or for thousands.
 */
export function baseUnitsOf(text: string, { decimals, isCommaGrouping }: NumberFormat): bigint | undefined {
  const isInDoubt = !isCommaGrouping && text.includes(',') && hasDoubtfulMark(text)
  const digits = isInDoubt ? undefined : digitsOf(text, 'point')
  if (digits === undefined) return undefined
  const { whole, fraction, exponent = 0 } = digits
  const zeros = decimals + exponent - fraction.length
  // Digits below a base unit come from rounding.
  return BigInt(zeros >= 0 ? whole + fraction + '0'.repeat(zeros) : (whole + fraction).slice(0, zeros) || '0')
}

/**
 * The digits of a whole number that a table holds in another form, such as 1.5E+18, 21,000 or 21000.0; the text itself where
 * it is something else, or may be, as 21.000.
 *
 * @param isExact Whether the last digits matter. A number that lost them stays as it is.
 */
export function wholeDigits(text: string, { isExact }: { readonly isExact: boolean }): string {
  const digits = text.includes('.') && hasDoubtfulMark(text) ? undefined : digitsOf(text, 'point')
  if (digits === undefined) return text
  const { whole, fraction, exponent = 0 } = digits
  const significant = fraction.replace(/0+$/, '')
  const zeros = exponent - significant.length
  // Only one in ten numbers ends in 0 by itself.
  if (zeros < 0 || (isExact && exponent - fraction.length > 1)) return text
  return `${whole}${significant}${'0'.repeat(zeros)}`.replace(/^0+(?=\d)/, '')
}

/** Whether a number has an exponent that {@link wholeDigits} could not do without. */
export function isRounded(value: unknown): boolean {
  return typeof value === 'string' && (digitsOf(value, 'point')?.exponent ?? -1) >= 0
}
