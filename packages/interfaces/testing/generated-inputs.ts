const defaultPercent = '20'

/**
 * Returns how many inputs a test generates, given the number that it generates in CI. The result is at least 1.
 *
 * `INPUTS_PERCENT` sets the share: CI sets 100, and more searches for new faults. Throws if it is no positive number.
 */
export function generatedInputs(inCi: number): number {
  const text = process.env['INPUTS_PERCENT'] ?? defaultPercent
  const percent = Number(text)
  if (!Number.isFinite(percent) || percent <= 0)
    throw new Error(`INPUTS_PERCENT is "${text}", which is no positive number. Set it to 100 for the inputs of CI.`)
  return Math.ceil((inCi * percent) / 100)
}

/** Returns the seed of generated inputs, which is 1 unless `SEED` sets another. Throws if that is no positive whole number. */
export function testSeed(): number {
  const text = process.env['SEED'] ?? '1'
  if (!/^[1-9]\d*$/.test(text))
    throw new Error(`SEED is "${text}", which is no positive whole number. Set it to 1 for the inputs of CI.`)
  return Number(text)
}
