import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Block } from '@ethereumjs/block'
import { bytesToHex } from '@ethereumjs/util'
import { generatedInputs, testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { blockBy, cliqueGenesis } from '../../testing/clique-chain.ts'
import { hasGeth, needsGeth, runGeth } from '../../testing/geth.ts'
import { RandomTransactions, senders } from '../../testing/random-transactions.ts'
import { temporaryDirectory } from '../../testing/start-test-node.ts'
import { blockOn, contractCall, genesisSeconds, testRules } from '../../testing/test-ledger.ts'
import { createTestRpc } from '../../testing/test-rpc.ts'
import { developmentAccount } from '../development-account.ts'
import type { Ledger, OpenLedgerOptions } from '../ledger/ledger.ts'
import { openLedger } from '../ledger/open-ledger.ts'
import { PausingEvm } from '../ledger/pausing-evm.ts'
import { exportChainFile } from '../node/chain-file.ts'
import { TransactionPool } from '../pool/transaction-pool.ts'
import type { CallFrame } from '../rpc/tracing/call-tracer.ts'
import { createRandom } from '../traffic/seeded-random.ts'

/** Set SEED for other contracts, and INPUTS_PERCENT for more of them. */
const seed = testSeed()
const blocks = generatedInputs(25)

const start = Number(genesisSeconds)
const alloc = Object.fromEntries(senders.map(({ address }) => [address, { balance: `${10n ** 24n}` }]))
const blobs = { target: 6, max: 9, baseFeeUpdateFraction: 5_007_716 }
const blobSchedule = { cancun: blobs, prague: blobs, osaka: blobs }

afterEach(() => vi.restoreAllMocks())

/** Removes from a trace where the interpreter follows go-ethereum and the library does not. */
function withoutKnownDifferences(_key: string, value: CallFrame | undefined) {
  if (!value?.error) return value
  // The library lists a SELFDESTRUCT that failed, and names a forbidden change or read before a lack of gas.
  const calls = value.calls?.filter(({ type }) => type !== 'SELFDESTRUCT') ?? []
  const error = value.error.replace(/write protection|return data out of bounds/, 'out of gas')
  return { ...value, calls: undefined, inner: calls, error }
}

/** Opens the same chain with the interpreter and with the library. */
async function openBoth(chain: Pick<OpenLedgerOptions, 'rules' | 'genesisText'>) {
  const opened = new AsyncDisposableStack()
  const { path } = opened.use(await temporaryDirectory())
  const open = async (evm: 'windlass' | 'ethereumjs') => {
    const ledger = opened.use(await openLedger({ ...chain, evm, dataDir: join(path, evm), clock: Date.now }))
    const rpc = createTestRpc({
      ledger,
      pool: new TransactionPool({ ledger, maxTransactions: 1 }),
      allowTestBlocks: true,
    })
    const call = async (method: string, ...params: unknown[]) => {
      const { answer } = rpc.read(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }))
      const { result, error } = JSON.parse(String(await answer({ client: 'test' })))
      expect(error).toBeUndefined()
      return result
    }
    return { ledger, call }
  }
  const [own, library] = [await open('windlass'), await open('ethereumjs')]
  /** Importing a block compares its gas, the results and logs of its transactions, and its state root. */
  const add = async (block: Block) => {
    for (const { ledger } of [own, library])
      if (ledger.head.header.number < block.header.number)
        expect(await ledger.importBlock({ block, source: 'sync' })).toMatchObject({ state: 'imported' })
    const options = { tracer: 'callTracer', tracerConfig: { withLog: true } }
    const traceOf = async ({ call }: typeof own) =>
      JSON.stringify(await call('debug_traceBlockByNumber', 'latest', options), withoutKnownDifferences, 1)
    expect(await traceOf(own)).toBe(await traceOf(library))
  }
  return { path, own, library, add, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

function nextRules({ forks, head: { header } }: Ledger, seconds: bigint) {
  return forks.at({ ...header, number: header.number + 1n, timestamp: header.timestamp + seconds })
}

describe(`the interpreter and the library agree on random contracts of seed ${seed}`, () => {
  test('on a proof-of-work chain', async () => {
    await using chains = await openBoth({ rules: testRules() })
    const { ledger } = chains.own
    const random = new RandomTransactions(createRandom(seed))
    for (let count = 0; count < blocks; count++) {
      const transactions = random.next(ledger, ledger.common, { hasBlobs: false })
      await chains.add(await blockOn(ledger, ledger.head, { transactions }))
    }
    expect(ledger.head.transactions).toHaveLength(senders.length)
  })

  test('on a Clique chain from Shanghai, which only the library runs, to Osaka', async () => {
    const signer = developmentAccount(0)
    const [cancunTime, pragueTime, osakaTime] = [1, 2, 3].map(
      (quarters) => start + Math.floor((5 * blocks * quarters) / 4),
    )
    const config = { shanghaiTime: 0, cancunTime, pragueTime, osakaTime, blobSchedule }
    const genesis = { ...cliqueGenesis({ signers: [signer], timestampSeconds: start, config }), alloc }
    await using chains = await openBoth({ genesisText: JSON.stringify(genesis) })
    const { ledger } = chains.own
    const random = new RandomTransactions(createRandom(seed + 1))
    for (let count = 0; count < blocks; count++) {
      const transactions = random.next(ledger, nextRules(ledger, 5n), { hasBlobs: false })
      await chains.add(await blockBy(signer, { ledger, transactions }))
    }
    expect(ledger.head.transactions).toHaveLength(senders.length)
  })

  const times = { Cancun: {}, Prague: { pragueTime: 0 }, Osaka: { pragueTime: 0, osakaTime: 0 } }

  test.skipIf(!hasGeth).each(Object.entries(times))(`and with go-ethereum on %s${needsGeth}`, async (fork, times) => {
    const development = JSON.parse(await runGeth('--dev', 'dumpgenesis'))
    const early = Object.entries(development.config).filter(([name]) => !name.endsWith('Time'))
    const config = { ...Object.fromEntries(early), shanghaiTime: 0, cancunTime: 0, ...times, blobSchedule }
    const genesisText = JSON.stringify({ ...development, config, alloc: { ...development.alloc, ...alloc } })
    await using chains = await openBoth({ genesisText })
    const { ledger, call } = chains.own
    const random = new RandomTransactions(createRandom(seed + 2 + Object.keys(times).length))
    for (let count = 1; count <= blocks; count++) {
      const word = `0x${count.toString(16).padStart(64, '7')}`
      const attributes = {
        timestamp: `0x${count.toString(16)}`,
        prevRandao: word,
        parentBeaconBlockRoot: word,
        suggestedFeeRecipient: word.slice(0, 42),
        withdrawals: [],
      }
      const transactions = random.next(ledger, ledger.common, { hasBlobs: true })
      await call(
        'testing_commitBlockV1',
        attributes,
        transactions.map((transaction) => bytesToHex(transaction.serialize())),
      )
      await chains.add(ledger.head)
    }
    const [genesisFile, file, dataDir] = ['genesis.json', 'chain.rlp', fork].map((name) => join(chains.path, name)) as [
      string,
      string,
      string,
    ]
    await writeFile(genesisFile, genesisText)
    await exportChainFile({ ledger, file, from: 1n, to: BigInt(blocks), signal: new AbortController().signal })
    await runGeth('--datadir', dataDir, 'init', genesisFile)
    await runGeth('--datadir', dataDir, '--cache', '16', 'import', file)
    expect(await runGeth('--datadir', dataDir, 'db', 'metadata')).toContain(bytesToHex(ledger.head.hash()))
  })
})

test('the setting decides whether the library executes a transaction', async () => {
  await using chains = await openBoth({ rules: testRules() })
  const runCall = vi.spyOn(PausingEvm.prototype, 'runCall')
  for (const [{ ledger, call }, expected] of [
    [chains.own, 0],
    [chains.library, 2],
  ] as const) {
    await blockOn(ledger, ledger.head, { transactions: [contractCall(ledger, { nonce: 0n, data: '0x5f5ff3' })] })
    await call('eth_call', { data: '0x5f5ff3' })
    expect(runCall).toHaveBeenCalledTimes(expected)
  }
})

test('a creation that reverts with data that begins with 0xef uses all its gas, as in earlier releases', async () => {
  await using chains = await openBoth({ rules: testRules() })
  const { ledger } = chains.own
  const transactions = [contractCall(ledger, { nonce: 0n, data: '0x60ef5f5360015ffd' })]
  await chains.add(await blockOn(ledger, ledger.head, { transactions }))
  expect(ledger.head.header.gasUsed).toBe(transactions[0]?.gasLimit)
})

test('leaves a balance that overflows to the library', async () => {
  await using chains = await openBoth({ rules: testRules() })
  const [from, to] = senders.map(({ address }) => address)
  const options = { tracer: 'callTracer', stateOverrides: { [`${to}`]: { balance: `0x${'f'.repeat(64)}` } } }
  expect(await chains.own.call('debug_traceCall', { from, to, value: '0x1' }, 'latest', options)).toMatchObject({
    error: 'value overflow',
  })
})
