import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import {
  Contract,
  ContractFactory,
  JsonRpcProvider,
  verifyMessage,
  verifyTypedData,
  Wallet,
  WebSocketProvider,
} from 'ethers'
import { createPublicClient, createWalletClient, defineChain, http, webSocket } from 'viem'
import { privateKeyToAccount } from 'viem/accounts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Web3 } from 'web3'
import { startTestNode, type TestNode, temporaryDirectory } from '../../testing/start-test-node.ts'
import { storageContract } from '../../testing/storage-contract.ts'
import { developmentAccount } from '../development-account.ts'

const disposables = new AsyncDisposableStack()
let node: TestNode

beforeAll(async () => {
  const { path } = disposables.use(await temporaryDirectory())
  node = disposables.use(await startTestNode({ name: 'clients', dataDir: path }))
})
afterAll(() => disposables.disposeAsync())

const { abi, bytecode } = storageContract
/**
 * Disables the cache of ethers. By default it repeats answers for 250 ms and would reuse a nonce after a fast block.
 */
const cacheTimeout = -1
const keyOf = (index: number) => `0x${Buffer.from(developmentAccount(index).privateKey).toString('hex')}` as const
const urlOf = (transport: string) =>
  transport === 'HTTP' ? node.rpc.url : node.webSocket.url.replace('http://', 'ws://')

/** Each session deploys a contract, stores a number, reads it, finds its event and receives a new block. */
describe.each(['HTTP', 'WebSocket'])('over %s', (transport) => {
  test('viem', async () => {
    const url = urlOf(transport)
    const chain = defineChain({
      ...{ id: 1337, name: 'test', nativeCurrency: { name: 'Ether', symbol: 'ETH', decimals: 18 } },
      rpcUrls: { default: { http: [url] } },
    })
    const connection = transport === 'HTTP' ? http(url) : webSocket(url, { reconnect: false })
    const client = createPublicClient({ chain, transport: connection, pollingInterval: 50 })
    const wallet = createWalletClient({ chain, transport: connection, account: privateKeyToAccount(keyOf(0)) })
    const deployed = await client.waitForTransactionReceipt({ hash: await wallet.deployContract({ abi, bytecode }) })
    const address = deployed.contractAddress ?? '0x'
    const stored = Promise.withResolvers<bigint | undefined>()
    const unwatch = client.watchContractEvent({
      ...{ address, abi, eventName: 'Stored' },
      onLogs: ([log]) => stored.resolve(log?.args.value),
    })
    const block = new Promise((resolve) => {
      const end = client.watchBlockNumber({
        onBlockNumber: (number) => {
          end()
          resolve(number)
        },
      })
    })
    const hash = await wallet.writeContract({ address, abi, functionName: 'store', args: [42n] })
    expect(await client.waitForTransactionReceipt({ hash })).toMatchObject({ status: 'success' })
    expect(await client.readContract({ address, abi, functionName: 'retrieve' })).toBe(42n)
    expect(await stored.promise).toBe(42n)
    expect(await block).toBeTypeOf('bigint')
    unwatch()
  })

  test('ethers', async () => {
    const provider =
      transport === 'HTTP'
        ? new JsonRpcProvider(urlOf(transport), undefined, { pollingInterval: 50, cacheTimeout })
        : new WebSocketProvider(urlOf(transport), undefined, { cacheTimeout })
    const wallet = new Wallet(keyOf(1), provider)
    const deployed = await new ContractFactory([...abi], bytecode, wallet).deploy()
    await deployed.waitForDeployment()
    const contract = new Contract(await deployed.getAddress(), [...abi], wallet)
    const stored = new Promise((resolve) => contract.once('Stored', resolve))
    const block = new Promise((resolve) => provider.once('block', resolve))
    const sent = await contract.getFunction('store').send(43n)
    expect(await sent.wait()).toMatchObject({ status: 1 })
    expect(await contract.getFunction('retrieve').staticCall()).toBe(43n)
    expect(await stored).toBe(43n)
    expect(await block).toBeTypeOf('number')
    // Over HTTP, ethers still uninstalls its filter in the background.
    if (provider instanceof WebSocketProvider) await provider.destroy()
  })

  test('ethers with an account of the node', async () => {
    const provider =
      transport === 'HTTP'
        ? new JsonRpcProvider(urlOf(transport), undefined, { pollingInterval: 50, cacheTimeout })
        : new WebSocketProvider(urlOf(transport), undefined, { cacheTimeout })
    const signer = await provider.getSigner()
    const deployed = await new ContractFactory([...abi], bytecode, signer).deploy()
    await deployed.waitForDeployment()
    const contract = new Contract(await deployed.getAddress(), [...abi], signer)
    await (await contract.getFunction('store').send(45n)).wait()
    expect(await contract.queryFilter('Stored', 0)).toMatchObject([{ args: [45n] }])
    expect(verifyMessage('hello', await signer.signMessage('hello'))).toBe(signer.address)
    if (provider instanceof WebSocketProvider) await provider.destroy()
  })

  test('web3.js', async () => {
    const web3 = new Web3(urlOf(transport))
    const account = web3.eth.accounts.privateKeyToAccount(keyOf(2))
    web3.eth.accounts.wallet.add(account)
    const options = { from: account.address, gas: '200000' }
    const contract = await new web3.eth.Contract([...abi]).deploy({ data: bytecode }).send(options)
    const block =
      transport === 'WebSocket' &&
      (await web3.eth
        .subscribe('newBlockHeaders')
        .then((subscription) => new Promise((resolve) => subscription.once('data', ({ number }) => resolve(number)))))
    const receipt = await contract.methods.store?.(44n).send(options)
    expect(receipt).toMatchObject({ status: 1n })
    expect(await contract.methods.retrieve?.().call()).toBe(44n)
    expect(await contract.getPastEvents('allEvents', { fromBlock: 0 })).toMatchObject([
      { returnValues: { value: 44n } },
    ])
    if (transport !== 'WebSocket') return
    expect(block).toBeTypeOf('bigint')
    web3.provider?.disconnect()
  })
})

