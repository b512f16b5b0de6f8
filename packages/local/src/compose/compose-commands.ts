import { readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { isInside, realDirectory } from '../files/file-facts.ts'
import { processIds, readProc } from '../processes/process-identity.ts'

/* To the engine, a `docker compose start` that fails after `db` looks like `docker compose start db`. Only its command line tells. */

interface ComposeCommand {
  readonly pid: number
  /** The directory of another user's process is hidden. */
  readonly directory: string | undefined
  /** Options before the verb, such as `--file`, may choose another project. */
  readonly hasOptions: boolean
  readonly verb: string
  /** Whether it starts every service, and then ends. */
  readonly startsAll: boolean
}

/** Reads the arguments of a process of compose. */
export function parseComposeCommand(words: readonly string[]): Omit<ComposeCommand, 'pid' | 'directory'> {
  const own = words[0] === 'compose' ? words.slice(1) : words
  const verbAt = own.findIndex((word, index) => !word.startsWith('-') && !takesValue.test(own[index - 1] ?? ''))
  const [verb = '', ...rest] = own.slice(verbAt)
  const isDetached = verb === 'start' || (verb === 'up' && rest.some((word) => /^(-d|--detach|--wait)$/.test(word)))
  const startsAll = isDetached && !own.includes('--dry-run') && rest.every((word) => usualOption.test(word))
  return { hasOptions: verbAt > 0, verb, startsAll }
}

const takesValue = /^(-[fp]|--(file|env-file|profile|project-name|project-directory|ansi|progress|parallel))$/
const usualOption = /^(-d|--detach|--wait|--build|--no-build|--remove-orphans)$/

/** Whether a command of compose with one of these verbs runs, and may mean the project in `directory`. */
export function isComposeRunning(verbs: readonly string[], directory: string): boolean {
  return runningComposeCommands().some(
    ({ verb, words, directory: own }) =>
      verbs.includes(verb) &&
      (own === undefined ||
        isInside(own, realDirectory(directory)) ||
        words.some((word) => word.includes(basename(directory)))),
  )
}

/** Lists the commands of compose that run on this machine. */
function runningComposeCommands(): readonly (ComposeCommand & { readonly words: readonly string[] })[] {
  return processIds().flatMap((pid) => {
    const read = (file: string) => readProc(() => readFileSync(`/proc/${pid}/${file}`, 'utf8'))
    const words = read('comm') === 'docker-compose\n' ? (read('cmdline')?.split('\0').slice(1, -1) ?? []) : []
    if (words.length === 0) return []
    return { pid, words, directory: readProc(() => readlinkSync(`/proc/${pid}/cwd`)), ...parseComposeCommand(words) }
  })
}

/** Compose needs longer than this to start a container. */
const lookMs = 100
const watchMs = 30_000
/** A start that is older than this is not completed any more. */
const rememberedMs = 10 * 60_000

/** Remembers the commands of compose that start or stop containers. */
export class ComposeWatch {
  #seen: readonly (ComposeCommand & { readonly seenAtMs: number })[] = []
  #running: readonly number[] = []
  #untilMs = 0
  #timer: NodeJS.Timeout | undefined

  /** Looks for commands now, and for half a minute. */
  watch(): void {
    this.#untilMs = Date.now() + watchMs
    this.#look()
  }

  /** Returns the last command in the directory of a project, if it was to start every service and has ended. */
  endedStartIn(directory: string) {
    const root = realDirectory(directory)
    const last = this.#seen.findLast((one) => one.directory === undefined || isInside(one.directory, root))
    return last?.startsAll && last.directory === root && !this.#running.includes(last.pid) ? last : undefined
  }

  #look(): void {
    const running = runningComposeCommands().filter(({ verb }) => /^(start|up|stop|down|kill|rm)$/.test(verb))
    const added = running.filter(({ pid }) => !this.#running.includes(pid))
    const seenAtMs = Date.now()
    const recent = this.#seen.filter((one) => one.seenAtMs > seenAtMs - rememberedMs)
    this.#seen = [...recent, ...added.map((one) => ({ ...one, seenAtMs }))]
    this.#running = running.map(({ pid }) => pid)
    clearTimeout(this.#timer)
    if (seenAtMs < this.#untilMs) this.#timer = setTimeout(() => this.#look(), lookMs).unref()
  }
}
