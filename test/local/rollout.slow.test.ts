import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { RolloutPlace } from '../support/harness/rollout-place.ts'

describe('a deploy on one machine', () => {
  let place: RolloutPlace

  beforeAll(async () => {
    place = await RolloutPlace.make()
    expect((await place.deploy(place.render({ version: 1 }))).at(-1)).toBe('result deployed')
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('that is repeated has nothing to do', async () => {
    expect(await place.deploy(place.render({ version: 1 }))).toEqual(['result unchanged'])
  })

  test('that crashes is rolled back at its first replica', async () => {
    const said = await place.deploy(place.render({ version: 2, behaviour: 'crash' }))
    expect(said.at(-1)).toBe('result rolled-back')
    expect(said.filter((line) => line.startsWith('operation-started replace'))).toEqual([
      'operation-started replace:processes/api:0',
      'operation-started replace:processes/api:0',
    ])
    expect(await place.runsExactly(place.render({ version: 1 }))).toBe(true)
    expect((await place.releases()).at(-1)?.paragraph).toMatch(
      /^api-0 crashes: it exited with code 7.* api-1 and api-2 keep serving\. Everything was rolled back to release 1.* version 2 cannot start/s,
    )
    expect(await place.health()).toMatchObject({ state: 'healthy' })
  })

  test('that renames a component gives its port to the new one, and back if that fails', async () => {
    const web = { name: 'page' }
    const said = await place.deploy(place.render({ version: 1, web: { ...web, behaviour: 'crash' } }))
    expect(said.at(-1)).toBe('result rolled-back')
    expect(await place.runsExactly(place.render({ version: 1 }))).toBe(true)
    expect((await place.deploy(place.render({ version: 1, web }))).at(-1)).toBe('result deployed')
    expect(await place.runsExactly(place.render({ version: 1, web }))).toBe(true)
    expect((await place.deploy(place.render({ version: 1 }))).at(-1)).toBe('result deployed')
  })
})
