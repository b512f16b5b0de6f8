import { LRUCache } from 'lru-cache'
import { type Word, wordOfBytes } from './word.ts'

const push1 = 0x60
const push32 = 0x7f
const jumpDestination = 0x5b

/** Code that is prepared for execution. */
export class Program {
  /** The code and then zeros, so that a last PUSH has its bytes and is followed by STOP. */
  readonly bytes: Uint8Array
  /** 1 at each JUMPDEST that is not part of a pushed value. */
  readonly destinations: Uint8Array
  /** Values of PUSH4 to PUSH32 that have run, by a quarter of their position. */
  readonly #constants: (Word | undefined)[]

  constructor(code: Uint8Array) {
    this.bytes = new Uint8Array(code.length + 33)
    this.bytes.set(code)
    this.destinations = new Uint8Array(code.length)
    this.#constants = new Array((code.length >> 2) + 1)
    for (let position = 0; position < code.length; position++) {
      const opcode = code[position] as number
      if (opcode === jumpDestination) this.destinations[position] = 1
      else if (opcode >= push1 && opcode <= push32) position += opcode - push1 + 1
    }
  }

  /** Returns the value of four or more bytes that begins at a position. */
  constant(position: number, length: number): Word {
    const index = (position - 1) >> 2
    this.#constants[index] ??= wordOfBytes(this.bytes, position, length)
    return this.#constants[index]
  }
}

/** By the array of their code, which the state database caches too. A program takes about four times its size. */
const programs = new LRUCache<Uint8Array, Program>({
  maxSize: 4 * 2 ** 20,
  sizeCalculation: (_program, code) => code.length + 256,
})

/** Returns the program of a contract. */
export function programOf(code: Uint8Array): Program {
  const known = programs.get(code)
  if (known !== undefined) return known
  const program = new Program(code)
  programs.set(code, program)
  return program
}
