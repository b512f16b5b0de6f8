import { createECDH, createHash, generateKeyPairSync, sign } from 'node:crypto'
import { Common, Hardfork, Mainnet } from '@ethereumjs/common'
import { getActivePrecompiles, paramsEVM } from '@ethereumjs/evm'
import secp256k1 from 'secp256k1'
import { describe, expect, test } from 'vitest'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { runPrecompile } from './precompiles.ts'

const common = new Common({ chain: Mainnet, hardfork: Hardfork.Osaka, params: paramsEVM })
const addressOf = (number: number) => number.toString(16).padStart(40, '0')
const word = (value: bigint | number, bytes = 32) => value.toString(16).padStart(2 * bytes, '0')
const digest = (text: string) => createHash('sha256').update(text).digest('hex')

/** Returns the output of a contract in hex, or its error, after checking that the library gives the same. */
async function agreed(number: number, hex: string, gasLimit = 10_000_000n): Promise<string> {
  const input = { data: Buffer.from(hex, 'hex'), gasLimit, common }
  const results = []
  for (const evm of ['windlass', 'ethereumjs'] as const) {
    const { exceptionError, executionGasUsed, returnValue } = await runPrecompile(addressOf(number), input, evm)
    results.push({ executionGasUsed, output: exceptionError?.error ?? hexKey(returnValue) })
  }
  expect(results[0], `contract ${number} with ${hex}`).toEqual(results[1])
  return results[0]?.output ?? ''
}

/** Compares an input, and that input with each word replaced by zeros, by ones and by its neighbour, and cut off. */
async function agreeAround(number: number, hex: string): Promise<string> {
  for (let at = 0; at < hex.length; at += 64) {
    const neighbour = word(BigInt(`0x${hex.slice(at, at + 64)}`) ^ 1n)
    for (const other of [word(0), 'f'.repeat(64), neighbour])
      await agreed(number, hex.slice(0, at) + other + hex.slice(at + 64))
  }
  for (const other of ['', hex.slice(0, -2), `${hex}00`]) await agreed(number, other)
  await agreed(number, hex, 10n)
  return agreed(number, hex)
}

function power(base: bigint, exponent: bigint, prime: bigint): bigint {
  return [...exponent.toString(2)].reduce((result, bit) => (result * result * (bit === '1' ? base : 1n)) % prime, 1n)
}

/** Returns a square root, for a prime that is 3 modulo 4. */
function rootOf(square: bigint, prime: bigint): bigint | undefined {
  const root = power(square, (prime + 1n) / 4n, prime)
  return (root * root - square) % prime === 0n ? root : undefined
}

/** Returns x and the two parts of y of a point on y² = x³ + real + imaginary·i. Hardly any of these is in G2. */
function pointOnTwist(real: bigint, imaginary: bigint, prime: bigint): [bigint, bigint, bigint] {
  const inverse = (value: bigint) => power(value, prime - 2n, prime)
  for (let x = 1n; ; x++) {
    const norm = rootOf((x ** 3n + real) ** 2n + imaginary ** 2n, prime)
    const y = norm && rootOf((x ** 3n + real + norm) * inverse(2n), prime)
    if (y) return [x, y, (imaginary * inverse(2n * y)) % prime]
  }
}

test('hashes, copies and signers are those of the library', async () => {
  for (const number of [2, 3, 4]) await agreeAround(number, digest('a') + digest('b'))
  const { signature, recid } = secp256k1.ecdsaSign(
    Buffer.from(digest('message'), 'hex'),
    Buffer.from(digest('key'), 'hex'),
  )
  expect(await agreeAround(1, digest('message') + word(27 + recid) + hexKey(signature))).toMatch(/^0{24}\w{40}$/)
})

test('BLAKE2 is that of the library', async () => {
  const content = [...'abcdefg'].map(digest).join('').slice(0, 416)
  for (const rounds of [0, 1, 12, 25])
    for (const last of ['00', '01', '02', '']) await agreed(9, word(rounds, 4) + content + last)
  expect(await agreed(9, `${word(12, 4)}${content}01`, 11n)).toBe('out of gas')
})

test('modular powers are those of the library', async () => {
  const library = getActivePrecompiles(common).get(addressOf(5))
  const values = ['', '00', '01', '02', '010001', digest('a'), `00${digest('b')}${digest('c')}`]
  for (const fields of values.flatMap((base) =>
    values.flatMap((exponent) => values.map((modulus) => [base, exponent, modulus])),
  )) {
    const hex = [...fields.map((field) => word(field.length / 2)), ...fields].join('')
    const expected = await library?.({ data: Buffer.from(hex, 'hex'), gasLimit: 10_000_000n, common } as never)
    expect(await agreed(5, hex)).toBe(expected && hexKey(expected.returnValue))
  }
})

