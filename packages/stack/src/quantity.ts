import { quantityOf } from '@windlass/interfaces/quantities'

/** Parses an amount of CPU, `500m` or `2`, into thousandths of a CPU. */
export function milliCpus(text: string): number {
  return quantityOf(text, 1e-3)
}

/** Parses an amount of memory or storage, `512Mi` or `2G`, into bytes. */
export function bytes(text: string): number {
  return quantityOf(text)
}
