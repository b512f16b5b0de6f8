import type { BlockHeader } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { Address } from '@ethereumjs/util'
import type { HeaderFields } from '../../consensus/engine.ts'
import { baseFeeAfter } from '../../consensus/header-fields.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { invalidParams, RpcError } from '../server/rpc-method.ts'
import type { BlockOverrides } from './overrides.ts'

const maxSimulatedBlocks = 256n
const secondsBetweenBlocks = 12n

/** A block to simulate, with its height and timestamp. */
export type PlacedBlock<Content> = Content & {
  readonly number: bigint
  readonly timestamp: bigint
  readonly overrides: Partial<BlockOverrides> | undefined
}

/**
 * Assigns increasing heights and timestamps to the blocks, and fills gaps between the heights with empty blocks.
 *
 * @throws RpcError if a block does not come after its predecessor, or if there are too many.
 */
export function placeBlocks<Content extends { readonly blockOverrides?: BlockOverrides | null | undefined }>(
  base: BlockHeader,
  blocks: readonly Content[],
  empty: Content,
): readonly PlacedBlock<Content>[] {
  const placed: PlacedBlock<Content>[] = []
  let { number: lastNumber, timestamp: lastTimestamp } = base
  for (const block of blocks) {
    const overrides = block.blockOverrides ?? undefined
    const number = overrides?.number ?? lastNumber + 1n
    if (number <= lastNumber) throw new RpcError(-38020, `block numbers must be in order: ${number} <= ${lastNumber}`)
    if (number - base.number > maxSimulatedBlocks) throw new RpcError(-38026, 'too many blocks')
    for (let missing = lastNumber + 1n; missing < number; missing++) {
      lastTimestamp += secondsBetweenBlocks
      placed.push({ ...empty, number: missing, timestamp: lastTimestamp, overrides: undefined })
    }
    const timestamp = overrides?.time ?? lastTimestamp + secondsBetweenBlocks
    if (timestamp <= lastTimestamp)
      throw new RpcError(-38021, `block timestamps must be in order: ${timestamp} <= ${lastTimestamp}`)
    placed.push({ ...block, number, timestamp, overrides })
    lastNumber = number
    lastTimestamp = timestamp
  }
  return placed
}

/** Rejects difficulty overrides for proof-of-stake blocks. */
export function checkDifficulties(ledger: Ledger, base: BlockHeader, blocks: readonly PlacedBlock<unknown>[]): void {
  for (const { number, timestamp, overrides } of blocks) {
    const common = ledger.forks.at({ number, timestamp, difficulty: base.difficulty })
    if (common.isActivatedEIP(3675) && overrides?.difficulty != null)
      throw invalidParams(`block ${number}: difficulty override is not allowed after the merge`)
  }
}

/** Returns the header of a simulated block before its calls run, and the rules of its fork. */
export function headerOf(
  ledger: Ledger,
  block: PlacedBlock<unknown>,
  options: { readonly parent: BlockHeader; readonly validate: boolean },
): { readonly header: HeaderFields; readonly common: Common } {
  const { parent, validate } = options
  const { number, timestamp, overrides } = block
  const common = ledger.forks.at({ number, timestamp, difficulty: parent.difficulty })
  const baseFeePerGas = overrides?.baseFeePerGas ?? (validate ? baseFeeAfter(parent, common) : undefined) ?? 0n
  // The library gives the other fields of the fork the values of an empty block.
  const header: HeaderFields = {
    number,
    timestamp,
    parentHash: parent.hash(),
    coinbase: overrides?.feeRecipient != null ? new Address(overrides.feeRecipient) : parent.coinbase,
    difficulty: common.isActivatedEIP(3675) ? 0n : (overrides?.difficulty ?? parent.difficulty),
    gasLimit: overrides?.gasLimit ?? parent.gasLimit,
    mixHash: overrides?.prevRandao ?? new Uint8Array(32),
    baseFeePerGas: common.isActivatedEIP(1559) ? baseFeePerGas : undefined,
    excessBlobGas:
      common.isActivatedEIP(4844) && parent.excessBlobGas !== undefined
        ? parent.calcNextExcessBlobGas(common)
        : undefined,
    slotNumber: common.isActivatedEIP(7843) ? (parent.slotNumber ?? -1n) + 1n : undefined,
    parentBeaconBlockRoot: common.isActivatedEIP(4788) ? (overrides?.beaconRoot ?? undefined) : undefined,
  }
  return { header, common }
}
