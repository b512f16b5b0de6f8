import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { configFileVariable } from '../src/process-environment.ts'

export interface ProgramOptions {
  /** The file that Node.js runs. */
  readonly entry: string
  /** For its configuration file. */
  readonly directory: string
  readonly config: { readonly name: string; readonly [key: string]: unknown }
  /** A command that starts the one after it, such as `setpriv`. */
  readonly launcher?: readonly string[]
}

const keptLines = 12

/** One of our programs as a process of its own, which can be killed and started again. Its errors are printed. */
export class Program implements AsyncDisposable {
  readonly name: string
  readonly #options: ProgramOptions
  readonly #lines: string[] = []
  #child: ChildProcess | undefined

  constructor(options: ProgramOptions) {
    this.name = options.config.name
    this.#options = options
  }

  /** The end of its log over all starts. */
  get lastLines(): string {
    return [`--- ${this.name}`, ...this.#lines].join('\n')
  }

  get processId(): number | undefined {
    return this.#child?.pid
  }

  /** Whether it ended by itself. */
  get failed(): boolean {
    return this.#child !== undefined && hasEnded(this.#child)
  }

  async start(): Promise<void> {
    const { entry, directory, config, launcher = [] } = this.#options
    const { PATH, NODE_COMPILE_CACHE } = process.env
    const file = join(directory, `${config.name}.json`)
    await writeFile(file, JSON.stringify(config))
    const [command = '', ...words] = [...launcher, process.execPath, entry]
    const child = spawn(command, words, {
      // The path is for the launcher.
      env: { PATH, NODE_COMPILE_CACHE, [configFileVariable]: file },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    createInterface({ input: child.stdout }).on('line', (line) => this.note(line))
    this.#child = child
  }

  /** `kill -9`. */
  async kill(): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child === undefined || hasEnded(child)) return
    const exited = once(child, 'exit')
    child.kill('SIGKILL')
    await exited
    this.note('(killed)')
  }

  /** Adds a line to the log. */
  note(line: string): void {
    this.#lines.push(line)
    if (this.#lines.length > keptLines) this.#lines.shift()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
  }
}

function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null
}
