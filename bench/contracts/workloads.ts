/** The same signed transactions and requests for every node. */
import secp256k1 from 'secp256k1'
import {
  encodeAbiParameters,
  encodeDeployData,
  encodeFunctionData,
  getContractAddress,
  getCreate2Address,
  type Hex,
  hexToBytes,
  keccak256,
  maxUint256,
  parseAbiParameters,
  serializeTransaction,
  toHex,
} from 'viem'
import { privateKeyToAddress } from 'viem/accounts'
import { type Artifact, artifacts } from './artifacts.ts'
import { hashOf, type PrecompileCalls, precompileInputs } from './precompile-inputs.ts'

function accountOf(index: number) {
  const key = hashOf(`bars key ${index}`)
  return { key, address: privateKeyToAddress(key), nonce: 0 }
}

type Account = ReturnType<typeof accountOf>
interface Content {
  readonly to?: Hex
  readonly data: Hex
  readonly gas: bigint
}

export const owner = accountOf(0)
export const users = Array.from({ length: 20 }, (_, index) => accountOf(index + 1))
const userOf = (index: number) => users[index % users.length] as Account
const holder = (name: number | string) => hashOf(`holder ${name}`).slice(0, 42)

function sign(from: Account, content: Content): Hex {
  const fees = { maxFeePerGas: 2n * 10n ** 11n, maxPriorityFeePerGas: 10n ** 9n }
  const transaction = { type: 'eip1559', chainId: 1337, nonce: from.nonce++, ...content, ...fees } as const
  const hash = keccak256(serializeTransaction(transaction), 'bytes')
  const { signature, recid } = secp256k1.ecdsaSign(hash, hexToBytes(from.key))
  const [r, s] = [toHex(signature.subarray(0, 32)), toHex(signature.subarray(32))]
  return serializeTransaction(transaction, { r, s, yParity: recid })
}

const dataOf = ({ abi }: Artifact, functionName: string, ...args: unknown[]) =>
  encodeFunctionData({ abi, functionName, args })

/** Creates two tokens, a pool of Uniswap V2 and one of V3 for them, and the other contracts. */
export const setup: Hex[] = []
const run = (to: Hex, data: Hex, gas = 6_000_000n) => setup.push(sign(owner, { to, data, gas }))

function deploy(artifact: Artifact, ...args: unknown[]): Hex {
  const address = getContractAddress({ from: owner.address, nonce: BigInt(owner.nonce) })
  setup.push(sign(owner, { data: encodeDeployData({ ...artifact, args }), gas: 6_000_000n }))
  return address
}

const { token, v2Router, v3Router, v3Pool } = artifacts
const tokens = [deploy(token), deploy(token)].sort((x, y) => (BigInt(x) < BigInt(y) ? -1 : 1)) as [Hex, Hex]
const [first, second] = tokens
const work = deploy(artifacts.work)
const multicall = deploy(artifacts.multicall)
const v2 = deploy(v2Router, deploy(artifacts.v2Factory, owner.address), holder('weth'))
const v3Factory = deploy(artifacts.v3Factory)
const v3 = deploy(v3Router, v3Factory, holder('weth'))
const salt = keccak256(encodeAbiParameters(parseAbiParameters('address, address, uint24'), [first, second, 3000]))
const pool = getCreate2Address({ from: v3Factory, salt, bytecode: v3Pool.bytecode })
const deadline = 2n ** 40n
const plenty = 10n ** 27n

for (const address of tokens) {
  run(address, dataOf(token, 'approve', v2, maxUint256), 100_000n)
  for (const to of [...users.map((user) => user.address), work])
    run(address, dataOf(token, 'transfer', to, plenty * 10n), 100_000n)
}
run(v2, dataOf(v2Router, 'addLiquidity', first, second, plenty, plenty, 0n, 0n, owner.address, deadline))
run(v3Factory, dataOf(artifacts.v3Factory, 'createPool', first, second, 3000))
run(pool, dataOf(v3Pool, 'initialize', 2n ** 96n), 200_000n)
const payer = encodeAbiParameters(parseAbiParameters('address, address'), tokens)
run(
  work,
  dataOf(artifacts.work, 'forward', pool, dataOf(v3Pool, 'mint', owner.address, -60_000, 60_000, plenty, payer)),
  900_000n,
)

