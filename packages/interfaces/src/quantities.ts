import { z } from 'zod'

/** An amount of wei as a decimal string in text, as a bigint in code: wei exceed 2^53. */
export const weiSchema = z
  .string()
  .regex(/^\d+$/, 'expected wei as decimal digits in quotes: "1000000000000000000" is 1 ETH')
  .describe('Wei, as decimal digits in quotes')

/** A 20-byte address, 0x and 40 hex digits. */
export const addressSchema = z
  .string()
  .regex(/^0x[0-9a-fA-F]{40}$/, 'an address: 0x and 40 hex digits')
  .describe('An address: 0x and 40 hex digits')

export const tcpPortSchema = z.int().min(1).max(65535).describe('A TCP port')

const decimalScales = { n: 1e-9, u: 1e-6, m: 1e-3, '': 1, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18 }
const binaryScales = { Ki: 2 ** 10, Mi: 2 ** 20, Gi: 2 ** 30, Ti: 2 ** 40, Pi: 2 ** 50, Ei: 2 ** 60 }
const scales: Readonly<Record<string, number>> = { ...decimalScales, ...binaryScales }

/**
 * Parses an amount as Kubernetes writes it, in multiples of `unit`: `500m`, `1.5Gi`, `128974848`, `129e6`. NaN if it is none.
 *
 * https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity/
 */
export function quantityOf(written: unknown, unit = 1): number {
  const [, number, suffix = ''] = /^([+-]?[\d.]+(?:[eE][+-]?\d+)?)([A-Za-z]*)$/.exec(String(written)) ?? []
  return Number(number) * ((scales[suffix] ?? Number.NaN) / unit)
}

/** The distance between the ports of two consecutive replicas on one machine. */
export const portStride = 10
