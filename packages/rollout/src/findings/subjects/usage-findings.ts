import { alertBounds } from '@windlass/interfaces/alert-bounds'
import { spanText } from '@windlass/interfaces/duration-text'
import type { ContainerUse, Survey, VolumeUse } from '@windlass/target/survey'
import { bytesText } from '../../capacity/container-advice.ts'
import type { Baseline } from '../../gates/baseline-record.ts'
import type { Cause } from '../causes.ts'
import { type Finding, findingFor } from '../finding.ts'

/** Share of its memory limit at which a container is about to be killed. */
const memoryAtLimit = 0.95

/** Volumes, CPU and memory that cause a failure now or soon. */
export function usageFindings(
  { atMs, volumes, containers }: Survey,
  before: Baseline['disks'] = {},
): readonly Finding[] {
  return [
    ...volumes.flatMap((volume) => volumeFindings(volume, timeLeftMs(volume, atMs, before))),
    ...containers.flatMap(containerFindings),
  ]
}

/** Share of a volume that is used; `undefined` if it could not be measured. */
export function fullShare({ capacityBytes, availableBytes }: VolumeUse): number | undefined {
  if (capacityBytes === undefined || availableBytes === undefined || capacityBytes === 0) return undefined
  return 1 - availableBytes / capacityBytes
}

/** The minimum interval over which disk growth is estimated. */
const growthMs = 60_000

/** The time until a volume is full, at its mean growth since the baseline; undefined if it has not grown. */
function timeLeftMs(volume: VolumeUse, nowMs: number, disks: Baseline['disks']): number | undefined {
  const { name, capacityBytes = 0, availableBytes = 0 } = volume
  const { atMs = nowMs, usedBytes = 0 } = disks[name] ?? {}
  const grownBytes = capacityBytes - availableBytes - usedBytes
  return nowMs - atMs >= growthMs && grownBytes > 0 ? (availableBytes / grownBytes) * (nowMs - atMs) : undefined
}

function volumeFindings(volume: VolumeUse, leftMs: number | undefined): readonly Finding[] {
  const { name, component, state, detail, expandable, capacityBytes = 0, availableBytes = 0 } = volume
  const found = (cause: Cause, facts: string) => [
    findingFor(cause, { component: component || undefined, subject: name, facts }),
  ]
  if (state === 'lost') return found('volume-lost', `the claim ${name} lost its volume: ${detail}`)
  if (state === 'waiting') return found('volume-not-bound', `the claim ${name} is not bound: ${detail}`)
  const share = fullShare(volume)
  if (share === undefined || share < alertBounds.volumeFilling) return []
  const left = `${bytesText(availableBytes)} of ${bytesText(capacityBytes)} left`
  const fixed = expandable === false ? '; it cannot be expanded' : ''
  const lasts = leftMs ? `, which lasts about ${spanText(leftMs)}` : ''
  const facts = `${name} is ${Math.floor(share * 100)} % full: ${left}${lasts}${fixed}`
  if (share < alertBounds.volumeAlmostFull) return found('volume-filling', facts)
  return found(expandable === false ? 'volume-full-fixed' : 'volume-full', facts)
}

function containerFindings({ component, replica, container, used, limits }: ContainerUse): readonly Finding[] {
  const findings: Finding[] = []
  const add = (cause: Cause, use: string, state?: Finding['state']) => {
    const facts = `${container} of ${replica} uses ${use}`
    findings.push(findingFor(cause, { state, component, replica, subject: container, facts }))
  }
  const memory = shareOf(used.memoryBytes, limits.memoryBytes)
  if (memory >= alertBounds.ofLimit) {
    const bytes = `${bytesText(used.memoryBytes ?? 0)} of ${bytesText(limits.memoryBytes ?? 0)}`
    const percent = `${Math.floor(memory * 100)} % of its memory limit (${bytes})`
    add('memory-high', `${percent}, and is killed at 100 %`, memory >= memoryAtLimit ? 'degraded' : undefined)
  }
  if (shareOf(used.cpuMillis, limits.cpuMillis) >= alertBounds.ofLimit)
    add('cpu-high', `${used.cpuMillis}m of its CPU limit of ${limits.cpuMillis}m, and is throttled`)
  return findings
}

function shareOf(used = 0, limit = 0): number {
  return limit === 0 ? 0 : used / limit
}
