import type { CallOptions } from '@windlass/interfaces/caller'
import type { ClientResponse, IngressRoute, RouteReply } from '@windlass/target/ingress-route'
import type { Resource, Workload } from '@windlass/target/resource'
import { serves } from '../src/plan/replica-state.ts'
import { extendTarget, type TargetExtension } from './extend-target.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { stackOf, workload } from './simulated-release.ts'
import { simulate } from './simulation.ts'

/** A request to one replica of the API. */
export interface ApiCall {
  readonly version: number
  /** The time since the replica has become ready. */
  readonly ageMs: number
  /** Only real clients ask for `/cart`. */
  readonly path: string
}

export interface MachineOptions {
  readonly replicas?: number
  readonly isCluster?: boolean
  readonly timeouts?: { readonly observeSeconds?: number; readonly patienceSeconds?: number } | undefined
  /** The `--timeout` of the deploys. */
  readonly timeoutMs?: number
  readonly hasProbe?: boolean
  /** Further settings of the API. */
  readonly settings?: object
  /** Adds a service that the API calls without waiting for it, and that each version replaces too. */
  readonly callee?: { readonly readyAfterMs: number; readonly hasProbe: boolean }
  /** The replicas of the worker, which are replaced one at a time. */
  readonly workers?: number
  /** The time that the API needs for a test request through the ingress. It works on one at a time. */
  readonly workMs?: number
  /** The time that reading the logs takes, between a failure and its rollback. */
  readonly evidenceMs?: number
}

const ingress = 'networking.k8s.io/v1/Ingress/entry'
const clientPauseMs = 100

/**
 * Deploys an API with a check, its migration job, a worker and an ingress, under a client that sends ten requests per second. The ingress
 * shares requests among the ready replicas that are not on probation. A number from `respond` is a status with the expected body.
 */
export async function simulatedMachine(
  respond: (call: ApiCall) => number | { status: number; body: string },
  options: MachineOptions = {},
) {
  const { replicas = 1, workers = 1, isCluster = false } = options
  const simulation = simulate()
  const { target, world, clock } = simulation
  const responses: ClientResponse[] = []
  let onProbation: string | undefined
  let busyUntilMs = 0

  const readyReplicas = () =>
    world.observe().resources.flatMap((one) => (one.component === 'api' ? one.replicas.filter(serves) : []))
  const answerOf = (name: string, path: string) => {
    const { body = goodBody, startedAtMs = 0 } = world.processes().find((one) => one.name === name) ?? {}
    const answer = respond({ version: body.version, ageMs: clock.nowMs() - startedAtMs - body.readyAfterMs, path })
    return typeof answer === 'number' ? { status: answer, body: 'apples' } : answer
  }
  const turns = new Map<string, number>()
  const throughIngress = (path: string) => {
    const admitted = readyReplicas().filter(({ digest }) => isCluster || digest !== onProbation)
    turns.set(path, (turns.get(path) ?? 0) + 1)
    const replica = admitted[(turns.get(path) ?? 0) % admitted.length]
    return replica ? answerOf(replica.name, path) : { status: 502, body: 'entry' }
  }
  const route: IngressRoute = {
    resource: ingress,
    host: 'shop.test',
    path: '/',
    isSecure: false,
    backends: ['api'],
    address: { host: '192.0.2.1', port: 80 },
    isLocal: !isCluster,
    resemblesOwnError: ({ body }) => body === 'entry',
    askReplicas: async () => [],
    issuerError: async () => undefined,
  }
  const { call } = target
  const behaviour: TargetExtension = {
    routes: {
      ingressRoutes: async () => [route],
      async callRoute(_, { path }, { timeoutMs, signal }): Promise<RouteReply> {
        busyUntilMs = Math.max(busyUntilMs, clock.nowMs()) + (options.workMs ?? 0)
        const waitMs = busyUntilMs - clock.nowMs()
        if (waitMs > 0) await clock.sleep({ ms: Math.min(waitMs, timeoutMs), signal })
        return waitMs > timeoutMs
          ? { kind: 'silent', detail: 'no response' }
          : { kind: 'answer', ...throughIngress(path) }
      },
      clientResponses: async () => (isCluster ? [] : [...responses]),
    },
    call: async (sent: CallOptions) => {
      const response = await call(sent)
      const isTestRequest = sent.request.headers?.['user-agent'] === 'windlass'
      return isTestRequest ? answerOf(`api-${sent.replica}`, sent.request.path) : response
    },
    evidence: async ({ signal }) => clock.sleep({ ms: options.evidenceMs ?? 0, signal }).then(() => ({})),
    probation: {
      async begin({ digest }) {
        onProbation = digest
      },
      async end() {
        onProbation = undefined
      },
    },
  }
  extendTarget(target, behaviour)

  async function sendAsClient(signal: AbortSignal): Promise<never> {
    for (;;) {
      await clock.sleep({ ms: clientPauseMs, signal })
      responses.push({ atMs: clock.nowMs(), backend: 'api', status: throughIngress('/cart').status })
    }
  }

  const deployVersion = (version: number) => {
    const { rendered, description } = releaseOf(version, { ...options, replicas, workers })
    return simulation.deploy(rendered, { description, timeoutMs: options.timeoutMs, observe: { defaultMs: 20_000 } })
  }
  await deployVersion(1)

  return {
    /** Deploys the second version. Returns its result, how long that took, and the time from the client's first error to its last. */
    async deploy() {
      const ended = new AbortController()
      sendAsClient(ended.signal).catch(() => undefined)
      await clock.sleep({ ms: 10_000, signal: ended.signal })
      const startedMs = clock.nowMs()
      let undoneAfterSeconds: number | undefined
      world.changes.on('change', () => {
        const versions = world
          .applied()
          .flatMap((one) => (one.component === 'api' ? (one.body as SimulatedBody).version : []))
        if (versions.includes(2)) undoneAfterSeconds = undefined
        else undoneAfterSeconds ??= (clock.nowMs() - startedMs) / 1_000
      })
      const result = await deployVersion(2).finally(() => ended.abort())
      const errors = responses.filter(({ status }) => status >= 500).map(({ atMs }) => atMs)
      return {
        result,
        seconds: (clock.nowMs() - startedMs) / 1_000,
        /** When the first version was applied again, if it was. */
        undoneAfterSeconds,
        errorSeconds: ((errors.at(-1) ?? 0) - (errors[0] ?? 0)) / 1_000,
      }
    },
  }
}

