import type { BlockHeader } from '@ethereumjs/block'
import type { EVMRunCallOpts, ExecResult, Log } from '@ethereumjs/evm'
import type { Address } from '@ethereumjs/util'
import type { LastStep } from './failures.ts'
import type { CallType } from './frame.ts'
import type { Rules } from './rules.ts'
import type { LoadedAccount, TransactionState } from './transaction-state.ts'

/** Block properties that contracts can read. */
export type Environment = NonNullable<EVMRunCallOpts['block']>['header']

/** Returns the environment of a stored block. */
export function environmentOf(header: BlockHeader): Environment {
  return {
    number: header.number,
    coinbase: header.coinbase,
    timestamp: header.timestamp,
    difficulty: header.difficulty,
    prevRandao: header.mixHash,
    gasLimit: header.gasLimit,
    baseFeePerGas: header.baseFeePerGas,
    slotNumber: header.slotNumber,
    getBlobGasPrice: () => (header.excessBlobGas === undefined ? undefined : header.getBlobGasPrice()),
  } as Environment
}

/** The start of a call or contract creation. */
export interface FrameStart {
  readonly type: CallType | 'SELFDESTRUCT'
  readonly depth: number
  readonly from: Address
  /** Contract whose code runs or that is created; for a self-destruct, the recipient of the balance. */
  readonly to: Address
  readonly input: Uint8Array
  readonly gas: bigint
  readonly value: bigint
  /** Log of the transfer of the value, which the EVM writes from Amsterdam on (EIP-7708). */
  readonly transferLog?: Log | undefined
}

export interface FrameEnd {
  readonly output: Uint8Array
  readonly gasUsed: bigint
  /** An error with the message of the EVM library. */
  readonly exception: Readonly<{ error: string }> | undefined
  /** Last instruction of the frame, if it ran code. */
  readonly lastStep: LastStep | undefined
}

/** Receives the calls and logs of a transaction. The input of a call is valid only until `enter` returns. */
export interface CallObserver {
  readonly enter: (frame: FrameStart) => void
  readonly exit: (frame: FrameEnd) => void
  readonly log: (log: Log) => void
}

/** What the interpreter needs from the node. */
export interface Host {
  /** Addresses are in hex without prefix. */
  isPrecompile(address: string): boolean
  callPrecompile(address: string, input: Uint8Array, gas: bigint): Promise<ExecResult>
  blockHash(number: number): Promise<Uint8Array>
  /** Lets other work run. Throws if the time of a call is over. */
  pause(): Promise<void>
}

/** What all calls of a transaction share. */
export interface Context {
  readonly rules: Rules
  readonly environment: Environment
  readonly state: TransactionState
  readonly host: Host
  readonly observer: CallObserver | undefined
  readonly origin: LoadedAccount
  readonly gasPrice: bigint
  readonly blobHashes: readonly Uint8Array[]
  /** The running calls; 0 before the first one. */
  depth: number
}
