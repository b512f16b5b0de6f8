import type { Log } from '@ethereumjs/evm'
import { type Address, hexToBytes } from '@ethereumjs/util'
import { wordBytes } from '../../crypto/bytes-to-hex.ts'
import { type ExecutionObserver, type Instruction, readMemory } from './observe-execution.ts'

/**
 * Address that represents Ether as a token (ERC-7528), and the topic of ERC-20's `Transfer(address,address,uint256)`.
 */
const etherAddress = hexToBytes(`0x${'ee'.repeat(20)}`)
const transferTopic = hexToBytes('0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef')
const firstLogOpcode = 0xa0

export interface NumberedLog {
  readonly log: Log
  readonly logIndex: number
}

/**
 * Collects the logs of consecutive transactions. With `transfers`, each Ether transfer is reported as an additional
 * log. The indexes of reverted logs are not reused, as the public JSON-RPC cases expect, although go-ethereum 1.17.10
 * reuses them.
 */
export function collectLogs({ transfers }: { readonly transfers: boolean }): {
  readonly observer: ExecutionObserver
  /** Returns the logs since the last call. */
  readonly take: () => readonly NumberedLog[]
} {
  /** Logs of each open frame, after those of the transaction itself. */
  let frames: NumberedLog[][] = [[]]
  let logIndex = 0
  const add = (log: Log) => frames.at(-1)?.push({ log, logIndex: logIndex++ })
  return {
    take() {
      const [logs = []] = frames
      frames = [[]]
      return logs
    },
    observer: {
      enter({ type, from, to, value, transferLog }) {
        frames.push([])
        if (transferLog !== undefined) add(transferLog)
        else if (transfers && value > 0n && type !== 'DELEGATECALL' && type !== 'CALLCODE')
          add(transfer(from, to, value))
      },
      exit({ exception }) {
        const logs = frames.pop() ?? []
        if (exception === undefined) frames.at(-1)?.push(...logs)
      },
      step(step) {
        const log = readLog(step)
        if (log !== undefined) add(log)
      },
    },
  }
}

/** Returns the log that an instruction is about to write; `undefined` for other instructions. */
export function readLog({ opcode, stack, memory, address }: Instruction): Log | undefined {
  const topics = opcode.code - firstLogOpcode
  if (topics < 0 || topics > 4 || stack.length < 2 + topics) return undefined
  const [offset = 0n, length = 0n, ...values] = stack.toReversed()
  return [address.bytes, values.slice(0, topics).map(wordBytes), readMemory(memory, offset, length)]
}

function transfer(from: Address, to: Address, wei: bigint): Log {
  return [etherAddress, [transferTopic, wordBytes(from.bytes), wordBytes(to.bytes)], wordBytes(wei)]
}
