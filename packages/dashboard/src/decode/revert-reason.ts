import { entryKey } from './contract-abi.ts'
import { decodeSelected } from './decoder.ts'
import { visibleText } from './shown-values.ts'
import { solidity } from './standard-abis.ts'

/** What the codes of `Panic` mean, by Solidity's documentation. */
const panics: ReadonlyMap<number, string> = new Map([
  [0x01, 'an assertion failed'],
  [0x11, 'overflow or underflow'],
  [0x12, 'division by zero'],
  [0x21, 'a value is not in its enum'],
  [0x22, 'a byte array in storage is damaged'],
  [0x31, 'pop of an empty array'],
  [0x32, 'an index is out of bounds'],
  [0x41, 'too much memory'],
  [0x51, 'call of a function variable that is not set'],
])

/** The message of `Error(string)`, or the meaning of `Panic(uint256)`; `undefined` for other data. */
export function revertReason(data: string): string | undefined {
  const entry = solidity.entries.get(entryKey('error', data))
  const value = entry && decodeSelected(entry, data)?.[0]?.value
  if (typeof value === 'string') return visibleText(value) || 'execution reverted'
  if (typeof value !== 'bigint') return undefined
  return `${panics.get(Number(value)) ?? 'unknown cause'} (panic 0x${value.toString(16).padStart(2, '0')})`
}
