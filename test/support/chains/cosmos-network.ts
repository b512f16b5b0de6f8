import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { freePortRange } from '../../../packages/interfaces/testing/free-ports.ts'
import type { Place } from '../harness/place.ts'
import { chainId, createHomes, keyring, type NodeName, runMinid } from './cosmos-homes.ts'

/** Versions of `minid`, which takes its behaviour from variables. `v2` has the handler of the upgrade, and adds a store. */
export const versions = { v1: [], v2: ['MINID_HANDLERS=v2', 'MINID_NEW_STORE=v2'] } as const

/** The account of the module x/gov. */
const governance = 'cosmos10d07y265gmmuvt4z0w9aw880jnsr700j6zn9kn'
const startScript = `[ -d "$WINDLASS_DATA_DIR/config" ] || cp -r "$HOMES/$WINDLASS_NAME/." "$WINDLASS_DATA_DIR"
exec env "$@" minid start --home "$WINDLASS_DATA_DIR" --log_no_color --p2p.persistent_peers "$DIAL" \\
  --p2p.laddr "tcp://127.0.0.1:$WINDLASS_P2P_PORT" --rpc.laddr "tcp://127.0.0.1:$WINDLASS_RPC_PORT"`

/** The `run` of a node with these variables of `minid`. */
export function minidWith(variables: readonly string[]): string[] {
  return ['sh', '-ec', startScript, 'start', ...variables]
}

/** A Cosmos SDK network on loopback that a process outside Windlass carries, with homes for a validator and two sentries. */
export class CosmosNetwork implements AsyncDisposable {
  readonly homes = mkdtempSync(join(tmpdir(), 'windlass-cosmos-'))
  /** The RPC of the other operators. */
  readonly reference: string
  readonly #p2pPort: number
  #ids: ReadonlyMap<NodeName, string> = new Map()
  #others: ChildProcess | undefined

  /** A validator that misses half of `slashingBlocks` is jailed for a second. */
  static async start({ votingSeconds = 10, slashingBlocks = 10_000 } = {}): Promise<CosmosNetwork> {
    const network = new CosmosNetwork(await freePortRange(2))
    network.#ids = await createHomes(network.homes, votingSeconds, slashingBlocks)
    await network.startOthers(versions.v1)
    return network
  }

  private constructor(firstPort: number) {
    this.#p2pPort = firstPort
    this.reference = `http://127.0.0.1:${firstPort + 1}`
  }

