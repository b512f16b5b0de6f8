import type { BlockHeader } from '@ethereumjs/block'
import {
  Address,
  bigIntMax,
  bigIntMin,
  createAddressFromString,
  equalsBytes,
  KECCAK256_RLP_ARRAY,
} from '@ethereumjs/util'
import { type ConsensusRules, rulesAt } from '@windlass/interfaces/consensus-rules'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { developmentAccount } from '../../development-account.ts'
import { type BrokenRule, type ConsensusEngine, differs } from '../engine.ts'
import type { Genesis, GenesisAccount } from '../genesis.ts'
import { checkClock, isInFuture } from '../header-fields.ts'
import { canonicalGenesisRules } from '../rules-difference.ts'
import { createMiner } from './miner.ts'
import { maxHash, proofOfWorkHash, sealHash } from './seal.ts'

/** Creates the engine of keccak proof of work, which adjusts the difficulty. Fork choice: highest total difficulty. */
export function createProofOfWorkEngine(rules: ConsensusRules): ConsensusEngine {
  const nextGasLimit = ({ number }: { readonly number: bigint }): bigint =>
    BigInt(rulesAt(rules, Number(number) + 1).gasLimit)
  return {
    name: 'proof-of-work',
    checkSeal: checkStandaloneHeader,
    async checkHeader({ header, parent, block, nowMs }) {
      const grandparent = await block(parent.parentHash)
      return checkHeaderInChain({ header, parent, grandparent: grandparent?.header, rules, nowMs })
    },
    sealHash,
    author: (header) => header.coinbase,
    rewards: ({ header }) => [
      { address: header.coinbase, wei: BigInt(rulesAt(rules, Number(header.number)).blockRewardWei) },
    ],
    prefers: (candidate, current) => candidate.totalDifficulty > current.totalDifficulty,
    nextGasLimit,
    producer: async (options) => (signal) => createMiner({ ...options, signal }),
    async prepare({ parent, block, coinbase, timestampSeconds }) {
      const grandparent = await block(parent.header.parentHash)
      const number = parent.header.number + 1n
      return {
        parentHash: parent.hash(),
        coinbase: new Address(coinbase),
        number,
        timestamp: isInFuture(parent.header, Number(timestampSeconds) * 1000)
          ? parent.header.timestamp + wholeBlockSeconds(rules, number)
          : bigIntMax(timestampSeconds, parent.header.timestamp),
        difficulty: nextDifficulty(rules, parent.header, grandparent?.header.timestamp),
        gasLimit: nextGasLimit(parent.header),
        baseFeePerGas: parent.header.calcNextBaseFee(),
      }
    },
  }
}

/** Base fee of block 0, the initial one of EIP-1559. */
const initialBaseFeePerGas = 10n ** 9n

/** Balance of each development account at genesis. */
const developmentBalanceWei = 1_000_000n * 10n ** 18n

/**
 * Returns the genesis of a chain without a genesis file. It contains the hash of the initial rules (without upgrades),
 * so that nodes with different initial rules have different genesis blocks.
 */
export function genesisOfRules(rules: ConsensusRules): Genesis {
  const header = {
    number: 0n,
    timestamp: BigInt(rules.genesisTimestampSeconds),
    difficulty: difficultyOfHexDigits(rules.initialDifficultyHexDigits),
    gasLimit: BigInt(rules.gasLimit),
    baseFeePerGas: initialBaseFeePerGas,
    extraData: keccak256(Buffer.from(canonicalGenesisRules(rules))),
  }
  return { header, accounts: accountsOf(rules) }
}

/** Returns the funded accounts. `alloc` overrides the balance of a development account. */
function accountsOf(rules: ConsensusRules): readonly GenesisAccount[] {
  const balances = new Map<string, bigint>()
  for (let index = 0; index < rules.developmentAccounts; index++)
    balances.set(developmentAccount(index).address, developmentBalanceWei)
  for (const [address, wei] of Object.entries(rules.alloc)) balances.set(address.toLowerCase(), BigInt(wei))
  return [...balances].map(([address, balance]) => ({
    address: createAddressFromString(address),
    balance,
    nonce: 0n,
    code: undefined,
    storage: [],
  }))
}

const maxExtraDataBytes = 32

/** Validates the seal and the fields that do not depend on other headers. */
function checkStandaloneHeader(header: BlockHeader): BrokenRule | undefined {
  if (header.difficulty < 1n) return { reason: 'difficulty', detail: 'difficulty is zero' }
  const target = maxHash(header.difficulty)
  const found = proofOfWorkHash(header)
  if (found > target)
    return {
      reason: 'proof-of-work',
      detail: `expected a hash of at most ${hex256(target)} for difficulty ${header.difficulty}, found ${hex256(found)}`,
      isForged: true,
    }
  if (!equalsBytes(header.mixHash, new Uint8Array(32)))
    return { ...differs('proof-of-work', 'mixHash', 'zeros', bytesToHex(header.mixHash)), isForged: true }
  if (!equalsBytes(header.uncleHash, KECCAK256_RLP_ARRAY))
    return differs('uncles', 'hash of uncles', 'that of none', bytesToHex(header.uncleHash))
  if (header.extraData.length > maxExtraDataBytes)
    return differs('extra-data', 'extra data', `at most ${maxExtraDataBytes} bytes`, `${header.extraData.length}`)
  return undefined
}

