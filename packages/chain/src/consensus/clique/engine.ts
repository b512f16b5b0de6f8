import type { BlockHeader } from '@ethereumjs/block'
import {
  Address,
  bigIntMax,
  bigIntMin,
  concatBytes,
  createAddressFromString,
  equalsBytes,
  hexToBytes,
  KECCAK256_RLP,
  KECCAK256_RLP_ARRAY,
} from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { LRUCache } from 'lru-cache'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { type CliqueEngine, cliqueDifficulty, type Snapshot } from '../clique-engine.ts'
import { type BlockReader, type BrokenRule, differs, type EngineNotes } from '../engine.ts'
import type { ForkSchedule } from '../fork-schedule.ts'
import { baseFeeAfter, checkClock, checkInheritedFields, isFirstOfLondon } from '../header-fields.ts'
import { startSigning } from './block-signer.ts'
import {
  cliqueSealHash,
  listedSigners,
  sealBytes,
  signedHeaderOf,
  signerOf,
  vanityBytes,
  voteNonce,
} from './header-fields.ts'
import {
  applyHeader,
  isInTurn,
  possibleOrders,
  readSnapshotNote,
  type SignedHeader,
  signerLimit,
  signingProblem,
  snapshotNote,
} from './snapshot.ts'

interface CliqueSettings {
  /** Minimum time between two blocks. */
  readonly periodSeconds: number
  /** Number of blocks between checkpoints, which list the signers and discard all votes. */
  readonly epochBlocks: number
  /** Signers that the operators agreed on outside the chain, in ascending order, by the first block that they sign. */
  readonly agreedSigners: ReadonlyMap<number, readonly string[]>
  /** Votes that this node casts at first in the blocks it signs: true adds a signer, false removes it. */
  readonly votes: Readonly<Record<string, boolean>>
  /** The gas limit that the blocks of this node approach. Without one, they keep that of their parent. */
  readonly targetGasLimit?: number | undefined
}

const cachedSnapshots = 256
/** Number of blocks between stored snapshots, and so the most that a node reads after a restart. */
const blocksPerNote = 1024n