  /** The address at which nodes dial the other operators. */
  get peer(): string {
    return this.peerAt('others', this.#p2pPort)
  }

  peerAt(name: NodeName, port: number): string {
    return `${this.#ids.get(name)}@127.0.0.1:${port}`
  }

  /** The components `sentry` and `validator`. The validator reaches the network only through the sentries. */
  components({ ports }: Pick<Place, 'ports'>) {
    const node = {
      kind: 'chain',
      client: 'custom',
      facts: 'cometbft',
      blockSeconds: 1,
      reference: this.reference,
      run: minidWith(versions.v1),
    }
    return {
      sentry: {
        ...node,
        replicas: 2,
        signs: false,
        ports: { rpc: ports.rpc, p2p: ports.p2p },
        env: { HOMES: this.homes, DIAL: this.peer },
      },
      validator: {
        ...node,
        replicas: 1,
        needs: ['sentry'],
        lastVote: 'data/priv_validator_state.json',
        ports: { rpc: ports.rpc + 30, p2p: ports.p2p + 30 },
        env: {
          HOMES: this.homes,
          DIAL: `${this.peerAt('sentry-0', ports.p2p)},${this.peerAt('sentry-1', ports.p2p + 10)}`,
        },
      },
    }
  }

  /** Starts the other operators with these variables of `minid`, after it has stopped their running version. */
  async startOthers(variables: readonly string[]): Promise<void> {
    await this.stopOthers()
    const listen = [`--p2p.laddr=tcp://127.0.0.1:${this.#p2pPort}`, `--rpc.laddr=tcp://127.0.0.1:${this.#p2pPort + 1}`]
    const command = [...variables, 'minid', 'start', '--home', join(this.homes, 'others'), ...listen]
    this.#others = spawn('env', command, { stdio: 'ignore' })
    // A node that is killed while it commits its first block cannot start again.
    await expect.poll(() => this.height()).toBeGreaterThan(1)
  }

  /** Starts the other operators without their key, so that they still answer, but the network makes no blocks. */
  async halt(): Promise<void> {
    await this.stopOthers()
    for (const file of ['config/priv_validator_key.json', 'data/priv_validator_state.json'])
      rmSync(join(this.homes, 'others', file))
    await this.startOthers(versions.v1)
  }

  /** Runs the home of the validator outside Windlass, as another machine would, and waits for its votes. */
  async startSpare(): Promise<AsyncDisposable> {
    const port = await freePortRange(2)
    const listen = [`--p2p.laddr=tcp://127.0.0.1:${port}`, `--rpc.laddr=tcp://127.0.0.1:${port + 1}`]
    const dial = `--p2p.persistent_peers=${this.peer}`
    // With the identity of the validator, the network would let only one of the two connect.
    rmSync(join(this.homes, 'validator-0/config/node_key.json'))
    const spare = spawn('minid', ['start', `--home=${this.homes}/validator-0`, dial, ...listen], { stdio: 'ignore' })
    const stop = async () => {
      if (spare.kill()) await once(spare, 'exit')
    }
    onTestFinished(stop)
    const startHeight = await this.height()
    await expect.poll(() => this.height()).toBeGreaterThan(startHeight + 2)
    await expect.poll(() => this.hasVoteOf('validator-0')).toBe(true)
    return { [Symbol.asyncDispose]: stop }
  }

  /** Whether the last complete commit has a vote of a node's key. */
  async hasVoteOf(name: NodeName): Promise<boolean> {
    const { block } = await this.#ask<{ block: { last_commit: unknown } }>('/block')
    return JSON.stringify(block.last_commit).includes(this.addressOf(name))
  }

  async stopOthers(): Promise<void> {
    if (this.#others?.kill('SIGKILL')) await once(this.#others, 'exit')
    this.#others = undefined
  }

  /** The height of the other operators; 0 while they do not answer. */
  async height(): Promise<number> {
    const status = await this.#ask<{ sync_info: { latest_block_height: string } }>('/status').catch(() => undefined)
    return Number(status?.sync_info.latest_block_height ?? 0)
  }

  /** Whether the other operators have stopped for an upgrade. */
  hasHalted(): boolean {
    return existsSync(join(this.homes, 'others/data/upgrade-info.json'))
  }

  /** Proposes the upgrade `v2` and votes for it. The proposal passes after `votingSeconds`. */
  async proposeUpgrade(height: number): Promise<void> {
    const file = join(this.homes, 'proposal.json')
    const plan = { name: 'v2', height: String(height) }
    const messages = [{ '@type': '/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade', authority: governance, plan }]
    writeFileSync(file, JSON.stringify({ title: 'v2', summary: 'v2', deposit: '10000000stake', messages }))
    const attributes = await this.#send(['gov', 'submit-proposal', file])
    await this.#send(['gov', 'vote', attributes.find(({ key }) => key === 'proposal_id')?.value ?? '', 'yes'])
  }

  async unjail(): Promise<void> {
    await this.#send(['slashing', 'unjail'], 'validator-0')
  }

  /** The consensus address of a node, in hex. */
  addressOf(name: NodeName): string {
    return JSON.parse(readFileSync(join(this.homes, name, 'config/priv_validator_key.json'), 'utf8')).address
  }

  /** The evidence of double votes in all blocks. */
  async doubleVotes(): Promise<unknown[]> {
    const evidence: unknown[] = []
    for (let height = await this.height(); height > 0; height--) {
      const { block } = await this.#ask<{ block: { evidence: { evidence: unknown[] } } }>(`/block?height=${height}`)
      evidence.push(...block.evidence.evidence)
    }
    return evidence
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopOthers()
    rmSync(this.homes, { recursive: true, force: true })
  }

  async #ask<Result>(path: string): Promise<Result> {
    return ((await (await fetch(this.reference + path)).json()) as { result: Result }).result
  }

  /** Sends a transaction, and returns the attributes of its events once it is in a block. */
  async #send(words: readonly string[], sender: NodeName = 'others') {
    const flags = [...keyring, ...chainId, '--from=operator', `--node=${this.reference}`, '--gas=400000', '--yes']
    const { txhash } = JSON.parse(await runMinid(this.homes, sender, ['tx', ...words, ...flags, '--output=json']))
    type Included = { tx_result: { code: number; events: { attributes: { key: string; value: string }[] }[] } }
    const included = () => this.#ask<Included>(`/tx?hash=0x${txhash}`)
    await expect.poll(included).toBeDefined()
    const result = (await included()).tx_result
    expect(result).toMatchObject({ code: 0 })
    return result.events.flatMap(({ attributes }) => attributes)
  }
}
