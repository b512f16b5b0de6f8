import { setTimeout as delay } from 'node:timers/promises'
import { Program, type ProgramOptions } from '../../packages/interfaces/testing/program.ts'
import { runProgram } from './run-program.ts'
import { programOf, type Version } from './version.ts'

const pollMs = 100
const patienceMs = 120_000
const measuredRequests = 10_000
/** V8 compiles the path of a request after about 12,000 of them, however long these take on a busy machine. */
const warmUpRequests = 16_000

/** Sum of a metric over all labels; 0 if it has no sample. */
export type Metrics = (name: string) => number

/** A program of one version as a process of its own, read through its metrics. */
export class MeasuredProgram extends Program {
  readonly #metricsUrl: string

  private constructor(options: ProgramOptions, metricsUrl: string) {
    super(options)
    this.#metricsUrl = metricsUrl
  }

  static async start(options: {
    readonly version: Version
    readonly program: 'chain' | 'traffic' | 'detect'
    readonly metricsUrl: string
    readonly directory: string
    readonly config: ProgramOptions['config']
    readonly launcher?: readonly string[] | undefined
  }): Promise<MeasuredProgram> {
    const { version, program, metricsUrl, directory, config, launcher = [] } = options
    const started = new MeasuredProgram({ entry: programOf(version, program), directory, config, launcher }, metricsUrl)
    await started.start()
    return started
  }

  async metrics(): Promise<Metrics> {
    const sums = new Map<string, number>()
    const answer = await fetch(this.#metricsUrl, { signal: AbortSignal.timeout(patienceMs) })
    for (const line of (await answer.text()).split('\n')) {
      const [, name, value] = /^(\w+)(?:\{.*\})? (\S+)/.exec(line) ?? []
      if (name !== undefined) sums.set(name, (sums.get(name) ?? 0) + Number(value))
    }
    return (name) => sums.get(name) ?? 0
  }

  /** Waits until its metrics fulfil a condition, and returns them. Throws if it ends, or stops answering. */
  async until(condition: (metrics: Metrics) => boolean, signal: AbortSignal): Promise<Metrics> {
    for (let answeredMs = performance.now(); performance.now() - answeredMs < patienceMs; ) {
      // Requests fail until its port is open, and may when a busy program closes an idle connection.
      const metrics = await this.metrics().catch(() => undefined)
      if (this.failed) break
      if (metrics !== undefined) answeredMs = performance.now()
      if (metrics !== undefined && condition(metrics)) return metrics
      await delay(pollMs, undefined, { signal })
    }
    throw new Error(`it ended or does not answer:\n${this.lastLines}`)
  }

  /** CPU time in ms that it needs to answer one request, sent by another process over 20 connections. */
  async cpuMsOfRequest(url: string, body: unknown): Promise<number> {
    const request = ['-m', 'POST', '-H', 'content-type=application/json', '-b', JSON.stringify(body), url]
    const send = async (...limit: readonly string[]): Promise<number> => {
      const args = ['-c', '20', ...limit, '-j', '-n', ...request]
      const { stdout } = await runProgram({ command: 'autocannon', args })
      const { requests, non2xx, errors } = JSON.parse(stdout.trim().split('\n').at(-1) ?? '')
      if (non2xx + errors > 0) throw new Error(`${non2xx} requests were refused and ${errors} failed: ${request}`)
      return requests.total
    }
    await send('-a', String(warmUpRequests))
    const before = await this.metrics()
    const requests = await send('-a', String(measuredRequests))
    return (1000 * cpuSecondsBetween(before, await this.metrics())) / requests
  }
}

export function cpuSecondsBetween(before: Metrics, after: Metrics): number {
  return after('process_cpu_seconds_total') - before('process_cpu_seconds_total')
}

export function memoryMiB(metrics: Metrics): number {
  return metrics('process_resident_memory_bytes') / 2 ** 20
}
