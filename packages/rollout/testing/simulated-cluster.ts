import type { Clock } from '@windlass/facts/clock'
import type { CallOptions } from '@windlass/interfaces/caller'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { type Observation, type ObservedReplica, withCondition } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { TestPods } from '@windlass/target/test-pods'
import { healthOf } from '../src/findings/health.ts'
import { statusOf } from '../src/findings/status.ts'
import { runRelease } from '../src/intent/release/run-release.ts'
import { releaseIntent, returnTo } from '../src/intent/release-intent.ts'
import { serves } from '../src/plan/replica-state.ts'
import { withComponentsOf } from '../src/records/present-release.ts'
import { rollbackDestination } from '../src/records/rollback-destination.ts'
import type { RolloutEvent } from '../src/run/rollout-event.ts'
import type { Consents } from '../src/store/consent.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { deployOptions, stackOf, workload } from './simulated-release.ts'
import { SimulatedTarget } from './simulated-target.ts'
import { rollOutWith, simulate } from './simulation.ts'

/** A request to one version of a service, with the versions that the other services have at that moment. */
export interface ServiceCall {
  readonly component: string
  readonly version: number
  readonly path: string
  readonly versionOf: (component: string) => number
}

export interface ClusterOptions {
  /** The services, each with further settings. All of them are Deployments with a probe and without a route, unless they have `storage`. */
  readonly services: Readonly<Record<string, object>>
  readonly statusOf: (call: ServiceCall) => number
  /** Returns further fields for the body of a version. */
  readonly bodyOf?: (component: string, version: number) => object
  /** Returns fields that only a test pod has. A version that once started may crash on later data. */
  readonly testPodBodyOf?: (component: string) => object
  /** Whether a gate asks the probe of each service, so that a wrong response cannot be a slow start. */
  readonly gatesProbes?: boolean
  /** Further settings of the stack. */
  readonly settings?: object
  /** Adds a quota that has no room for old and new pods together. */
  readonly hasTightQuota?: boolean
}

/** Ends a command at its call of the target with this number. */
export interface Interruption {
  readonly by: 'Ctrl-C' | 'kill'
  readonly atCall: number
}

interface TestPod {
  readonly name: string
  readonly resource: Resource
  readonly startedAtMs: number
  readonly endsAtMs: number
}

const quotaId = 'v1/ResourceQuota/quota'

/** A cluster of Deployments with test pods. It records which versions have ever been applied, and so have had clients. */
export class SimulatedCluster {
  readonly simulation = simulate()
  /** Each apply of a new version, as `auth 2`, in order. */
  readonly applies: string[] = []
  /** Maps each of those applies to the components that did not serve at that moment. */
  readonly startingBeside = new Map<string, readonly string[]>()
  /** The names of all test pods that were started, in order. */
  readonly started: string[] = []
  /** The test pods whose end was not awaited. */
  readonly urgentRemovals: string[] = []
  /** The test pods that were deleted before their program had started. */
  readonly cutShort: string[] = []
  /** The components whose rollouts were held, in order. */
  readonly holds: string[] = []
  readonly events: RolloutEvent[] = []
  /** The quota has room for this many extra pods. */
  room = Number.POSITIVE_INFINITY
  /** This many test pods are evicted before they are ready. */
  evictions = 0
  /** Observations show a new test pod only after this time. */
  watchLagMs = 0
  /** The number of calls that the last command has made. */
  calls = 0
  readonly #options: ClusterOptions
  #pods: readonly TestPod[] = []

  private constructor(options: ClusterOptions) {
    this.#options = options
  }

