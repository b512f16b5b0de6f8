/** Three Clique signers under 15 million gas of Uniswap V3 swaps for each block of two seconds. */
import { setTimeout as delay } from 'node:timers/promises'
import { startWindlass } from './contracts/clients.ts'
import type { Block } from './contracts/running-node.ts'
import { approvals, setup, signMany, users, v3Swap } from './contracts/workloads.ts'
import type { Benchmark } from './measure/version.ts'

export const usesFixedPorts = true

const periodSeconds = 2
/** A swap takes about 107,000 gas. */
const swapsPerBlock = 141
const rounds = Array.from({ length: 20 }, () => signMany(swapsPerBlock, v3Swap))

export const measure: Benchmark = async ({ version, directory, signal }) => {
  await using running = new AsyncDisposableStack()
  const signers = users.slice(0, 3)
  const nodes: Awaited<ReturnType<typeof startWindlass>>[] = []
  for (const [index, signer] of signers.entries()) {
    const bootstrapPeers = nodes.map(({ peerAddress }) => peerAddress)
    nodes.push(
      running.use(
        await startWindlass({
          version,
          directory,
          name: `node-${index}`,
          periodSeconds,
          signers,
          signer,
          bootstrapPeers,
        }),
      ),
    )
  }
  const [first] = nodes
  if (first === undefined) throw new Error('there is no node')
  for (const transactions of [setup, approvals]) await first.include(transactions)

  const cpuMs = () => nodes.reduce((sum, node) => sum + node.cpuMs(), 0)
  const [startHeight, startCpuMs, startMs] = [await first.height(), cpuMs(), performance.now()]
  for (const [index, transactions] of rounds.entries()) {
    await first.send(transactions)
    await delay(Math.max(0, startMs + (index + 1) * periodSeconds * 1000 - performance.now()), undefined, { signal })
  }
  const seconds = (performance.now() - startMs) / 1000
  const cores = (cpuMs() - startCpuMs) / 1000 / seconds / nodes.length
  const heights = await Promise.all(nodes.map((node) => node.height()))
  const shared = Math.min(...heights)
  const blocks: Block[] = []
  for (let height = startHeight + 1; height <= shared; height++) blocks.push((await first.block(height)) as Block)
  const gas = blocks.reduce((sum, { gasUsed }) => sum + Number(gasUsed), 0)
  return {
    'million gas in two seconds, in blocks that all have': gas / 1e6 / (seconds / periodSeconds),
    'seconds for a block': seconds / blocks.length,
    'swaps that wait at the end': rounds.flat().length - blocks.flatMap(({ transactions }) => transactions).length,
    'lag of the last node in blocks': Math.max(...heights) - shared,
    'cores of one node': cores,
    'memory of a node in MiB': first.memoryMiB(),
  }
}
