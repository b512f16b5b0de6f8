import { CodedError } from '@windlass/errors/coded-error'
import type { Clock } from '@windlass/facts/clock'
import type { ClientResponse, IngressRoute, RouteReply } from '@windlass/target/ingress-route'
import type { Target } from '@windlass/target/target'
import type { ChangeContext } from '../src/change/change-context.ts'
import { backupFirst } from '../src/intent/backup-first.ts'
import type { DeployResult } from '../src/intent/release/release-context.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent, returnTo } from '../src/intent/release-intent.ts'
import { rollBackWithData } from '../src/intent/roll-back-data.ts'
import { serves } from '../src/plan/replica-state.ts'
import { rollbackDestination } from '../src/records/rollback-destination.ts'
import type { RolloutEvent } from '../src/run/rollout-event.ts'
import { type Command, commandOf } from '../src/store/command.ts'
import { extendTarget, type TargetExtension } from './extend-target.ts'
import { type AppBody, type AppFile, appRelease, hasJob, ingressId } from './simulated-app-files.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { simulate } from './simulation.ts'

/** Ends a command early. A step is a write to the target, or the end of an operation. */
export interface Interruption {
  readonly by: 'Ctrl-C' | 'kill'
  readonly at: number | 'the updated API'
}

export type Ended = Exclude<DeployResult, { state: 'planned' }> | 'killed'

const route: IngressRoute = {
  resource: ingressId,
  host: 'shop.test',
  path: '/',
  isSecure: false,
  backends: ['api'],
  address: { host: '192.0.2.1', port: 80 },
  isLocal: true,
  resemblesOwnError: ({ body }) => body === 'entry',
  askReplicas: async () => [],
  issuerError: async () => undefined,
}

/** An application whose second version has a fault and a migration, with an operator who types commands and an auditor. */
export class SimulatedApp {
  readonly simulation = simulate()
  file: AppFile
  /** The auditor adds a sentence whenever an automatic rollback takes a working API away. */
  readonly harms: string[] = []
  /** Whether the interruption of the last command has taken place. */
  wasInterrupted = false
  /** Whether the first API works on any data, as if a user had reverted the migration by hand. */
  isReverted = false
  /** The share of real clients' requests that the faulty version fails. */
  clientErrorShare = 1
  readonly #second: AppFile
  readonly #responses: ClientResponse[] = []
  #commands = 0
  #requests = 0

