import { readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { RLP } from '@ethereumjs/rlp'
import { bigIntMax, bigIntMin, bytesToBigInt, equalsBytes } from '@ethereumjs/util'
import { deleteOwn } from '@windlass/data/own-files'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Removal } from '@windlass/interfaces/block-removal'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { currentHeightRecord } from '../conversions/height-record.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { headerOfSerialized } from '../ledger/encoding/block-encoding.ts'
import type { Ledger, RemovedBlocks } from '../ledger/ledger.ts'
import { reportedHeadIn } from '../ledger/reported-head.ts'
import { WorkQueue } from '../ledger/work-queue.ts'
import { firstHeight } from '../schemas/fork-changes.ts'
import { type AwaitedHeadOptions, openAwaitedHead, vanishedNoteName } from './awaited-head.ts'
import { exportChainFile, importChainFile, readRlpFile } from './chain-file.ts'

/** The blocks that a rewind or a resync has taken from a node. They stay in the data directory until the peers have replaced them. */
interface Copy {
  readonly path: string
  readonly removedAtMs: number
  readonly from: bigint
  readonly height: bigint
  /** A chain file has the time of its first block that the rules refuse. */
  readonly firstSeconds?: bigint
  /** The height up to which the node has taken its own earlier blocks back in the place of a chain file. */
  readonly returnedTo?: bigint | undefined
  /** A whole ledger has the hash of its head. */
  readonly hash?: Uint8Array
  /** Of vanished blocks, there is only a note. */
  readonly hasVanished?: true
}

/** A rewind leaves a chain file, and a resync the whole ledger. Both names have the time of the removal, in base 36. */
const chainFileName = /^removed-(?<time>[0-9a-z]+)-to-(?<height>\d+)\.rlp$/
const ledgerName = /^ledger\.replaced-(?<time>[0-9a-z]+)$/

/** Writes the blocks that a rewind is about to remove to a chain file in the data directory, and returns its path. */
export async function keepRemovedBlocks(dataDir: string, blocks: RemovedBlocks, nowMs: number): Promise<string> {
  const file = join(dataDir, `removed-${Math.floor(nowMs).toString(36)}-to-${blocks.to}.rlp`)
  await exportChainFile({ ...blocks, ledger: blocks, file, signal: new AbortController().signal })
  return file
}

interface RemovedDataOptions extends AwaitedHeadOptions {
  readonly signal: AbortSignal
}

export type RemovedData = Awaited<ReturnType<typeof openRemovedData>>

/**
 * Takes back the removed blocks that fit the genesis file again, follows the wait for the head from before a resync, and
 * deletes each copy once the network has replaced it.
 */
export async function openRemovedData(options: RemovedDataOptions) {
  const { ledger, logger, clock } = options
  const copies = [...(await copiesWithReturns(options))]
  const kept = new Set(copies)
  const ledgers = copies.filter(({ hash }) => hash !== undefined)
  const awaited = await openAwaitedHead(options, ledgers)
  const addNotes = async (): Promise<void> => {
    for (const note of await vanishedNotesIn(options.dataDir)) {
      if (copies.some(({ path }) => path === note.path)) continue
      copies.push(note)
      kept.add(note)
    }
  }
  await addNotes()
  const queue = new WorkQueue()
  const update = async (): Promise<void> => {
    await awaited.update()
    if (awaited.height !== undefined) return
    for (const copy of kept) {
      if (!(await isReplaced(copy, ledger))) continue
      kept.delete(copy)
      deleteCopy(copy)
      logger.info({ path: copy.path }, 'deleted removed data: the peers have supplied a chain in its place')
    }
  }
  const updateInTurn = () =>
    queue.run(update).catch((error: unknown) => logger.warn({ err: error }, 'cannot check the removed data'))
  await updateInTurn()
  const unsubscribe = ledger.onHead(() => {
    if (kept.size > 0 || awaited.height !== undefined) void updateInTurn()
  })
  const describe = async (copy: Copy): Promise<Removal> => ({
    from: Number(copy.from),
    to: Number(copy.height),
    copy: basename(copy.path),
    hasVanished: copy.hasVanished,
    ageMs: clock() - copy.removedAtMs,
    waitEndedAgeMs:
      copy === ledgers.at(-1) && awaited.reachedAtMs !== undefined ? clock() - awaited.reachedAtMs : undefined,
    lostFrom: kept.has(copy) ? Number(await firstLostHeight(copy, ledger)) : undefined,
    returnedTo: copy.returnedTo === undefined ? undefined : Number(copy.returnedTo),
  })
  const describeAll = async (): Promise<Removal[]> => {
    const names = kept.size > 0 ? await readdir(options.dataDir) : []
    return Promise.all(copies.filter((copy) => !kept.has(copy) || names.includes(basename(copy.path))).map(describe))
  }
  return {
    awaited,
    /** Ends the wait for a former head, whose blocks then count as lost. */
    giveUp: (): Promise<void> => queue.run(() => awaited.giveUp().then(addNotes)),
    /** Describes the copies and notes that the node has had since its start, without those that the user has deleted. */
    removals: (): Promise<Removal[]> => queue.run(describeAll),
    async [Symbol.asyncDispose](): Promise<void> {
      unsubscribe()
      await queue.close()
    },
  }
}

