import {
  encodeAbiParameters,
  encodeErrorResult,
  encodeEventTopics,
  encodeFunctionData,
  type Hex,
  keccak256,
  pad,
  parseAbi,
  parseAbiParameters,
  toHex,
} from 'viem'
import { expect, test } from 'vitest'
import { shop } from '../../testing/compiled-contracts.ts'
import type { Decoded } from '../decoded-records.ts'
import { revertReason, transfersIn } from '../read/read-transaction.ts'
import { type ContractAbi, contractAbiOf } from './contract-abi.ts'
import { Decoder } from './decoder.ts'
import { tokenAmountText, visibleText } from './shown-values.ts'

const [address, from, to] = ['a', 'b', 'c'].map((digit) => `0x${digit.repeat(40)}`) as [Hex, Hex, Hex]
const standardsOnly = new Decoder([])
const deployed = (...abis: ContractAbi[]) => ({ named: { address }, abis, isNft: false })
const valuesOf = (decoded?: Decoded) => Object.fromEntries(decoded?.fields.map((one) => [one.name, one.text]) ?? [])
const callOf = (signature: string, ...args: unknown[]) =>
  encodeFunctionData({ abi: parseAbi([`function ${signature}`] as string[]), args })

function logOf(signature: string, indexed: unknown[], types = '', values: unknown[] = []) {
  const topics = encodeEventTopics({ abi: parseAbi([`event ${signature}`] as string[]), args: indexed }) as string[]
  return { address, topics, data: types ? encodeAbiParameters(parseAbiParameters(types), values) : '0x' }
}

test('tells the transfers of ERC-20, ERC-721 and ERC-1155 apart', () => {
  const parties = 'address indexed, address indexed'
  const logs = [
    logOf(`Transfer(${parties}, uint256)`, [from, to], 'uint256', [5_250_000n]),
    logOf(`Transfer(${parties}, uint256 indexed)`, [from, to, 7n]),
    logOf(`TransferSingle(address indexed, ${parties}, uint256, uint256)`, [to, from, to], 'uint, uint', [8n, 3n]),
    logOf(`TransferBatch(address indexed, ${parties}, uint256[], uint256[])`, [to, from, to], 'uint[], uint[]', [
      [1n, 2n],
      [10n, 20n],
    ]),
    logOf(`Approval(${parties}, uint256)`, [from, to], 'uint256', [1n]),
  ]
  const token = { address, symbol: 'T', decimals: 6 }
  expect(logs.flatMap((log) => transfersIn(log, token))).toEqual(
    ['5.25 T', 'T #7', '3 of T #8', '10 of T #1', '20 of T #2'].map((amount) => ({ token, from, to, amount })),
  )
  const sources = logs.map((log) => standardsOnly.event(log, undefined)?.guessedFrom)
  expect(sources).toEqual(['ERC-20', 'ERC-721', 'ERC-1155', 'ERC-1155', 'ERC-20'])
})

test('decodes nothing that does not have the form of its selector', () => {
  const log = logOf('Transfer(address indexed, address indexed, uint256)', [from, to], 'uint256', [1n])
  const [topic = ''] = log.topics
  for (const wrong of [{ data: '0x' }, { topics: [topic] }, { topics: [] }, { topics: [topic, topic, topic] }]) {
    expect(standardsOnly.event({ ...log, ...wrong }, undefined)).toBeUndefined()
    expect(transfersIn({ ...log, ...wrong }, { address })).toEqual([])
  }
  for (const input of ['0x', '0xa9', '0x12345678', callOf('transfer(address, uint256)', to, 1n).slice(0, -2)])
    expect(standardsOnly.data('function', input, undefined)).toBeUndefined()
})

test('reads `approve` as an amount or as a number of a token, by the contract', () => {
  const input = callOf('approve(address, uint256)', to, 15n)
  const fungible = { ...deployed(), named: { address, symbol: 'T', decimals: 1 } }
  const second = (contract: typeof fungible, isNft: boolean) =>
    standardsOnly.data('function', input, { ...contract, isNft })?.fields[1]
  expect(second(fungible, false)).toEqual({ name: 'value', type: 'uint256', text: '15', amount: '1.5 T' })
  expect(second(fungible, true)).toEqual({ name: 'tokenId', type: 'uint256', text: '15' })
})

test("takes a `withdraw` for that of the project's vault, unless the contract is a wrapped coin", () => {
  const decoder = new Decoder([contractAbiOf('Vault', ['function withdraw(uint256 shares)'])])
  const input = callOf('withdraw(uint256)', 1n)
  expect(decoder.data('function', input, deployed())?.guessedFrom).toBe('Vault')
  expect(decoder.data('function', input, { ...deployed(), named: { address, symbol: 'WETH' } })?.guessedFrom).toBe(
    'WETH',
  )
  expect(standardsOnly.data('function', input, deployed())?.guessedFrom).toBe('WETH')
})

