import type { Survey } from '@windlass/target/survey'
import { describe, expect, it } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { SimulatedClock } from '../../testing/simulated-clock.ts'
import { SimulatedTarget } from '../../testing/simulated-target.ts'
import { SimulatedWorld } from '../../testing/simulated-world.ts'
import { capacityOf } from './capacity.ts'
import { fullRequests, pastSurveys } from './history.ts'

const dayMs = 86_400_000
const mebibyte = 2 ** 20
const atMs = 30 * dayMs
const now: Survey = {
  atMs,
  containers: ['api-7f-x', 'api-7f-y'].map((replica) => ({
    component: 'api',
    replica: `shop-${replica}`,
    container: 'api',
    used: { cpuMillis: 20, memoryBytes: 160 * mebibyte },
    requests: { cpuMillis: 100, memoryBytes: 200 * mebibyte },
    limits: { cpuMillis: 500, memoryBytes: 400 * mebibyte },
  })),
  volumes: [
    {
      name: 'data',
      component: 'store',
      state: 'bound',
      detail: '',
      requestedBytes: 1000 * mebibyte,
      capacityBytes: 1000 * mebibyte,
      availableBytes: 300 * mebibyte,
    },
  ],
  machines: [],
  gaps: [],
}

/** Memory that grew from 100 MiB by 2 MiB a day, in pods that have been replaced since, and a volume that fills. */
function answer(query: string): unknown {
  const values = Array.from({ length: 30 }, (_, day) => {
    const value = query.includes('working_set')
      ? (100 + 2 * day) * mebibyte
      : query.includes('available')
        ? (900 - 20 * day) * mebibyte
        : query.includes('capacity')
          ? 1000 * mebibyte
          : 20
    return [(day * dayMs) / 1000, String(value)]
  })
  const metric = query.includes('kubelet')
    ? { persistentvolumeclaim: 'data' }
    : { pod: 'shop-api-6a-z', container: 'api' }
  return { status: 'success', data: { resultType: 'matrix', result: [{ metric, values }] } }
}

describe('the history of use in Prometheus', () => {
  it('gives the advice of a long measurement, and says when requests and volumes are full', async () => {
    const target = extendTarget(new SimulatedTarget(new SimulatedWorld(new SimulatedClock())), {
      otherPods: {
        askPods: async ({ path }: { readonly path: string }) => [
          JSON.stringify({ status: 'success', data: { resultType: 'matrix', result: [] } }),
          JSON.stringify(answer(new URL(path, 'http://prometheus').searchParams.get('query') ?? '')),
        ],
      },
    })
    const workload = { component: 'api', resource: 'apps/v1/Deployment/shop-api', replicas: 2, gates: [] }
    const rendered = { workloads: [{ ...workload, rolling: { kind: 'together' } as const }] }
    const { signal } = new AbortController()
    const samples = await pastSurveys({ target, rendered, namespace: 'shop', now, sinceMs: atMs, signal })
    const { containers, volumes, window } = capacityOf(samples, rendered)
    expect(window).toEqual({ fromMs: 0, toMs: atMs, samples: 31 })
    expect(containers).toMatchObject([{ replicas: 2, memory: { peak: 160 * mebibyte } }])
    expect(volumes[0]?.reason).toContain('at this rate it is full in 15 days')
    expect(fullRequests(samples)).toEqual([
      expect.stringMatching(/^the memory that api uses reaches its request in 1\d days$/),
    ])
    const withinMinutes = samples.map((sample, minute) => ({ ...sample, atMs: minute * 60_000 }))
    expect(fullRequests(withinMinutes)).toEqual([])
  })
})
