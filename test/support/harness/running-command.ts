import { type ChildProcess, spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { inject } from 'vitest'
import { keepCommand } from './evidence.ts'

declare module 'vitest' {
  interface ProvidedContext {
    /** Entry point of the bundled command. */
    commandEntry: string
  }
}

const source = resolve(import.meta.dirname, '../../../packages/windlass/src/main.ts')

/** Time limit for every command, so that a test that would wait forever reports what it waits for. */
export const defaultMaxRunMs = 300_000

/** Maximum number of characters of output that a failing test reports. */
const maxSaidLength = 4_000

export interface CommandEnd {
  readonly exitCode: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** Environment variables and Node.js options for a command, in addition to the usual ones. */
export interface Surroundings {
  readonly environment?: Readonly<Record<string, string>>
  /** Options of Node itself. */
  readonly nodeOptions?: readonly string[]
  /** Runs the sources and not the bundle. */
  readonly fromSource?: boolean
  /** Starts a new process, as a user does, also where `runCommand` would use that of an earlier command. */
  readonly ownProcess?: boolean
}

export interface CommandOptions extends Surroundings {
  readonly arguments: readonly string[]
  readonly directory: string
  readonly maxRunMs?: number
}

/** The real command in a process group of its own, without a terminal. */
export class RunningCommand {
  readonly pid: number
  /** Rejects if the command exceeds its time limit. */
  readonly ended: Promise<CommandEnd>
  readonly #child: ChildProcess
  readonly #watchers = new Set<() => void>()
  #stdout = ''
  #stderr = ''
  #end: CommandEnd | undefined

  constructor(options: CommandOptions) {
    const { directory, environment = {}, nodeOptions = [], fromSource = false } = options
    const entry = fromSource ? source : inject('commandEntry')
    this.#child = spawn(process.execPath, [...nodeOptions, entry, ...options.arguments], {
      cwd: directory,
      env: { ...ownEnvironment(), ...environment },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    if (this.#child.pid === undefined) throw new Error(`${process.execPath} could not be started`)
    this.pid = this.#child.pid
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.#stdout += text
      this.#changed()
    })
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr += text
      this.#changed()
    })
    this.ended = this.#untilEnd(options)
    // A test may only read the output. Callers that await `ended` still get the rejection.
    this.ended.catch(() => undefined)
  }

  /** Resolves with the first line of stdout or stderr that matches; rejects if the command ends without it. */
  line(pattern: RegExp): Promise<string> {
    return new Promise((found, missing) => {
      const look = (): void => {
        const line = `${this.#stdout}\n${this.#stderr}`.split('\n').find((text) => pattern.test(text))
        if (line !== undefined) found(line)
        else if (this.#end) missing(new Error(`it ended without saying ${pattern}:\n${lastSaid(this.#output())}`))
        else return
        this.#watchers.delete(look)
      }
      this.#watchers.add(look)
      look()
    })
  }

  /**
   * Resolves when the process has printed a matching line and is then stopped. A SIGCONT sent between the two would
   * have no effect, and the process would stay stopped forever.
   */
  async stopsAfter(pattern: RegExp): Promise<void> {
    await this.line(pattern)
    while (!/\) T /.test(await readFile(`/proc/${this.pid}/stat`, 'utf8'))) await delay(10)
  }

  /** Signals the whole process group, as a terminal does on Ctrl-C. */
  signal(name: NodeJS.Signals): void {
    try {
      if (this.#end === undefined) process.kill(-this.pid, name)
    } catch {
      // The process has just ended.
    }
  }

  /** Closes the reading end of its stdout. */
  stopReading(): void {
    this.#child.stdout?.destroy()
  }

  #untilEnd(options: CommandOptions): Promise<CommandEnd> {
    return new Promise((ended, late) => {
      const bound = setTimeout(() => {
        late(lateCommand(options, this.#output()))
        this.signal('SIGKILL')
      }, options.maxRunMs ?? defaultMaxRunMs)
      this.#child.once('close', (exitCode, signal) => {
        clearTimeout(bound)
        this.#end = { exitCode, signal, ...this.#output() }
        keepCommand({ ...options, ...this.#end })
        ended(this.#end)
        this.#changed()
      })
    })
  }

  #changed(): void {
    for (const watcher of [...this.#watchers]) watcher()
  }

  #output(): Output {
    return { stdout: this.#stdout, stderr: this.#stderr }
  }
}

type Output = Pick<CommandEnd, 'stdout' | 'stderr'>

/** Returns the error of a command that has exceeded its time limit. */
export function lateCommand({ arguments: words, maxRunMs = defaultMaxRunMs }: CommandOptions, output: Output): Error {
  return new Error(`windlass ${words.join(' ')} ran for over ${maxRunMs / 1000} s:\n${lastSaid(output)}`)
}

function lastSaid({ stdout, stderr }: Output): string {
  return `${stdout}\n${stderr}`.slice(-maxSaidLength)
}

/** The environment of a user's shell, without variables that change where the command works or how it prints. */
export function ownEnvironment(): NodeJS.ProcessEnv {
  const { WINDLASS_HOME: _, NO_COLOR: __, FORCE_COLOR: ___, NODE_OPTIONS: ____, ...rest } = process.env
  // One for all: programs keep it in their data directories, which are new in each test.
  return { ...rest, NODE_COMPILE_CACHE: join(dirname(inject('commandEntry')), 'compile-cache') }
}