  private constructor(story: Omit<AppFile, 'version'>) {
    this.#second = { ...story, version: 2 }
    this.file = { ...story, version: 1, fault: 'none' }
    this.simulation.world.changes.on('change', () => this.#logClients())
  }

  /** Deploys the first version, and edits the file to describe the second. */
  static async start(story: Omit<AppFile, 'version'>): Promise<SimulatedApp> {
    const app = new SimulatedApp(story)
    await app.type(commandOf('deploy'))
    app.file = app.#second
    return app
  }

  /** The versions of the API that serve, each with whether it works on the present data. */
  get apis(): readonly { readonly version: number; readonly works: boolean }[] {
    const { world } = this.simulation
    const serving = world.observe().resources.flatMap(({ id, replicas }) => (id === 'sim/api' ? replicas : []))
    return serving.filter(serves).map(({ name }) => {
      const version = this.#versionOf(name)
      return { version, works: this.#statusOf(version, '/items') === 200 }
    })
  }

  get hasWorkingApi(): boolean {
    return this.apis.some(({ works }) => works)
  }

  /** Returns the context of a command that only reads, or that needs no interruption. */
  context(): ChangeContext {
    const { world, clock } = this.simulation
    const target = this.#equip(new SimulatedTarget(world))
    const { signal } = new AbortController()
    return { target, clock, signal, emit() {}, holder: `command ${++this.#commands}`, observe: { defaultMs: 3_000 } }
  }

  async type(command: Command, interruption?: Interruption): Promise<Ended> {
    const { world, clock: shared } = this.simulation
    await this.simulation.pause()
    const [stop, ended] = [new AbortController(), new AbortController()]
    let steps = 0
    this.wasInterrupted = false
    const reach = (moment: Interruption['at']) => {
      if (moment !== interruption?.at || this.wasInterrupted) return false
      this.wasInterrupted = true
      if (interruption.by === 'Ctrl-C') stop.abort()
      return interruption.by === 'kill'
    }
    const writes = ['records.write', 'apply', 'replaceReplica', 'remove', 'snapshot']
    const target = new SimulatedTarget(world, (_, method) =>
      writes.includes(method) && reach(steps++) ? 'kill-after' : undefined,
    )
    let workedBeforeRollback = false
    const emit = (event: RolloutEvent) => {
      if (event.type === 'rollback-started') workedBeforeRollback = this.hasWorkingApi
      if (event.type !== 'operation-finished') return
      const isUpdated = this.apis.filter(({ version }) => version === this.file.version).length === 2
      if (reach(steps++) || (isUpdated && reach('the updated API'))) target.kill()
    }
    const clock: Clock = {
      nowMs: () => shared.nowMs(),
      sleep: (wait) => shared.sleep({ ...wait, signal: AbortSignal.any([wait.signal, ended.signal]) }),
    }
    const context = { ...this.context(), target: this.#equip(target), clock, emit, signal: stop.signal }
    try {
      return await Promise.race([this.#perform(context, command), target.killed.then(() => 'killed' as const)])
    } catch (error) {
      // A command that is interrupted before its release begins has no verdict either.
      if (error === stop.signal.reason) return 'killed'
      throw error
    } finally {
      target.kill()
      ended.abort()
      await this.simulation.pause()
      if (workedBeforeRollback && !this.hasWorkingApi) this.harms.push('An automatic rollback broke the API.')
    }
  }

  /** Returns the code with which the rules refuse a rollback to the first release, if they do. */
  async rollbackRefusal(): Promise<string | undefined> {
    const context = this.context()
    const releases = await this.simulation.releases()
    const to = rollbackDestination({ releases, number: 1 })
    return runRelease(context, releaseIntent(returnTo(to)), { isDryRun: true }).then(
      ({ plan }) => plan.obstacles[0]?.code,
      (error: CodedError) => error.code,
    )
  }

  async #perform(context: ChangeContext, command: Command): Promise<Ended> {
    const consents = new Set(command.consents)
    const [subject, flag] = command.arguments
    if (command.name === 'deploy') {
      const options = {
        command,
        precautions: [backupFirst],
        backsUp: true,
        rollbackOnFailure: subject !== '--no-rollback',
      }
      return runRelease(context, releaseIntent(appRelease(this.file, this.#second.fault), options), { consents })
    }
    const to = rollbackDestination({ releases: await this.simulation.releases(), number: Number(subject) })
    const programs = (restored?: readonly string[]) => releaseIntent(returnTo(to), { command, restored })
    if (flag !== '--restore') return runRelease(context, programs(), { consents })
    const rollback = { to: to.number, destination: to.rendered, programs, report() {} }
    const result = (await rollBackWithData(context, rollback, { consents })).programs
    if (result === undefined || result.state === 'planned') throw new Error('The data was not restored.')
    return result
  }

  #versionOf(replica: string): number {
    const body: AppBody | undefined = this.simulation.world.processes().find(({ name }) => name === replica)?.body
    return Number(body?.environment?.FILE ?? body?.version)
  }

  #appliedVersion(id: string): number | undefined {
    return (this.simulation.world.applied().find((one) => one.id === id)?.body as AppBody | undefined)?.version
  }

  #statusOf(version: number, path: string): number {
    const { fault, migration } = this.#second
    if (path !== '/items') return 404
    const isMigrated = this.simulation.world.storage.rowsOf('data-db-0').some((schema) => schema > 1)
    if (version === 1) return migration === 'breaking' && isMigrated && !this.isReverted ? 500 : 200
    if (hasJob(this.#second) && !isMigrated) return 500
    if (version === 2 && fault === 'API fails its check') return 500
    return version === 2 && fault === 'API answers 503 later' && this.#appliedVersion('sim/worker') === 2 ? 503 : 200
  }

  /** Real clients send ten requests per second to a path that no check covers. */
  #logClients(): readonly ClientResponse[] {
    if (this.#second.fault !== 'clients get errors') return []
    const nowMs = this.simulation.clock.nowMs()
    const isFaulty = this.apis.some(({ version }) => version === 2)
    for (let atMs = (this.#responses.at(-1)?.atMs ?? nowMs - 100) + 100; atMs <= nowMs; atMs += 100) {
      const fails = isFaulty && (this.#responses.length % 10) / 10 < this.clientErrorShare
      this.#responses.push({ atMs, backend: 'api', status: fails ? 500 : 200 })
    }
    return this.#responses
  }

  /** Gives a target the behaviour of the application. */
  #equip(simulated: SimulatedTarget): Target {
    const { world, clock } = this.simulation
    const { fault } = this.#second
    const { apply, call } = simulated
    const observe = simulated.observe.bind(simulated)
    const head = () => Math.floor(clock.nowMs() / 2_000)
    const behaviour: TargetExtension = {
      routes: {
        ingressRoutes: async () => [route],
        clientResponses: async () => this.#logClients(),
        callRoute: async (_, { path }): Promise<RouteReply> => {
          const { apis } = this
          const api = apis[this.#requests++ % apis.length]
          if (api === undefined || this.#appliedVersion(ingressId) === 2)
            return { kind: 'answer', status: 502, body: 'entry' }
          return { kind: 'answer', status: this.#statusOf(api.version, path), body: '' }
        },
      },
      cluster: {
        missingImageOf: async ({ body }) => ((body as AppBody).version === 2 ? 'report:typo' : undefined),
      },
      evidence: async ({ component }) => {
        const names = world.processes().flatMap(({ name }) => (name.startsWith(`${component}-`) ? name : []))
        return Object.fromEntries(names.map((name) => [`${name}.log`, `${name} runs ${this.#versionOf(name)}`]))
      },
      apply: async (request) => {
        const { id, body } = request.resource
        const { version, behaviour } = body as AppBody
        if (id === 'sim/worker' && version === 2 && fault === 'worker is rejected')
          throw new CodedError('CLUSTER_INVALID', 'The worker is invalid.', { hint: 'Correct it.' })
        const { storage } = world
        const applied = apply(request)
        // A job does its work even if the command that has started it is killed.
        await Promise.race([applied, simulated.killed])
        const hasStarted = id === 'sim/migrate' && !request.hasRun && this.#appliedVersion(id) === version
        if (hasStarted && behaviour === 'good')
          storage.volumes.set(storage.volumeOf('data-db-0'), [...storage.rowsOf('data-db-0'), version])
        await applied
      },
      observe: (options) => {
        const isEdited = fault === 'worker is changed by others' && this.#appliedVersion('sim/worker') === 2
        if (isEdited && options.compare === 'present') world.stopReplicas('sim/worker', ['worker-0'])
        return observe(options)
      },
      call: async (options) => {
        const { component, replica, request } = options
        if (request.body?.includes('eth_chainId')) {
          const results = ['0x1', { number: `0x${head().toString(16)}`, hash: '0x1', timestamp: '0x1' }]
          return { status: 200, body: JSON.stringify(results.map((result, id) => ({ id, result }))) }
        }
        const response = await call(options)
        const version = this.#versionOf(`${component}-${replica}`)
        if (request.path === '/indexed') return { status: 200, body: `indexed ${version === 2 ? 0 : head()}\n` }
        const isTestRequest = component === 'api' && request.headers?.['user-agent'] === 'windlass'
        return isTestRequest ? { status: this.#statusOf(version, request.path), body: '' } : response
      },
    }
    return extendTarget(simulated, behaviour)
  }
}