test('signs typed data over a WebSocket on the port for HTTP', async () => {
  const provider = new WebSocketProvider(node.rpc.url.replace('http://', 'ws://'))
  const signer = await provider.getSigner()
  const domain = { name: 'Token', version: '1', chainId: 1337, verifyingContract: signer.address }
  const types = {
    Permit: [
      { name: 'amounts', type: 'Amount[]' },
      { name: 'note', type: 'bytes' },
    ],
    Amount: [
      { name: 'value', type: 'uint256' },
      { name: 'change', type: 'int8' },
      { name: 'owner', type: 'address' },
    ],
  }
  const permit = { amounts: [{ value: 2n ** 255n, change: -3, owner: signer.address }], note: '0x1234' }
  expect(verifyTypedData(domain, types, permit, await signer.signTypedData(domain, types, permit))).toBe(signer.address)
  const incomplete = { types, domain, primaryType: 'Permit', message: {} }
  await expect(provider.send('eth_signTypedData_v4', [signer.address, incomplete])).rejects.toThrow(
    'invalid typed data',
  )
  await expect(provider.send('eth_signTypedData_v4', [signer.address, '{'])).rejects.toThrow('is not JSON')
  await provider.destroy()
})

test('answers a request that offers an upgrade to HTTP/2', async () => {
  const headers = { 'content-type': 'application/json', connection: 'Upgrade', upgrade: 'h2c' }
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_chainId' })
  const answer = new Promise((resolve) => {
    request(node.rpc.url, { method: 'POST', headers }, (response) => resolve(text(response))).end(body)
  })
  expect(await answer).toContain('"result":"0x539"')
})
