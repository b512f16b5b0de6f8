import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

test('a scheduled job runs only by name, and only a success ends its failure', { timeout: 240_000 }, async () => {
  await using place = await Place.make()
  const deploy = (run: readonly string[]) => {
    const components = {
      billing: { kind: 'job', schedule: '0 0 1 1 *', retries: 0, run },
      watcher: { kind: 'watcher', ports: { api: place.ports.rpc } },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
    return place.done(['up', '--detach'])
  }
  const exitingWith = (code: number) => ['sh', '-c', `echo ${code} >>"$WINDLASS_DATA_DIR/runs"; exit ${code}`]
  const outputOf = async (...args: string[]) => (await place.run(args)).stdout
  await deploy(exitingWith(4))
  await place.done(['restart'])
  expect(await outputOf('restart', 'billing')).toMatch(/failed.*exited with code 4/s)

  await place.done(['stop', 'billing'])
  await deploy(exitingWith(0))
  expect(await outputOf('start', 'billing')).toContain('No missed run')
  await place.done(['down', '--yes'])
  await place.done(['up', '--detach'])
  expect(await outputOf('health')).toContain('no run of billing has succeeded')

  await place.done(['stop', 'billing'])
  expect(await outputOf('restart', 'billing')).toContain('The run of billing has succeeded')
  expect(await outputOf('start', 'billing')).toContain('`start billing` is verified')
  expect(await outputOf('health')).not.toContain('no run of billing')
  expect(place.read('home/data/billing-0/runs')).toBe('4\n0\n')

  await deploy(['no-such-program'])
  expect(await outputOf('restart', 'billing')).toMatch(/failed.*no-such-program/s)
  expect(await outputOf('health')).toContain('billing-0 failed in its last run')
})
