import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { expect, inject, onTestFinished, vi } from 'vitest'
import { processesIn } from '../../support/harness/home-processes.ts'
import { applyPatch, type CommandStep, parseSteps, type Step } from './steps.ts'
import { Terminal } from './terminal.ts'

const root = join(import.meta.dirname, '../../..')
const outputTimeoutMs = 420_000
/** What npm scripts and the test configuration add to the environment, and a user's shell lacks. */
const testVariables = /^(WINDLASS_|VITEST|NODE_ENV$|CI$|npm_(?!config_(registry|fetch_|offline)))/

/** Reads the steps of a page, and fills in the placeholders that it tells the reader to replace. */
export function readGuide(page: string, placeholders: Readonly<Record<string, string>> = {}): Step[] {
  let markdown = readFileSync(join(root, page), 'utf8')
  for (const [name, value] of Object.entries(placeholders)) markdown = markdown.replaceAll(name, value)
  return parseSteps(markdown)
}

/** Follows a guide literally, in an empty directory, with the installed command and its default settings. Cleans up after the test. */
export class Reader {
  readonly #sandbox = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-guide-')))
  readonly #terminals: Terminal[] = []
  readonly directory = join(this.#sandbox, 'project')
  readonly #launcher: readonly string[]

  /** `launcher` starts each shell, for example in another network namespace. */
  constructor(launcher: readonly string[] = []) {
    this.#launcher = launcher
    mkdirSync(this.directory)
    writeFileSync(join(this.#sandbox, 'exports'), '')
    onTestFinished(async () => {
      for (const terminal of this.#terminals.toReversed()) await terminal.interrupt()
      if (processesIn(this.#sandbox).length > 0) await this.#open('windlass down --yes').exitCode
      for (const pid of processesIn(this.#sandbox)) process.kill(pid, 'SIGKILL')
      rmSync(this.#sandbox, { recursive: true, force: true, maxRetries: 5 })
    })
  }

  /** What the latest command has printed. */
  get lastOutput(): string {
    return this.#terminals.at(-1)?.output ?? ''
  }

  async follow(steps: readonly Step[]): Promise<void> {
    expect(steps, 'the steps to follow').not.toEqual([])
    for (const step of steps) {
      if (step.kind === 'command') await this.#type(step)
      else {
        const file = join(this.directory, step.path)
        mkdirSync(dirname(file), { recursive: true })
        writeFileSync(file, step.kind === 'patch' ? applyPatch(readFileSync(file, 'utf8'), step.text) : step.text)
      }
    }
  }

  /** Runs a command line, checks its exit code, and returns its output. Variables that it exports stay set. */
  async run(line: string, exitCode = 0): Promise<string> {
    const terminal = this.#open(`trap 'export -p >"${this.#sandbox}/exports"' EXIT\n${line}`)
    const actual = await terminal.exitCode
    if (process.env['GUIDE_TRANSCRIPT']) process.stderr.write(`$ ${line}\n${terminal.output}\n`)
    expect(actual, `$ ${line}\n${terminal.output}`).toBe(exitCode)
    return terminal.output
  }

  async #type({ line, exitCode, output, isRepeated, isLongRunning }: CommandStep): Promise<void> {
    const attempt = async () => expect(await this.run(line, exitCode), `$ ${line}`).toContain(output)
    if (isLongRunning) await this.#open(line).waitForOutput(output, AbortSignal.timeout(outputTimeoutMs))
    else if (isRepeated) await vi.waitFor(attempt, { timeout: outputTimeoutMs, interval: 5_000 })
    else await attempt()
  }

  #open(script: string): Terminal {
    const path = (process.env['PATH'] ?? '').split(delimiter).filter((part) => !part.includes('node_modules'))
    const inherited = Object.entries(process.env).filter(([name]) => !testVariables.test(name))
    const env = { ...Object.fromEntries(inherited), PATH: [inject('installedBin'), ...path].join(delimiter) }
    const terminal = new Terminal(`. "${this.#sandbox}/exports"\n${script}`, {
      cwd: this.directory,
      env,
      launcher: this.#launcher,
    })
    this.#terminals.push(terminal)
    return terminal
  }
}
