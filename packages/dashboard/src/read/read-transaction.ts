import type { z } from 'zod'
import {
  type EventLog,
  receiptSchema,
  summarySchema,
  type TransactionDetail,
  transactionSchema,
} from '../chain-records.ts'
import { Decoder } from '../decode/decoder.ts'
import type { ProjectAbis, ProjectContracts } from '../decode/project-abis.ts'
import { revertReason } from '../decode/revert-reason.ts'
import { visibleText } from '../decode/shown-values.ts'
import { transfersIn } from '../decode/token-transfers.ts'
import type { Decoded, DecodedTransaction } from '../decoded-records.ts'
import { type Ask, type AskRefusal, blocksFrom } from './ask-nodes.ts'
import { readContracts } from './read-contracts.ts'
import { type Failure, readFailure } from './read-failure.ts'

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
