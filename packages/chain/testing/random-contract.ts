import { stackInputs } from '../src/evm/instruction-table.ts'
import type { Random } from '../src/traffic/seeded-random.ts'

/** Instructions of random code. Some occur several times, so that the state changes often. */
const instructions: readonly number[] = [
  // Arithmetic, comparison, bits and a hash.
  ...[0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08, 0x09, 0x0a, 0x0b, 0x10, 0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17],
  ...[0x18, 0x19, 0x1a, 0x1b, 0x1c, 0x1d, 0x1e, 0x20],
  // Data of the call, the block and other accounts.
  ...[0x30, 0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38, 0x39, 0x3a, 0x3b, 0x3c, 0x3d, 0x3e, 0x3f, 0x40, 0x41, 0x42],
  ...[0x43, 0x44, 0x45, 0x46, 0x47, 0x48, 0x49, 0x4a],
  // Memory and storage.
  ...[0x51, 0x52, 0x53, 0x54, 0x55, 0x55, 0x55, 0x59, 0x5c, 0x5d, 0x5e],
  // Logs, new contracts and calls.
  ...[0xa0, 0xa1, 0xa2, 0xa4, 0xf0, 0xf1, 0xf1, 0xf2, 0xf4, 0xf5, 0xfa],
]

/** Last instructions: STOP, RETURN, REVERT, an invalid instruction or SELFDESTRUCT. */
const endings = [0x00, 0xf3, 0xf3, 0xfd, 0xfe, 0xff]

/** Returns the code of a contract that runs random instructions with enough values on the stack. */
export function randomCode(random: Random, addresses: readonly string[]): string {
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)] as Item
  const push = (): string => {
    if (random() < 0.2 && addresses.length > 0) return `73${pick(addresses).slice(2)}`
    if (random() < 0.1)
      return `63${Math.floor(random() * 2 ** 32)
        .toString(16)
        .padStart(8, '0')}`
    return `60${pick([0, 0, 1, 2, 3, 5, 32, 64, 255]).toString(16).padStart(2, '0')}`
  }
  const step = (opcode: number): string =>
    Array.from({ length: stackInputs(opcode) }, push).join('') + opcode.toString(16).padStart(2, '0')
  const steps = Array.from({ length: 5 + Math.floor(random() * 25) }, () => step(pick(instructions)))
  return steps.join('') + step(pick(endings))
}

/** Returns code that deploys a contract with the code `runtime`. */
export function deploying(runtime: string): string {
  const length = (runtime.length / 2).toString(16).padStart(4, '0')
  return `0x61${length}80600c6000396000f3${runtime}`
}
