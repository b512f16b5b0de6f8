import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'

interface TerminalOptions {
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
  /** The command that starts the shell, such as `nsenter`. */
  readonly launcher?: readonly string[]
}

/** One command line in a shell, with the output that a terminal would show. */
export class Terminal {
  output = ''
  /** The exit code; 128 plus the signal's number if a signal ended the shell. */
  readonly exitCode: Promise<number>
  readonly #shell: ChildProcess
  #hasEnded = false

  constructor(script: string, { launcher = [], ...options }: TerminalOptions = {}) {
    const [program = 'bash', ...words] = [...launcher, 'bash', '-o', 'pipefail', '-c', `exec 2>&1\n${script}`]
    this.#shell = spawn(program, words, {
      ...options,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    this.#shell.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.output += text
      this.#shell.emit('output')
    })
    this.exitCode = once(this.#shell, 'close').then(([code, signal]) => {
      this.#hasEnded = true
      this.#shell.emit('output')
      return code ?? 128 + constants.signals[signal as NodeJS.Signals]
    })
  }

  /** Waits until the output contains a text. Throws if the command ends first. */
  async waitForOutput(text: string, signal: AbortSignal): Promise<void> {
    while (!this.output.includes(text)) {
      if (this.#hasEnded || signal.aborted) throw new Error(`The command did not print "${text}":\n${this.output}`)
      await once(this.#shell, 'output', { signal }).catch(() => undefined)
    }
  }

  /** Presses Ctrl-C, which signals the whole process group, and waits until all its output has ended. */
  interrupt(): Promise<number> {
    if (!this.#hasEnded && this.#shell.pid !== undefined) process.kill(-this.#shell.pid, 'SIGINT')
    return this.exitCode
  }
}