test('signatures on P-256 are judged as by the library', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const signature = hexKey(sign('sha256', Buffer.from('message'), { key: privateKey, dsaEncoding: 'ieee-p1363' }))
  const key = hexKey(publicKey.export({ type: 'spki', format: 'der' }).subarray(-64))
  expect(await agreeAround(256, digest('message') + signature + key)).toBe(word(1))
  // With a hash that equals r or -r and the key G, the sum is a doubling or infinity.
  const generator = createECDH('prime256v1')
  generator.setPrivateKey(word(1), 'hex')
  const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n
  for (const hash of [5n, order - 5n, order])
    await agreed(256, word(hash) + word(5) + word(7) + generator.getPublicKey('hex').slice(2))
})

describe('bn254', () => {
  const prime = 21888242871839275222246405745257275088696311157297823662689037894645226208583n
  const order = 21888242871839275222246405745257275088548364400416034343698204186575808495617n
  const [first, negated] = [word(1) + word(2), word(1) + word(prime - 2n)]
  const second = [
    11559732032986387107991004021392285783925812861821192530917403151452391805634n,
    10857046999023057135944570762232829481370756359578518086990519993285655852781n,
    4082367875863433681332203403145435568316851327593401208105741076214120093531n,
    8495653923123431417604973247489272438418190587263600148770280649306958101930n,
  ]
    .map((value) => word(value))
    .join('')
  const infinity = word(0, 64)

  test('sums and products are those of the library', async () => {
    const point = await agreeAround(7, first + digest('factor'))
    await agreeAround(6, first + point)
    for (const other of [first, negated, infinity, word(prime + 1n) + word(2)]) await agreed(6, first + other)
    for (const factor of [0n, 1n, order - 1n, order, order + 1n])
      for (const base of [point, infinity]) await agreed(7, base + word(factor))
  })

  test('pairings are those of the library', async () => {
    expect(await agreeAround(8, first + second + negated + second)).toBe(word(1))
    expect(await agreed(8, first + second + infinity + second + first + infinity + infinity)).toBe(word(0))
    expect(await agreed(8, (first + second).repeat(33) + (negated + second).repeat(33))).toBe(word(1))
    // The twist has the constant 3 / (9 + i).
    const part = power(82n, prime - 2n, prime)
    const [x, real, imaginary] = pointOnTwist((27n * part) % prime, ((prime - 3n) * part) % prime, prime)
    for (const partner of [first, infinity])
      expect(await agreed(8, partner + word(0) + word(x) + word(imaginary) + word(real))).toBe('revert')
  })
})

describe('BLS12-381', () => {
  const prime = 0x1a0111ea397fe69a4b1ba7b6434bacd764774b84f38512bf6730d2a0f6b0f6241eabfffeb153ffffb9feffffffffaaabn
  const order = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001n
  const numbers = (...values: bigint[]) => values.map((value) => word(value, 64)).join('')
  const [x, real, imaginary] = pointOnTwist(4n, 4n, prime)
  const groups = [
    {
      name: 'G1',
      add: 11,
      multiply: 12,
      map: 16,
      element: numbers(7n),
      outside: numbers(4n, rootOf(68n, prime) ?? 0n),
    },
    { name: 'G2', add: 13, multiply: 14, map: 17, element: numbers(7n, 8n), outside: numbers(x, 0n, real, imaginary) },
  ] as const

  test.each(groups)('points of $name are those of the library', async ({ add, multiply, map, element, outside }) => {
    const point = await agreeAround(map, element)
    const infinity = '0'.repeat(point.length)
    const other = await agreeAround(multiply, point + digest('factor'))
    const negated = await agreed(multiply, point + word(order - 1n))
    await agreeAround(add, point + other)
    for (const term of [point, negated, infinity, outside])
      expect(await agreed(add, point + term)).toHaveLength(point.length)
    for (const factor of [0n, 1n, order, order + 1n])
      await agreed(multiply, infinity + word(3) + point + word(factor) + negated + word(1))
    await agreed(
      multiply,
      Array.from({ length: 66 }, (_, index) => (index % 2 ? point : other) + digest(`${index}`)).join(''),
    )
    expect(await agreed(multiply, outside + word(1))).toBe('point not on curve')
  })

  test('the exceptions of the formulas in G1 are those of the library', async () => {
    // -1 / 11 makes a denominator of the map zero, and (0, 2) has the order 3.
    const root = rootOf(prime - power(11n, prime - 2n, prime), prime) ?? 0n
    for (const element of [root, prime - root, prime - 1n, prime]) await agreed(16, numbers(element))
    await agreed(11, numbers(0n, 2n, 0n, 2n))
    await agreed(12, numbers(0n, 2n) + word(3))
  })

  test('pairings are those of the library', async () => {
    const [first, second] = [await agreed(16, groups[0].element), await agreed(17, groups[1].element)]
    const negated = await agreed(12, first + word(order - 1n))
    expect(await agreed(15, first + second + negated + second)).toBe(word(1))
    expect(await agreeAround(15, first + second)).toBe(word(0))
    for (const pair of [
      numbers(0n, 0n) + second,
      first + numbers(0n, 0n, 0n, 0n),
      groups[0].outside + second,
      numbers(0n, 0n) + groups[1].outside,
    ])
      await agreed(15, pair)
  })
})
