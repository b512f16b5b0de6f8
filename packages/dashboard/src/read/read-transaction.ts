import { z } from 'zod'
import {
  type EventLog,
  receiptSchema,
  summarySchema,
  type TransactionDetail,
  transactionSchema,
} from '../chain-records.ts'
import { entryKey } from '../decode/contract-abi.ts'
import { Decoder, decodeLog, decodeSelected } from '../decode/decoder.ts'
import type { ProjectAbis, ProjectContracts } from '../decode/project-abis.ts'
import { tokenAmountText, visibleText } from '../decode/shown-values.ts'
import { erc20, erc721, erc1155, solidity } from '../decode/standard-abis.ts'
import type { Decoded, DecodedTransaction, NamedAddress, TokenTransfer } from '../decoded-records.ts'
import { type Ask, type AskRefusal, blocksFrom } from './ask-nodes.ts'
import { readContracts } from './read-contracts.ts'

/** The page shows the beginning of longer data. */
const shownDigits = 2 + 2 * 512
/** Of events, and of transfers. */
const mostShown = 200
const mostProblems = 3

/** Reads a transaction with its outcome, and decodes both; `undefined` if the node does not know it. */
export async function readTransaction(options: {
  readonly ask: Ask
  readonly askRefusal: AskRefusal
  readonly hash: string
  readonly abis: ProjectAbis
  readonly signal: AbortSignal
}): Promise<TransactionDetail | undefined> {
  const { ask, hash, abis, signal } = options
  const answers = await ask(['eth_getTransactionByHash', hash], ['eth_getTransactionReceipt', hash])
  const { data: sent } = transactionSchema.safeParse(answers[0])
  if (sent === undefined) return undefined
  const { data: run } = receiptSchema.safeParse(answers[1])
  const [[block], failure, project] = await Promise.all([
    sent.height === null ? [] : ask(...blocksFrom(sent.height, 1, false)),
    run?.outcome.isSuccessful === false ? readFailure(options, answers[0]) : undefined,
    abis.read(signal),
  ])
  const decoder = new Decoder(project.contracts)
  const output = failure?.output ?? '0x'
  const decoded = await decodeTransaction({ ask, decoder, sent, run, output })
  const isRaw =
    (sent.input !== '0x' && decoded.call === undefined) ||
    (output !== '0x' && (revertReason(output) ?? decoded.error) === undefined) ||
    decoded.events.some((event) => event.decoded === undefined)
  const callsNothing = sent.to !== null && decoded.call !== undefined && decoded.contract === undefined
  const notes = [
    ...(callsNothing
      ? ['No contract was found at this address. A call to an address without one succeeds, and does nothing.']
      : []),
    ...(isRaw ? notesOn(project, abis.directories) : []),
  ]
  return {
    ...sent,
    input: sent.input.slice(0, shownDigits),
    inputBytes: sent.input.length / 2 - 1,
    receipt: run && { ...run.outcome, reason: failure && failureText(failure, decoded.error) },
    atMs: summarySchema.safeParse(block).data?.atMs,
    decoded: { ...decoded, notes },
  }
}

async function decodeTransaction(options: {
  readonly ask: Ask
  readonly decoder: Decoder
  readonly sent: z.output<typeof transactionSchema>
  readonly run: z.output<typeof receiptSchema> | undefined
  /** The data with which it reverted. */
  readonly output: string
}): Promise<Omit<DecodedTransaction, 'notes'>> {
  const { ask, decoder, sent, run, output } = options
  const logs = run?.logs ?? []
  const address = (sent.to ?? run?.outcome.contract)?.toLowerCase()
  const involved = [...(address ? [address] : []), ...logs.map((log) => log.address)]
  const contracts = await readContracts(ask, involved, decoder)
  const namedOf = ({ address }: EventLog) => contracts.get(address)?.named ?? { address }
  const called = contracts.get(address ?? '')
  const transfers = logs.flatMap((log) => transfersIn(log, namedOf(log)))
  return {
    contract: called?.named,
    call: sent.to === null ? decoder.creation(sent.input) : decoder.data('function', sent.input, called),
    error: decoder.data('error', output, called),
    events: logs.slice(0, mostShown).map((log) => ({
      emitter: namedOf(log),
      decoded: decoder.event(log, contracts.get(log.address)),
      topics: log.topics,
      data: visibleText(log.data, shownDigits),
    })),
    transfers: transfers.slice(0, mostShown),
    moreTransfers: Math.max(0, transfers.length - mostShown),
  }
}

