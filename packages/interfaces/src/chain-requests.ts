import { z } from 'zod'

function isPattern(text: string): boolean {
  try {
    return new RegExp(`${text}|`).exec('')?.length === 2
  } catch {
    return false
  }
}

const pathSchema = z.string().min(1)

export const valueSchema = z
  .union([
    pathSchema,
    z.strictObject({
      path: pathSchema,
      match: z
        .string()
        .refine(isPattern, 'expected a regular expression with one group: Num:(\\d+)')
        .optional()
        .describe('Regular expression whose one group is the value'),
      add: z.int().optional().describe('Added to a number: -1 for a height that counts block 0'),
    }),
  ])
  .meta({ id: 'answerValue', description: 'Path into the response: result.blocks' })

const urlPathSchema = z.string().regex(/^\/\S*$/, 'expected a path that starts with /')

export const requestFields = {
  get: urlPathSchema.optional().describe('Path of a GET request'),
  post: urlPathSchema.optional().describe('Path of a POST request'),
  rpc: z.string().min(1).optional().describe('Method of JSON-RPC'),
  params: z.unknown().optional().describe('Parameters of `rpc`, or the JSON body of `post`'),
  port: z.string().min(1).optional().describe('Name of the port; rpc by default'),
}

export function hasOneMethod(request: object): boolean {
  return ['get', 'post', 'rpc'].filter((key) => key in request).length === 1
}

function requestSchema<Values extends z.ZodRawShape>(values: Values) {
  return z.strictObject({ ...requestFields, ...values }).refine(hasOneMethod, 'expected one of get, post and rpc')
}

const factSchema = requestSchema({ value: valueSchema }).meta({ id: 'fact' })
const powerSchema = requestSchema({
  value: valueSchema,
  id: valueSchema.optional().describe('What `signers` calls a validator'),
}).meta({ id: 'powerFact' })

/** A request without a height has the same response for every block. */
function namesHeight({ get, post, params }: ChainRequest): boolean {
  return /\{(height|hexHeight)\}/.test(JSON.stringify([get, post, params]))
}

/** How to ask a node of any chain for its state. Requests may contain `{height}`, `{hexHeight}` and `{hash}`. */
export const chainRequestsSchema = z.strictObject({
  head: requestSchema({
    height: valueSchema,
    hash: valueSchema.optional().describe('Saves one request'),
    time: valueSchema.optional().describe('Time of the block'),
  }).describe('The newest block'),
  hash: requestSchema({ value: valueSchema })
    .refine(namesHeight, 'expected {height} or {hexHeight} in the request')
    .describe('Hash of the block at {height}'),
  time: factSchema.optional().describe('Time of the newest block, if `head` lacks it'),
  peers: factSchema.optional().describe('Number of peers'),
  target: factSchema.optional().describe('Highest block that the node has heard of'),
  rejected: factSchema.optional().describe('Heights of the branches that the node holds to be invalid'),
  network: factSchema.optional().describe('Name of the chain, which a reference node must share'),
  power: powerSchema.optional().describe('Voting power of the node'),
  validators: powerSchema.optional().describe('Voting power of each validator of the chain, or their total'),
  signers: factSchema.optional().describe('Validators that signed the block at {height}'),
  forkBlocks: z
    .int()
    .min(0)
    .max(3)
    .optional()
    .describe('Newest blocks in which healthy nodes may differ; 3 by default'),
})

export type ChainRequests = z.infer<typeof chainRequestsSchema>
export type AnswerValue = z.infer<typeof valueSchema>
export type ChainRequest = Omit<z.infer<typeof factSchema>, 'value'>

/** What a chain needs to make blocks: more than half of its voting power, more than two thirds, or any one node. */
export const quorumRuleSchema = z.enum(['majority', 'two-thirds', 'none'])
export type QuorumRule = z.infer<typeof quorumRuleSchema>

/** The least part of `total` nodes, or of that much voting power, with which a chain makes blocks. */
export function leastQuorum(rule: QuorumRule, total: number): number {
  if (rule === 'none') return 1
  return Math.floor(rule === 'majority' ? total / 2 : (2 * total) / 3) + 1
}