test('names the values in structs and lists by their path, and marks hashes', () => {
  const types = '(uint8 id, (bool on, int16[] steps) mode)[2] rows, bytes[][] empty'
  const decoder = new Decoder([contractAbiOf('A', [`event E(string indexed key, (uint8 a) indexed pair, ${types})`])])
  const rows = [[-1, 2], []].map((steps, id) => ({ id, mode: { on: id === 0, steps } }))
  const signature = 'E(string,(uint8),(uint8,(bool,int16[]))[2],bytes[][])'
  const topics = [signature, 'key', 'pair'].map((text) => keccak256(toHex(text)))
  const data = encodeAbiParameters(parseAbiParameters(types), [rows, [['0x01']]] as never)
  const decoded = decoder.event({ address, topics, data }, undefined)
  expect(valuesOf(decoded)).toEqual({
    ...{ key: topics[1], pair: topics[2], 'rows[0].id': '0', 'rows[0].mode.on': 'true' },
    ...{ 'rows[0].mode.steps[0]': '-1', 'rows[0].mode.steps[1]': '2' },
    ...{ 'rows[1].id': '1', 'rows[1].mode.on': 'false', 'rows[1].mode.steps': '[]', 'empty[0][0]': '0x01' },
  })
  expect(decoded?.fields.filter(({ isHashed }) => isHashed).map(({ type }) => type)).toEqual(['string', 'tuple'])
})

test('shows the beginning of a long list', () => {
  const decoder = new Decoder([contractAbiOf('A', ['function f(uint256[] all)'])])
  const decoded = decoder.data('function', callOf('f(uint256[])', Array(5_000).fill(1n)), undefined)
  expect([decoded?.fields.length, decoded?.more]).toEqual([100, 4_900])
})

test('of two functions with one selector, takes that of the called contract, or names both', () => {
  const one = contractAbiOf('One', ['function burn(uint256 amount)'])
  const other = contractAbiOf('Other', ['function collate_propagate_storage(bytes16 key)'])
  const decoder = new Decoder([one, other])
  const input = callOf('burn(uint256)', 0n)
  const known = { name: 'collate_propagate_storage', guessedFrom: undefined, alternatives: [] }
  expect(decoder.data('function', input, deployed(other))).toMatchObject(known)
  expect(decoder.data('function', input, undefined)).toMatchObject({
    ...{ name: 'burn', guessedFrom: 'One' },
    alternatives: ['collate_propagate_storage(bytes16 key) of Other'],
  })
  expect([decoder, new Decoder([one])].map((each) => each.functionName(input))).toEqual([undefined, 'burn'])
})

test('knows a contract by its code, whatever its immutable values, libraries and comments', () => {
  const code = shop.deployedBytecode
  const hashAt = code.length - 86
  const commented = `${code.slice(0, hashAt)}${'1'.repeat(64)}${code.slice(hashAt + 64)}`
  const decoder = new Decoder([
    contractAbiOf('Twin', { abi: [], deployedBytecode: commented }),
    contractAbiOf('Shop', shop),
    contractAbiOf('Linked', { abi: [], deployedBytecode: `0x608073__$${'5'.repeat(34)}$__00` }),
  ])
  const running = code.replaceAll(`7f${'0'.repeat(64)}`, `7f${pad('0x09').slice(2)}`)
  expect(running).not.toBe(code)
  const codes = [running, commented, `0x608073${to.slice(2)}00`, `${code}00`, code.replace('6080', '6081'), '0x']
  const names = codes.map((one) => decoder.contractWith(one)?.name)
  expect(names).toEqual(['Shop', 'Twin', 'Linked', undefined, undefined, undefined])
})

test('puts `Error` and `Panic` into words', () => {
  const errorOf = (signature: string, value: unknown) =>
    encodeErrorResult({ abi: parseAbi([`error ${signature}`] as string[]), args: [value] })
  expect(revertReason(errorOf('Error(string)', 'no\nway'))).toBe('no\\u{a}way')
  expect(revertReason(errorOf('Panic(uint256)', 0x11n))).toBe('overflow or underflow (panic 0x11)')
  expect(revertReason(errorOf('Other(string)', 'text'))).toBeUndefined()
})

test('shows every digit of an amount, and every character of a text', () => {
  expect(tokenAmountText(1_234_000_000_000_000_000_001n, { address, decimals: 18 })).toBe(
    '1,234.000000000000000001 tokens',
  )
  expect(tokenAmountText(5n, { address, symbol: 'T', decimals: 0 })).toBe('5 T')
  expect(tokenAmountText(5n, { address, symbol: 'T' })).toBe('5 units of T')
  expect(visibleText('US\u200bDC\u202e é😀😀', 11)).toBe('US\\u{200b}DC\\u{202e} é😀…')
})
