import type { Rendered } from '@windlass/target/resource'
import { type ChangedSecret, changedSecrets } from './access/changed-secrets.ts'
import { type Capabilities, readCapabilities } from './api/capabilities.ts'
import { type ApiReply, type Connection, type ConnectionOptions, openConnection } from './api/connection.ts'
import type { Architectures } from './architectures.ts'
import type { RemainingData } from './backups/remaining-data.ts'
import type { CheckResult } from './checks/check-result.ts'
import type { GoLiveOptions } from './checks/go-live/run-go-live.ts'
import type { PreflightOptions } from './checks/preflight/run-preflight.ts'
import { type ClusterTarget, createClusterTarget } from './cluster-target.ts'
import type { ContainerCommand } from './pods/call/run-command.ts'
import { hasPods, type PodSelection } from './pods/has-pods.ts'
import type { PodLimits } from './readiness/object-index.ts'

/** What commands ask a cluster besides the state of a release. */
export interface ClusterQuestions {
  readonly namespace: string
  /** Milliseconds since the epoch, by the clock of the API server. */
  nowMs(): number
  /** Number of requests so far. */
  apiRequests(): number
  capabilities(signal: AbortSignal): Promise<Capabilities>
  architectures(signal: AbortSignal): Promise<Architectures>
  changedSecrets(signal: AbortSignal): Promise<readonly ChangedSecret[]>
  /** See `hasPods`. */
  hasPods(selection: PodSelection, signal: AbortSignal): Promise<boolean | undefined>
  /** See `findRemainingData`. */
  remainingData(signal: AbortSignal): Promise<RemainingData>
  /** See `runPreflight`. */
  preflight(options: Omit<PreflightOptions, 'scope'>): Promise<readonly CheckResult[]>
  /** See `runGoLive`. */
  goLive(options: Omit<GoLiveOptions, 'scope' | 'observe'>): Promise<readonly CheckResult[]>
  /** See `fetchImages`. */
  fetchImages(rendered: Rendered, signal: AbortSignal): Promise<readonly string[]>
  /** See `runCommand`. */
  runCommand(command: ContainerCommand, signal: AbortSignal): Promise<string>
}

export interface OpenedCluster extends Disposable {
  readonly target: ClusterTarget
  readonly questions: ClusterQuestions
}

interface ClusterOptions extends ConnectionOptions {
  readonly namespace: string
  readonly stack: string
  readonly limits: Partial<PodLimits>
}

/**
 * Opens the namespace of a stack, without sending a request yet. The connection never leaves this package. Throws
 * `CLUSTER_CONTEXT_UNKNOWN` and the other errors of opening one.
 */
export async function openCluster({ namespace, stack, limits, ...access }: ClusterOptions): Promise<OpenedCluster> {
  const connection = rememberRefusals(await openConnection(access))
  const scope = { connection, namespace, stack }
  const target = createClusterTarget({ ...scope, limits })
  return {
    target,
    // Most commands need none of these checks, so they are loaded when they are called.
    questions: {
      namespace,
      nowMs: () => connection.now(),
      apiRequests: () => connection.requests,
      capabilities: (signal) => readCapabilities(connection, signal),
      changedSecrets: (signal) => changedSecrets(scope, signal),
      hasPods: (selection, signal) => hasPods(scope, selection, signal),
      async architectures(signal) {
        const { readArchitectures } = await import('./architectures.ts')
        return readArchitectures(scope, signal)
      },
      async remainingData(signal) {
        const { findRemainingData } = await import('./backups/remaining-data.ts')
        return findRemainingData(scope, signal)
      },
      async preflight(options) {
        const { runPreflight } = await import('./checks/preflight/run-preflight.ts')
        return runPreflight({ ...options, scope })
      },
      async goLive(options) {
        const { runGoLive } = await import('./checks/go-live/run-go-live.ts')
        return runGoLive({ ...options, scope, observe: (request) => target.observe(request) })
      },
      async fetchImages(rendered, signal) {
        const { fetchImages } = await import('./checks/fetch-images.ts')
        return fetchImages(scope, rendered, signal)
      },
      async runCommand(command, signal) {
        const { runCommand } = await import('./pods/call/run-command.ts')
        return runCommand(scope, command, signal)
      },
    },
    [Symbol.dispose]() {
      target[Symbol.dispose]()
      connection[Symbol.dispose]()
    },
  }
}

/** The dashboard runs for days, and must notice new permissions. */
const rememberedMs = 15 * 60_000
const mayGrantAccess = /^\/apis\/(rbac\.authorization|apiextensions)\.k8s\.io\/|^\/api\/v1\/namespaces(\/[^/]+)?$/

/** Wraps a connection so that it does not repeat an optional read that was forbidden. */
export function rememberRefusals(connection: Connection): Connection {
  const refusals = new Map<string, { readonly reply: ApiReply; readonly atMs: number }>()
  /** An API server that has just started forbids reads for a moment, so these are always tried again. */
  const allowed = new Set<string>()
  return {
    ...connection,
    get requests() {
      return connection.requests
    },
    async request(request) {
      const { method, path, query, answers } = request
      if (method !== 'GET' && query?.['dryRun'] === undefined && mayGrantAccess.test(path))
        return connection.request(request).finally(() => refusals.clear())
      if (method !== 'GET' || !answers?.includes(403)) return connection.request(request)
      const key = `${path} ${query?.['fieldSelector']}`
      const known = refusals.get(key)
      if (known && connection.now() - known.atMs < rememberedMs) return known.reply
      const reply = await connection.request(request)
      if (reply.status !== 403) allowed.add(key)
      else if (!allowed.has(key)) refusals.set(key, { reply, atMs: connection.now() })
      return reply
    },
  }
}
