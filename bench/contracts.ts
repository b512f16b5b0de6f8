/** CPU time of Windlass, go-ethereum and anvil for the same contract work. */
import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { type Hex, keccak256 } from 'viem'
import { geth, startAnvil, startGeth, startWindlass, writeGenesis } from './contracts/clients.ts'
import type { RunningNode } from './contracts/running-node.ts'
import { approvals, requestKinds, setup, signMany, transactionKinds } from './contracts/workloads.ts'
import { type Benchmark, programOf, type Version } from './measure/version.ts'

/** Versions that run at the same time would disturb the blocks of go-ethereum. */
export const usesFixedPorts = true
/** The ratio of one workload can differ severalfold between two runs. */
export const defaultRuns = 6

const kinds = Object.entries(transactionKinds)
/** Lets V8 compile before anything is measured. */
const warmUp = kinds.flatMap(([, [count, contentOf]]) => signMany(Math.ceil(count / 5), contentOf))
const phases = kinds.map(([name, [count, contentOf]]) => ({ name, transactions: signMany(count, contentOf) }))

/** CPU time in ms for one transaction or request, by workload. */
type Figures = Record<string, number>

let finishedRuns = 0

export const measure: Benchmark = async ({ version, directory }) => {
  const load = loadavg()[0] ?? Number.NaN
  // The clients take turns to go first, so that a load that rises or falls favours neither.
  const ownFirst = finishedRuns++ % 2 === 1 ? await measureWindlass(version, directory) : undefined
  const { figures: ofGeth, answers: expected, chain: gethChain } = await measureGeth(directory)
  const { figures: own, answers } = ownFirst ?? (await measureWindlass(version, directory))
  if (answers.join() !== expected.join()) throw new Error('calls have other results than in go-ethereum')
  const ofAnvil = await measureAnvil(directory)
  ;[own['import'], ofGeth['import']] = measureImports(version, directory, gethChain.warmHeight)
  const ratiosTo = (other: Figures) => Object.entries(other).map(([name, ms]) => (own[name] ?? Number.NaN) / ms)
  return {
    ...Object.fromEntries(
      Object.entries(ofGeth).map(([name, ms]) => [`${name}, × go-ethereum`, (own[name] ?? Number.NaN) / ms]),
    ),
    'the worst, × go-ethereum': Math.max(...ratiosTo(ofGeth)),
    'geometric mean, × go-ethereum': geometricMean(ratiosTo(ofGeth)),
    'geometric mean, × anvil': geometricMean(ratiosTo(ofAnvil)),
    'import, million gas in a second of CPU time': gethChain.gas / 1000 / own['import'],
    'load of the machine at the start': load,
  }
}

async function measureWindlass(version: Version, directory: string) {
  const figures: Figures = {}
  await using node = await startWindlass({ version, directory })
  const { swapHash } = await measureTransactions(node, figures)
  return { figures, answers: await measureRequests(node, swapHash, figures) }
}

async function measureGeth(directory: string) {
  const figures: Figures = {}
  let chain: Awaited<ReturnType<typeof measureTransactions>>
  {
    await using miner = await startGeth(directory, 1)
    chain = await measureTransactions(miner, figures)
  }
  await using node = await startGeth(directory, 0)
  return { figures, chain, answers: await measureRequests(node, chain.swapHash, figures) }
}

async function measureAnvil(directory: string): Promise<Figures> {
  const figures: Figures = {}
  await using node = await startAnvil(directory)
  await measureRequests(node, (await measureTransactions(node, figures)).swapHash, figures)
  return figures
}

function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length)
}

/** Measures receiving and mining. Returns the height before the measured blocks, their gas, and a swap in them. */
async function measureTransactions(node: RunningNode, figures: Figures) {
  for (const transactions of [setup, approvals, warmUp]) await node.include(transactions)
  const chain = { warmHeight: await node.height(), gas: 0, swapHash: '0x' as Hex }
  for (const { name, transactions } of phases) {
    const before = node.cpuMs()
    const blocks = await node.include(transactions)
    figures[name] = (node.cpuMs() - before) / transactions.length
    for (const { gasUsed } of blocks) chain.gas += Number(gasUsed)
    if (name === 'Uniswap V3 swap') chain.swapHash = blocks.flatMap((block) => block.transactions)[0] ?? '0x'
    const { status } = await node.call<{ status: Hex }>(
      'eth_getTransactionReceipt',
      keccak256(transactions.at(-1) ?? '0x'),
    )
    if (status !== '0x1') throw new Error(`a transaction failed: ${name}`)
  }
  return chain
}

/** Returns the results of the calls. */
async function measureRequests(node: RunningNode, swapHash: Hex, figures: Figures): Promise<string[]> {
  const results: string[] = []
  for (const [name, [repeats, method, ...params]] of Object.entries(requestKinds(swapHash))) {
    const answer = await node.call<{ structLogs?: unknown[] }>(method, ...params)
    // anvil lists no instructions.
    if (answer.structLogs?.length === 0) continue
    // A multicall begins with the height.
    if (method === 'eth_call') results.push(String(answer).slice(name.startsWith('multicall') ? 66 : 0))
    for (let count = 1; count < repeats / 3; count++) await node.call(method, ...params)
    const before = node.cpuMs()
    for (let count = 0; count < repeats; count++) await node.call(method, ...params)
    figures[name] = (node.cpuMs() - before) / repeats
  }
  return results
}

/** Both import the chain of go-ethereum. The difference to an import of its beginning leaves out the start of a program. */
function measureImports(version: Version, directory: string, warmHeight: number): [own: number, geth: number] {
  const [whole, beginning, dataDir] = [
    join(directory, 'whole.rlp'),
    join(directory, 'beginning.rlp'),
    join(directory, 'imported'),
  ]
  const genesis = writeGenesis(directory)
  geth('--datadir', join(directory, 'geth'), 'export', whole)
  geth('--datadir', join(directory, 'geth'), 'export', beginning, '0', String(warmHeight))
  const own = (file: string) => {
    rmSync(dataDir, { recursive: true, force: true })
    return cpuMsOf(
      process.execPath,
      programOf(version, 'windlass'),
      'node',
      'import',
      file,
      '--genesis',
      genesis,
      '--data-dir',
      dataDir,
    )
  }
  const other = (file: string) => {
    rmSync(dataDir, { recursive: true, force: true })
    geth('--datadir', dataDir, 'init', genesis)
    return cpuMsOf('geth', '--datadir', dataDir, '--cache', '128', 'import', '--nocompaction', file)
  }
  return [own(whole) - own(beginning), other(whole) - other(beginning)]
}

function cpuMsOf(...command: string[]): number {
  // The last line of `times` has the user and system time of the children, such as `0m1.250s 0m0.100s`.
  const output = execFileSync('bash', ['-c', '"$@" >&2 && times', 'bash', ...command], { stdio: 'pipe' }).toString()
  const times = [...output.matchAll(/(\d+)m(\d+)[.,](\d{3})s/g)].slice(-2)
  return times.reduce(
    (sum, [, minutes, seconds, ms]) => sum + 60_000 * Number(minutes) + 1000 * Number(seconds) + Number(ms),
    0,
  )
}
