import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { FaultyPlace, standInProgram } from '../harness/faults/faulty-place.ts'

const components = {
  api: { kind: 'service', ...standInProgram, phase: 'core', replicas: 2 },
  page: { kind: 'service', ...standInProgram, needs: ['api'] },
}

const small = standInProgram.resources
const tight = { ...small, limits: { ...small.limits, memory: '72Mi' } }

describe('a program that', () => {
  let place: FaultyPlace

  beforeAll(async () => {
    place = await FaultyPlace.deploy({ components, leastReady: 3 })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('needs two attempts to start is not stopped', async () => {
    await place.comes({ api: { env: { FAULT: 'crash-at-start', CRASHES: '1', EXIT_CODE: '5' } } })
    const rows = (await place.commands.rows()).filter(({ component }) => component === 'api')
    expect(rows.map(({ readiness, restarts }) => [readiness.state, restarts])).toEqual([
      ['ready', 1],
      ['ready', 1],
    ])
  })

  test('never becomes ready fails at the time limit, with the response of its probe', async () => {
    // Enough time for it to start running, even on a busy host.
    const report = await place.fails({ api: { env: { FAULT: 'not-ready' } } }, '--timeout', '40')
    expect(report).toMatch(
      /^tested-api-test-\S+ (is not ready|cannot run), since its probe does not pass: .*503.* Release \d+ stopped at the step "api changes, and its replicas restart", not done within 40 s\./m,
    )
    expect(report).toMatch(/tested-api-\S+ and tested-api-\S+ keep serving\./)
  })

  test('exceeds its memory limit is reported with that limit', async () => {
    // It is ready for a moment, too short for the cluster to remove an older pod in exchange.
    const report = await place.fails({ api: { env: { FAULT: 'grow-memory' }, resources: tight } })
    expect(report).toMatch(
      /^tested-api-\S+ cannot run, since it needs more memory than its limit: api was restarted 2 times; it exited with code 137 \(OOMKilled, at its memory limit of 72Mi\)\. /m,
    )
    expect(report).toMatch(/^Its last lines:\n(.*\n)*? {2}.*fault=grow-memory/m)
    expect(report).toContain('what to do: windlass explain container-memory-high')
  })

  test('crashes after its release was deployed makes health degraded, with the reason', async () => {
    place.commands.write({ page: { env: { FAULT: 'crash', FAULT_AFTER_MS: '40000', EXIT_CODE: '4' } } })
    await place.commands.ends(0, 'deploy')
    await expect
      .poll(async () => (await place.commands.run('health')).stdout, { timeout: 600_000, interval: 3_000 })
      .toMatch(/^ {2}degraded: page: tested-page-\S+ crashes: page .*exited with code 4/m)
    // Only the pods of the API: the crashing pods are not ready at times, until they are replaced.
    await place.comes({}, { leastReady: 2 })
  })
})