/** Validates a header against its ancestors and the clock. */
function checkHeaderInChain(options: {
  readonly header: BlockHeader
  readonly parent: BlockHeader
  /** Header of the parent's parent; `undefined` if the parent is genesis. */
  readonly grandparent: BlockHeader | undefined
  readonly rules: ConsensusRules
  readonly nowMs: number
}): BrokenRule | undefined {
  const { header, parent, grandparent, rules } = options
  if (header.number !== parent.number + 1n)
    return differs('number', 'height', `${parent.number + 1n}, one above its parent`, `${header.number}`)

  const difficulty = nextDifficulty(rules, parent, grandparent?.timestamp)
  if (header.difficulty !== difficulty)
    return differs('difficulty', `difficulty at height ${header.number}`, `${difficulty}`, `${header.difficulty}`)

  if (header.timestamp < parent.timestamp)
    return differs('timestamp', 'time', `at least its parent's, ${parent.timestamp}`, `${header.timestamp}`)
  const early = checkClock(header, parent, {
    blockSeconds: wholeBlockSeconds(rules, header.number),
    nowMs: options.nowMs,
  })
  if (early) return early

  const gasLimit = BigInt(rulesAt(rules, Number(header.number)).gasLimit)
  if (header.gasLimit !== gasLimit)
    return differs('gas-limit', `gas limit at height ${header.number}`, `${gasLimit}`, `${header.gasLimit}`)

  const baseFee = parent.calcNextBaseFee()
  if (header.baseFeePerGas !== baseFee)
    return differs('base-fee', `base fee at height ${header.number}`, `${baseFee}`, `${header.baseFeePerGas}`)
  return undefined
}

/** The block time in whole seconds, as timestamps are. */
function wholeBlockSeconds(rules: ConsensusRules, height: bigint): bigint {
  return BigInt(Math.max(1, Math.round(rulesAt(rules, Number(height)).blockTimeSeconds)))
}

function hex256(value: bigint): string {
  return `0x${value.toString(16).padStart(64, '0')}`
}

/** Blocks after which an error of the block time is halved: long enough to smooth luck and whole-second timestamps. */
const halfLifeBlocks = 24n

/**
 * Maximum time that counts between two blocks, in block times, so that the difficulty falls slowly after a long pause.
 */
const maxGapBlocks = 10n

/** 2^-48 cubic that approximates 2^x - 1 for 0 ≤ x < 1, x in 2^-16. */
const cubic = { linear: 195_766_423_245_049n, square: 971_821_376n, cube: 5_127n }

/** The header fields that the difficulty of the next block depends on. */
export interface DifficultyParent {
  readonly number: bigint
  readonly difficulty: bigint
  readonly timestamp: bigint
}

/** Returns the difficulty that requires this number of leading zero hex digits on average. */
export function difficultyOfHexDigits(digits: number): bigint {
  return BigInt(Math.round(16 ** digits))
}

/**
 * Returns the difficulty of the block after `parent`, whose own parent has the timestamp `grandparentTimestamp`.
 *
 * Each block multiplies the difficulty by 2^((T - t) / (h·T)), where t is the time that the parent took, T the block
 * time of the rules and h {@link halfLifeBlocks}. The exponents add up, so that rounding the timestamps to seconds
 * cancels out and the mean block time is exactly T. This is ASERT (aserti3-2d by Mark Lundeen and Jonathan Toomim, the
 * rule of Bitcoin Cash since 2020, whose integer exponential is used here), but relative to the parent and not to a
 * fixed anchor: with an anchor, a network would have to catch up on all blocks of a pause.
 */
export function nextDifficulty(
  rules: ConsensusRules,
  parent: DifficultyParent,
  grandparentTimestamp: bigint | undefined,
): bigint {
  const active = rulesAt(rules, Number(parent.number) + 1)
  const floor = difficultyOfHexDigits(active.minimumDifficultyHexDigits)
  // Block 1 can follow genesis after years, so its time is ignored.
  if (grandparentTimestamp === undefined || parent.number < 2n) return bigIntMax(floor, parent.difficulty)
  const gapMs = (parent.timestamp - grandparentTimestamp) * 1000n
  const blockTimeMs = BigInt(Math.round(active.blockTimeSeconds * 1000))
  return bigIntMax(floor, retarget(parent.difficulty, bigIntMin(gapMs, maxGapBlocks * blockTimeMs), blockTimeMs))
}

function retarget(difficulty: bigint, gapMs: bigint, blockTimeMs: bigint): bigint {
  const exponent = ((blockTimeMs - gapMs) * 65_536n) / (halfLifeBlocks * blockTimeMs)
  // Split into an integer and a fraction in [0, 1): shifting a negative number rounds down.
  const whole = exponent >> 16n
  const fraction = exponent - (whole << 16n)
  const factor =
    65_536n +
    ((cubic.linear * fraction + cubic.square * fraction ** 2n + cubic.cube * fraction ** 3n + 2n ** 47n) >> 48n)
  // A negative count shifts a bigint to the right.
  const next = (difficulty * factor) << whole
  // Rounding up lets even the smallest difficulty rise.
  return exponent > 0n ? (next + 65_535n) >> 16n : next >> 16n
}
