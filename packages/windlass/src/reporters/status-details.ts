import { durationText } from '@windlass/interfaces/duration-text'
import { sizeText } from '@windlass/interfaces/wording'
import type { HealthReason, ReleaseHealth } from '@windlass/rollout/health'
import { idleStateOf, type ReleaseStatusReport, type ReplicaStatus } from '@windlass/rollout/status'
import { type ReportedReadiness, stoppedReason } from '@windlass/target/observation'
import { tableLines } from './text-layout.ts'

const header = ['REPLICA', 'STATE', 'RELEASE', 'FOR', 'RESTARTS', 'MEMORY', 'HEIGHT', 'PEERS', 'ADDRESSES']

/** Lists what `--verbose` adds to a status: every reason of the health, and all facts of the replicas and workloads. */
export function statusDetails(report: ReleaseStatusReport): readonly string[] {
  const { health, replicas, workloads = [] } = report
  const workloadRows = workloads.map((workload) => {
    const { name, kind, component, readiness, serving, pods, desired } = workload
    const isDown = readiness?.state === 'ready' && pods.length === 0 && desired > 0
    const state = readiness === undefined || isDown ? idleStateOf(workload) : stateText(readiness)
    return [name, kind, component, state, kind === 'CronJob' ? '-' : `${serving} of ${Math.max(pods.length, desired)}`]
  })
  const tables = [
    [header, ...replicas.map(replicaCells)],
    [['WORKLOAD', 'KIND', 'COMPONENT', 'STATE', 'SERVING'], ...workloadRows],
  ]
  return [...healthLines(health), ...tables.flatMap((rows) => (rows.length > 1 ? ['', ...tableLines(rows)] : [])), '']
}

/** The state in one line, then every reason. */
export function healthLines(health: ReleaseHealth): readonly string[] {
  const { state, release, reasons } = health
  const [only, ...others] = reasons
  if (health.isStopped) return [`stopped: ${only?.reason ?? 'all components were stopped with `windlass stop`'}`]
  if (release === undefined && only && others.length === 0) return [`${state}: ${only.reason}`]
  return [healthLine(health), ...reasons.map(reasonLine)]
}

/** `healthy: release 3 (local) is deployed` */
function healthLine(health: ReleaseHealth): string {
  const { release } = health
  if (release === undefined) return `${health.state}: no release`
  if (release === 'unseen') return `${health.state}: cannot read the releases`
  return `${health.state}: release ${release.number} (${release.environment}) is ${release.status}`
}

function reasonLine({ state, component, reason }: HealthReason): string {
  return `  ${state}: ${component === undefined ? '' : `${component}: `}${reason.replaceAll('\n', '\n    ')}`
}

function stateText({ state, reason }: ReportedReadiness): string {
  if (reason === stoppedReason) return 'stopped'
  return state === 'ready' ? 'ready' : `${state} (${reason})`
}

function replicaCells(replica: ReplicaStatus): string[] {
  const { readiness, release, restarts, memoryBytes, height, lagBlocks, peers, addresses } = replica
  return [
    replica.replica,
    stateText(readiness),
    ...(readiness.reason === 'External'
      ? ['-', '-', '-']
      : [String(release ?? 'unknown'), durationText(replica.ageMs), String(restarts)]),
    memoryBytes === undefined ? '-' : sizeText(memoryBytes),
    height === undefined ? '-' : `${height}${lagBlocks === undefined ? '' : ` (lag ${lagBlocks})`}`,
    peers === undefined ? '-' : String(peers),
    addressText(addresses),
  ]
}

/** `127.0.0.1 p2p 8545, rpc 8546`: the host only once if all ports share it. */
function addressText(addresses: Readonly<Record<string, string>>): string {
  const entries = Object.entries(addresses)
  const hostOf = (address: string) => address.slice(0, address.lastIndexOf(':'))
  const [host, ...others] = new Set(entries.map(([, address]) => hostOf(address)))
  if (host === undefined || others.length > 0) return entries.map(([name, address]) => `${name} ${address}`).join(', ')
  const ports = entries.map(([name, address]) => `${name} ${address.slice(host.length + 1)}`)
  return `${host} ${ports.join(', ')}`
}