async function vanishedNotesIn(dataDir: string): Promise<readonly Copy[]> {
  return (await readdir(dataDir)).toSorted().flatMap((name): readonly Copy[] => {
    const { time, height } = vanishedNoteName.exec(name)?.groups ?? {}
    if (time === undefined || height === undefined) return []
    const removedAtMs = Number.parseInt(time, 36)
    return [{ path: join(dataDir, name), removedAtMs, from: 1n, height: BigInt(height), hasVanished: true }]
  })
}

/** This file keeps `returnedTo` for later starts. */
const returnPathOf = ({ path }: Pick<Copy, 'path'>) => `${path}.returned-to`

/** While a node takes blocks back, this file has the height before them, for the next start if this one is interrupted. */
const rewoundToFile = 'rewound-to'

/** Takes blocks back, and returns the copies that stay, each with the height up to which that has filled its place. */
async function copiesWithReturns(options: RemovedDataOptions): Promise<readonly Copy[]> {
  const { dataDir, ledger } = options
  const path = join(dataDir, rewoundToFile)
  const names = await readdir(dataDir)
  const head = ledger.head.header.number
  const recorded = await readHeight(path)
  const rewoundTo = bigIntMin(head, recorded ?? head)
  if (rewoundTo !== recorded && names.some((name) => chainFileName.test(name))) await writeHeight(path, rewoundTo)
  const found = await copiesAfterTakingBack(names, options)
  const copies = await Promise.all(found.map((copy) => withReturn(copy, rewoundTo, ledger.head.header.number)))
  deleteOwn(path)
  return copies
}

/** Records the return to a former chain if this start has raised the head into a chain file, and otherwise reads that record. */
async function withReturn(copy: Copy, rewoundTo: bigint, head: bigint): Promise<Copy> {
  if (copy.hash !== undefined) return copy
  if (rewoundTo < copy.from && copy.from <= head) {
    await writeHeight(returnPathOf(copy), head)
    return { ...copy, returnedTo: head }
  }
  return { ...copy, returnedTo: await readHeight(returnPathOf(copy)) }
}

/** Writes a height to a file if it can: a full disk must not keep the node from starting. */
async function writeHeight(path: string, height: bigint): Promise<void> {
  await writeFile(path, JSON.stringify({ version: 1, height: Number(height) }), { flush: true }).catch(mayFail())
}

const heightRecordSchema = z.object({ version: z.literal(1), height: z.int().min(0) })

async function readHeight(path: string): Promise<bigint | undefined> {
  const text = await readFile(path, 'utf8').catch(mayFail({ fallback: '' }))
  const height = heightRecordSchema.safeParse(currentHeightRecord(jsonIn(text))).data?.height
  return height === undefined ? undefined : BigInt(height)
}

function deleteCopy(copy: Pick<Copy, 'path'>): void {
  deleteOwn(copy.path)
  deleteOwn(returnPathOf(copy))
}

