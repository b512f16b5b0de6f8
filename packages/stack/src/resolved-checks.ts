import type { RequestCheck } from './components/settings/request-check.ts'

/** A Service of a chart or of manifests. */
export interface AdoptedService {
  readonly name: string
  readonly ports: readonly { readonly name?: string | undefined; readonly port: number }[]
}

/** A route to the JSON-RPC port of a chain's nodes. */
export interface NodeRoute {
  readonly host: string
  readonly path: string
  readonly stripPrefix?: boolean | undefined
  /** A method that every such node serves, and that changes nothing. */
  readonly method: string
}

/** A check with the ways to its workload. */
export interface ResolvedCheck {
  readonly request: RequestCheck
  /** The name of the port for a direct request. A compose service may leave it open. */
  readonly port: string | undefined
  /** The routes through which the request reaches the workload. */
  readonly routes: readonly { readonly host: string; readonly path: string }[]
  /** The check of a chart or of manifests goes to one of these. Its routes are known only in the cluster. */
  readonly services?: readonly AdoptedService[] | undefined
  readonly isBuiltIn: boolean
}

export interface CheckedWorkload {
  readonly name: string
  /** `false` switches off all test requests to the workload. */
  readonly checks: readonly ResolvedCheck[] | false
  /** The Services of a chart or of manifests that get no test requests. */
  readonly uncheckedServices?: readonly string[] | undefined
  /** These routes get a JSON-RPC request by default. */
  readonly nodeRoutes?: readonly NodeRoute[] | undefined
  /** These routes get a WebSocket handshake by default. */
  readonly socketRoutes?: ResolvedCheck['routes'] | undefined
}
