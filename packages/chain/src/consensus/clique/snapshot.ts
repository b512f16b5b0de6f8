import { z } from 'zod'
import type { Snapshot } from '../clique-engine.ts'
import type { BrokenRule } from '../engine.ts'

/** The part of a header that the votes of EIP-225 depend on. Addresses are lower-case hex with the prefix 0x. */
export interface SignedHeader {
  readonly number: number
  readonly signer: string
  /** Whether the difficulty says that it was the signer's turn. */
  readonly claimsTurn?: boolean | undefined
  /** The account voted on; `undefined` for a header without a vote. */
  readonly vote?: { readonly candidate: string; readonly authorize: boolean } | undefined
}

/** Returns the number of consecutive blocks of which a signer may sign only one. */
export function signerLimit({ signers }: Pick<Snapshot, 'signers'>): number {
  return Math.floor(signers.length / 2) + 1
}

export function isInTurn({ signers }: Snapshot, signer: string, number: number): boolean {
  return signers[number % signers.length] === signer
}

/**
 * Returns the snapshot once for each order in which its signers may take turns, beginning with the order in which this node
 * signs. go-ethereum sorts the signers of the genesis, and existing chains of Windlass take them as listed. The first block that
 * fits only one of these orders decides for its chain.
 */
export function possibleOrders(snapshot: Snapshot): readonly Snapshot[] {
  const { signers, recents, votes, isOrderOpen } = snapshot
  if (!isOrderOpen) return [snapshot]
  return [signers, signers.toSorted()].map((order) => ({ signers: order, recents, votes }))
}

function withOrderOf({ signer, number, claimsTurn }: SignedHeader, snapshot: Snapshot): Snapshot {
  const [only, other] = possibleOrders(snapshot).filter((order) => isInTurn(order, signer, number) === claimsTurn)
  return only && !other ? only : snapshot
}

/** Returns the reason why an account may not sign the block at a height; `undefined` if it may. */
export function signingProblem(snapshot: Snapshot, signer: string, number: number): BrokenRule | undefined {
  if (!snapshot.signers.includes(signer))
    return {
      reason: 'signer',
      detail: `signer at height ${number}: expected one of ${snapshot.signers.join(', ')}, found ${signer}`,
      isForged: true,
    }
  const limit = signerLimit(snapshot)
  for (const [height, recent] of snapshot.recents)
    if (recent === signer && height > number - limit)
      return {
        reason: 'signer',
        detail: `${signer} signed block ${height} and may sign again from ${height + limit}, not ${number}`,
      }
  return undefined
}

/** Returns the snapshot after one more block, whose signer was already checked. */
export function applyHeader(snapshot: Snapshot, header: SignedHeader, epoch: number): Snapshot {
  const before = withOrderOf(header, snapshot)
  const { number, signer, vote } = header
  const recents = new Map(before.recents)
  recents.delete(number - signerLimit(before))
  recents.set(number, signer)
  const pending = number % epoch === 0 ? [] : before.votes
  if (vote === undefined) return { ...before, recents, votes: pending }

  const { candidate, authorize } = vote
  const isSigner = before.signers.includes(candidate)
  const earlier = pending.filter((cast) => cast.signer !== signer || cast.candidate !== candidate)
  const votes = isSigner === authorize ? earlier : [...earlier, { signer, height: number, candidate, authorize }]
  const count = votes.filter((cast) => cast.candidate === candidate).length
  if (count <= before.signers.length / 2) return { ...before, recents, votes }

  // The change takes effect and ends all votes on this account. Votes of a removed signer end too.
  const remaining = votes.filter((cast) => cast.candidate !== candidate && (!isSigner || cast.signer !== candidate))
  if (!isSigner) return { signers: [...before.signers, candidate].toSorted(), recents, votes: remaining }
  const signers = before.signers.filter((other) => other !== candidate)
  recents.delete(number - signerLimit({ signers }))
  return { ...before, signers, recents, votes: remaining }
}

const noteSchema = z.object({
  signers: z.array(z.string()),
  isOrderOpen: z.boolean().optional(),
  recents: z.array(z.tuple([z.number(), z.string()])),
  votes: z.array(z.object({ signer: z.string(), height: z.number(), candidate: z.string(), authorize: z.boolean() })),
})

/** Serializes a snapshot for {@link readSnapshotNote}. */
export function snapshotNote({ signers, isOrderOpen, recents, votes }: Snapshot): string {
  return JSON.stringify({ signers, isOrderOpen, recents: [...recents], votes })
}

/** Parses a snapshot; returns `undefined` if a later release wrote it in another format. */
export function readSnapshotNote(text: string): Snapshot | undefined {
  const { data } = noteSchema.safeParse(JSON.parse(text))
  return data && { ...data, recents: new Map(data.recents) }
}
