import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

test('a command that follows others in their process ends as it does in one of its own', async () => {
  await using first = await Place.make()
  await using second = await Place.make()
  await first.done(['init'])
  expect(await first.run(['chek'])).toMatchObject({ exitCode: 64 })
  for (const words of [['--version'], ['check'], ['history', '--json']])
    expect(await second.run(words)).toEqual(await second.run(words, { ownProcess: true }))
})

test('a command that exceeds its time limit is reported, and the next one runs', async () => {
  await using place = await Place.make()
  place.write('windlass.yaml', 'name: shop\ncomponents: { idle: { kind: service, run: [sleep, "600"] } }\n')
  await place.done(['up', '--detach'])
  await expect(place.run(['logs', '--follow'], { maxRunMs: 100 })).rejects.toThrow('logs --follow ran for over 0.1 s')
  expect((await place.done(['status'])).stdout).toMatch(/^idle +running/m)
})
