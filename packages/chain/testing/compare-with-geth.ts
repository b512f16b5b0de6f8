import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createTx, type TypedTransaction } from '@ethereumjs/tx'
import {
  bigIntToUnpaddedBytes,
  bytesToHex,
  eoaCode7702SignAuthorization,
  hexToBytes,
  type PrefixedHexString,
} from '@ethereumjs/util'
import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { expect, test } from 'vitest'
import { developmentAccount } from '../src/development-account.ts'
import { decodeBlock } from '../src/ledger/encoding/block-encoding.ts'
import type { Ledger } from '../src/ledger/ledger.ts'
import { openLedger } from '../src/ledger/open-ledger.ts'
import { TransactionPool } from '../src/pool/transaction-pool.ts'
import { createRandom, type Random } from '../src/traffic/seeded-random.ts'
import { hasGeth, needsGeth, type RunningGeth, runGeth, startGeth } from './geth.ts'
import { blockTraces, randomCalls } from './random-calls.ts'
import { deploying, randomCode } from './random-contract.ts'
import { temporaryDirectory } from './start-test-node.ts'
import { createTestRpc } from './test-rpc.ts'

/** Seed of the random sequence; set SEED to use another one. */
const seed = testSeed()
const callsWithLogs = { tracer: 'callTracer', tracerConfig: { withLog: true } }
const transactionsPerRound = 6
const randomMessages = 20
const senders = [0, 1, 2].map(developmentAccount)
/** Delegates to a contract of genesis, the one that keeps the roots of the beacon chain. */
const delegating = developmentAccount(3)
const beaconRoots = '0x000f3df6d732807ef1319fb7b8bb8522d0beac02'

/** Writes the genesis file of `geth --dev` with balances for the senders, and initialises its database. */
async function createChain(directory: string, times: object): Promise<string> {
  const genesis = JSON.parse(await runGeth('--dev', 'dumpgenesis')) as {
    config: Record<string, unknown>
    alloc: Record<string, unknown>
  }
  // Forks after those to compare, some of which the EVM library does not know.
  for (const later of ['amsterdamTime', 'bogotaTime']) delete genesis.config[later]
  Object.assign(genesis.config, times)
  for (const { address } of [...senders, delegating])
    genesis.alloc[address.slice(2).toLowerCase()] = { balance: '0x8ac7230489e80000' }
  const text = JSON.stringify(genesis)
  await writeFile(join(directory, 'genesis.json'), text)
  await runGeth('--datadir', join(directory, 'geth'), 'init', join(directory, 'genesis.json'))
  return text
}

/** go-ethereum has several messages for code that runs out of gas; the EVM library has one. */
const outOfGas =
  /^(.*[Oo]ut of gas.*|Out of bounds|gas uint64 overflow|return data out of bounds|gas required exceeds allowance .*)$/
/** The error contains a transaction hash that depends on go-ethereum's fee suggestion. */
const callHash = /(?<=^failed to apply transaction: )0x\w+/

/** Normalises an answer: equivalent error messages, and the order of access lists. */
function comparable(answer: unknown): unknown {
  return JSON.parse(JSON.stringify(answer), (key, value: unknown) => {
    if (typeof value === 'string') return value.replace(outOfGas, 'out of gas').replace(callHash, '')
    // The library does not always determine the gas that a failed instruction would have needed.
    if (typeof value === 'object' && value !== null && 'gasCost' in value && 'error' in value)
      return { ...value, gasCost: 0 }
    if (key !== 'accessList' || !Array.isArray(value)) return value
    return value.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))
  })
}

interface Sequence {
  readonly random: Random
  readonly ledger: Ledger
  /** Accounts and contracts that transactions and random code refer to. */
  readonly addresses: string[]
  readonly nonces: Map<number, bigint>
}

