import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

test('status shows a pending edit after another component was scaled, but not the scaling itself', async () => {
  await using place = await Place.make()
  const idle = { kind: 'service', run: ['sleep', '600'] }
  const write = (env: object) =>
    place.write('windlass.yaml', JSON.stringify({ name: 'app', components: { api: { ...idle, env }, worker: idle } }))
  const statusAfterScaling = async (replicas: string) => {
    await place.done(['scale', 'worker', replicas])
    return (await place.done(['status'])).stdout
  }
  write({})
  await place.done(['up', '--detach'])
  write({})
  expect(await statusAfterScaling('2')).not.toContain('Not deployed')
  write({ VERSION: '2' })
  expect(await statusAfterScaling('3')).toContain('Not deployed: windlass.yaml')
})

test('after a rollback, status advises no deploy of the files that were rolled back', async () => {
  await using place = await Place.make()
  const write = (run: readonly string[]) =>
    place.write('windlass.yaml', JSON.stringify({ name: 'app', components: { api: { kind: 'service', run } } }))
  const advice = async () => /^Not deployed: windlass.yaml\. (.*)/m.exec((await place.done(['status'])).stdout)?.[1]
  write(['sleep', '600'])
  await place.done(['up', '--detach'])
  write(['sleep', '601'])
  expect(await advice()).toMatch(/^To apply your edits/)
  await place.done(['deploy'])
  await place.done(['rollback'])
  expect(await advice()).toMatch(/^A deploy may bring back what was rolled back/)
})

test('a deploy names the empty `files` that hides an edit', async () => {
  await using place = await Place.make()
  const api = { kind: 'service', run: [process.execPath, 'api.cjs'], files: [] }
  place.write('windlass.yaml', JSON.stringify({ name: 'app', components: { api } }))
  place.write('api.cjs', 'setInterval(() => {}, 1000)')
  await place.done(['up', '--detach'])
  place.write('api.cjs', 'setInterval(() => {}, 2000)')
  const { stdout, stderr } = await place.done(['deploy'])
  expect(stderr + stdout).toContain('`files` is empty for api')
})
