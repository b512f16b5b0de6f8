import { bytesToHex } from '@ethereumjs/util'
import { expect, test } from 'vitest'
import { blockBy, cliqueGenesis, cliqueSigners } from '../../../testing/clique-chain.ts'
import { temporaryDirectory } from '../../../testing/start-test-node.ts'
import { createTestRpc } from '../../../testing/test-rpc.ts'
import { developmentAccount } from '../../development-account.ts'
import { openLedger } from '../../ledger/open-ledger.ts'
import { TransactionPool } from '../../pool/transaction-pool.ts'

const signer = developmentAccount(0)
const candidate = `0x${'cc'.repeat(20)}`
const rival = developmentAccount(1)
const signers = cliqueSigners(2)
const genesis = cliqueGenesis({ signers, timestampSeconds: 1_700_000_000 })

/** The JSON-RPC of a signer that votes for the candidate at its start. */
async function openChain({ allowSignerVotes = false } = {}) {
  await using opened = new AsyncDisposableStack()
  const { path: dataDir } = opened.use(await temporaryDirectory())
  const ledger = opened.use(
    await openLedger({
      ...{ dataDir, genesisText: JSON.stringify(genesis), clock: Date.now },
      votes: { [candidate]: true },
    }),
  )
  const pool = opened.use(new TransactionPool({ ledger, maxTransactions: 10 }))
  const rpc = createTestRpc({ ledger, pool, allowSignerVotes })
  const call = async (method: string, ...params: unknown[]) =>
    JSON.parse(String(await rpc.read(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })).answer()))
  const running = opened.move()
  return { ledger, call, [Symbol.asyncDispose]: () => running.disposeAsync() }
}

test('signers, their votes and their activity are shown as by go-ethereum', async () => {
  await using chain = await openChain()
  const { ledger } = chain
  const call = async (method: string, ...params: unknown[]) => (await chain.call(method, ...params)).result

  await ledger.importBlock({ block: await blockBy(signer, { ledger }), source: 'mined' })

  expect(await call('clique_getSigners')).toEqual(signers.map(({ address }) => address))
  const { header } = ledger.head
  for (const id of [
    '0x1',
    bytesToHex(header.hash()),
    bytesToHex(header.serialize()),
    bytesToHex(ledger.head.serialize()),
  ])
    expect(await call('clique_getSigner', id)).toBe(signer.address)
  expect(await call('clique_proposals')).toEqual({ [candidate]: true })
  expect(await call('clique_getSnapshot', 'latest')).toMatchObject({
    number: 1,
    recents: { 1: signer.address },
    votes: [{ signer: signer.address, block: 1, address: candidate, authorize: true }],
    tally: { [candidate]: { authorize: true, votes: 1 } },
  })
  expect(await call('clique_status')).toMatchObject({
    ...{ numBlocks: 1, sealerActivity: { [signer.address]: 1, [rival.address]: 0 } },
  })
})

test('the signer of bytes that are no block is unknown', async () => {
  await using chain = await openChain()
  expect(await chain.call('clique_getSigner', `0x${'c0'.repeat(40)}`)).toMatchObject({
    error: { code: -32000, message: 'the bytes are neither a block nor a header in RLP' },
  })
  expect(await chain.call('clique_getSigner', 'x')).toMatchObject({ error: { code: -32602 } })
})

test('a signer votes for what clique_propose last set, until clique_discard', async () => {
  await using chain = await openChain({ allowSignerVotes: true })
  const { call, ledger } = chain
  const votesAfterBlock = async (by: typeof signer) => {
    expect(await ledger.importBlock({ block: await blockBy(by, { ledger }), source: 'mined' })).toMatchObject({
      state: 'imported',
    })
    return (await call('clique_getSnapshot')).result.votes
  }
  const other = `0x${'Ab'.repeat(20)}`

  expect(await call('clique_discard', candidate)).toEqual({ jsonrpc: '2.0', id: 1, result: null })
  expect(await call('clique_propose', other, true)).toEqual({ jsonrpc: '2.0', id: 1, result: null })
  expect(await call('clique_proposals')).toMatchObject({ result: { [other.toLowerCase()]: true } })
  expect(await votesAfterBlock(signer)).toMatchObject([{ address: other.toLowerCase(), authorize: true }])

  await call('clique_discard', other)
  await call('clique_propose', signer.address, false)
  expect(await votesAfterBlock(rival)).toMatchObject([{ signer: signer.address }, { address: signer.address }])
})

test('the votes of a node are changed only with the setting allowSignerVotes and valid parameters', async () => {
  await using closed = await openChain()
  const refused = { error: { code: -32601, message: 'the setting allowSignerVotes of this node is off' } }
  expect(await closed.call('clique_propose', rival.address, false)).toMatchObject(refused)
  expect(await closed.call('clique_discard', candidate)).toMatchObject(refused)
  expect(await closed.call('clique_proposals')).toMatchObject({ result: { [candidate]: true } })

  await using open = await openChain({ allowSignerVotes: true })
  const messageOf = async (...params: unknown[]) => (await open.call('clique_propose', ...params)).error.message
  expect(await messageOf(candidate)).toBe('missing value for required argument 1')
  expect(await messageOf(candidate, 'yes')).toBe(
    'invalid argument 1: json: cannot unmarshal string into Go value of type bool',
  )
})