/** Returns a signed transaction that is valid, though its execution may fail. */
function nextTransaction({ random, ledger, addresses, nonces }: Sequence, changes: object = {}): TypedTransaction {
  const from = Math.floor(random() * senders.length)
  const nonce = nonces.get(from) ?? 0n
  const isCreation = random() < 0.4
  const to = isCreation ? undefined : addresses[Math.floor(random() * addresses.length)]
  const data = isCreation ? deploying(randomCode(random, addresses)) : random() < 0.5 ? '0x' : '0x00000001ff'
  const type = Math.floor(random() * 3)
  const gwei = 10n ** 9n
  const price = { gasPrice: 20n * gwei }
  const fees = type === 2 ? { maxFeePerGas: 20n * gwei, maxPriorityFeePerGas: gwei } : price
  const fields = {
    ...{ type, nonce, data, gasLimit: 300_000n, value: random() < 0.3 ? 7n : 0n },
    ...(to !== undefined && { to }),
    ...(type > 0 && { chainId: ledger.common.chainId() }),
    ...(type > 0 &&
      random() < 0.5 && { accessList: [{ address: addresses[0], storageKeys: [`0x${'00'.repeat(32)}`] }] }),
    ...fees,
    ...changes,
  }
  const transaction = createTx(fields as Parameters<typeof createTx>[0], { common: ledger.common })
  const privateKey = senders[from]?.privateKey ?? new Uint8Array()
  if (Object.keys(changes).length === 0) nonces.set(from, nonce + 1n)
  return transaction.sign(privateKey)
}

/** Returns a transaction by which an account delegates to a contract, and which calls it. */
function delegation(sequence: Sequence): TypedTransaction {
  const { common } = sequence.ledger
  const content = [bigIntToUnpaddedBytes(common.chainId()), hexToBytes(beaconRoots), new Uint8Array()] as const
  const authorization = eoaCode7702SignAuthorization([...content], delegating.privateKey)
  const fields = { type: 4, to: delegating.address, data: '0x', value: 0n, authorizationList: [authorization] }
  const fees = { chainId: common.chainId(), maxFeePerGas: 20n * 10n ** 9n, maxPriorityFeePerGas: 10n ** 9n }
  const nonce = sequence.nonces.get(0) ?? 0n
  sequence.nonces.set(0, nonce + 1n)
  const transaction = createTx({ ...fields, ...fees, nonce, gasLimit: 300_000n } as Parameters<typeof createTx>[0], {
    common,
  })
  return transaction.sign(senders[0]?.privateKey ?? new Uint8Array())
}

async function importNewBlocks(ledger: Ledger, geth: RunningGeth): Promise<void> {
  const { result } = await geth.call('eth_blockNumber')
  for (let number = ledger.head.header.number + 1n; number <= BigInt(String(result)); number++) {
    const { result: raw } = await geth.call('debug_getRawBlock', `0x${number.toString(16)}`)
    const block = decodeBlock(hexToBytes(raw as PrefixedHexString), ledger.forks)
    expect(await ledger.importBlock({ block, source: 'sync' })).toEqual({ state: 'imported', headChanged: true })
  }
}

interface ComparedChain {
  readonly fork: string
  /** Activation times in the genesis file, in addition to those of `geth --dev`. */
  readonly times: object
  /** Number of times that transactions are sent and mined. */
  readonly rounds: number
  /** Whether the gas of every instruction is compared, or only calls and their logs. */
  readonly instructions: boolean
}

