/** How fast a node runs gas that is spent on one instruction or precompiled contract alone. */
import { hashOf, precompileInputs } from './contracts/precompile-inputs.ts'
import { startNode } from './measure/node.ts'
import type { Benchmark } from './measure/version.ts'

const gas = 5_000_000
const large = `7f${hashOf('large').slice(2)}`
const word = (value: number, bytes = 32) => value.toString(16).padStart(2 * bytes, '0')
/** Calls a precompiled contract with the data of the call, and ends if that fails. */
const precompile = (address: number, data: string) => [
  `5f5f365f61${word(address, 2)}5afa155f57`,
  data.replace('0x', ''),
]
const [[, multiplication], [, addition], , , [, pairing]] = precompileInputs.groth16 as [Call, Call, Call, Call, Call]
type Call = [number, string]

/** The body of a loop, and the data of the call. GAS provides a number that differs each time. */
const loops: Readonly<Record<string, readonly string[]>> = {
  MULMOD: [`${large}80800950`],
  SDIV: [`${large}8060071c900550`],
  EXP: [`${large}800a50`],
  KECCAK256: ['60205f2050'],
  TSTORE: ['5a805d'],
  'SLOAD of new slots': ['5a5450'],
  'BALANCE of new accounts': ['5a3150'],
  LOG0: ['5f5fa0'],
  'CALL without code': ['5f5f5f5f5f335af150'],
  CREATE: ['61c0005f5ff050'],
  ecrecover: precompile(1, precompileInputs.ecrecover[0]?.[1] ?? ''),
  'SHA-256': precompile(2, word(1)),
  identity: precompile(4, word(1)),
  modexp: precompile(5, word(32).repeat(3) + large.slice(2).repeat(2) + 'f1'.repeat(32)),
  'bn254 addition': precompile(6, addition),
  'bn254 multiplication': precompile(7, multiplication),
  'bn254 pairing': precompile(8, pairing),
  BLAKE2: precompile(9, word(100_000, 4) + '00'.repeat(209)),
}

export const measure: Benchmark = async ({ version, directory, signal }) => {
  await using node = await startNode({ version, directory, name: 'node', settings: { mining: { enabled: false } } })
  const cpuSeconds = async () => (await node.until(() => true, signal))('process_cpu_seconds_total')
  const to = `0x${'70'.repeat(20)}`
  const figures: Record<string, number> = {}
  while (!(await fetch(node.rpcUrl).catch(() => undefined))) await cpuSeconds()
  for (const [name, [loop, data = '']] of Object.entries(loops)) {
    // Copies the data to the memory, and repeats the body until the gas ends.
    const code = `0x365f5f375b${loop}600456`
    const params = [{ to, gas: `0x${gas.toString(16)}`, data: `0x${data}` }, 'latest', { [to]: { code } }]
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_call', params })
    const call = async () => {
      const answer = await fetch(node.rpcUrl, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
        signal,
      })
      const text = await answer.text()
      if (!/out of gas|invalid jump/.test(text)) throw new Error(`${name}: ${text}`)
    }
    await call()
    const before = await cpuSeconds()
    await call()
    figures[`${name}, million gas in a second of CPU time`] = gas / 1e6 / ((await cpuSeconds()) - before)
  }
  return figures
}
