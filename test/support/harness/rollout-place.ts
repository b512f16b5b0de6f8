import { type ChildProcess, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { expect, vi } from 'vitest'
import { systemClock } from '../../../packages/facts/src/clock.ts'
import { freePortRange } from '../../../packages/interfaces/testing/free-ports.ts'
import { createLocalTarget, type LocalTarget } from '../../../packages/local/src/target/local-target.ts'
import { healthOf, type ReleaseHealth } from '../../../packages/rollout/src/findings/health.ts'
import { planRelease } from '../../../packages/rollout/src/plan/release/plan-release.ts'
import { readHistory } from '../../../packages/rollout/src/records/history.ts'
import type { Release } from '../../../packages/rollout/src/records/release.ts'
import { processSetSchema } from '../../../packages/target/src/process-set.ts'
import type { Rendered, Resource } from '../../../packages/target/src/resource.ts'
import { processesIn } from './home-processes.ts'

const service = join(import.meta.dirname, '../fixtures/rollout-service.ts')
const command = join(import.meta.dirname, '../fixtures/rollout-command.ts')

const portCount = 8

/** Opens the local target for the deploys of these tests. It probes often, so that they need not wait. */
export function openRolloutTarget(home: string): LocalTarget {
  return createLocalTarget({
    home,
    resolveProgram: (program) => program,
    environment: process.env,
    probing: { startingIntervalMs: 25, readyIntervalMs: 100, timeoutMs: 2_000, unprobedReadyMs: 100 },
  })
}

export interface ServiceRelease {
  readonly version: number
  readonly behaviour?: 'good' | 'crash' | 'stuck'
  /** Name and behaviour of the service that needs `api`. */
  readonly web?: { readonly name: string; readonly behaviour?: 'good' | 'crash' }
}

/** Number of the three replicas of `api` that must serve at any time. */
export const apiQuorum = 2

/**
 * A Windlass home with its own ports, for a release of two services: `api`, with three replicas that are replaced one
 * at a time, and `web`, which needs it.
 */
export class RolloutPlace implements AsyncDisposable {
  readonly home: string
  readonly target: LocalTarget
  readonly #directory: string
  readonly #firstPort: number
  readonly #children: ChildProcess[] = []
  #files = 0

  static async make(): Promise<RolloutPlace> {
    return new RolloutPlace(await freePortRange(portCount))
  }

  private constructor(firstPort: number) {
    this.#directory = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-rollout-')))
    this.#firstPort = firstPort
    this.home = join(this.#directory, 'home')
    this.target = openRolloutTarget(this.home)
  }

  render({ version, behaviour = 'good', web: named = { name: 'web' } }: ServiceRelease): Rendered {
    const api = this.#resource({
      component: 'api',
      replicas: 3,
      firstPort: this.#firstPort,
      config: { version, behaviour },
    })
    const web = this.#resource({
      component: named.name,
      replicas: 1,
      firstPort: this.#firstPort + 4,
      config: { version, behaviour: named.behaviour ?? 'good' },
      needs: [api.id],
    })
    const answers = { kind: 'endpoint-answers', port: 'http', path: '/' } as const
    return {
      resources: [api, web],
      workloads: [
        {
          component: 'api',
          resource: api.id,
          replicas: 3,
          rolling: { kind: 'one-at-a-time', quorum: apiQuorum },
          gates: [{ kind: 'replicas-ready' }, answers],
        },
        {
          component: named.name,
          resource: web.id,
          replicas: 1,
          rolling: { kind: 'together' },
          gates: [{ kind: 'replicas-ready' }, answers],
        },
      ],
    }
  }

  /**
   * Deploys in a separate process, which is killed once it has printed `killAfterLines` lines; returns all printed
   * lines.
   */
  async deploy(desired: Rendered, options: { readonly killAfterLines?: number } = {}): Promise<readonly string[]> {
    const { killAfterLines = Number.POSITIVE_INFINITY } = options
    const file = join(this.#directory, `release-${this.#files++}.json`)
    writeFileSync(file, JSON.stringify(desired))
    const child = spawn(process.execPath, [command, this.home, file], { stdio: ['ignore', 'pipe', 'inherit'] })
    this.#children.push(child)
    const exited = once(child, 'exit')
    const said: string[] = []
    for await (const line of createInterface({ input: child.stdout })) {
      said.push(line)
      if (said.length === killAfterLines) child.kill('SIGKILL')
    }
    await exited
    return said
  }

  health(): Promise<ReleaseHealth> {
    return healthOf({ target: this.target, clock: systemClock, signal: new AbortController().signal })
  }

  async releases(): Promise<readonly Release[]> {
    return (await readHistory({ records: this.target.records, signal: new AbortController().signal })).releases
  }

  /** Whether exactly this release runs, with every replica ready and nothing else. */
  async runsExactly(desired: Rendered): Promise<boolean> {
    const observation = await this.target.observe({ signal: new AbortController().signal })
    return planRelease({ rendered: desired, observation, intent: { kind: 'deploy' } }).operations.length === 0
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) child.kill('SIGKILL')
    this.target.kill()
    await this.target[Symbol.asyncDispose]()
    await vi.waitFor(() => expect(processesIn(this.#directory)).toEqual([]), { timeout: 120_000 })
    rmSync(this.#directory, { recursive: true, force: true })
  }

  #resource(options: {
    readonly component: string
    readonly replicas: number
    readonly firstPort: number
    readonly config: Readonly<Record<string, unknown>>
    readonly needs?: readonly string[]
  }): Resource {
    const { component, replicas, firstPort, config, needs = [] } = options
    const probe = { port: 'http', path: '/' }
    const body = processSetSchema.parse({
      kind: 'processes',
      program: service,
      config,
      replicas: Array.from({ length: replicas }, (_, ordinal) => ({
        name: `${component}-${ordinal}`,
        ordinal,
        ports: { http: firstPort + ordinal },
        environment: { SERVICE_PORT: String(firstPort + ordinal) },
      })),
      probes: { ready: probe },
      restart: { budget: 0 },
      stopGraceMs: 2_000,
    })
    const digest = createHash('sha256').update(JSON.stringify(body)).digest('hex')
    return { id: `processes/${component}`, component, phase: 'core', needs: [...needs], digest, body }
  }
}