/** Sends random transactions to go-ethereum, imports its blocks and compares the answers of both. */
export function compareWithGeth({ fork, times, rounds, instructions }: ComparedChain): void {
  const title = `returns the same answers as go-ethereum after random transactions under ${fork}`
  test.skipIf(!hasGeth)(`${title}${needsGeth}, seed ${seed}`, async () => {
    await using opened = new AsyncDisposableStack()
    const { path } = opened.use(await temporaryDirectory())
    const genesisText = await createChain(path, times)
    const geth = opened.use(await startGeth(join(path, 'geth')))
    const ledger = opened.use(await openLedger({ dataDir: join(path, 'ledger'), genesisText, clock: Date.now }))
    const pool = opened.use(new TransactionPool({ ledger, maxTransactions: 100 }))
    const failures: unknown[] = []
    const rpc = createTestRpc({ ledger, pool, onFailure: (error) => failures.push(error) })
    const compare = async (method: string, ...params: unknown[]) => {
      const answer = await rpc.read(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })).answer()
      const { id: _, jsonrpc: __, ...own } = JSON.parse(String(answer ?? '{}'))
      const expected = comparable(await geth.call(method, ...params))
      expect(comparable(own), `${method} ${JSON.stringify(params)}, seed ${seed}`).toEqual(expected)
    }

    const sequence: Sequence = {
      random: createRandom(seed),
      ledger,
      addresses: [...senders.map(({ address }) => address), `0x${'00'.repeat(19)}04`, `0x${'ab'.repeat(20)}`],
      nonces: new Map(),
    }
    const hashes: string[] = []
    for (let round = 0; round < rounds; round++) {
      // Invalid transactions get the same error.
      for (const changes of [{ gasLimit: 2_000n }, { value: 10n ** 24n }, ...(round > 2 ? [{ nonce: 0n }] : [])])
        await compare('eth_sendRawTransaction', bytesToHex(nextTransaction(sequence, changes).serialize()))
      const sent = Array.from({ length: transactionsPerRound }, () => nextTransaction(sequence))
      if (round === 0) sent.push(delegation(sequence))
      for (const transaction of sent) {
        expect(await geth.call('eth_sendRawTransaction', bytesToHex(transaction.serialize()))).toHaveProperty('result')
        hashes.push(bytesToHex(transaction.hash()))
      }
      const receipts = async () =>
        Promise.all(
          sent.map(
            async (transaction) =>
              (await geth.call('eth_getTransactionReceipt', bytesToHex(transaction.hash()))).result,
          ),
        )
      await expect.poll(receipts).not.toContain(null)
      for (const receipt of (await receipts()) as { contractAddress: string | null }[])
        if (receipt.contractAddress !== null) sequence.addresses.push(receipt.contractAddress)
      await importNewBlocks(ledger, geth)
    }

    // The head is given by number, because geth may add an empty block at any time.
    const head = `0x${ledger.head.header.number.toString(16)}`
    for (const hash of hashes) {
      await compare('eth_getTransactionReceipt', hash)
      await compare('eth_getTransactionByHash', hash)
      await compare('debug_traceTransaction', hash, instructions ? {} : callsWithLogs)
    }
    // The traces of the first blocks include the delegation only if go-ethereum has mined it early.
    await compare('debug_traceTransaction', hashes[transactionsPerRound], { tracer: 'prestateTracer' })
    await compare('eth_getLogs', { fromBlock: '0x0', toBlock: head })
    await compare('eth_getLogs', { toBlock: '0x9999' })
    await compare('eth_getBlockByNumber', head, true)
    for (const address of new Set(sequence.addresses)) {
      for (const method of ['eth_getBalance', 'eth_getTransactionCount', 'eth_getCode'])
        await compare(method, address, head)
      await compare('eth_getProof', address, ['0x0', '0x1'], head)
      const call = { from: senders[0]?.address, to: address, input: '0x00000001ff' }
      await compare('eth_call', call, head)
      await compare('eth_estimateGas', call, head)
    }
    const targets = {
      senders: senders.map(({ address }) => address.toLowerCase()),
      addresses: [...new Set(sequence.addresses.map((address) => address.toLowerCase()))],
      blocks: [head, head, '0x1', '0x2'],
    }
    for (const block of ['0x1', '0x2', '0x3'])
      for (const [method, ...params] of blockTraces(block)) await compare(method, ...params)
    for (let index = 0; index < randomMessages; index++)
      for (const [method, ...params] of randomCalls(sequence.random, targets)) await compare(method, ...params)
    expect(failures).toEqual([])
  })
}
