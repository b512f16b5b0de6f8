import type { Block, BlockHeader } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { hexToBytes } from '@ethereumjs/util'
import { z } from 'zod'
import { checkRlp, maxBlockDepth } from '../../check-rlp.ts'
import { type CliqueEngine, cliqueDifficulty, isClique, type Snapshot } from '../../consensus/clique-engine.ts'
import type { ForkSchedule } from '../../consensus/fork-schedule.ts'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { decodeHeader, headerOfSerialized } from '../../ledger/encoding/block-encoding.ts'
import { findBlock, type MethodContext } from '../find-block.ts'
import { blockNumberSchema, latestBlockSchema } from '../json/block-id.ts'
import { addressBytesSchema, hashBytesSchema, lowerPrefix, wrongType } from '../json/json-schema.ts'
import {
  plainRpcMethod,
  RpcError,
  type RpcMethod,
  rpcErrorCodes,
  rpcMethod,
  serverError,
} from '../server/rpc-method.ts'

/** A block by its ID, or a block or header in RLP, which the node need not have. */
const signedSchema = z
  .union(
    [
      z
        .string()
        .regex(/^0x([0-9a-fA-F]{2}){33,}$/)
        .transform((hex) => hexToBytes(lowerPrefix(hex))),
      latestBlockSchema,
    ],
    {
      error: ({ errors }) => errors?.at(-1)?.[0]?.message,
    },
  )
  .meta({ title: 'block tag, number, hash or RLP' })

/** Latest blocks that `clique_status` looks at. */
const statusBlocks = 64n

/** The signers of a Clique chain and their votes. Calls change the votes of this node only if a setting allows it. */
export function cliqueMethods(context: MethodContext): RpcMethod[] {
  const { ledger } = context
  const engine = (): CliqueEngine => {
    if (isClique(ledger.engine)) return ledger.engine
    throw new RpcError(rpcErrorCodes.methodNotFound, 'this chain has no Clique signers')
  }
  const changeableVotes = (): CliqueEngine['votes'] => {
    const { votes } = engine()
    if (context.allowSignerVotes) return votes
    throw new RpcError(rpcErrorCodes.methodNotFound, 'the setting allowSignerVotes of this node is off')
  }
  const snapshotAfter = async (block: Block | undefined): Promise<{ snapshot: Snapshot; block: Block }> => {
    const { snapshotAfter } = engine()
    if (block === undefined) throw serverError('unknown block')
    return { snapshot: await snapshotAfter(block.header, ledger.blockByHash), block }
  }
  const signers = async (block: Block | undefined) => (await snapshotAfter(block)).snapshot.signers
  const snapshot = async (at: Block | undefined) => {
    const { snapshot, block } = await snapshotAfter(at)
    return snapshotJson(snapshot, block)
  }
  const byNumber = { block: blockNumberSchema.prefault('latest') }
  const byHash = { hash: hashBytesSchema }
  return [
    rpcMethod('clique_getSigners', 'The accounts that may sign after a block.', byNumber, async ({ block }) =>
      signers(await findBlock(context, block)),
    ),
    rpcMethod('clique_getSignersAtHash', 'The accounts that may sign after a block.', byHash, async ({ hash }) =>
      signers(await ledger.blockByHash(hash)),
    ),
    rpcMethod('clique_getSnapshot', 'The signers after a block, with their votes.', byNumber, async ({ block }) =>
      snapshot(await findBlock(context, block)),
    ),
    rpcMethod('clique_getSnapshotAtHash', 'The signers after a block, with their votes.', byHash, async ({ hash }) =>
      snapshot(await ledger.blockByHash(hash)),
    ),
    rpcMethod('clique_getSigner', 'Who signed a block.', { block: signedSchema }, async ({ block: id }) => {
      const { author } = engine()
      const header = id instanceof Uint8Array ? decodeSigned(id, ledger.forks) : (await findBlock(context, id))?.header
      if (header === undefined) throw serverError('unknown block')
      return author(header).toString()
    }),
    plainRpcMethod('clique_proposals', 'The changes that this node votes for.', () =>
      Object.fromEntries(engine().votes),
    ),
    rpcMethod(
      'clique_propose',
      'Lets this node vote to add a signer (true) or to remove one (false), if the setting allowSignerVotes is on.',
      { address: addressBytesSchema, auth: z.boolean({ error: wrongType('bool') }) },
      ({ address, auth }) => {
        changeableVotes().set(bytesToHex(address), auth)
      },
    ),
    rpcMethod(
      'clique_discard',
      'Ends the votes of this node on an account, if the setting allowSignerVotes is on.',
      { address: addressBytesSchema },
      ({ address }) => {
        changeableVotes().delete(bytesToHex(address))
      },
    ),
    plainRpcMethod('clique_status', 'Who signed the latest blocks, and how many of them in turn.', async () => {
      const { author } = engine()
      const { number: head } = ledger.head.header
      const activity = new Map((await signers(ledger.head)).map((signer) => [signer, 0]))
      let [blocks, inTurn] = [0, 0]
      for (let number = head; number > 0n && number > head - statusBlocks; number--) {
        const header = (await ledger.blockByNumber(number))?.header
        if (header === undefined) continue
        const signer = author(header).toString()
        activity.set(signer, (activity.get(signer) ?? 0) + 1)
        blocks++
        if (header.difficulty === cliqueDifficulty.inTurn) inTurn++
      }
      return {
        inturnPercent: blocks === 0 ? 0 : (100 * inTurn) / blocks,
        sealerActivity: Object.fromEntries(activity),
        numBlocks: blocks,
      }
    }),
  ]
}

function decodeSigned(encoded: Uint8Array, forks: ForkSchedule): BlockHeader {
  try {
    checkRlp(encoded, maxBlockDepth)
    const [first] = RLP.decode(encoded)
    return decodeHeader(Array.isArray(first) ? headerOfSerialized(encoded) : encoded, forks)
  } catch {
    throw serverError('the bytes are neither a block nor a header in RLP')
  }
}

function snapshotJson({ signers, recents, votes }: Snapshot, block: Block) {
  const tally: Record<string, { authorize: boolean; votes: number }> = {}
  for (const { candidate, authorize } of votes)
    tally[candidate] = { authorize, votes: (tally[candidate]?.votes ?? 0) + 1 }
  return {
    number: Number(block.header.number),
    hash: bytesToHex(block.hash()),
    signers: Object.fromEntries(signers.map((signer) => [signer, {}])),
    recents: Object.fromEntries(recents),
    votes: votes.map(({ signer, height, candidate, authorize }) => ({
      signer,
      block: height,
      address: candidate,
      authorize,
    })),
    tally,
  }
}