/** Creates the proof-of-authority engine of EIP-225: signers take turns to sign blocks, and vote on one another. */
export function createCliqueEngine(settings: CliqueSettings, forks: ForkSchedule, notes?: EngineNotes): CliqueEngine {
  const { periodSeconds, epochBlocks, agreedSigners, targetGasLimit } = settings
  const votes = new Map(
    Object.entries(settings.votes).map(([address, authorize]) => [address.toLowerCase(), authorize]),
  )
  const snapshots = new LRUCache<string, Snapshot>({ max: cachedSnapshots })
  // The first block of agreed signers lists them too, so that a node without this transition can report it.
  const isCheckpoint = (number: bigint): boolean =>
    number % BigInt(epochBlocks) === 0n || agreedSigners.has(Number(number))
  const isNoted = (number: bigint): boolean => number % blocksPerNote === 0n && !isCheckpoint(number)

  const knownSnapshot = async (header: BlockHeader, block: BlockReader): Promise<Snapshot | undefined> => {
    const cached = snapshots.get(bytesToHex(header.hash()))
    if (cached) return cached
    const agreed = agreedSigners.get(Number(header.number) + 1)
    if (agreed) return { signers: agreed, recents: new Map(), votes: [] }
    if (isCheckpoint(header.number)) {
      const agreedAt = Math.max(0, ...[...agreedSigners.keys()].filter((height) => height <= header.number))
      return snapshotOfCheckpoint(header, block, BigInt(agreedAt))
    }
    const note = isNoted(header.number) ? await notes?.read(header.hash()) : undefined
    return note === undefined ? undefined : readSnapshotNote(note)
  }

  const snapshotAfter = async (header: BlockHeader, block: BlockReader): Promise<Snapshot> => {
    const following: { readonly hash: Uint8Array; readonly signed: SignedHeader }[] = []
    let base = header
    let snapshot = await knownSnapshot(base, block)
    while (snapshot === undefined) {
      following.push({ hash: base.hash(), signed: signedHeaderOf(base) })
      base = await parentOf(base, block)
      snapshot = await knownSnapshot(base, block)
    }
    for (const { hash, signed } of following.toReversed()) {
      snapshot = applyHeader(snapshot, signed, epochBlocks)
      if (isNoted(BigInt(signed.number))) await notes?.write(hash, snapshotNote(snapshot))
    }
    snapshots.set(bytesToHex(header.hash()), snapshot)
    return snapshot
  }

  const engine: CliqueEngine = {
    name: 'clique',
    periodSeconds,
    votes,
    snapshotAfter,
    producer: (options) => startSigning(engine, options),
    sealHash: cliqueSealHash,
    author: (header) => createAddressFromString(signerOf(header)),
    rewards: () => [],
    checkSeal: (header) => checkFormat(header, isCheckpoint(header.number)),
    async checkHeader({ header, parent, block, nowMs }) {
      const inherited = checkInheritedFields(header, parent, BigInt(periodSeconds))
      if (inherited) return inherited
      const early = checkClock(header, parent, { blockSeconds: BigInt(Math.max(1, periodSeconds)), nowMs })
      if (early) return early
      const problems = possibleOrders(await snapshotAfter(parent, block)).map((snapshot) => {
        const listed = {
          signers: isCheckpoint(header.number) ? snapshot.signers : [],
          areAgreed: agreedSigners.has(Number(header.number)),
        }
        // Check the list first: it shows that a peer has another genesis file, and is not dishonest.
        return checkSignerList(header, listed) ?? checkSigner(header, snapshot)
      })
      return problems.includes(undefined) ? undefined : problems[0]
    },
    /**
     * All nodes must choose the same of two equally heavy branches: otherwise each signer waits for the others on its own
     * branch, and the chain halts. They choose the shorter branch, which has more blocks signed in turn, then the one
     * with the lower hash.
     */
    prefers(candidate, current) {
      if (candidate.totalDifficulty !== current.totalDifficulty)
        return candidate.totalDifficulty > current.totalDifficulty
      if (candidate.height !== current.height) return candidate.height < current.height
      return Buffer.compare(candidate.hash, current.hash) < 0
    },
    nextGasLimit: ({ gasLimit }) => gasLimitTowards(targetGasLimit, gasLimit),
    async prepare({ parent, block, coinbase, timestampSeconds }) {
      const number = parent.header.number + 1n
      const snapshot = await snapshotAfter(parent.header, block)
      const signer = bytesToHex(coinbase)
      const checkpoint = isCheckpoint(number)
      const vote = checkpoint ? undefined : openVote(votes, snapshot, { signer, number })
      const header = {
        number,
        parentHash: parent.hash(),
        timestamp: bigIntMax(timestampSeconds, parent.header.timestamp + BigInt(Math.max(1, periodSeconds))),
        difficulty: isInTurn(snapshot, signer, Number(number)) ? cliqueDifficulty.inTurn : cliqueDifficulty.outOfTurn,
        coinbase: vote ? createAddressFromString(vote[0]) : new Address(new Uint8Array(20)),
        nonce: vote?.[1] ? voteNonce.authorize : voteNonce.drop,
        extraData: concatBytes(
          new Uint8Array(vanityBytes),
          ...(checkpoint ? snapshot.signers.map((address) => hexToBytes(address as `0x${string}`)) : []),
          new Uint8Array(sealBytes),
        ),
      }
      const common = forks.at(header)
      const elasticity = isFirstOfLondon(common, parent.header) ? common.param('elasticityMultiplier') : 1n
      return {
        ...header,
        gasLimit: gasLimitTowards(targetGasLimit, parent.header.gasLimit * elasticity),
        baseFeePerGas: baseFeeAfter(parent.header, common),
        excessBlobGas: common.isActivatedEIP(4844) ? parent.header.calcNextExcessBlobGas(common) : undefined,
      }
    },
  }
  return engine
}

/** A gas limit must differ from that of the parent by less than this part of it. */
const gasLimitBoundDivisor = 1024n

/** Moves a gas limit as far towards the target as one block may, as go-ethereum does. */
function gasLimitTowards(target: number | undefined, before: bigint): bigint {
  if (target === undefined) return before
  const step = bigIntMax(0n, before / gasLimitBoundDivisor - 1n)
  return bigIntMax(before - step, bigIntMin(before + step, BigInt(target)))
}

/**
 * Returns the snapshot after a checkpoint, which lists the signers and discards all votes. Only the recent signers are
 * read from earlier blocks, down to `since`, the first block of the current list.
 */
async function snapshotOfCheckpoint(checkpoint: BlockHeader, block: BlockReader, since: bigint): Promise<Snapshot> {
  const signers = listedSigners(checkpoint)
  const recents = new Map<number, string>()
  let header = checkpoint
  for (let left = signerLimit({ signers }); left > 0 && header.number > 0n && header.number >= since; left--) {
    recents.set(Number(header.number), signerOf(header))
    header = await parentOf(header, block)
  }
  const isOrderOpen = checkpoint.number === 0n && signers.join() !== signers.toSorted().join()
  return { signers, isOrderOpen: isOrderOpen || undefined, recents, votes: [] }
}

async function parentOf(header: BlockHeader, block: BlockReader): Promise<BlockHeader> {
  const parent = await block(header.parentHash)
  if (parent) return parent.header
  throw new CodedError(
    'CHAIN_BLOCK_MISSING',
    `block ${header.number - 1n} is missing: the signers after it are unknown`,
    {
      hint: 'Run `windlass node check --repair` on the data directory.',
    },
  )
}

