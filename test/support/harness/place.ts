import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { createPublicClient, http, type PublicClient } from 'viem'
import { expect, vi } from 'vitest'
import { freePortRange, range, takenPorts } from '../../../packages/interfaces/testing/free-ports.ts'
import { killProcesses } from '../../../packages/local/testing/kill-processes.ts'
import { keepLogs } from './evidence.ts'
import { processesIn, supervisorProcess } from './home-processes.ts'
import { runCommand } from './run-command.ts'
import { type CommandEnd, type CommandOptions, RunningCommand, type Surroundings } from './running-command.ts'

const localStack = resolve(import.meta.dirname, '../../../stacks/local.yaml')

/** Overrides of components of the local stack: maps are merged by key, null removes a key. */
export type Overrides = Readonly<Record<string, unknown>>

/** Ports of one place: all processes of the local stack with up to four replicas each, and one more per node. */
const portCount = 40

/** A directory with the local stack and a Windlass home, with free ports and a fast chain. */
export class Place implements AsyncDisposable {
  readonly directory: string
  readonly home: string
  /** Ports of the first replica; each further replica adds 10. */
  readonly ports: Readonly<Record<'p2p' | 'rpc' | 'metrics' | 'trafficMetrics' | 'api' | 'otherP2p', number>>
  readonly #firstPort: number
  readonly #started: RunningCommand[] = []
  readonly #disposed = new AbortController()
  readonly #surroundings: Surroundings

  /** The surroundings apply to all commands of the place. Its directory is created in `parent`. */
  static async make(surroundings: Surroundings = {}, parent = tmpdir()): Promise<Place> {
    return new Place(await freePortRange(portCount), surroundings, parent)
  }

  private constructor(firstPort: number, surroundings: Surroundings, parent: string) {
    this.#surroundings = surroundings
    this.directory = realpathSync(mkdtempSync(join(parent, 'windlass-command-')))
    this.home = join(this.directory, 'home')
    this.#firstPort = firstPort
    this.ports = {
      p2p: firstPort,
      rpc: firstPort + 1,
      metrics: firstPort + 3,
      trafficMetrics: firstPort + 4,
      api: firstPort + 5,
      otherP2p: firstPort + 6,
    }
  }

  /** Writes a stack file and returns its path, relative to the directory that commands run in. */
  writeStack(options: { readonly file?: string; readonly components?: readonly Overrides[] } = {}): string {
    const { file = 'stack.yaml', components = [] } = options
    const overrides = [this.#quickChain(), ...components].reduce(merge)
    const environment = `    overrides: ${JSON.stringify({ components: overrides })}\n`
    // The only environment of the local stack is at the end of its file.
    this.write(file, readFileSync(localStack, 'utf8') + environment)
    return file
  }

  read(file: string): string {
    return readFileSync(join(this.directory, file), 'utf8')
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.directory, file)), { recursive: true })
    writeFileSync(join(this.directory, file), text)
  }

  start(words: readonly string[], options: Partial<CommandOptions> = {}): RunningCommand {
    const command = new RunningCommand(this.#optionsOf(words, options))
    this.#started.push(command)
    return command
  }

  run(words: readonly string[], options: Partial<CommandOptions> = {}): Promise<CommandEnd> {
    return runCommand(this.#optionsOf(words, options), this.#disposed.signal)
  }

  /** Runs a command that must succeed. */
  async done(words: readonly string[], options: Partial<CommandOptions> = {}): Promise<CommandEnd> {
    const end = await this.run(words, options)
    expect(end.exitCode, `windlass ${words.join(' ')}\n${end.stdout}\n${end.stderr}`).toBe(0)
    return end
  }

  /** Waits for transient problems to pass, such as a node that was busy for a moment. */
  async untilHealthy(): Promise<void> {
    await vi.waitFor(() => this.done(['health']), { timeout: 120_000 })
  }

  /** A JSON-RPC client of one node. */
  node(ordinal: number): PublicClient {
    const url = `http://127.0.0.1:${this.ports.rpc + 10 * ordinal}`
    return createPublicClient({ transport: http(url, { retryCount: 0, timeout: 5_000 }), cacheTime: 0 })
  }

  /** Kills every process of this place as a power loss does, and waits until all have ended. */
  async cutPower(): Promise<void> {
    const supervisor = supervisorProcess(this.home)
    // A process may start another before the signal reaches it.
    for (let pids = processesIn(this.directory); pids.length > 0; pids = processesIn(this.directory)) {
      // The supervisor dies first, so that it cannot record the end of a program.
      await killProcesses(pids.toSorted((a, b) => Number(b === supervisor) - Number(a === supervisor)))
    }
  }

  /** Expects that no process of this place runs and that all its ports are free. */
  async expectNothingLeft(): Promise<void> {
    const nothingLeft = async () => {
      expect(processesIn(this.directory)).toEqual([])
      // A killed process may release its ports a moment after it has disappeared.
      expect(await takenPorts(range(this.#firstPort, portCount))).toEqual([])
    }
    await vi.waitFor(nothingLeft, { timeout: 120_000 })
  }

  /** Takes the stack down, and fails if anything is left. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const command of this.#started) command.signal('SIGKILL')
    this.#disposed.abort()
    try {
      keepLogs(this.directory, this.home)
      if (existsSync(this.home)) await this.done(['down', '--yes', '--volumes'])
      await this.expectNothingLeft()
      const left = existsSync(this.home) ? readdirSync(this.home, { recursive: true }) : undefined
      expect(left, 'what Windlass wrote is deleted').toBeUndefined()
    } finally {
      for (const pid of processesIn(this.directory)) process.kill(pid, 'SIGKILL')
      rmSync(this.directory, { recursive: true, force: true })
    }
  }

  #optionsOf(words: readonly string[], options: Partial<CommandOptions>): CommandOptions {
    return { directory: this.directory, ...this.#surroundings, ...options, arguments: ['--home', this.home, ...words] }
  }

  #quickChain(): Overrides {
    const { p2p, rpc, metrics, trafficMetrics, api } = this.ports
    return {
      node: {
        ports: { p2p, rpc, ws: rpc + 1, metrics },
        observeBlocks: 2,
        config: { mining: { maxHashesPerSecond: 500 } },
        consensus: { blockTimeSeconds: 0.5, initialDifficultyHexDigits: 2, minimumDifficultyHexDigits: 1 },
      },
      traffic: { ports: { metrics: trafficMetrics } },
      detector: { ports: { api } },
    }
  }
}

/** Merges maps by key, and replaces other values. */
export function merge(base: Overrides, changes: Overrides): Overrides {
  const merged: Record<string, unknown> = { ...base }
  for (const [key, value] of Object.entries(changes)) {
    const present = merged[key]
    merged[key] = isMap(present) && isMap(value) ? merge(present, value) : value
  }
  return merged
}

function isMap(value: unknown): value is Overrides {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