export const approvals = users.flatMap((user) =>
  tokens.flatMap((to) =>
    [v2, v3].map((router) => sign(user, { to, data: dataOf(token, 'approve', router, maxUint256), gas: 60_000n })),
  ),
)

const pathOf = (index: number) => (index % 2 ? tokens : tokens.toReversed())

function v2Swap(index: number): Content {
  const amount = 10n ** 20n + BigInt(index)
  return {
    to: v2,
    gas: 160_000n,
    data: dataOf(v2Router, 'swapExactTokensForTokens', amount, 0n, pathOf(index), userOf(index).address, deadline),
  }
}

export function v3Swap(index: number): Content {
  const [tokenIn, tokenOut] = pathOf(index)
  const amounts = { amountIn: 10n ** 23n + BigInt(index) * 10n ** 19n, amountOutMinimum: 0n, sqrtPriceLimitX96: 0n }
  const swap = { tokenIn, tokenOut, fee: 3000, recipient: userOf(index).address, deadline, ...amounts }
  return { to: v3, gas: 200_000n, data: dataOf(v3Router, 'exactInputSingle', swap) }
}

function precompiles(calls: PrecompileCalls, times: number): Hex {
  const addresses = calls.map(([address]) => toHex(address, { size: 20 }))
  return dataOf(
    artifacts.work,
    'precompiles',
    addresses,
    calls.map(([, input]) => input),
    BigInt(times),
  )
}

/** Signs the next transactions of the users. */
export function signMany(count: number, contentOf: (index: number) => Content): Hex[] {
  return Array.from({ length: count }, (_, index) => sign(userOf(index), contentOf(index)))
}

let holders = 0

/** How many transactions of each kind are measured, and their content. */
export const transactionKinds: Readonly<Record<string, readonly [number, (index: number) => Content]>> = {
  'ERC-20 transfer': [
    600,
    () => ({ to: first, gas: 60_000n, data: dataOf(token, 'transfer', holder(holders++), 1000n) }),
  ],
  'Uniswap V2 swap': [200, v2Swap],
  'Uniswap V3 swap': [200, v3Swap],
  'computing transaction': [
    16,
    (index) => ({ to: work, gas: 2_000_000n, data: dataOf(artifacts.work, 'store', BigInt(index), 120n) }),
  ],
  'Groth16 transaction': [20, () => ({ to: work, gas: 300_000n, data: precompiles(precompileInputs.groth16, 1) })],
}

type Request = readonly [repeats: number, method: string, ...params: unknown[]]

/** Returns the requests to measure. `swapHash` names the transaction to trace. */
export function requestKinds(swapHash: Hex): Readonly<Record<string, Request>> {
  const call = (repeats: number, to: Hex, data: Hex): Request => [
    repeats,
    'eth_call',
    { to, data, gas: '0xf00000' },
    'latest',
  ]
  const reads = Array.from({ length: 500 }, (_, index) => ({
    target: first,
    gasLimit: 100_000n,
    callData: dataOf(token, 'balanceOf', holder(index)),
  }))
  return {
    'call of balanceOf': call(300, first, dataOf(token, 'balanceOf', owner.address)),
    'multicall of 500 reads': call(4, multicall, dataOf(artifacts.multicall, 'multicall', reads)),
    'computing call': call(4, work, dataOf(artifacts.work, 'compute', 1n, 300n)),
    'Groth16 call': call(10, work, precompiles(precompileInputs.groth16, 1)),
    '50 modexp (RSA-2048)': call(5, work, precompiles(precompileInputs.rsa, 50)),
    '100 ecrecover': call(5, work, precompiles(precompileInputs.ecrecover, 100)),
    '20 P256VERIFY': call(5, work, precompiles(precompileInputs.p256, 20)),
    'BLS pairing': call(5, work, precompiles(precompileInputs.blsPairing, 1)),
    'estimate of a swap': [15, 'eth_estimateGas', { from: userOf(1).address, to: v3, data: v3Swap(1).data }, 'latest'],
    '1,265 logs': [6, 'eth_getLogs', { address: first, fromBlock: '0x0', toBlock: 'latest' }],
    'swap with callTracer': [6, 'debug_traceTransaction', swapHash, { tracer: 'callTracer' }],
    'instructions of a swap': [4, 'debug_traceTransaction', swapHash, {}],
  }
}
