import type { Block } from '@ethereumjs/block'
import { bytesToHex } from '@ethereumjs/util'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { createLogger } from '@windlass/service/logger'
import type { Ledger } from '../src/ledger/ledger.ts'
import { joinNetwork, type Network } from '../src/network/network.ts'
import { identityOfKey } from '../src/network/node-key.ts'
import { pause } from '../src/network/pause.ts'
import { findBlock } from '../src/rpc/find-block.ts'
import { dishonestTransport } from './dishonest-transport.ts'
import { type SimulatedLedger, simulatedLedger } from './memory-ledger.ts'
import { type SimulatedChain, simulatedRules } from './simulated-chain.ts'
import { simulateTime } from './simulated-time.ts'
import { simulateNetwork } from './simulated-transport.ts'
import { genesisSeconds } from './test-ledger.ts'

interface SimulatedNode {
  readonly ledger: SimulatedLedger
  readonly honest: boolean
  /** `undefined` while it is down. */
  readonly network: Network | undefined
  crash(): void
  /** Restarts the node with its blocks, and with other rules if `chain` is given. */
  start(chain?: SimulatedChain): Promise<void>
}

export interface Simulation extends AsyncDisposable {
  readonly nodes: readonly SimulatedNode[]
  /** Height of every block that an honest node has finalized, by hash. */
  readonly finalized: ReadonlyMap<string, bigint>
  /** Honest nodes that another honest node rejected. */
  readonly wronged: readonly string[]
  /** Whether the nodes produce blocks. */
  producing: boolean
  split(partOf: (index: number) => number): void
  /** Advances the simulated time. */
  advance(seconds: number): Promise<void>
}

export interface SimulationOptions {
  readonly chain: SimulatedChain
  /** One for each node. `clockErrorMs` is how far its clock is ahead. */
  readonly nodes: readonly { readonly honest: boolean; readonly clockErrorMs: number }[]
  readonly random: () => number
}

const produceEveryMs = 500
const quiet = createLogger({ name: 'simulation', level: 'error', stream: { write() {} } })
const peerIds = await Promise.all(
  Array.from({ length: 8 }, async (_, index) =>
    peerIdFromPrivateKey(await identityOfKey(`${index + 1}`.repeat(64))).toString(),
  ),
)

/** Starts connected nodes. Until the simulation is disposed of, this process runs on simulated time. */
export async function startSimulation({ chain, nodes, random }: SimulationOptions): Promise<Simulation> {
  const { finalizedDepthBlocks } = chain
  const time = simulateTime(Number(genesisSeconds) * 1000)
  const stop = new AbortController()
  const network = simulateNetwork({ latencyMs: () => 5 + random() ** 4 * 1_500 })
  const finalized = new Map<string, bigint>()
  const wronged: string[] = []
  const ending: Promise<void>[] = []
  let producing = true

  const startNode = async (index: number): Promise<SimulatedNode> => {
    const { honest = true, clockErrorMs = 0 } = nodes[index] ?? {}
    const peerId = peerIds[index] ?? ''
    const clock = (): number => Date.now() + clockErrorMs
    let rules = chain
    const openLedger = (blocks: readonly Block[]): SimulatedLedger =>
      simulatedLedger({
        ...{ chain: rules.definition, rules: simulatedRules, blocks, clock },
        working: () => pause(random() * 50, stop.signal),
      })
    let ledger = openLedger([])
    const noteFinalized = async (): Promise<void> => {
      // `findBlock` uses only methods that this ledger has.
      const source = {
        ledger: ledger as unknown as Ledger,
        pendingBlock: async () => ledger.head,
        finalizedDepthBlocks,
      }
      const block = await findBlock(source, { tag: 'finalized' })
      if (block !== undefined) finalized.set(bytesToHex(block.hash()), block.header.number)
    }
    if (honest) ledger.onHead(() => void noteFinalized())
    let joined: Network | undefined
    let crash = (): void => {}
    const start = async (changed = rules): Promise<void> => {
      if (changed !== rules) {
        rules = changed
        ledger = openLedger(await canonicalBlocks(ledger))
        if (honest) ledger.onHead(() => void noteFinalized())
      }
      const attached = network.attach(peerId)
      const running = await joinNetwork({
        transport: honest ? attached : dishonestTransport(attached, random),
        ...{ ledger, clock, random, logger: quiet },
        pool: {
          add: async () => ({ state: 'known' }),
          onAdded: () => () => {},
          get: () => undefined,
          all: () => [],
          pendingFor: () => [],
        },
        bootstrapPeers: peerIds.slice(0, nodes.length).map(network.addressOf),
        maxPeers: nodes.length,
        onPeerRefused(reason, id) {
          if (honest && nodes[peerIds.indexOf(id)]?.honest) wronged.push(`${id}: ${reason}`)
        },
      })
      joined = running
      crash = () => {
        joined = undefined
        ending.push(attached.stop().then(() => running[Symbol.asyncDispose]()))
      }
    }
    const produce = async (): Promise<void> => {
      while (!stop.signal.aborted) {
        await pause(produceEveryMs, stop.signal)
        const announcing = joined
        if (!producing || announcing === undefined) continue
        const block = await rules.produce(index, ledger, random)
        if (block === undefined) continue
        const { state } = await ledger.importBlock({ block, source: 'mined' })
        if (state === 'imported') announcing.announceBlock(block)
      }
    }
    await start()
    ending.push(
      produce().catch((error: unknown) => {
        if (!stop.signal.aborted) throw error
      }),
    )
    return {
      ...{ honest, start },
      get ledger() {
        return ledger
      },
      get network() {
        return joined
      },
      crash: () => crash(),
    }
  }
  const started = await Promise.all(nodes.map((_, index) => startNode(index)))
  return {
    nodes: started,
    ...{ finalized, wronged },
    get producing() {
      return producing
    },
    set producing(value) {
      producing = value
    },
    split: (partOf) => network.split((peerId) => partOf(peerIds.indexOf(peerId))),
    advance: time.pass,
    async [Symbol.asyncDispose]() {
      for (const node of started) if (node.network) node.crash()
      stop.abort()
      await Promise.all(ending)
      time[Symbol.dispose]()
    },
  }
}

async function canonicalBlocks({ head, blockByNumber }: SimulatedLedger): Promise<readonly Block[]> {
  const heights = Array.from({ length: Number(head.header.number) }, (_, index) => BigInt(index + 1))
  const blocks = await Promise.all(heights.map(blockByNumber))
  return blocks.filter((block) => block !== undefined)
}
