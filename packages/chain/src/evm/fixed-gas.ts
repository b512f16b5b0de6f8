import type { Interpretation } from './interpret.ts'
import type { Rules } from './rules.ts'

/** Returns the gas that a transaction costs before it runs, and its minimum total gas. */
export function fixedGasOf(message: Interpretation['message'], { hasDataFloor }: Rules): Interpretation['fixedGas'] {
  const { to, data, accessList = [], authorizationList = [] } = message
  // EIP-7623 counts a zero as one token and any other byte as four.
  let tokens = data.length
  for (let index = 0; index < data.length; index++) if (data[index] !== 0) tokens += 3
  const creation = to === undefined ? 32_000 + 2 * Math.ceil(data.length / 32) : 0
  const accesses = accessList.reduce((sum, [, slots]) => sum + 2_400 + 1_900 * slots.length, 0)
  return {
    intrinsic: BigInt(21_000 + 4 * tokens + creation + accesses + 25_000 * authorizationList.length),
    floor: hasDataFloor ? BigInt(21_000 + 10 * tokens) : 0n,
  }
}
