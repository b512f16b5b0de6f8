import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SuiteContext } from '@windlass/target/conformance-context'
import { expect, onTestFinished, test } from 'vitest'
import { localSuite, makeLocalPlace } from '../../../testing/local-place.ts'
import { dataDirectoryOf, homeAt } from '../../files/home.ts'

/** A place that runs one replica with data, and the path of another home that does not exist yet. */
async function runningPlace() {
  const place = await makeLocalPlace()
  const { suite } = place
  const resource = await suite.keep()
  await suite.post(resource, 0, '/store', 'blocks')
  const directory = mkdtempSync(join(tmpdir(), 'windlass-moved-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return { place, suite, resource, other: homeAt(join(directory, 'home')) }
}

test('removing a copied home with its data does not affect the original', async () => {
  const { place: original, suite, resource, other } = await runningPlace()
  await using place = original
  const before = await suite.instances(resource, [0])
  cpSync(place.home.root, other.root, { recursive: true })
  const copy = place.another({ home: other.root })
  const signal = suite.signal()
  const { resources } = await copy.observe({ signal })
  expect(resources.map(({ readiness }) => readiness.state)).toEqual(['failed'])
  await copy.remove({ id: resource.id, volumes: 'delete', signal })
  await copy.deleteHome({ signal })
  expect(existsSync(other.root)).toBe(false)
  expect(await suite.instances(resource, [0])).toEqual(before)
  expect(await suite.get(resource, 0, '/stored')).toBe('blocks')
})

test('a moved home continues with its data, and deletes only its own contents', async () => {
  const { place: original, suite, resource, other } = await runningPlace()
  await using place = original
  const signal = suite.signal()
  await place.target.remove({ id: resource.id, volumes: 'keep', signal })
  const formerData = dataDirectoryOf(place.home, resource.id, 0)
  renameSync(place.home.root, other.root)
  const target = place.another({ home: other.root })
  const moved = new SuiteContext({ target, another: () => target, [Symbol.asyncDispose]: async () => {} }, localSuite)
  onTestFinished(() => target.kill())
  await moved.run(resource)
  expect(await moved.get(resource, 0, '/stored')).toBe('blocks')
  // The former directory may contain other files by now.
  cpSync(other.data, place.home.data, { recursive: true })
  writeFileSync(join(formerData, 'another'), 'kept')
  await target.remove({ id: resource.id, volumes: 'delete', signal })
  await target.deleteHome({ signal })
  expect(readFileSync(join(formerData, 'another'), 'utf8')).toBe('kept')
  expect(existsSync(other.root)).toBe(false)
})
