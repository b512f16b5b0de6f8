import { z } from 'zod'
import { askerOf } from '../ask/described-request.ts'
import type { AskedNode } from '../ask/node-report.ts'

/** The SHA-256 of no bytes, which the header of a block without evidence has. */
const emptyHash = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'

const headerSchema = z.object({
  height: z.coerce.number(),
  evidence_hash: z.string().min(1),
  time: z.string().optional(),
})
/** A page has 20 blocks. */
const mostPages = 100
const voteSchema = z.object({ height: z.coerce.number(), validator_address: z.string() })

/**
 * Reads the evidence in the last 20 blocks, or in those since `sinceMs`, and returns the height of a duplicate vote by consensus
 * address. Blocks are large, so only those whose header announces evidence are fetched. Returns `undefined` if it has found
 * none, but could not read everything.
 */
export async function askDuplicateVotes(
  node: AskedNode,
  sinceMs?: number,
): Promise<ReadonlyMap<string, number> | undefined> {
  let hasGaps = false
  const read = async (get: string, path: string) => {
    const response = await askerOf(node)({ get })
    hasGaps ||= response.state === 'silent'
    return response.state === 'silent' ? [] : response.values(path)
  }
  const isRecent = ({ time = '' }: z.infer<typeof headerSchema>) =>
    sinceMs === undefined || !(Date.parse(time) < sinceMs)
  const headers: z.infer<typeof headerSchema>[] = []
  for (let page = 0, query = ''; page < (sinceMs === undefined ? 1 : mostPages); page++) {
    const values = await read(`/blockchain${query}`, 'result.block_metas.*.header')
    const found = values.flatMap((header) => headerSchema.safeParse(header).data ?? [])
    headers.push(...found.filter(isRecent))
    const lowestHeight = Math.min(...found.map(({ height }) => height))
    if (found.length === 0 || lowestHeight <= 1 || !found.every(isRecent)) break
    query = `?maxHeight=${lowestHeight - 1}`
  }
  const evidence = headers
    .filter((header) => header.evidence_hash !== emptyHash)
    .map(({ height }) => read(`/block?height=${height}`, 'result.block.evidence.evidence.*.value.vote_a'))
  const votes = (await Promise.all(evidence)).flat().flatMap((vote) => voteSchema.safeParse(vote).data ?? [])
  if (hasGaps && votes.length === 0) return undefined
  return new Map(votes.map((vote) => [vote.validator_address, vote.height]))
}