  /** Deploys version 1 of all services. */
  static async start(options: ClusterOptions): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster(options)
    await cluster.deploy(1)
    cluster.applies.length = 0
    cluster.events.length = 0
    return cluster
  }

  /** The test pods that run now. */
  get testPods(): readonly TestPod[] {
    return this.#pods.filter(({ endsAtMs }) => endsAtMs > this.simulation.clock.nowMs())
  }

  evictTestPods(): void {
    this.#pods = []
  }

  versionOf = (component: string): number => {
    const applied = this.simulation.world.applied().find((one) => one.component === component)
    return (applied?.body as SimulatedBody | undefined)?.version ?? 0
  }

  /** Gives all services a version. */
  deploy(version: number, interruption?: Interruption) {
    const description = this.#stack()
    const rendered = this.#render(version, description)
    return this.#run(interruption, (context) => rollOutWith({ ...context, rendered, description }))
  }

  /** Gives one service a version, and leaves the others as they run. */
  deployOnly(name: string, version: number) {
    const description = this.#stack()
    const rendered = this.#render(version, description, (one) => (one === name ? version : this.versionOf(one)))
    const wanted = { rendered, description, environment: 'test', intent: { kind: 'deploy' }, only: [name] } as const
    return this.#run(undefined, ({ description: _, ...context }) => runRelease(context, releaseIntent(wanted)))
  }

  async rollBack(number: number, consents?: Consents) {
    const to = rollbackDestination({ releases: await this.simulation.releases(), number })
    return this.#run(undefined, ({ description: _, ...context }) =>
      runRelease(context, releaseIntent(returnTo(to)), { consents }),
    )
  }

  /** Returns a component to its version in a release, and leaves the others as they run. */
  rollBackOnly(name: string, number: number) {
    return this.#run(undefined, async ({ description: _, ...context }) => {
      const [releases, observation] = await Promise.all([this.simulation.releases(), context.target.observe(context)])
      const to = returnTo(rollbackDestination({ releases, number, only: [name], observation }))
      const others = this.#render(0, to.description, this.versionOf)
      const wanted = { ...to, rendered: withComponentsOf(to.rendered, others, [name]), only: [name] }
      return runRelease(context, releaseIntent(wanted))
    })
  }

  health() {
    return this.#run(undefined, (context) => healthOf(context))
  }

  status() {
    return this.#run(undefined, (context) => statusOf(context))
  }

  #stack() {
    const service = { kind: 'service', image: 'app', ports: { api: 8080 }, healthPath: '/probe' }
    const components = Object.entries(this.#options.services).map(([name, own]) => [name, { ...service, ...own }])
    return stackOf(Object.fromEntries(components), this.#options.settings)
  }

  #render(release: number, description: Stack | undefined, versionOf = (_component: string) => release): Rendered {
    const components = componentsIn(description)
    const idOf = (name: string) => `apps/v1/${components[name]?.storage ? 'StatefulSet' : 'Deployment'}/${name}`
    const resources = Object.entries(components).map(([component, { phase, needs = [] }]) => {
      const metadata = { name: component }
      const version = versionOf(component)
      const body = { ...goodBody, replicas: 2, version, metadata, ...this.#options.bodyOf?.(component, version) }
      const placed = { id: idOf(component), body, phase: phase ?? 'application', needs: needs.map(idOf) }
      return { ...simulatedResource(placed), component }
    })
    const probe = { kind: 'endpoint-answers', port: 'api', path: '/probe' } as const
    const gatesOf = (name: string) => [
      { kind: 'replicas-ready' } as const,
      ...(this.#options.gatesProbes && components[name]?.healthPath ? [probe] : []),
    ]
    const workloads = resources.map((resource) => ({ ...workload(resource, 2), gates: gatesOf(resource.component) }))
    const quota = { ...simulatedResource({ id: quotaId, body: { ...goodBody, version: release } }), component: 'quota' }
    return { resources: this.#options.hasTightQuota ? [quota, ...resources] : resources, workloads }
  }

  async #run<Result>(
    interruption: Interruption | undefined,
    command: (context: ReturnType<typeof deployOptions>) => Promise<Result>,
  ): Promise<Result | 'killed'> {
    const { world, clock: shared } = this.simulation
    const [stop, ended] = [new AbortController(), new AbortController()]
    const target = new SimulatedTarget(world, (call) => {
      if (call !== interruption?.atCall) return undefined
      if (interruption.by === 'kill') return 'kill-after'
      stop.abort()
      return undefined
    })
    const clock: Clock = {
      nowMs: () => shared.nowMs(),
      sleep: (wait) => shared.sleep({ ...wait, signal: AbortSignal.any([wait.signal, ended.signal]) }),
    }
    const rendered = { resources: [], workloads: [] }
    const options = deployOptions({ target, clock: shared, rendered, events: this.events, signal: stop.signal })
    const context = { ...options, target: this.#equip(target), clock, observe: { defaultMs: 2_000 } }
    try {
      return await Promise.race([command(context), target.killed.then(() => 'killed' as const)])
    } catch (error) {
      if (error === stop.signal.reason) return 'killed'
      throw error
    } finally {
      this.calls = target.calls
      target.kill()
      ended.abort()
    }
  }

  #equip(simulated: SimulatedTarget): Target {
    const { world } = this.simulation
    const { apply, call } = simulated
    const [observe, watch] = [simulated.observe.bind(simulated), simulated.watch.bind(simulated)]
    const withTestPods = (observation: Observation): Observation => ({
      ...observation,
      tightQuota: this.#options.hasTightQuota ? quotaId : undefined,
      roomForUpdates: Number.isFinite(this.room) ? this.room : undefined,
      resources: observation.resources.map((one) => ({ ...one, testPod: this.#observedPod(one.id) })),
    })
    const behaviour: Partial<Target> = {
      testPods: this.#testPodsOf(simulated),
      probation: { begin: async ({ component }) => void this.holds.push(component), end: async () => undefined },
      observe: async (options) => withTestPods(await observe(options)),
      async *watch(options) {
        for await (const observation of watch(options)) yield withTestPods(observation)
      },
      apply: (request) => {
        const { component, body } = request.resource
        const { version } = body as SimulatedBody
        if (version === this.versionOf(component)) return apply(request)
        const starting = world.observe().resources.filter(({ replicas }) => !replicas.some(serves))
        this.applies.push(`${component} ${version}`)
        this.startingBeside.set(
          `${component} ${version}`,
          starting.map((one) => one.component),
        )
        return apply(request)
      },
      call: async (options: CallOptions) => {
        const { component, name } = options
        const pod = this.testPods.find((one) => one.name === name)
        await call({ ...options, replica: pod ? 0 : options.replica })
        const version = pod ? (pod.resource.body as SimulatedBody).version : this.versionOf(component)
        return {
          status: this.#options.statusOf({ component, version, path: options.request.path, versionOf: this.versionOf }),
          body: '',
        }
      },
      evidence: async ({ component }) => {
        const names = [...world.processes(), ...this.testPods].map(({ name }) => name)
        const own = names.filter((name) => name.startsWith(`${component}-`))
        return Object.fromEntries(own.map((name) => [`${name}.log`, `error in ${name}`]))
      },
    }
    return Object.assign(simulated, behaviour)
  }

  #testPodsOf(simulated: SimulatedTarget): TestPods {
    const { clock } = this.simulation
    // Any call of the target is a moment at which the command can be killed.
    const step = (signal: AbortSignal) => simulated.applied({ signal })
    const own: string[] = []
    const isStarting = ({ resource, startedAtMs }: TestPod) =>
      clock.nowMs() < startedAtMs + (resource.body as SimulatedBody).readyAfterMs
    const remove = (isChosen: (pod: TestPod) => boolean) => {
      this.cutShort.push(...this.testPods.filter((pod) => isChosen(pod) && isStarting(pod)).map(({ name }) => name))
      this.#pods = this.#pods.filter((pod) => !isChosen(pod))
    }
    return {
      start: async ({ resource, lifetimeMs, signal }) => {
        await step(signal)
        if (this.testPods.length >= this.room) return { state: 'no-room', reason: 'the quota has no room for it' }
        const name = `${resource.component}-test-${this.started.length}`
        const startedAtMs = clock.nowMs()
        const endsAtMs = startedAtMs + (this.evictions-- > 0 ? goodBody.readyAfterMs / 2 : lifetimeMs)
        this.started.push(name)
        own.push(name)
        this.#pods = [...this.#pods, { name, resource, startedAtMs, endsAtMs }]
        await step(signal)
        return { state: 'started', name }
      },
      remove: async ({ name, isUrgent, signal }) => {
        if (isUrgent) this.urgentRemovals.push(name)
        await step(signal)
        remove((pod) => pod.name === name)
        await step(signal)
      },
      removeAll: async ({ findSpared, signal }) => {
        await step(signal)
        remove(({ name }) => own.includes(name))
        const spared = this.testPods.length > 0 ? await findSpared() : []
        remove(({ name }) => !spared.includes(name))
      },
    }
  }

  #observedPod(id: string): ObservedReplica | undefined {
    const pod = this.testPods.find(({ resource }) => resource.id === id)
    const nowMs = this.simulation.clock.nowMs()
    if (pod === undefined || nowMs < pod.startedAtMs + this.watchLagMs) return undefined
    const {
      readyAfterMs,
      behaviour,
      startsWith = 'Starting',
      replicas: ordinal = 0,
    } = { ...(pod.resource.body as SimulatedBody), ...this.#options.testPodBodyOf?.(pod.resource.component) }
    const isStarting = nowMs < pod.startedAtMs + readyAfterMs
    const ends = {
      good: { state: 'ready', reason: 'Ready', detail: '' },
      crash: { state: 'failed', reason: 'CrashLoop', detail: 'exited with code 1' },
      stuck: { state: 'progressing', reason: 'NotReady', detail: 'does not become ready' },
    } as const
    const found = isStarting ? ({ state: 'progressing', reason: startsWith, detail: '' } as const) : ends[behaviour]
    const readiness = withCondition({ ...found, sinceMs: pod.startedAtMs })
    return { ordinal, name: pod.name, digest: pod.resource.digest, readiness, restarts: 0, addresses: {} }
  }
}
