import { z } from 'zod'
import { addressSchema, dataSchema } from '../transactions/hex.ts'
import { quantitySchema } from '../transactions/quantity.ts'
import type { Call, CallFailure } from '../transactions/transaction.ts'

/** A call as `callTracer` of go-ethereum describes it. Calls nest 1,024 deep, so they are parsed one by one. */
export const frameSchema = z.object({
  type: z.string().toUpperCase(),
  from: addressSchema,
  to: addressSchema.nullish(),
  value: quantitySchema.nullish(),
  input: z.string().catch('0x'),
  output: z.unknown().optional(),
  error: z.string().nullish(),
  calls: z.array(z.unknown()).nullish(),
})

type Frame = z.output<typeof frameSchema>

/**
 * Returns the inner calls of a trace that took effect or failed themselves, in order and without static calls. A delegate
 * call counts as a call of the contract that makes it, as in a multicall, unless a proxy only forwards the same function.
 */
export function innerCallsOf(root: Frame): Call[] {
  const childrenOf = (parent: Frame, sender: string, isUndone: boolean) =>
    (parent.calls ?? []).toReversed().map((json) => ({ json, parent, sender, isUndone }))
  const calls: Call[] = []
  const waiting = childrenOf(root, root.from, Boolean(root.error))
  for (let position = 1, next = waiting.pop(); next !== undefined; position++, next = waiting.pop()) {
    const frame = frameSchema.safeParse(next.json).data
    if (frame === undefined) continue
    const { type, input } = frame
    const isFailed = Boolean(frame.error)
    const [from, to] = type === 'DELEGATECALL' ? [next.sender, frame.from] : [frame.from, frame.to]
    const isCall = type === 'CALL' || (type === 'DELEGATECALL' && input.slice(0, 10) !== next.parent.input.slice(0, 10))
    if (to && isCall && (isFailed || !next.isUndone))
      calls.push({ from, to, input, isFailed, position, failure: failureOf(frame) })
    const children = childrenOf(frame, from, next.isUndone || isFailed || type === 'STATICCALL')
    for (const child of children) waiting.push(child)
  }
  return calls
}

/** Returns why the call of a frame failed, if it did. */
export function failureOf({ error, output }: Frame): CallFailure | undefined {
  return error ? { error, output: dataSchema.safeParse(output).data } : undefined
}
