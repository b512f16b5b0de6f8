import { variableOfKey } from '@windlass/interfaces/process-environment'
import { localPort } from '@windlass/stack/replicas'
import type { SecretSource } from '@windlass/stack/secret'
import type { ProcessReplica, ProcessSecret, ProcessSet } from '@windlass/target/process-set'
import { unrenderable } from '../unrenderable.ts'
import { portVariable, secretFileVariable } from '../variable-names.ts'

interface Runnable {
  readonly image: string
  readonly env: Readonly<Record<string, string>>
  readonly secrets: Readonly<Record<string, SecretSource>>
}

/** Time limit for a process to drain, and how often a permanent process may fail before it counts as broken. */
const stopGraceMs = 10_000
const kept = { policy: 'always', budget: 3, windowMs: 60_000 } as const

/** The replicas of a component as processes of this host, with everything that all kinds of programs have in common. */
export function processSet(options: {
  readonly name: string
  readonly component: Runnable
  readonly args?: readonly string[]
  readonly config: Readonly<Record<string, unknown>>
  /** Variables with the addresses of other components. */
  readonly connections?: Readonly<Record<string, string>>
  readonly replicas: number
  readonly isSideBySide?: boolean
  /** Ports of the first replica. */
  readonly ports: ProcessReplica['ports']
  /** Variables of one replica, in addition to those with its name and its own ports. */
  readonly environment?: (ordinal: number) => Readonly<Record<string, string>>
  readonly probes?: ProcessSet['probes']
  readonly restart?: ProcessSet['restart']
  readonly directory?: string | undefined
  readonly container?: ProcessSet['container']
}): ProcessSet {
  const { name, component } = options
  const spare = options.replicas === 1 ? replicaOf(options, 1) : undefined
  return {
    kind: 'processes',
    program: component.image,
    arguments: [...(options.args ?? [])],
    directory: options.directory,
    container: options.container,
    config: { ...options.config },
    environment: { ...options.connections, ...component.env },
    secrets: Object.entries(component.secrets).map(([secret, source]) => secretOf(name, secret, source)),
    replicas: Array.from({ length: options.replicas }, (_, ordinal) => replicaOf(options, ordinal)),
    sideBySide: options.isSideBySide ? { spare } : undefined,
    probes: options.probes ?? {},
    restart: options.restart ?? kept,
    stopGraceMs,
  }
}

function secretOf(component: string, name: string, source: SecretSource): ProcessSecret {
  const fileVariable = secretFileVariable(name)
  if (source.from === 'env') return { name, fileVariable, source: { from: 'env', variable: source.variable } }
  if (source.from === 'file') return { name, fileVariable, source: { from: 'file', path: source.path } }
  if (source.from === 'literal') return { name, fileVariable, source: { from: 'literal', value: source.value } }
  throw unrenderable(component, `its secret \`${name}\` is stored in a cluster`)
}

export const loopback = '127.0.0.1'

function replicaOf(options: Parameters<typeof processSet>[0], ordinal: number): ProcessReplica {
  const name = `${options.name}-${ordinal}`
  const ports = Object.entries(options.ports).map(([port, base]) => [port, localPort(base, ordinal)] as const)
  return {
    name,
    ordinal,
    ports: Object.fromEntries(ports),
    environment: {
      [variableOfKey('name')]: name,
      ...Object.fromEntries(
        ports.map(([port, number]) => [portVariable(port), String(options.container?.ports[port] ?? number)]),
      ),
      ...options.environment?.(ordinal),
    },
  }
}

/** JSON-RPC addresses of the nodes of a chain, in the order of the replicas. */
export function rpcUrls(chain: { readonly replicas: number; readonly ports: { readonly rpc: number } }): string[] {
  return Array.from(
    { length: chain.replicas },
    (_, ordinal) => `http://${loopback}:${localPort(chain.ports.rpc, ordinal)}`,
  )
}
