/** Starts Windlass, go-ethereum and anvil on the same genesis, under Osaka. */
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { freePort, freePortRange } from '../../packages/interfaces/testing/free-ports.ts'
import { programOf, type Version } from '../measure/version.ts'
import { packages } from './artifacts.ts'
import { RunningNode } from './running-node.ts'
import { owner, users } from './workloads.ts'

export const geth = (...args: string[]): string => execFileSync('geth', args, { stdio: 'pipe' }).toString()
const gasLimit = 30_000_000
/** The account of `geth --dev`. */
const gethAccount = '0x71562b71999873db5b286df957af199ec94617f7'

function createGenesis() {
  const { config, alloc, ...header } = JSON.parse(geth('--dev', 'dumpgenesis'))
  const isWanted = ([key, value]: [string, unknown]) =>
    value !== null && (!key.endsWith('Time') || /^(shanghai|cancun|prague|osaka)/.test(key))
  const wanted = (fields: object) => Object.fromEntries(Object.entries(fields).filter(isWanted))
  const blobSchedule = { ...config.blobSchedule, osaka: config.blobSchedule.prague }
  const genesis = { ...wanted(header), config: { ...wanted(config), blobSchedule }, alloc }
  for (const address of [gethAccount, ...[owner, ...users].map((account) => account.address)])
    genesis.alloc[address.slice(2)] = { balance: `0x${(10n ** 27n).toString(16)}` }
  return { ...genesis, gasLimit: `0x${gasLimit.toString(16)}` }
}

function written(file: string, content: unknown): string {
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

export const writeGenesis = (directory: string): string => written(join(directory, 'genesis.json'), createGenesis())

/** With a period of 0, go-ethereum makes no empty blocks. */
export async function startGeth(directory: string, periodSeconds: number): Promise<RunningNode> {
  const dataDir = join(directory, 'geth')
  if (!existsSync(dataDir)) geth('--datadir', dataDir, 'init', writeGenesis(directory))
  const port = await freePort()
  const options = [
    `--dev --dev.period ${periodSeconds} --dev.gaslimit ${gasLimit} --miner.gaslimit ${gasLimit}`,
    '--nodiscover --maxpeers 0 --nat none --ipcdisable --verbosity 2 --rpc.txfeecap 0 --txpool.accountslots 4096',
    `--http --http.addr 127.0.0.1 --http.port ${port} --http.api eth,debug,txpool`,
  ]
  return RunningNode.start({ command: 'geth', args: [...options.join(' ').split(' '), '--datadir', dataDir], port })
}

export async function startAnvil(directory: string): Promise<RunningNode> {
  const command = join(packages, `@foundry-rs/anvil-linux-${process.arch === 'x64' ? 'amd64' : process.arch}/bin/anvil`)
  chmodSync(command, 0o755)
  const port = await freePort()
  const options = `--host 127.0.0.1 --port ${port} --chain-id 1337 --hardfork osaka --gas-limit ${gasLimit} --no-mining --order fifo -q`
  const args = [...options.split(' '), '--init', writeGenesis(directory), '--cache-path', join(directory, 'anvil')]
  return RunningNode.start({ command, args, port, mine: (node) => node.call('evm_mine') })
}

/** Starts a node of a Clique chain. Without a period it is the only signer, and makes blocks on demand. */
export async function startWindlass(options: {
  readonly version: Version
  readonly directory: string
  readonly name?: string
  readonly periodSeconds?: number
  /** All signers, and the one that this node is. */
  readonly signers?: readonly (typeof owner)[]
  readonly signer?: typeof owner
  readonly bootstrapPeers?: readonly string[]
}): Promise<RunningNode & { readonly peerAddress: string }> {
  const {
    version,
    directory,
    name = 'windlass',
    periodSeconds,
    signers = [owner],
    signer = owner,
    bootstrapPeers,
  } = options
  const genesis = createGenesis()
  const config = {
    ...genesis.config,
    terminalTotalDifficulty: undefined,
    clique: { period: periodSeconds ?? 600, epoch: 30_000 },
  }
  const addresses = signers.map(({ address }) => address.slice(2).toLowerCase()).toSorted()
  const extraData = `0x${'00'.repeat(32)}${addresses.join('')}${'00'.repeat(65)}`
  const dataDir = join(directory, name)
  const port = await freePortRange(4)
  const file = written(`${dataDir}.json`, {
    ...{ name, dataDir, bootstrapPeers, logLevel: 'warn', readiness: { minPeers: 0 } },
    ...{ rpcPort: port, wsPort: port + 1, p2pPort: port + 2, metricsPort: port + 3 },
    genesisFile: written(`${dataDir}.genesis.json`, { ...genesis, config, extraData, difficulty: '0x1' }),
    signerKeyFile: written(`${dataDir}.key`, signer.key),
  })
  const node = await RunningNode.start({
    command: process.execPath,
    args: ['--import', join(import.meta.dirname, 'clock.mjs'), programOf(version, 'chain')],
    env: { WINDLASS_CONFIG_FILE: file },
    port,
    mine: ({ child }) => periodSeconds ?? child.kill('SIGUSR2'),
  })
  // The first block is due at once.
  while (periodSeconds === undefined && (await node.height()) === 0) await delay(200)
  return Object.assign(node, { peerAddress: `/ip4/127.0.0.1/tcp/${port + 2}` })
}
