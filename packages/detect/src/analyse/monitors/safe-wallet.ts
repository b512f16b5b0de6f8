import * as AbiEvent from 'ox/AbiEvent'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { decodeParameters } from '../../schemas/abi-data.ts'
import { execTransaction } from '../history/calls.ts'
import { hasMultiSendCode, isPublishedMultiSend } from '../history/multi-send.ts'
import { soleCaller } from './causes.ts'
import { callsOf } from './logs-and-calls.ts'
import type { Block, Request } from './state-request.ts'
import { readingKey, type Watch } from './watches.ts'

const multiSend = '0x8d80ff0a'
const delegateCall = 1
/** The first parameters of `execTransaction`: target, value, data and operation. */
const executionParameters = ['address', 'uint256', 'bytes', 'uint8'].map((type) => ({ type }))
/** Where the parts of a packed call in `multiSend` begin, in hex digits. The operation comes first. */
const packed = { to: 2, value: 42, length: 106, data: 170 }
/** A batch that is nested more deeply is reported like any other delegate call. */
const maxBatchDepth = 4

const executionTopics: readonly unknown[] = [
  AbiEvent.getSelector('event ExecutionSuccess(bytes32, uint256)'),
  AbiEvent.getSelector('event ExecutionFromModuleSuccess(address)'),
]

/** Returns the contracts whose code the owners of a Safe run with its rights, also inside `multiSend`. */
export function delegatedPrograms(
  transaction: Transaction,
  safe: string,
  isMultiSend: (address: string) => boolean,
): string[] {
  return callsOf(transaction, safe).flatMap(({ input, isFailed }) => {
    if (isFailed || !input.startsWith(execTransaction)) return []
    const [to, , data, operation] = decodeParameters(executionParameters, `0x${input.slice(10)}`) ?? []
    return operation?.value === delegateCall
      ? programsIn(String(to?.value), String(data?.value), { depth: 0, isMultiSend })
      : []
  })
}

function programsIn(
  target: string,
  data: string,
  { depth, isMultiSend }: { readonly depth: number; readonly isMultiSend: (address: string) => boolean },
): string[] {
  const isBatch = data.startsWith(multiSend) && depth < maxBatchDepth && isMultiSend(target)
  const [batch] = (isBatch && decodeParameters([{ type: 'bytes' }], `0x${data.slice(10)}`)) || []
  if (batch === undefined) return [target]
  const programs: string[] = []
  let rest = String(batch.value).slice(2)
  while (rest.length > 0) {
    // The contract reads zeros beyond the end of a truncated call.
    const end = packed.data + 2 * Number(`0x${rest.slice(packed.length, packed.data).padEnd(64, '0')}`)
    const to = `0x${rest.slice(packed.to, packed.value).padEnd(40, '0')}`
    if (Number(`0x${rest.slice(0, packed.to)}`) === delegateCall)
      programs.push(...programsIn(to, `0x${rest.slice(packed.data, end)}`, { depth: depth + 1, isMultiSend }))
    rest = rest.slice(end)
  }
  return programs
}

/** Reads the code of the unknown contracts on which a Safe runs `multiSend`, to recognise copies of the published ones. */
export function multiSendRequests({ address }: Watch, { subjects, height, state, readingsOf }: Block): Request[] {
  return subjects.flatMap((subject) => {
    const candidates = new Set<string>()
    delegatedPrograms(subject.transaction, address, (target) => {
      if (!isPublishedMultiSend(target)) candidates.add(target)
      return true
    })
    return [...candidates].map((target): Request => {
      const query = { method: 'eth_getCode', params: [target] }
      const apply = () => {
        const code = state.dataOf(query, height) ?? state.dataOf(query, 'latest')
        if (code !== undefined && hasMultiSendCode(target, code)) readingsOf(subject).multiSends.add(target)
      }
      return { queries: [[query, height]], isDecisive: () => true, apply }
    })
  })
}

/** Compares the first storage slot of a Safe, which holds its implementation, around a block in which it executes something. */
export function implementationRequests(watch: Watch, { subjects, height, state, readingsOf }: Block): Request[] {
  const { address } = watch
  const hasExecuted = subjects.some(({ transaction }) =>
    transaction.logs?.some((log) => log.address === address && executionTopics.includes(log.topics[0])),
  )
  if (!hasExecuted) return []
  const query = { method: 'eth_getStorageAt', params: [address, '0x0'], isOptional: true }
  const heights = [height - 1, height]
  const apply = () => {
    const [before, after] = heights.map((at) => state.numberOf(query, at))
    // The slot is empty before the Safe is created.
    if (!before || after === undefined || before === after) return
    const [previous, implementation] = [before, after].map((word) => `0x${word.toString(16).padStart(40, '0')}`)
    readingsOf(soleCaller(subjects, address)).changes.set(readingKey(watch), {
      text: `had its implementation ${previous} replaced by ${implementation} in block ${height}`,
      detail: { kind: 'implementation', arguments: { previous, implementation } },
    })
  }
  return [{ queries: heights.map((at) => [query, at]), isDecisive: () => true, apply }]
}