function releaseOf(version: number, options: MachineOptions & { readonly replicas: number; readonly workers: number }) {
  const { replicas, workers, isCluster, hasProbe = true, callee, settings, timeouts } = options
  const program = (component: string, body: Partial<SimulatedBody>, needs: readonly string[] = []): Resource => ({
    ...simulatedResource({
      id: `${isCluster ? 'sim' : 'processes'}/${component}`,
      body: { ...goodBody, replicas: 1, version, ...body },
      needs,
    }),
    component,
  })
  const inTurn = (resource: Resource, count: number, isProbed = true): Workload => ({
    ...workload(resource, count),
    ...(!isProbed && { gates: [{ kind: 'replicas-ready' }] }),
    rolling: { kind: count > 1 ? 'in-turn' : 'together' },
  })
  const migrate = program('migrate', {})
  const api = program('api', { replicas }, [migrate.id])
  const worker = program('worker', { replicas: workers }, [migrate.id])
  const callees = callee ? [program('prices', { readyAfterMs: callee.readyAfterMs })] : []
  const entry = { id: ingress, component: 'entry', phase: 'edge', needs: [], digest: 'entry', body: goodBody } as const
  const workloads: Workload[] = [
    { ...workload(migrate, 1), rolling: { kind: 'once', withinMs: 60_000 }, gates: [] },
    inTurn(api, replicas, hasProbe),
    inTurn(worker, workers),
    ...callees.map((one) => inTurn(one, 1, callee?.hasProbe)),
  ]
  const service = { kind: 'service', image: 'app', ports: { api: 8080 } }
  const checks = [{ get: '/items', expect: { text: 'apples' } }]
  const components = {
    migrate: { kind: 'job', image: 'app', before: ['api', 'worker'], migrates: true },
    api: { ...service, checks, talksTo: callees.map(({ component }) => component), ...settings },
    worker: { kind: 'service', image: 'app' },
    ...(callee && { prices: service }),
    entry: { kind: 'ingress', host: 'shop.test', routes: [{ path: '/', component: 'api', port: 'api' }] },
  }
  return {
    rendered: { resources: [migrate, ...callees, api, worker, entry], workloads },
    description: stackOf(components, { timeouts }),
  }
}
