import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { createHmac, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'

const names = ['a', 'b', 'c'] as const
const zeros = (bytes: number) => `0x${'00'.repeat(bytes)}`
const forks = 'homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london'.split(' ')
const config = {
  chainId: 1337,
  ...Object.fromEntries(forks.map((fork) => [`${fork}Block`, 0])),
  terminalTotalDifficulty: 0,
  shanghaiTime: 0,
}

interface Payload {
  readonly blockHash: string
}

/** Three real go-ethereum nodes. This class stands in for their consensus clients, and gives them a block every second. */
export class GethNetwork {
  /** The nodes that get no blocks. */
  readonly cutOff = new Set<string>()
  readonly processes = new Map<string, ChildProcess>()
  readonly #secret = randomBytes(32)
  readonly #blocks: Payload[] = []
  readonly #heights = new Map<string, number>()
  readonly #firstPort: number
  readonly #running: Promise<void>
  #isStopped = false

  /** Uses `firstPort` and the next one, and the same two ports 10 and 20 higher. */
  constructor(directory: string, firstPort: number) {
    this.#firstPort = firstPort
    writeFileSync(join(directory, 'jwt'), this.#secret.toString('hex'))
    writeFileSync(
      join(directory, 'genesis.json'),
      JSON.stringify({ config, difficulty: '0', gasLimit: '30000000', alloc: {} }),
    )
    const options = { cwd: directory, stdio: 'ignore' } as const
    for (const name of names) {
      execFileSync('geth', ['init', '--datadir', name, 'genesis.json'], options)
      const ports = `--http.port ${this.portOf(name)} --authrpc.port ${this.portOf(name) + 1} --port 0`
      const alone = '--nodiscover --maxpeers 0 --nat none --ipcdisable --syncmode full --networkid 1337 --cache 64'
      const flags = `--datadir ${name} --identity ${name} --http --authrpc.jwtsecret jwt ${ports} ${alone}`
      this.processes.set(name, spawn('geth', flags.split(' '), options))
    }
    this.#running = this.#makeBlocks()
  }

  get height(): number {
    return this.#blocks.length
  }

  get urls(): Record<string, string> {
    return Object.fromEntries(names.map((name) => [name, `http://127.0.0.1:${this.portOf(name)}`]))
  }

  /** The options of `verify` for these nodes. */
  get flags(): string[] {
    const nodes = Object.entries(this.urls).map(([name, url]) => `--node=${name}=${url}`)
    return ['--facts=evm', '--block-seconds=1', '--min-peers=0', '--max-lag-blocks=2', ...nodes]
  }

  portOf(name: string): number {
    return this.#firstPort + 10 * names.indexOf(name as 'a')
  }

  /** The recipe for HAProxy, with the ports of these nodes. */
  haproxyConfig(port: number, judgePort: number): string {
    return readFileSync(join(import.meta.dirname, '../../../docs/recipes/haproxy.cfg'), 'utf8')
      .replaceAll('agent-port 9700', `agent-port ${judgePort}`)
      .replace('127.0.0.1:8545', `127.0.0.1:${port}`)
      .replaceAll(/server (\w) \S+/g, (_, name: string) => `server ${name} 127.0.0.1:${this.portOf(name)}`)
  }

  async #makeBlocks(): Promise<void> {
    while (!this.#isStopped) {
      const paced = delay(1_020)
      // A node may not answer yet.
      if (!this.cutOff.has('a')) await this.#build().catch(() => undefined)
      await Promise.allSettled([
        paced,
        ...names.filter((name) => !this.cutOff.has(name)).map((name) => this.#feed(name)),
      ])
    }
  }

  async #build(): Promise<void> {
    const parent =
      this.#blocks.at(-1)?.blockHash ??
      (await this.#call<{ hash: string }>('a', 'eth_getBlockByNumber', '0x0', false)).hash
    const timestamp = `0x${Math.floor(Date.now() / 1000).toString(16)}`
    const next = { timestamp, prevRandao: zeros(32), suggestedFeeRecipient: zeros(20), withdrawals: [] }
    const { payloadId } = await this.#choose('a', parent, next)
    const { executionPayload } = await this.#call<{ executionPayload: Payload }>('a', 'engine_getPayloadV2', payloadId)
    this.#blocks.push(executionPayload)
  }

  async #feed(name: string): Promise<void> {
    for (const block of this.#blocks.slice(this.#heights.get(name))) {
      await this.#call(name, 'engine_newPayloadV2', block)
      await this.#choose(name, block.blockHash, null)
    }
    this.#heights.set(name, this.height)
  }

  #choose(name: string, headBlockHash: string, next: object | null) {
    const state = { headBlockHash, safeBlockHash: zeros(32), finalizedBlockHash: zeros(32) }
    return this.#call<{ payloadId: string }>(name, 'engine_forkchoiceUpdatedV2', state, next)
  }

  async #call<Result>(name: string, method: string, ...params: readonly unknown[]): Promise<Result> {
    const claims = [{ alg: 'HS256', typ: 'JWT' }, { iat: Math.floor(Date.now() / 1000) }]
    const signed = claims.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
    const token = `${signed}.${createHmac('sha256', this.#secret).update(signed).digest('base64url')}`
    return callNode<Result>(this.portOf(name) + 1, { method, params }, { authorization: `Bearer ${token}` })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    const ended = [...this.processes.values()].map((child) => child.kill('SIGKILL') && once(child, 'exit'))
    await Promise.all([...ended, this.#running])
  }
}

export async function callNode<Result>(port: number, call: object, headers: object = {}): Promise<Result> {
  const reply = await fetch(`http://127.0.0.1:${port}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, ...call }),
    signal: AbortSignal.timeout(5_000),
  })
  return ((await reply.json()) as { result: Result }).result
}
