import { execFileSync } from 'node:child_process'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'vitest'
import { keepLogs } from '../support/harness/evidence.ts'
import { processesIn } from '../support/harness/home-processes.ts'
import { runCommand } from '../support/harness/run-command.ts'
import type { CommandEnd } from '../support/harness/running-command.ts'
import { storedFile } from './stored-releases.ts'

interface History {
  readonly releases: readonly { readonly number: number; readonly status: string; readonly unverified?: unknown }[]
  readonly actions?: readonly { readonly what: string }[]
  readonly damaged?: unknown
}

/** A new directory for the files of an earlier release, in which today's command runs. */
export class ReleasedProject implements AsyncDisposable {
  readonly directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-stored-')))
  readonly #flags: readonly string[]

  /** Every command gets the flags. */
  constructor(flags: readonly string[] = []) {
    this.#flags = flags
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  run(...words: readonly string[]): Promise<CommandEnd> {
    const environment = { XDG_STATE_HOME: this.path('state') }
    return runCommand({ directory: this.directory, arguments: [...words, ...this.#flags], environment })
  }

  /** Runs a command that must succeed, and returns its output. */
  async done(...words: readonly string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.run(...words)
    expect(exitCode, `windlass ${words.join(' ')}\n${stdout}\n${stderr}`).toBe(0)
    return stdout
  }

  async json<Result>(...words: readonly string[]): Promise<Result> {
    return JSON.parse(await this.done(...words, '--json'))
  }

  /** Expects a history without damage that has this many releases and actions, and returns it. */
  async expectHistory(counts: { readonly releases: number; readonly actions: number }): Promise<History> {
    const history = await this.json<History>('history')
    expect(history.damaged).toBeUndefined()
    expect({ releases: history.releases.length, actions: history.actions?.length ?? 0 }).toEqual(counts)
    return history
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (processesIn(this.directory).length > 0) await this.run('down', '--yes')
    for (const pid of processesIn(this.directory)) process.kill(pid, 'SIGKILL')
    keepLogs(this.directory, this.path('.windlass'))
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 })
  }
}

/** Unpacks a project that a release has stored on one machine. */
export function unpack(commit: string, archive = 'local.tar.xz'): ReleasedProject {
  const project = new ReleasedProject()
  execFileSync('tar', ['--no-same-owner', '-xf', storedFile(commit, archive), '-C', project.directory])
  return project
}
