import { generatePrivateKey, privateKeyToAddress } from 'viem/accounts'
import { expect, test } from 'vitest'
import { closedNetwork } from './runner/closed-network.ts'
import { Reader, readGuide } from './runner/reader.ts'
import type { Step } from './runner/steps.ts'

const names = ['A', 'B', 'C', 'D']
/** Three members deploy the fork in this time, one after the other. */
const forkLeadSeconds = 300

/** Groups consecutive steps under the same heading, such as `On A and B`. */
function sectionsOf(steps: readonly Step[]): readonly { readonly heading: string; readonly steps: Step[] }[] {
  const sections: { heading: string; steps: Step[] }[] = []
  for (const step of steps) {
    if (sections.at(-1)?.heading !== step.section) sections.push({ heading: step.section, steps: [] })
    sections.at(-1)?.steps.push(step)
  }
  return sections
}

async function call(reader: Reader, method: string, ...params: unknown[]) {
  const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
  const line = `curl -s --noproxy '*' 127.0.0.1:8545 -H content-type:application/json -d '${request}'`
  return JSON.parse(await reader.run(line)).result
}

test('three stacks form a Clique network that grows while signers are added, miss a fork, are removed and updated', async () => {
  const launchers = await closedNetwork(names.length)
  const servers = names.map((name, index) => {
    const key = generatePrivateKey()
    return { name, key, address: privateKeyToAddress(key), reader: new Reader(launchers[index]) }
  })
  for (const { reader, key } of servers) await reader.run(`mkdir signers && echo ${key} >signers/node-0`)
  const placeholders = Object.fromEntries(servers.map(({ name, address }) => [`SIGNER_${name}`, address.slice(2)]))

  // Each deploy passes only if the chain adds blocks.
  const sectionsWith = (forkSeconds: number) =>
    sectionsOf(readGuide('docs/chains/clique.md', { ...placeholders, FORK_TIME: String(forkSeconds) }))
  const forkSection = sectionsWith(0).findIndex(({ steps }) => JSON.stringify(steps).includes('pragueTime'))
  let forkSeconds = 0
  for (const index of sectionsWith(0).keys()) {
    if (index === forkSection) forkSeconds = Math.floor(Date.now() / 1_000) + forkLeadSeconds
    const { heading = '', steps = [] } = sectionsWith(forkSeconds)[index] ?? {}
    const chosen = servers.filter(({ name }) => heading.split(/\W+/).includes(name))
    expect(chosen, heading).not.toEqual([])
    for (const { reader } of chosen) await reader.follow(steps)
  }

  const remaining = servers.filter(({ name }) => name !== 'C')
  const signers = remaining.map(({ address }) => address.toLowerCase()).toSorted()
  for (const { reader } of remaining) {
    expect(await call(reader, 'clique_getSigners')).toEqual(signers)
    expect(Number((await call(reader, 'eth_getBlockByNumber', 'latest', false)).gasLimit)).toBeGreaterThan(30_000_000)
    // Current compilers emit PUSH0, MCOPY and TSTORE.
    expect(await call(reader, 'eth_call', { data: '0x5f5f5f5e5f5f5d60015ff3' }, '0x1')).toBe('0x00')
    const height = Number(await call(reader, 'eth_blockNumber'))
    await expect
      .poll(async () => Number(await call(reader, 'eth_blockNumber')), { interval: 1_000 })
      .toBeGreaterThan(height)
    const connectionRefused = 7
    for (const port of [8545, 8546, 9090]) await reader.run(`curl -s --noproxy '*' 10.0.0.1:${port}`, connectionRefused)
  }
})
