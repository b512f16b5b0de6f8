import { testSeed } from '@windlass/interfaces/testing/generated-inputs'
import { describe, expect, it } from 'vitest'
import { chanceOf } from './compare-versions.ts'
import { judgeTraffic } from './judge-traffic.ts'
import { countsIn, noRequests, type RequestCounts } from './request-counts.ts'

/** The share of requests with each status, and of those that take 2 s. */
type Version = Readonly<Partial<Record<'404' | '499' | '500' | 'slow', number>>>

/** Mulberry32 */
function randomOf(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

function counter(version: Version, random: () => number) {
  const statuses: Record<string, number> = {}
  const slowerThan = { '0.1': 0, '0.3': 0, '1.2': 0, '5': 0 }
  const counts = { requests: 0, failed: 0, seconds: 0, statuses, slowerThan }
  const shares = Object.values(version)
  const limits = Object.keys(version).map(
    (kind, at) => [kind, shares.slice(0, at + 1).reduce((sum, one) => sum + one)] as const,
  )
  const unusual = limits.at(-1)?.[1] ?? 0
  const request = () => {
    const drawn = random()
    const kind = drawn < unusual ? limits.find(([, limit]) => drawn < limit)?.[0] : undefined
    counts.requests++
    // Slow enough on average that a tail does not double the mean.
    counts.seconds += kind === 'slow' ? 2 : 0.09
    if (kind === 'slow') for (const bound of ['0.1', '0.3', '1.2'] as const) slowerThan[bound]++
    else if (kind !== undefined) {
      counts.failed++
      statuses[kind] = (statuses[kind] ?? 0) + 1
    }
  }
  return { counts, request }
}

interface Rollout {
  readonly steps: readonly number[]
  readonly requests: number
  readonly minutes: number
  readonly keepMinutes: number
}

const perLook = 50
const names = { next: 'release 2', old: 'release 1' }

function judged(percent: number, counts: { old: RequestCounts; next: RequestCounts }, rollout: Rollout, nowMs: number) {
  const keepMs = percent === 100 ? rollout.keepMinutes * 60_000 : 0
  const counters = { pods: { labels: {}, port: 9100 }, old: [], next: [] }
  const place = { component: 'api-next', resource: 'api-next', replicas: 1, counters, confirm: false }
  const canary = { ...place, requests: rollout.requests, stepMs: rollout.minutes * 60_000, keepMs }
  const seen = { decision: undefined, harm: undefined, problems: [] }
  return judgeTraffic({ ...seen, percent, trial: canary, counts, names, startedMs: 0, nowMs })
}

/** One release under 25 requests a second, judged every two seconds as the gates do. */
function isStopped(versions: { old: Version; next: Version }, rollout: Rollout, random: () => number): boolean {
  let usual = counter(versions.old, random)
  for (let request = 0; request < Math.max(rollout.requests, 20 * perLook); request++) usual.request()
  for (const percent of [...rollout.steps, 100]) {
    const [old, next] = [percent === 100 ? usual : counter(versions.old, random), counter(versions.next, random)]
    for (let nowMs = 0; ; nowMs += 2_000) {
      const { state } = judged(percent, { old: old.counts, next: next.counts }, rollout, nowMs)
      if (state === 'fail') return true
      if (state === 'pass') break
      for (let request = 0; request < perLook; request++) (100 * random() < percent ? next : old).request()
    }
    usual = old
  }
  return false
}

/** `RELEASES=500 SEED=7` repeats the figures of bench/README.md. */
const releases = Number(process.env['RELEASES'] ?? 100)
const noisy = { '500': 0.02, '404': 0.1 }
const rollouts: readonly (readonly [string, Rollout])[] = [
  ['a short canary', { steps: [10, 50], requests: 100, minutes: 1, keepMinutes: 0 }],
  ['the default canary', { steps: [5, 25, 50], requests: 1000, minutes: 30, keepMinutes: 0 }],
  ['a short blue-green', { steps: [], requests: 100, minutes: 1, keepMinutes: 0 }],
  ['the default blue-green', { steps: [], requests: 1000, minutes: 30, keepMinutes: 10 }],
]

describe.each(rollouts)('%s', (_, rollout) => {
  const stoppedShare = (old: Version, next: Version) => {
    const random = randomOf(testSeed())
    return (
      Array.from({ length: releases }, () => isStopped({ old, next }, rollout, random)).filter(Boolean).length /
      releases
    )
  }

  it.for([{}, noisy, { ...noisy, slow: 0.02 }])(
    'stops at most 1 of 100 versions that are as good as the old one: %j',
    async (both, { annotate }) => {
      const share = stoppedShare(both, both)
      expect(share).toBeLessThanOrEqual(0.01)
      await annotate(`${100 * share} % stopped`)
    },
  )

  it.for<[Version, Version]>([
    [{}, { '404': 1 }],
    [{}, { '499': 0.04 }],
    [{}, { '500': 0.1 }],
    [{}, { slow: 0.04 }],
    [noisy, { '404': 1 }],
    [noisy, { ...noisy, '499': 0.04 }],
    [noisy, { ...noisy, '500': 0.12 }],
  ])('stops at least 95 of 100 versions that go from %j to %j', async ([old, next], { annotate }) => {
    const share = stoppedShare(old, next)
    expect(share).toBeGreaterThanOrEqual(0.95)
    await annotate(`${100 * share} % stopped`)
  })
})

const short = { steps: [], requests: 100, minutes: 1, keepMinutes: 0 }

it.each([50, 100])('does not pass at %i percent if no request to the old version was counted', (percent) => {
  const counts = { old: noRequests, next: { ...noRequests, requests: 500, failed: 10 } }
  expect(judged(percent, counts, short, 2_000).state).toBe('waiting')
  expect(judged(percent, counts, short, 60_000)).toEqual({
    state: 'fail',
    reason: expect.stringContaining('no request to release 1 was counted'),
  })
})

it('names the status that became more frequent', () => {
  const old = { ...noRequests, requests: 900 }
  const next = { ...noRequests, requests: 100, failed: 8, statuses: { '499': 8 } }
  expect(judged(10, { old, next }, short, 0).reason).toContain(
    '8 of 100 were abandoned by their client (release 1: 0 of 900)',
  )
})

it('computes the exact chance of a table', () => {
  // Of the 70 ways to choose four of eight cups, 17 have three or four of the right ones.
  expect(chanceOf({ requests: 4, failed: 3 }, { requests: 4, failed: 1 })).toBeCloseTo(17 / 70)
  expect(chanceOf({ requests: 4, failed: 4 }, { requests: 4, failed: 0 })).toBeCloseTo(1 / 70)
})

it('reads statuses and slow answers under the labels of Traefik before and from 3.7.6, without WebSockets', () => {
  const line = (name: string, labels: string, service: string, count: number) =>
    `traefik_service_${name}{${labels},service="${service}@kubernetesgateway"} ${count}`
  const [before, after] = ['shop-api-http-80', 'httproute-shop-entry-gw-0-abc-svc-shop-api-0']
  const page = [
    line('requests_total', 'code="200"', before, 90),
    line('requests_total', 'code="404"', after, 10),
    line('requests_total', 'code="500"', 'httproute-shop-entry-gw-0-abc-svc-shop-api-next-0', 7),
    line('request_duration_seconds_bucket', 'code="200",le="0.3"', before, 85),
    line('request_duration_seconds_bucket', 'code="200",le="+Inf"', before, 90),
    line('request_duration_seconds_bucket', 'protocol="websocket",le="+Inf"', before, 3),
  ].join('\n')
  expect(countsIn(page, [`${before}@kubernetesgateway`, 'httproute-*-svc-shop-api-#@kubernetesgateway'])).toEqual({
    requests: 100,
    failed: 10,
    seconds: 0,
    statuses: { '404': 10 },
    slowerThan: { '0.3': 5 },
  })
})
