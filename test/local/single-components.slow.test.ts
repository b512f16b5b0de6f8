import { localPort } from '@windlass/stack/replicas'
import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'
import { programProject, serverAnswering } from '../support/harness/program-project.ts'

/** Two services that answer with their version and their token. */
function twoServices(place: Place) {
  const project = programProject(place)
  const secret = { secrets: { token: { from: 'env', variable: 'TOKEN' } }, secretEnv: { TOKEN: 'token' } }
  const webPort = place.ports.rpc
  const web = { kind: 'service', directory: 'web', run: ['node', 'main.js'], ports: { http: webPort }, ...secret }
  const write = (name: string, version: string, setup?: string) =>
    place.write(`${name}/main.js`, serverAnswering(`['${version}', process.env.TOKEN]`, setup))
  project.describe(secret, { web })
  write('api', 'one')
  write('web', 'one')
  return { ...project, write, answers: async () => [await project.get(), await project.get('/', webPort)] }
}

test('a rollback returns the program, and keeps replicas and secrets', async () => {
  await using place = await Place.make()
  const { windlass, write, answers, get } = twoServices(place)
  await windlass('deploy', { TOKEN: 'leaked' })
  write('api', 'two')
  await windlass('deploy', { TOKEN: 'leaked' })
  await windlass('deploy', { TOKEN: 'new' })
  await windlass('scale api 2')

  const output = await windlass('rollback')
  expect(output).toMatch(/^0 .*a rollback to release 1,/s)
  expect(output).toContain('`windlass scale api 1` undoes that')
  expect(output).toContain('`windlass rollback 2 --component web --keep-secrets=false` undoes that')
  expect(await answers()).toEqual(['one,new', 'one,new'])
  expect(await get('/', localPort(place.ports.api, 1))).toBe('one,new')

  expect(await windlass('rollback 2 --component web --keep-secrets=false')).toMatch(/^0 /)
  expect(await answers()).toEqual(['one,new', 'one,leaked'])
  expect(await windlass('rollback --dry-run --keep-secrets 2')).toMatch(/^0 .*to release 2/s)
})

test('a component returns alone, and undoing a failed release names the secret that is not in effect', async () => {
  await using place = await Place.make()
  const { windlass, write, answers } = twoServices(place)
  await windlass('deploy', { TOKEN: 'first' })
  expect(await windlass('rollback --component api')).toMatch(/^1 .*No earlier release has another program/s)
  expect(await windlass('rollback --component apj')).toContain('Did you mean `api`?')
  write('api', 'two')
  write('web', 'two')
  await windlass('deploy --component api', { TOKEN: 'first' })
  await windlass('deploy --component web', { TOKEN: 'second' })
  expect(await answers()).toEqual(['two,first', 'two,second'])

  expect(await windlass('rollback --component api')).toMatch(/^0 .*a rollback of api to release 1,/s)
  expect(await answers()).toEqual(['one,first', 'two,second'])
  expect(await windlass('history')).toContain('rollback to 1, except web')

  write('web', 'three', 'process.exit(1)')
  expect(await windlass('deploy --component web', { TOKEN: 'third' })).toMatch(
    /^3 .*web gets the earlier value of token again, so the new one is not in effect/s,
  )
  expect(await answers()).toEqual(['one,first', 'two,second'])
})

test('a deploy of one component waits for another, and leaves what a killed one has applied', async () => {
  await using place = await Place.make()
  const { windlass, write, answers, get } = twoServices(place)
  const environment = { TOKEN: 'a' }
  await windlass('deploy', environment)
  write('api', 'two')
  const killed = place.start(['deploy', '--component', 'api', '--observe', '600'], { environment })
  await expect.poll(() => get().catch(() => 'down')).toBe('two,a')

  write('web', 'two')
  expect(await windlass('rollback')).toMatch(/^4 /)
  const queued = place.start(['deploy', '--component', 'web'], { environment })
  await queued.line(/waiting up to .* for windlass deploy by/)
  killed.signal('SIGKILL')
  expect(await queued.ended).toMatchObject({ exitCode: 0 })
  expect(await answers()).toEqual(['two,a', 'two,a'])

  expect(await windlass('rollback --component api')).toMatch(/^0 /)
  expect(await answers()).toEqual(['one,a', 'two,a'])
})