/** Whether the network already had the present chain when the blocks were removed. */
async function isReplaced(copy: Copy, ledger: Ledger): Promise<boolean> {
  const block = await ledger.blockByNumber(copy.height)
  if (block === undefined) return false
  if (copy.hash !== undefined && equalsBytes(block.hash(), copy.hash)) return true
  // Signers that were all rewound by the same mistake soon have a longer chain too, but one of new blocks.
  if (!predates(block.header.timestamp, copy)) return false
  const newest = await ledger.blockByNumber((await firstHeightSince(copy, ledger)) - 1n)
  // The blocks that this node has taken back are old too, but say nothing about the network.
  if (newest === undefined || newest.header.number <= (copy.returnedTo ?? -1n)) return false
  // A chain that a peer has taken back had ended before these blocks began.
  return newest.header.timestamp >= (copy.firstSeconds ?? 0n)
}

async function firstLostHeight(copy: Copy, ledger: Ledger): Promise<bigint> {
  if (copy.hash === undefined && !copy.hasVanished) return copy.from
  return bigIntMin(bigIntMax(1n, await firstHeightSince(copy, ledger)), copy.height)
}

/** Returns the height of the first block of the present chain that was made after the removal, or will be. */
function firstHeightSince(copy: Copy, ledger: Ledger): Promise<bigint> {
  return firstHeight(ledger.head.header.number, async (height) => {
    const block = await ledger.blockByNumber(height)
    return block === undefined || !predates(block.header.timestamp, copy)
  })
}

/** The time of a block is rounded down to a second. */
function predates(timestampSeconds: bigint, { removedAtMs }: Copy): boolean {
  return Number(timestampSeconds + 1n) * 1_000 <= removedAtMs
}

/** Lists the copies in the data directory, the oldest of each kind first, without the chain files that fit the rules again. */
async function copiesAfterTakingBack(names: readonly string[], options: RemovedDataOptions): Promise<readonly Copy[]> {
  const copies: Copy[] = []
  for (const name of names.toSorted()) {
    const { time, height } = (chainFileName.exec(name) ?? ledgerName.exec(name))?.groups ?? {}
    if (time === undefined) continue
    const copy = { path: join(options.dataDir, name), removedAtMs: Number.parseInt(time, 36), from: 1n }
    if (height === undefined) {
      const head = await reportedHeadIn(copy.path)
      if (head !== undefined) copies.push({ ...copy, ...head })
    } else if (await takeBack(copy.path, options)) deleteCopy(copy)
    else copies.push({ ...copy, height: BigInt(height), ...(await firstMissingBlock(copy.path, options.ledger)) })
  }
  return copies
}

/** Imports removed blocks as far as the present rules allow. Returns whether the ledger has them all again. */
async function takeBack(path: string, { ledger, logger, signal }: RemovedDataOptions): Promise<boolean> {
  try {
    const { imported } = await importChainFile({ ledger, file: path, signal })
    logger.info({ path, imported }, 'took removed blocks back: they fit the genesis file')
    return true
  } catch (error) {
    signal.throwIfAborted()
    const reason = describeError(error).message
    logger.info({ path, reason }, 'keeping removed blocks until the peers have supplied a chain in their place')
    return false
  }
}

/** The positions of two fields in every header, whatever its forks. */
const headerFields = { number: 8, timestamp: 11 } as const

/** Finds the first block of a chain file that the ledger lacks. A damaged file must not keep the node from starting. */
async function firstMissingBlock(
  path: string,
  ledger: Ledger,
): Promise<Pick<Copy, 'from' | 'firstSeconds'> | undefined> {
  try {
    for await (const { encoded } of readRlpFile(path)) {
      const header = headerOfSerialized(encoded)
      if ((await ledger.totalDifficulty(keccak256(header))) !== undefined) continue
      const fields = RLP.decode(header) as Uint8Array[]
      const numberAt = (position: number) => bytesToBigInt(fields[position] ?? new Uint8Array())
      return { from: numberAt(headerFields.number), firstSeconds: numberAt(headerFields.timestamp) }
    }
  } catch {
    // The attempt to take its blocks back has logged the reason.
  }
  return undefined
}
