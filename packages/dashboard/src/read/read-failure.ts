import { z } from 'zod'
import { visibleText } from '../decode/shown-values.ts'
import type { Ask, AskRefusal } from './ask-nodes.ts'

export interface Failure {
  readonly error: string
  /** The data with which it reverted. */
  readonly output: string
  /** Found without the transactions before it in its block. */
  readonly isEstimated?: boolean
}

/** The outermost call of a transaction that failed, as the call tracer reports it. */
const traceSchema = z.object({ error: z.string(), output: z.string().default('0x') })
const minedSchema = z.object({
  hash: z.string(),
  blockNumber: z.string(),
  from: z.string(),
  to: z.string().nullish(),
  gas: z.string(),
  value: z.string(),
  input: z.string(),
})

/**
 * Runs a transaction again to find out why it failed: its receipt does not say. Most clients do not offer traces by
 * default. Then it is called on the state before its block, where it may end otherwise.
 *
 * @param transaction As the node has returned it.
 */
export async function readFailure(
  { ask, askRefusal }: { readonly ask: Ask; readonly askRefusal: AskRefusal },
  transaction: unknown,
): Promise<Failure | undefined> {
  const { data: mined } = minedSchema.safeParse(transaction)
  if (mined === undefined) return undefined
  const { hash, blockNumber, input, ...call } = mined
  const options = { tracer: 'callTracer', tracerConfig: { onlyTopCall: true } }
  const { data: traced } = traceSchema.safeParse((await ask(['debug_traceTransaction', hash, options]))[0])
  if (traced !== undefined) return traced
  const refusal = await askRefusal([
    'eth_call',
    { ...call, data: input },
    `0x${(Number(blockNumber) - 1).toString(16)}`,
  ])
  // Other refusals are about the node, which may no longer have that state.
  const error = /revert|out of gas|invalid opcode/i.test(refusal?.message ?? '') ? refusal?.message : undefined
  if (error === undefined) return { error: 'only a node that offers debug_traceTransaction can say why', output: '0x' }
  return { error: visibleText(error), output: /0x[0-9a-f]*$/.exec(refusal?.data ?? '')?.[0] ?? '0x', isEstimated: true }
}
