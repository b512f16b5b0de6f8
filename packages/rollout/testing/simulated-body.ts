import { createHash } from 'node:crypto'
import type { Resource } from '@windlass/target/resource'

/** Body of a resource of the simulated target. */
export interface SimulatedBody {
  /** Omitted for a resource without replicas. */
  readonly replicas?: number
  /** Version of the program: bodies that differ only in `replicas` run the same one. */
  readonly version: number
  readonly readyAfterMs: number
  /** Reason that it reports until it is ready; `Starting` if omitted. */
  readonly startsWith?: string
  /** Time between the starts of two successive replicas. */
  readonly startsApartMs?: number
  /** `crash`: fails for good instead of becoming ready; `stuck`: never becomes ready. */
  readonly behaviour: 'good' | 'crash' | 'stuck'
  /** A replica reports this text if it crashes or is stuck. */
  readonly says?: string
  /** A Deployment starts the successor of a replica that runs before that has ended. */
  readonly kind?: string
  /** Time that its replicas take to end when it is removed. */
  readonly stopsAfterMs?: number
  /** Whether each replica has a volume with snapshots and copies. */
  readonly hasBackups?: boolean
  /** Set if the replicas are nodes of a chain. */
  readonly node?: {
    /** First height at which it holds other blocks than the network. */
    readonly forksAt?: number
    readonly cannotPeer?: boolean
    readonly upgradeHeights?: readonly number[]
  }
}

export const goodBody: SimulatedBody = { version: 1, readyAfterMs: 500, behaviour: 'good' }

/** A resource with this body, its digest included. */
export function simulatedResource(options: {
  readonly id: string
  readonly body: SimulatedBody
  readonly phase?: Resource['phase']
  readonly needs?: readonly string[]
}): Resource {
  const { id, body, phase = 'core', needs = [] } = options
  const digest = createHash('sha256').update(JSON.stringify(body)).digest('hex').slice(0, 12)
  return { id, component: id.replace(/^sim\//, ''), phase, needs, digest, body }
}

/** Whether two bodies run the same program, so that a replica need not be replaced to change from one to the other. */
export function sameProgram(one: SimulatedBody, other: SimulatedBody): boolean {
  const program = ({ replicas: _, ...rest }: SimulatedBody) => JSON.stringify(rest)
  return program(one) === program(other)
}

/** One running process. */
export interface SimulatedReplica {
  readonly ordinal: number
  readonly name: string
  readonly digest: string
  readonly body: SimulatedBody
  readonly startedAtMs: number
  readonly restarts?: number
}
