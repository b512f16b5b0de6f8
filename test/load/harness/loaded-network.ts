import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { inject } from 'vitest'
import { freePortRange } from '../../../packages/interfaces/testing/free-ports.ts'
import { Program } from '../../../packages/interfaces/testing/program.ts'
import { type LoadedChain, senders } from './chains.ts'
import { type CuttableLinks, openLinks } from './cuttable-links.ts'

export interface LoadedNode extends Program {
  readonly rpcUrl: string
}

/** Nodes that reach one another through links that can be cut, and a process that sends them transfers. */
export interface LoadedNetwork extends AsyncDisposable {
  readonly nodes: readonly LoadedNode[]
  readonly links: Pick<CuttableLinks, 'split'>
  /** The ends of all logs. */
  readonly lastLines: string
}

const portsOfNode = 4
const transfersPerSecond = 25

export async function startLoadedNetwork(options: {
  readonly chain: LoadedChain
  readonly nodeCount: number
  readonly seed: number
}): Promise<LoadedNetwork> {
  const { chain, nodeCount, seed } = options
  await using opened = new AsyncDisposableStack()
  const directory = await mkdtemp(join(tmpdir(), 'windlass-load-'))
  opened.defer(() => rm(directory, { recursive: true, force: true }))
  const firstPort = await freePortRange(nodeCount * portsOfNode + 1)
  const portOf = (node: number): number => firstPort + node * portsOfNode
  const indexes = Array.from({ length: nodeCount }, (_, node) => node)
  const links = opened.use(await openLinks(indexes.map(portOf)))

  const startNode = async (node: number): Promise<LoadedNode> => {
    const [name, p2pPort] = [`node-${node}`, portOf(node)]
    const dataDir = join(directory, name)
    await mkdir(dataDir)
    const signerKeyFile = join(directory, `${name}.key`)
    if (chain.signerKey) await writeFile(signerKeyFile, chain.signerKey(node), { mode: 0o600 })
    const others = indexes.filter((other) => other !== node)
    const config = {
      ...{ name, dataDir, p2pPort, rpcPort: p2pPort + 1, wsPort: p2pPort + 2, metricsPort: p2pPort + 3 },
      bootstrapPeers: others.map((other) => `/ip4/127.0.0.1/tcp/${links.portOf(node, other)}`),
      // Nothing listens there: if nodes knew their real ports, they would bypass the links.
      announcedAddresses: ['/ip4/127.0.0.1/tcp/1'],
      finalizedDepthBlocks: chain.finalizedDepthBlocks,
      ...(chain.signerKey && { signerKeyFile }),
      ...chain.config,
    }
    const program = opened.use(new Program({ ...bundled('chain'), directory, config }))
    await program.start()
    return Object.assign(program, { rpcUrl: `http://127.0.0.1:${config.rpcPort}` })
  }
  const nodes = await Promise.all(indexes.map(startNode))
  const config = {
    ...{ name: 'traffic', dataDir: directory, metricsPort: portOf(nodeCount) },
    ...{ urls: nodes.map(({ rpcUrl }) => rpcUrl), transfersPerSecond, accounts: senders, seed },
  }
  const traffic = opened.use(new Program({ ...bundled('traffic'), directory, config }))
  await traffic.start()

  const running = opened.move()
  return {
    ...{ nodes, links },
    get lastLines() {
      return [...nodes, traffic].map(({ lastLines }) => lastLines).join('\n')
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

/** How a program of the bundle is started. A test that is killed cannot end it, so the system does. */
function bundled(program: 'chain' | 'traffic') {
  const entry = join(dirname(inject('commandEntry')), `${program}.mjs`)
  return { entry, launcher: ['setpriv', '--pdeathsig', 'KILL'] }
}
