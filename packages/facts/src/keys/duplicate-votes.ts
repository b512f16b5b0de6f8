import { z } from 'zod'
import { askerOf } from '../ask/described-request.ts'
import type { AskedNode } from '../ask/node-report.ts'

/** The SHA-256 of no bytes, which the header of a block without evidence has. */
const emptyHash = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'

const headerSchema = z.object({ height: z.coerce.number(), evidence_hash: z.string().min(1) })
const voteSchema = z.object({ height: z.coerce.number(), validator_address: z.string() })

/**
 * Reads the evidence in the last 20 blocks, and returns the height of a duplicate vote by consensus address. Blocks are large,
 * so only those whose header announces evidence are fetched.
 */
export async function askDuplicateVotes(node: AskedNode): Promise<ReadonlyMap<string, number>> {
  const read = async (get: string, path: string) => {
    const response = await askerOf(node)({ get })
    return response.state === 'silent' ? [] : response.values(path)
  }
  const evidence = (await read('/blockchain', 'result.block_metas.*.header'))
    .flatMap((header) => headerSchema.safeParse(header).data ?? [])
    .filter((header) => header.evidence_hash !== emptyHash)
    .map(({ height }) => read(`/block?height=${height}`, 'result.block.evidence.evidence.*.value.vote_a'))
  const votes = (await Promise.all(evidence)).flat().flatMap((vote) => voteSchema.safeParse(vote).data ?? [])
  return new Map(votes.map((vote) => [vote.validator_address, vote.height]))
}
