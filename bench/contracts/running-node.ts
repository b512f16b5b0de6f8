import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { Hex } from 'viem'

export interface Block {
  readonly number: Hex
  readonly hash: Hex
  readonly timestamp: Hex
  readonly gasUsed: Hex
  readonly transactions: readonly Hex[]
}

export interface NodeCommand {
  readonly command: string
  readonly args: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** For JSON-RPC on loopback. */
  readonly port: number
  /** Lets a node that makes blocks on demand make one. */
  readonly mine?: (node: RunningNode) => unknown
}

const patienceMs = 300_000
const batchSize = 200

/** A process of Windlass, go-ethereum or anvil. Its CPU time and memory come from /proc, so this needs Linux. */
export class RunningNode implements AsyncDisposable {
  readonly child: ChildProcess
  readonly #command: NodeCommand
  /** By thread, because some end. */
  readonly #cpuMs = new Map<string, number>()
  #errors = ''

  private constructor(command: NodeCommand) {
    this.#command = command
    this.child = spawn(command.command, command.args, {
      env: { ...process.env, ...command.env },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.child.stderr?.on('data', (text) => {
      this.#errors = `${this.#errors}${text}`.slice(-2_000)
    })
  }

  static async start(command: NodeCommand): Promise<RunningNode> {
    const node = new RunningNode(command)
    while (!(await node.call('eth_chainId').catch(() => undefined))) {
      if (node.#hasEnded) throw new Error(`${command.command} ended: ${node.#errors}`)
      await delay(200)
    }
    return node
  }

  async call<Result = unknown>(method: string, ...params: unknown[]): Promise<Result> {
    const { result, error } = await this.#post({ jsonrpc: '2.0', id: 1, method, params })
    if (error) throw new Error(`${method}: ${error.message}`)
    return result
  }

  async height(): Promise<number> {
    return Number(await this.call('eth_blockNumber'))
  }

  block(height: number): Promise<Block | null> {
    return this.call('eth_getBlockByNumber', `0x${height.toString(16)}`, false)
  }

  async send(transactions: readonly Hex[]): Promise<void> {
    const calls = transactions.map((raw, id) => ({
      jsonrpc: '2.0',
      id,
      method: 'eth_sendRawTransaction',
      params: [raw],
    }))
    for (let start = 0; start < calls.length; start += batchSize)
      for (const { error } of await this.#post(calls.slice(start, start + batchSize)))
        if (error) throw new Error(`a transaction was refused: ${error.message}`)
  }

  /** Sends transactions, and returns the blocks up to the last that includes one. */
  async include(transactions: readonly Hex[]): Promise<Block[]> {
    const before = await this.height()
    const endMs = Date.now() + patienceMs
    await this.send(transactions)
    const blocks: Block[] = []
    for (let included = 0; included < transactions.length; ) {
      await this.#command.mine?.(this)
      let block = await this.block(before + blocks.length + 1)
      for (; block === null; block = await this.block(before + blocks.length + 1)) {
        if (Date.now() > endMs) throw new Error(`only ${included} of ${transactions.length} transactions are in blocks`)
        this.cpuMs()
        await delay(300)
      }
      blocks.push(block)
      included += block.transactions.length
    }
    return blocks
  }

  /** CPU time of all threads so far. */
  cpuMs(): number {
    const tasks = `/proc/${this.child.pid}/task`
    for (const id of readdirSync(tasks))
      try {
        this.#cpuMs.set(id, Number.parseInt(readFileSync(`${tasks}/${id}/schedstat`, 'utf8'), 10) / 1e6)
      } catch {
        // The thread has just ended.
      }
    return this.#cpuMs.values().reduce((sum, ms) => sum + ms)
  }

  memoryMiB(): number {
    return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${this.child.pid}/status`, 'utf8'))?.[1]) / 1024
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#hasEnded) return
    const ended = once(this.child, 'exit')
    this.child.kill()
    await ended
  }

  get #hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null
  }

  async #post(body: unknown) {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    const answer = await fetch(`http://127.0.0.1:${this.#command.port}`, {
      ...request,
      signal: AbortSignal.timeout(patienceMs),
    })
    return JSON.parse(await answer.text())
  }
}
