import { hash } from 'node:crypto'
import type { RouteReply } from '@windlass/target/ingress-route'
import { expect, test } from 'vitest'
import { type SiteState, simulatedSite } from '../../packages/rollout/testing/simulated-site.ts'

const firstSeed = Number(process.env['SIMULATION_FIRST_SEED'] ?? 70_001)
const errorShare = 0.02
const longestStartMs = 45_000
const errors: readonly (number | RouteReply)[] = [
  500,
  502,
  503,
  504,
  { kind: 'answer', status: 502, body: 'entry' },
  { kind: 'unreachable', detail: 'ECONNRESET' },
]

/**
 * Upgrades a random site. Half of the new versions answer 502 for a while although they are ready, and a `broken` one never
 * stops. `tookMs` is simulated time.
 */
async function upgrade(seed: number, variant: 'good' | 'broken' | 'unmeasured') {
  let draws = 0
  const random = () => hash('sha256', `${seed} ${draws++}`, 'buffer').readUInt32BE() / 2 ** 32
  const startMs = random() < 0.5 ? 0 : random() * longestStartMs
  const respond = ({ version, ageMs }: SiteState) => {
    if (random() < errorShare) return errors[Math.floor(random() * errors.length)] ?? 500
    return version === 2 && (variant === 'broken' || ageMs < startMs) ? 502 : 200
  }
  const checks = random() < 0.5 ? [{ get: '/items' }] : undefined
  const { deploy, clock } = await simulatedSite(respond, {
    paths: ['/', '/api', '/rpc'].slice(0, 1 + Math.floor(random() * 3)),
    route: { isLocal: random() < 0.5 },
    settings: { web: { checks: variant === 'unmeasured' ? false : checks } },
  })
  const startedMs = clock.nowMs()
  const result = await deploy(2)
  const outcome = 'verdict' in result ? result.verdict.outcome : undefined
  return { seed, startMs, state: result.state, outcome, tookMs: clock.nowMs() - startedMs }
}

async function upgrades(count: number, variant: Parameters<typeof upgrade>[1]) {
  const results = []
  for (let seed = 0; seed < count; seed++) results.push(await upgrade(firstSeed + seed, variant))
  return results
}

test('none of 1,000 good releases with background errors and slow starts is rolled back', async () => {
  const results = await upgrades(1_000, 'good')
  expect(results.filter(({ state, outcome }) => state !== 'deployed' || outcome === 'failed')).toEqual([])

  const { tookMs: unmeasuredMs } = await upgrade(0, 'unmeasured')
  const prompt = results.filter(({ startMs }) => startMs === 0)
  expect(prompt.filter(({ outcome, tookMs }) => outcome !== 'verified' || tookMs > unmeasuredMs + 2_000)).toEqual([])
})

test('the same errors hide none of 200 broken releases', async () => {
  expect((await upgrades(200, 'broken')).filter(({ state }) => state !== 'rolled-back')).toEqual([])
})
