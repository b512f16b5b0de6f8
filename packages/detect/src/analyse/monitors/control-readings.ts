import * as Hash from 'ox/Hash'
import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { Transaction } from '../../read/transactions/transaction.ts'
import { involves, soleCaller } from './causes.ts'
import { controlEvents } from './control-events.ts'
import { addressIn, type ControlKind, controlKinds, controlQuery, delegateIn } from './controls.ts'
import type { Block, Request } from './state-request.ts'
import { readingKey, type Watch } from './watches.ts'

const noCode = '0x'

/** Reads the code, the owner and the implementation of an address at the start, and around each block that may change them. */
export function controlRequests(watch: Watch, block: Block): Request[] {
  const { subjects, next } = block
  const isTouched = subjects.some(({ transaction }) => mayTouch(transaction, watch.address))
  // Anyone can submit a wallet's authorisation, and only its signature shows whose it is.
  const mayDelegate = subjects.some(({ transaction }) => transaction.authorizations)
  return controlKinds.flatMap((kind) => {
    const known = next.controls.get(readingKey(watch, kind))
    const isDue = isTouched || known === undefined || known.isOverdue
    return isDue || (mayDelegate && kind === 'code' && isWallet(known.value)) ? controlRequest(watch, kind, block) : []
  })
}

function mayTouch(transaction: Transaction, address: string): boolean {
  const { input, innerCalls } = transaction
  return Boolean(
    involves(transaction, address) || input?.includes(address.slice(2)) || innerCalls?.some(({ to }) => to === address),
  )
}

function controlRequest(watch: Watch, kind: ControlKind, block: Block): Request {
  const { subjects, height, state, next, readingsOf } = block
  const key = readingKey(watch, kind)
  const known = next.controls.get(key)
  // A block waits only for what the node has answered before. Not every node serves these, nor has every contract an owner.
  const query = { ...controlQuery(kind, watch.address), isOptional: known?.value === undefined || known.isOverdue }
  const isCurrent = known?.height === height - 1 && !known.isOverdue
  const valueAt = (at: number) =>
    kind === 'code' ? state.dataOf(query, at)?.toLowerCase() : addressIn(state.dataOf(query, at))
  const read = () => {
    const [before, after] = [isCurrent ? known.value : valueAt(height - 1), valueAt(height)]
    const isInBlock = before !== undefined && before !== after
    return { previous: isInBlock ? before : known?.value, after, isInBlock }
  }
  const apply = () => {
    const { previous, after, isInBlock } = read()
    if (after === undefined) {
      const isOverdue = previous !== undefined && state.problemOf(query, height) !== undefined
      next.controls.set(key, {
        value: previous,
        height: previous === undefined ? height : (known?.height ?? height - 1),
        isOverdue,
      })
      if (isOverdue)
        next.problems.set(watch, `the node does not return the ${kind} of ${watch.address} in block ${height}`)
      return
    }
    // Memories share an unchanged value, since code is large.
    next.controls.set(key, { value: after === known?.value ? known.value : after, height, isOverdue: false })
    if (previous === undefined || previous === after || isDeployment(kind, previous, after)) return
    if (kind !== 'code' && isLogged(after, watch.address, subjects)) return
    const [was, is] = [previous, after].map((value) => (kind === 'code' ? codeText(value) : value))
    const when = isInBlock ? `in block ${height}` : `after block ${known?.height}`
    const cause = isInBlock && kind !== 'code' ? soleCaller(subjects, watch.address) : undefined
    readingsOf(cause).changes.set(key, {
      text: `changed its ${kind} from ${was} to ${is} ${when}`,
      detail: { kind, arguments: { previous: was, [kind]: is } },
    })
  }
  const isDecisive = () => {
    const { previous, after } = read()
    return previous !== undefined && previous !== after
  }
  return { queries: (isCurrent ? [height] : [height - 1, height]).map((at) => [query, at]), isDecisive, apply }
}

function isWallet(code = noCode): boolean {
  return code === noCode || delegateIn(code) !== undefined
}

function isDeployment(kind: ControlKind, previous: string, after: string): boolean {
  return kind === 'code'
    ? previous === noCode && !isWallet(after)
    : kind === 'implementation' && BigInt(previous) === 0n
}

/** Returns whether a known event of the block names the new address, and so raises the alert. */
function isLogged(value: string, address: string, subjects: readonly FeatureSubject[]): boolean {
  const events = controlEvents()
  return subjects
    .flatMap(({ transaction }) => transaction.logs ?? [])
    .filter((log) => log.address === address && events.get(log.topics[0])?.severity === 'high')
    .some(({ topics, data }) => [...topics, data].some((part) => part.includes(value.slice(2))))
}

function codeText(code: string): string {
  if (code === noCode) return 'none'
  const delegate = delegateIn(code)
  return delegate
    ? `an EIP-7702 delegation to ${delegate}`
    : `code with the hash ${Hash.keccak256(Buffer.from(code.slice(2), 'hex'), { as: 'Hex' })}`
}
