import type { ReleaseHealth } from '@windlass/rollout/health'
import { expect, vi } from 'vitest'
import { killProcesses } from '../../../packages/local/testing/kill-processes.ts'
import { blockAt, type KnownBlock, settledBlock } from '../chains/chain.ts'
import { isAlive, processesIn, replicaProcesses, supervisorProcess } from './home-processes.ts'
import { type Overrides, Place } from './place.ts'

/** A running stack, whose processes and commands a test kills. */
export class KilledStack implements AsyncDisposable {
  readonly place: Place
  readonly file: string
  /** The stack file with another setting of the nodes, so that a deploy replaces each. */
  readonly changedFile: string
  readonly #replicas: readonly string[]
  #known: KnownBlock | undefined

  /** Starts the local stack with these changes. */
  static async start(components: Overrides = {}): Promise<KilledStack> {
    const place = await Place.make()
    const file = place.writeStack({ components: [components] })
    await place.done(['up', file, '--detach'])
    return new KilledStack({ place, file, components })
  }

  private constructor(options: { readonly place: Place; readonly file: string; readonly components: Overrides }) {
    const { place, file, components } = options
    this.place = place
    this.file = file
    const changed = { node: { config: { maxPeers: 20 } } }
    this.changedFile = place.writeStack({ file: 'changed.yaml', components: [components, changed] })
    this.#replicas = Object.keys(replicaProcesses(place.home)).toSorted()
  }

  /** Remembers a block that every node must still have in `expectOneRelease`. */
  async rememberBlock(): Promise<void> {
    this.#known = await settledBlock(this.place.node(0))
  }

  /** Kills processes that must be running, and waits until they have ended. */
  async killProcesses(pids: readonly (number | undefined)[]): Promise<void> {
    const running = pids.map((pid) =>
      pid !== undefined && isAlive(pid) ? pid : expect.unreachable('The process does not run.'),
    )
    await killProcesses(running)
  }

  /** Runs a command and kills it as soon as it reports `event`. */
  async killCommand(words: readonly string[], event: RegExp): Promise<void> {
    const command = this.place.start([...words, '--json'])
    await command.line(event)
    command.signal('SIGKILL')
    await command.ended
  }

  async health(): Promise<ReleaseHealth> {
    const { exitCode, stdout } = await this.place.run(['health', '--json'])
    const report: ReleaseHealth = JSON.parse(stdout)
    expect(exitCode).toBe({ healthy: 0, degraded: 1, unknown: 1, unhealthy: 2 }[report.state])
    return report
  }

  /** Expects that a quorum serves and that `health` reports this reason. */
  async expectDegraded(reason: RegExp): Promise<void> {
    expect(await this.health()).toMatchObject({ state: 'degraded', reasons: reasonsWith(reason) })
  }

  /** Expects that all replicas run one release, that nothing else runs, and that the chain is still the same. */
  async expectOneRelease(): Promise<void> {
    // Right after a start a node may still lag for a moment.
    await vi.waitFor(
      async () => {
        const status = JSON.parse((await this.place.done(['status', '--json'])).stdout)
        expect(status.health).toMatchObject({ state: 'healthy', reasons: [] })
        expect(status.rows.map((row: { replica: string }) => row.replica).toSorted()).toEqual(this.#replicas)
        expect(new Set(status.rows.map((row: { release: number }) => row.release)).size).toBe(1)
      },
      { timeout: 120_000 },
    )
    const recorded = [supervisorProcess(this.place.home), ...Object.values(replicaProcesses(this.place.home))]
    expect(processesIn(this.place.directory).toSorted()).toEqual(recorded.toSorted())
    const known = this.#known
    if (known === undefined) throw new Error('rememberBlock was not called')
    for (const ordinal of [0, 1, 2]) expect(await blockAt(this.place.node(ordinal), known.number)).toEqual(known)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.place[Symbol.asyncDispose]()
  }
}

export function reasonsWith(reason: RegExp) {
  return expect.arrayContaining([expect.objectContaining({ reason: expect.stringMatching(reason) })])
}
