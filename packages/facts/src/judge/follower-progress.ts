import { spanText } from '@windlass/interfaces/duration-text'
import type { FollowerSpec } from '@windlass/interfaces/follower-spec'

/** The heights of a follower and of its chain at one time. */
export interface FollowerSample {
  readonly atMs: number
  readonly height: number
  readonly chainHeight: number
}

/** What a series of samples has shown. */
export interface FollowerProgress {
  readonly latest: FollowerSample
  /** Rates are measured from this sample: the one with the largest lag since the follower last kept up. */
  readonly from: FollowerSample
  /** The sample with the smallest lag since then. */
  readonly closest: FollowerSample
  /** When its height last rose. */
  readonly roseAtMs?: number | undefined
  /** Since when the chain has had a new block that the follower has not reacted to. */
  readonly idleSinceMs?: number | undefined
}

/** `resting`: it lags, and no progress was seen, but its stall time is not over. */
export type FollowerState = 'keeps-up' | 'catching-up' | 'falling-behind' | 'resting' | 'stalled'

/** The two heights are not read at the same moment, so a constant lag varies by this much. */
const jitterBlocks = 1

export function lagOf({ height, chainHeight }: FollowerSample): number {
  return Math.max(0, chainHeight - height)
}

/** Whether a follower is so far above the head that the two heights cannot be compared, as after a reset of the chain. */
export function isAhead({ height, chainHeight }: FollowerSample, { maxLagBlocks }: FollowerSpec): boolean {
  return height - chainHeight > maxLagBlocks + jitterBlocks
}

/** Adds a sample. A height below the start of the measurement means a reindexing, which begins a new one. */
export function addSample(
  progress: FollowerProgress | undefined,
  sample: FollowerSample,
  { maxLagBlocks }: FollowerSpec,
): FollowerProgress {
  if (progress === undefined || sample.height < progress.from.height)
    return { latest: sample, from: sample, closest: sample }
  const { latest, from, closest, roseAtMs, idleSinceMs } = progress
  const hasRisen = sample.height > latest.height
  const hasNewBlock = sample.chainHeight > latest.chainHeight && lagOf(sample) > 0
  // After a rest, the rate counts from the largest lag.
  const startsOver = lagOf(sample) <= maxLagBlocks || lagOf(sample) > lagOf(from)
  return {
    latest: sample,
    from: startsOver ? sample : from,
    closest: startsOver || lagOf(sample) < lagOf(closest) ? sample : closest,
    roseAtMs: hasRisen ? sample.atMs : roseAtMs,
    idleSinceMs: hasRisen ? undefined : (idleSinceMs ?? (hasNewBlock ? sample.atMs : undefined)),
  }
}

export function followerState(progress: FollowerProgress, { maxLagBlocks, stallSeconds }: FollowerSpec): FollowerState {
  const { latest, from, closest, roseAtMs, idleSinceMs } = progress
  const isOverdue = (sinceMs: number) => latest.atMs - sinceMs >= stallSeconds * 1_000
  if (idleSinceMs !== undefined && isOverdue(idleSinceMs)) return 'stalled'
  if (lagOf(latest) <= maxLagBlocks) return 'keeps-up'
  if (roseAtMs === undefined || (idleSinceMs !== undefined && roseAtMs < from.atMs)) return 'resting'
  return lagOf(from) - lagOf(latest) > jitterBlocks && !isOverdue(closest.atMs) ? 'catching-up' : 'falling-behind'
}

/** Describes the state of a follower, with its rate and remaining time if it is catching up. */
export function describeFollower(name: string, progress: FollowerProgress, spec: FollowerSpec): string {
  const { latest, from, idleSinceMs = latest.atMs } = progress
  const lag = lagOf(latest)
  const behind = `${lag.toLocaleString('en')} ${lag === 1 ? 'block' : 'blocks'} behind ${spec.chain}`
  switch (followerState(progress, spec)) {
    case 'keeps-up':
      return `${name} is ${behind}`
    case 'resting':
      return `${name} is ${behind}, and was not seen to advance from height ${latest.height}`
    case 'falling-behind':
      return `${name} is ${behind}, and the gap does not shrink`
    case 'stalled':
      return `${name} has stood still at height ${latest.height} for ${spanText(latest.atMs - idleSinceMs)}, and is ${behind}`
    case 'catching-up': {
      const measuredMs = latest.atMs - from.atMs
      const perSecond = Number((((latest.height - from.height) * 1_000) / measuredMs).toPrecision(2))
      const remainingMs = (lag * measuredMs) / (lagOf(from) - lag)
      return `${name} is catching up: ${behind}, it adds ${perSecond} a second, about ${spanText(remainingMs)} remain`
    }
  }
}