/**
 * Returns one of this node's votes that is still open; they rotate with the height. A vote for the present state is open while
 * it cancels an earlier one of this signer.
 */
function openVote(
  votes: CliqueEngine['votes'],
  { signers, votes: pending }: Snapshot,
  { signer, number }: { readonly signer: string; readonly number: bigint },
): [string, boolean] | undefined {
  const hasVotedOn = (address: string) => pending.some((cast) => cast.signer === signer && cast.candidate === address)
  const open = [...votes].filter(
    ([address, authorize]) => signers.includes(address) !== authorize || hasVotedOn(address),
  )
  return open[Number(number) % Math.max(1, open.length)]
}

/** Checks the fields that do not depend on the signers. */
function checkFormat(header: BlockHeader, isCheckpoint: boolean): BrokenRule | undefined {
  const at = `at height ${header.number}`
  const { extraData, nonce } = header
  const listBytes = extraData.length - vanityBytes - sealBytes
  if (!isCheckpoint && listBytes > 0 && listBytes % 20 === 0)
    return {
      reason: 'signers',
      detail: `block ${header.number} changes the signers to ${nameSigners(listedSigners(header))}: config.transitions.clique of this node's genesis file has no such entry`,
    }
  if (listBytes < 0 || listBytes % 20 !== 0)
    return differs(
      'extra-data',
      `bytes of extra data ${at}`,
      `${vanityBytes + sealBytes}${isCheckpoint ? ' and 20 for each signer' : ''}`,
      `${extraData.length}`,
    )
  const isDrop = equalsBytes(nonce, voteNonce.drop)
  if (!isDrop && (isCheckpoint || !equalsBytes(nonce, voteNonce.authorize)))
    return differs('vote', `nonce ${at}`, isCheckpoint ? 'zeros' : 'zeros or 0xffffffffffffffff', bytesToHex(nonce))
  if (isCheckpoint && !header.coinbase.isZero())
    return differs('vote', `coinbase of the checkpoint ${at}`, 'zeros', header.coinbase.toString())
  if (!equalsBytes(header.mixHash, new Uint8Array(32)))
    return differs('mix-hash', `mixHash ${at}`, 'zeros', bytesToHex(header.mixHash))
  if (!equalsBytes(header.uncleHash, KECCAK256_RLP_ARRAY))
    return differs('uncles', `hash of the uncles ${at}`, 'that of none', bytesToHex(header.uncleHash))
  // Without a beacon chain there are no withdrawals, which would create coins.
  const { withdrawalsRoot = KECCAK256_RLP, parentBeaconBlockRoot = new Uint8Array(32) } = header
  if (!equalsBytes(withdrawalsRoot, KECCAK256_RLP))
    return differs('withdrawals-root', `root of the withdrawals ${at}`, 'that of none', bytesToHex(withdrawalsRoot))
  if (!equalsBytes(parentBeaconBlockRoot, new Uint8Array(32)))
    return differs('beacon-root', `parent beacon block root ${at}`, 'zeros', bytesToHex(parentBeaconBlockRoot))
  if (header.slotNumber) return differs('slot-number', `slot number ${at}`, '0', `${header.slotNumber}`)
  try {
    signerOf(header)
  } catch {
    return { reason: 'signer', detail: `the seal ${at} is not a valid signature`, isForged: true }
  }
  return undefined
}

/** Checks the signer of a header, and the difficulty, which depends on its turn. */
function checkSigner(header: BlockHeader, snapshot: Snapshot): BrokenRule | undefined {
  const signer = signerOf(header)
  const number = Number(header.number)
  const problem = signingProblem(snapshot, signer, number)
  if (problem) return problem
  const expected = isInTurn(snapshot, signer, number) ? cliqueDifficulty.inTurn : cliqueDifficulty.outOfTurn
  if (header.difficulty === expected) return undefined
  return differs(
    'difficulty',
    `difficulty at height ${number}, signed by ${signer}`,
    `${expected}`,
    `${header.difficulty}`,
  )
}

/** Checks the list of signers in a header, which must be empty except at a checkpoint. */
function checkSignerList(
  header: BlockHeader,
  { signers, areAgreed }: { readonly signers: readonly string[]; readonly areAgreed: boolean },
): BrokenRule | undefined {
  const listed = listedSigners(header)
  if (signers.join() === listed.join()) return undefined
  const broken = differs(
    'signers',
    `signers that block ${header.number} lists`,
    nameSigners(signers),
    nameSigners(listed),
  )
  if (!areAgreed) return broken
  const detail = `${broken.detail}; all nodes need the same config.transitions.clique in their genesis files`
  return { ...broken, detail }
}

/** Limits error messages: a peer can send a header with a long list. */
const maxNames = 50

function nameSigners(signers: readonly string[]): string {
  if (signers.length === 0) return 'none'
  return signers.length > maxNames ? `${signers.length} accounts` : signers.join(', ')
}