function failureText({ error, output, isEstimated }: Failure, custom: Decoded | undefined): string {
  const raw = output === '0x' ? error : `${error}, with the data ${visibleText(output, shownDigits)}`
  const reason = revertReason(output) ?? custom?.name ?? raw
  return isEstimated ? `probably ${reason}` : reason
}

function notesOn({ contracts, folders, problems }: ProjectContracts, directories: readonly string[]): string[] {
  const searched =
    contracts.length === 0
      ? `No ABI was found in an out/ or artifacts/ below ${directories.join(' or ')}. Compile the contracts there.`
      : `What is shown raw fits no standard, and no ABI in ${folders.join(', ')}.`
  const more = problems.length > mostProblems ? [`${problems.length - mostProblems} more files cannot be read.`] : []
  return [searched, ...problems.slice(0, mostProblems), ...more]
}

/** What the codes of `Panic` mean, by Solidity's documentation. */
const panics: ReadonlyMap<number, string> = new Map([
  [0x01, 'an assertion failed'],
  [0x11, 'overflow or underflow'],
  [0x12, 'division by zero'],
  [0x21, 'a value is not in its enum'],
  [0x22, 'a byte array in storage is damaged'],
  [0x31, 'pop of an empty array'],
  [0x32, 'an index is out of bounds'],
  [0x41, 'too much memory'],
  [0x51, 'call of a function variable that is not set'],
])

/** The message of `Error(string)`, or the meaning of `Panic(uint256)`; `undefined` for other data. */
export function revertReason(data: string): string | undefined {
  const entry = solidity.entries.get(entryKey('error', data))
  const value = entry && decodeSelected(entry, data)?.[0]?.value
  if (typeof value === 'string') return visibleText(value) || 'execution reverted'
  if (typeof value !== 'bigint') return undefined
  return `${panics.get(Number(value)) ?? 'unknown cause'} (panic 0x${value.toString(16).padStart(2, '0')})`
}

/** The transfers that an event of ERC-20, ERC-721 or ERC-1155 reports. */
export function transfersIn(log: EventLog, token: NamedAddress): readonly TokenTransfer[] {
  const key = entryKey('event', log.topics[0] ?? '')
  return [erc20, erc721, erc1155].flatMap(({ entries }) => {
    const entry = entries.get(key)
    const fields = entry?.name.startsWith('Transfer') ? decodeLog(entry, log) : undefined
    if (fields === undefined) return []
    const values = Object.fromEntries(fields.map(({ name, value }) => [name, value]))
    const [from, to] = [String(values['from']), String(values['to'])]
    return amountsIn(values, token).map((amount) => ({ token, from, to, amount }))
  })
}

function amountsIn(
  { tokenId, id, ids = [id], value, values = [value] }: Readonly<Record<string, unknown>>,
  token: NamedAddress,
): readonly string[] {
  const item = (number: unknown) => `${token.symbol ?? 'token'} #${number}`
  if (tokenId !== undefined) return [item(tokenId)]
  if (id === undefined && value !== undefined) return [tokenAmountText(value as bigint, token)]
  const counts = values as readonly bigint[]
  return (ids as readonly bigint[]).map((one, index) => `${counts[index]?.toLocaleString('en') ?? '?'} of ${item(one)}`)
}

interface Failure {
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
