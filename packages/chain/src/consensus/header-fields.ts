import { Block, type BlockHeader, createBlockHeader, type HeaderData } from '@ethereumjs/block'
import { type Common, Hardfork } from '@ethereumjs/common'
import { bigIntMax } from '@ethereumjs/util'
import { type BrokenRule, differs, type HeaderFields } from './engine.ts'

/** Creates a header without the library's checks of consensus, which are those of the engines here. */
export function headerWith(fields: HeaderFields, common: Common): BlockHeader {
  return createBlockHeader(fields as HeaderData, { common, skipConsensusFormatValidation: true })
}

/** Creates a block from a header and the parts of its body that it has. */
export function blockWith(
  header: BlockHeader,
  {
    transactions,
    uncleHeaders,
    withdrawals,
  }: Partial<Pick<Block, 'transactions' | 'uncleHeaders'>> & { readonly withdrawals?: Block['withdrawals'] } = {},
): Block {
  const options = { common: header.common, skipConsensusFormatValidation: true }
  return new Block(header, transactions, uncleHeaders, withdrawals, options)
}

/** Returns a block with some fields of its header replaced. */
export function withHeaderFields(block: Block, fields: HeaderFields): Block {
  return blockWith(headerWith({ ...block.header, ...fields }, block.common), block)
}

/** Maximum time that a block may be ahead of this node's clock, because clocks differ. */
const futureToleranceSeconds = 15n

/**
 * Whether a block is further ahead of the clock than any that a node accepts: the clock was set back since. The chain
 * then goes on from the time that it has reached. Genesis may be in the future, to start a chain at that time.
 */
export function isInFuture({ number, timestamp }: BlockHeader, nowMs: number): boolean {
  return number > 0n && timestamp > latestTime(nowMs)
}

function latestTime(nowMs: number): bigint {
  return BigInt(Math.floor(nowMs / 1000)) + futureToleranceSeconds
}

/** Validates that the time of a block has come. `blockSeconds` is the least time between two blocks, or their mean. */
export function checkClock(
  { timestamp }: BlockHeader,
  parent: BlockHeader,
  { blockSeconds, nowMs }: { readonly blockSeconds: bigint; readonly nowMs: number },
): BrokenRule | undefined {
  const latest = isInFuture(parent, nowMs) ? parent.timestamp + blockSeconds : latestTime(nowMs)
  if (timestamp <= latest) return undefined
  return {
    ...differs('timestamp', 'time', `at most ${latest} by this node's clock`, `${timestamp}`),
    validAtMs: Number(timestamp - futureToleranceSeconds) * 1000,
  }
}

/**
 * Validates the header fields that depend on the parent in every Ethereum chain, independent of its consensus: height,
 * time, gas limit, base fee and blob gas. The timestamps must differ by at least `minSeconds`.
 */
export function checkInheritedFields(
  header: BlockHeader,
  parent: BlockHeader,
  minSeconds = 1n,
): BrokenRule | undefined {
  const at = `at height ${header.number}`
  if (header.number !== parent.number + 1n)
    return differs('number', 'height', `${parent.number + 1n}, one above its parent`, `${header.number}`)
  const earliest = parent.timestamp + minSeconds
  if (header.timestamp < earliest)
    return differs('timestamp', `time ${at}`, `at least ${earliest}`, `${header.timestamp}`)
  return checkGasLimit(header, parent) ?? checkBaseFee(header, parent) ?? checkBlobGas(header, parent)
}

function checkGasLimit(header: BlockHeader, parent: BlockHeader): BrokenRule | undefined {
  const { common } = header
  const before = parent.gasLimit * (isFirstOfLondon(common, parent) ? common.param('elasticityMultiplier') : 1n)
  const step = before / common.param('gasLimitBoundDivisor')
  const min = bigIntMax(before - step + 1n, common.param('minGasLimit'))
  const max = before + step - 1n
  if (header.gasLimit >= min && header.gasLimit <= max) return undefined
  return differs('gas-limit', `gas limit at height ${header.number}`, `${min} to ${max}`, `${header.gasLimit}`)
}

/** Returns the base fee of a child of `parent` under the rules `child`; `undefined` before London. */
export function baseFeeAfter(parent: BlockHeader, child: Common): bigint | undefined {
  if (!child.gteHardfork(Hardfork.London)) return undefined
  return parent.common.gteHardfork(Hardfork.London) ? parent.calcNextBaseFee() : child.param('initialBaseFee')
}

function checkBaseFee(header: BlockHeader, parent: BlockHeader): BrokenRule | undefined {
  const baseFee = baseFeeAfter(parent, header.common)
  if (header.baseFeePerGas === baseFee) return undefined
  return differs('base-fee', `base fee at height ${header.number}`, `${baseFee}`, `${header.baseFeePerGas}`)
}

function checkBlobGas(header: BlockHeader, parent: BlockHeader): BrokenRule | undefined {
  if (!header.common.isActivatedEIP(4844)) return undefined
  const { maxBlobGasPerBlock: max } = header.common.getBlobGasSchedule()
  if ((header.blobGasUsed ?? 0n) > max)
    return differs('blob-gas', `blob gas at height ${header.number}`, `at most ${max}`, `${header.blobGasUsed}`)
  const excess = parent.calcNextExcessBlobGas(header.common)
  if (header.excessBlobGas === excess) return undefined
  return differs('blob-gas', `excess blob gas at height ${header.number}`, `${excess}`, `${header.excessBlobGas}`)
}

/** Whether a block is the first of London. A genesis block before London can have a base fee, but it has no effect. */
export function isFirstOfLondon(child: Common, parent: BlockHeader): boolean {
  return child.gteHardfork(Hardfork.London) && !parent.common.gteHardfork(Hardfork.London)
}
