import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'
import { programProject, serverAnswering } from '../support/harness/program-project.ts'

test.each([
  ['home/records/release-000002.json', { format: 99 }],
  ['home/secrets/revisions.json', { version: 99 }],
  ['home/records/start-rules.json', { version: 99 }],
])('beside %s in a later format, only logs, stop and down work', async (record, mark) => {
  await using place = await Place.make()
  const { describe, windlass, get } = programProject(place)
  describe({})
  for (const version of [1, 2]) {
    place.write('api/main.js', serverAnswering(String(version)))
    expect(await windlass('deploy')).toMatch(/^0 /)
  }
  const later = JSON.stringify({ ...JSON.parse(place.read(record)), ...mark })
  place.write(record, later)
  place.write('api/main.js', serverAnswering('3'))

  expect(await windlass('status')).toMatch(/later version of Windlass.*Upgrade Windlass/s)
  for (const command of [
    'plan',
    'deploy',
    'deploy --component api',
    'rollback',
    'rollback 1',
    'restart',
    'scale api 2',
  ])
    expect(await windlass(command), command).toMatch(/^1 .*Upgrade Windlass/s)
  expect(await get()).toBe('2')

  for (const command of ['logs api', 'stop api', 'down --yes']) expect(await windlass(command), command).toMatch(/^0 /)
  await expect(get()).rejects.toThrow()
  expect(place.read(record)).toBe(later)
})
