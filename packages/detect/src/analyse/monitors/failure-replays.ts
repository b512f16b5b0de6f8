import type { Block, Request } from './state-request.ts'
import type { Watch } from './watches.ts'

/** Anyone can send failing calls, and only the first few raise an alert at once. */
const maxReplaysInBlock = 10

/** Repeats the failed transactions of a monitor on the block before, because only a trace or a call shows the reason. */
export function replayRequests({ address, watched }: Watch, { subjects, height, state, readingsOf }: Block): Request[] {
  const unexplained = subjects.filter(({ transaction: { from, to, input, isFailed, failure } }) => {
    if (!isFailed || failure !== undefined) return false
    return watched ? to === address && input?.startsWith(watched.hash.slice(0, 10)) : [from, to].includes(address)
  })
  return unexplained.slice(0, maxReplaysInBlock).map((subject) => {
    const { from, to, input: data, valueWei, gas } = subject.transaction
    const call = { from, to, data, value: `0x${valueWei.toString(16)}`, gas: `0x${gas.toString(16)}` }
    const query = { method: 'eth_call', params: [call], isOptional: true }
    const apply = () => {
      readingsOf(subject).replayedFailure = state.revertOf(query, height - 1)
    }
    return { queries: [[query, height - 1]], isDecisive: () => false, apply }
  })
}
