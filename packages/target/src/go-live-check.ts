/**
 * A check that must pass before a stack takes real traffic. Plain data derived from the description; the target's
 * package runs it.
 */
export type GoLiveCheck = {
  /** Unique and stable in a stack: `connection-refused/auth/tron-client/http`. */
  readonly id: string
  /** The condition, in words. */
  readonly title: string
  /** Omitted if the check concerns the whole stack. */
  readonly component?: string
} & GoLiveFact

export type GoLiveFact =
  /** Every replica of the workload runs the wanted revision and is ready. */
  | { readonly kind: 'replicas-ready'; readonly resource: string; readonly replicas: number }
  /** A Service has an endpoint that accepts connections and, if `path` is set, answers it with a status below 400. */
  | {
      readonly kind: 'service-answers'
      readonly service: string
      readonly port: number
      readonly path?: string | undefined
    }
  /** Prometheus reads the metrics of every replica. */
  | { readonly kind: 'metrics-read'; readonly service: string; readonly port: string; readonly path: string }
  /** A test alert reaches its receiver. */
  | { readonly kind: 'alert-delivered'; readonly receiver: string }
  /** Every receiver of the watcher accepts a test message. */
  | { readonly kind: 'watcher-delivers' }
  /** The last successful backup is no older than the acceptable data loss. */
  | { readonly kind: 'backup-recent'; readonly maxAgeHours: number }
  /** A backup was restored in a drill within the time limit for a restore. */
  | { readonly kind: 'restore-drilled'; readonly maxMinutes: number }
  /** A person accepts that a volume has no backup. */
  | { readonly kind: 'backup-waived' }
  /** The stack is meant to do without one of these. */
  | { readonly kind: 'safeguard-waived'; readonly safeguard: 'monitoring' | 'alerts' | 'network-policies' }
  /** The password of the copies is kept outside the cluster too. */
  | { readonly kind: 'password-kept' }
  /** The ingress answered under the load that its limits allow for one client. */
  | {
      readonly kind: 'load-tested'
      readonly host: string
      readonly requestsPerSecond: number
      readonly isAllowed: boolean
      readonly needsLogin: boolean
    }
  /** A service account has exactly these rights in the Kubernetes API. */
  | {
      readonly kind: 'rights-exact'
      readonly serviceAccount: string
      readonly rights: readonly GoLiveRight[]
      /** Number of its role bindings, if it is not one for any rights. */
      readonly bindings?: number
    }
  /** A connection that the description declares succeeds. */
  | { readonly kind: 'connection-allowed'; readonly from: string; readonly to: string; readonly port: number }
  /** A connection that the description does not declare is refused. */
  | { readonly kind: 'connection-refused'; readonly from: string; readonly to: string; readonly port: number }
  /** The certificate of a host is trusted and valid for at least `minDays`. */
  | { readonly kind: 'certificate-valid'; readonly host: string; readonly minDays: number }
  /** No secret contains a placeholder. */
  | { readonly kind: 'secret-filled'; readonly secret: string; readonly key: string }

export interface GoLiveRight {
  readonly apiGroups: readonly string[]
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
}
