import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { FaultyPlace, standInProgram } from '../harness/faults/faulty-place.ts'
import { missingImage } from '../harness/stacks/stand-in-components.ts'

const components = {
  store: { kind: 'database', ...standInProgram, replicas: 2, storage: { size: '16Mi' } },
  api: { kind: 'service', ...standInProgram, phase: 'core', replicas: 2 },
  page: { kind: 'service', ...standInProgram, needs: ['api'] },
}

describe('a release in which', () => {
  let place: FaultyPlace

  beforeAll(async () => {
    place = await FaultyPlace.deploy({ components, leastReady: 4 })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const podUids = async () =>
    new Map((await place.commands.objects('/api/v1', 'pods')).map(({ metadata }) => [metadata.name, metadata.uid]))

  test('a StatefulSet is stuck on a missing image is rolled back, and its other pod is not affected', async () => {
    const before = await podUids()
    const missing = await missingImage()
    const report = await place.fails({ store: { image: missing } })
    expect(report).toMatch(/^tested-store-1 cannot run, since its image is not in the registry: store: .*:missing/m)
    expect(report).toContain('tested-store-0 keeps serving.')
    const after = await podUids()
    expect(after.get('tested-store-0')).toBe(before.get('tested-store-0'))
    expect(after.get('tested-store-1')).not.toBe(before.get('tested-store-1'))
  })

  test('a StatefulSet is stuck on a crashing revision is recovered by the next deploy', async () => {
    const crash = { env: { FAULT: 'crash-at-start', EXIT_CODE: '6' } }
    const { report, health } = await place.isLeft({ store: crash })
    expect(report).toMatch(/^tested-store-1 crashes: store was restarted 2 times; it exited with code 6\. /m)
    expect(report).toMatch(/^Its last lines:\n(.*\n)*? {2}.*crashes .*exitCode=6/m)
    expect(health.exitCode).toBe(1)
    expect(health.stdout).toMatch(/^degraded: /m)
    expect(health.stdout).toMatch(/^ {2}degraded: store: tested-store-1 crashes: .*exited with code 6/m)
    await place.comes({})
  })
})
