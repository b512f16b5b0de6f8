import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { outside, outsideClient } from '../harness/clients/outside-client.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { missingImage, standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

/** Enough for the requests, even if other tests use the rest of the host. */
const small = { requests: { cpu: '100m', memory: '32Mi' }, limits: { cpu: '500m', memory: '128Mi' } }

/** A service with hand-written external access. */
const components = {
  api: { ...standInService, replicas: 2, resources: small },
  outside,
}

const perSecond = 200
const leastRequests = 20_000

describe('a client outside the cluster', () => {
  let place: CommandPlace

  beforeAll(async () => {
    place = await CommandPlace.make({
      stack: { components },
      images: await standInImages(),
    })
    await place.ends(0, 'deploy')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('gets all answers during updates, a failed update, and rollbacks', async () => {
    await using client = await outsideClient(place, { perSecond })
    await place.ends(0, 'set', 'config', 'api', 'greeting=one')
    await place.ends(3, 'set', 'image', 'api', await missingImage())
    place.write({ api: { env: { VERSION: '2' } } })
    await place.ends(0, 'deploy')
    place.write({ api: { env: { VERSION: '3', FAULT: 'crash-at-start' } } })
    await place.ends(3, 'deploy')
    await place.ends(0, 'rollback')
    for (let update = 1; client.sent < leastRequests; update++)
      await place.ends(0, 'set', 'config', 'api', `greeting=${update}`)

    const { requests, failures, connections, answers } = await client.stop()
    expect(failures).toEqual([])
    expect(requests).toBeGreaterThanOrEqual(leastRequests)
    expect(connections.new).toBe(Math.ceil(requests / 2))
    expect(connections.kept).toBeLessThan(requests / 20)
    const versions = new Set([...answers.keys()].map((answer) => JSON.parse(answer).version))
    expect(versions).toEqual(new Set(['1', '2']))
  })
})
