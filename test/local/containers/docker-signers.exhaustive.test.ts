import { beforeEach, expect, test } from 'vitest'
import { nodeChain, nodeProgram, validatorKey } from '../../audit/programs.ts'
import { service, startShop } from '../../support/harness/compose-shop.ts'
import { requireCompose } from '../../support/harness/docker-engine.ts'
import { Place } from '../../support/harness/place.ts'

beforeEach((context) => requireCompose(context))

const withSigner = { signer: { ...service, volumes: ['/votes'] }, web: { ...service, depends_on: ['signer'] } }

test('`compose up` leaves a signer running, and applies the edit of another service', async () => {
  await using place = await Place.make()
  using shop = startShop(place, withSigner)
  await shop.takeOver()
  const startOfSigner = () =>
    shop.docker('inspect', '--format={{.Id}} {{.State.StartedAt}}', `${shop.project}-signer-1`)
  const before = startOfSigner()
  shop.compose('up', '--detach')
  shop.compose('run', '--rm', '-T', 'web', 'true')
  const edited = JSON.parse(place.read('compose.yaml'))
  edited.services.api.environment = { VERSION: '2' }
  place.write('compose.yaml', JSON.stringify(edited))
  shop.compose('up', '--detach')
  await expect.poll(() => shop.windlass('status')).toContain('compose has replaced the containers of api')
  await shop.takeOver()
  expect([shop.inside('api', 'echo $VERSION'), startOfSigner()]).toEqual(['2', before])

  shop.compose('up', '--detach')
  shop.compose('down')
  await expect.poll(() => shop.windlass('status')).toContain('`windlass start signer-0`')
  await shop.takeOver()
  expect(shop.running()).toBe('api db web')
})

test('compose cannot start a signer that Windlass has stopped, and the other services keep running', async () => {
  await using place = await Place.make()
  using shop = startShop(place, withSigner)
  await shop.takeOver()
  shop.inside('signer', 'echo kept >/outside-volumes')
  await place.done(['stop', 'signer'])
  for (const habit of ['up --detach', 'start', 'up --detach --force-recreate signer']) {
    expect(() => shop.compose(...habit.split(' ')), habit).toThrow()
    await expect.poll(shop.running, { message: habit }).toBe('api db web')
  }
  await place.done(['start', 'signer'])
  expect(shop.inside('signer', 'cat /outside-volumes')).toBe('kept')

  await place.done(['stop', 'signer'])
  shop.compose('down')
  expect(() => shop.compose('up', '--detach')).toThrow('already in use')
  await shop.takeOver()
  expect(shop.running()).toBe('api db web')
  await place.done(['start', 'signer'])
  expect(shop.running()).toBe('api db signer web')
})

test('after `compose stop`, both `compose start` and `up` start a project with a signer', async () => {
  await using place = await Place.make()
  using shop = startShop(place, withSigner)
  await shop.takeOver()
  for (const habit of ['start', 'up --detach']) {
    shop.compose('stop')
    await expect.poll(async () => (await shop.windlass('status')).match(/^\s*\S+ +stopped/gm)?.length).toBe(4)
    shop.compose(...habit.split(' '))
    await expect.poll(() => shop.windlass('status'), { message: habit }).toContain('is healthy')
    expect(shop.running()).toBe('api db signer web')
  }
})

test('a `compose start` that fails at a stopped signer is completed, unless it names its services', async () => {
  await using place = await Place.make()
  using shop = startShop(place, withSigner)
  await shop.takeOver()
  await place.done(['stop', 'signer'])
  shop.compose('stop')
  await expect.poll(async () => (await shop.windlass('status')).match(/^\s*\S+ +stopped/gm)?.length).toBe(4)
  expect(() => shop.compose('start', 'signer')).toThrow('windlass-runs-this-service')
  await place.done(['start', 'db'])
  expect(shop.running()).toBe('db')
  expect(() => shop.compose('start')).toThrow('windlass-runs-this-service')
  await expect.poll(shop.running).toBe('api db web')
})

test.for(['stop', 'down'])('a signer stays stopped if `compose %s` follows a restart at once', async (habit) => {
  await using place = await Place.make()
  const command = ['sh', '-c', 'echo start >>/votes/starts; exec sleep 600']
  using shop = startShop(place, { signer: { ...service, command, volumes: ['./votes:/votes'] } })
  await shop.takeOver()
  shop.compose('restart', 'signer')
  await expect.poll(() => shop.windlass('status')).toContain('is healthy')
  shop.compose('restart', 'signer')
  shop.compose(habit, 'signer')
  await expect.poll(() => shop.windlass('status')).toContain('signer-0 was stopped through Docker')
  // Compose, the takeover and the two restarts have each started it once.
  expect([shop.running(), place.read('votes/starts')]).toEqual(['api db', 'start\n'.repeat(4)])
})

test('`windlass stop` also stops the container by which compose has replaced a signer', async () => {
  await using place = await Place.make()
  using shop = startShop(place, withSigner)
  await shop.takeOver()
  const edited = JSON.parse(place.read('compose.yaml'))
  edited.services.signer.environment = { VERSION: '2' }
  place.write('compose.yaml', JSON.stringify(edited))
  shop.compose('up', '--detach', 'signer')
  await expect.poll(() => shop.windlass('status')).toContain('compose has replaced the containers of signer')
  expect((await place.done(['stop', 'signer'])).stdout).not.toContain('outside Windlass')
  expect(shop.running()).toBe('api db web')
  await shop.takeOver()
  expect(shop.running()).toBe('api db web')
  await place.done(['start', 'signer'])
  expect(shop.inside('signer', 'echo $VERSION')).toBe('2')
})

/** Starts a shop with a validator whose key is checked at each start. `script` runs before its node. */
function startValidator(place: Place, script: string) {
  const command = ['sh', '-c', `${script}; node --eval "$$0" & wait`, nodeProgram]
  place.write('signer/key', validatorKey)
  const validators = { ...nodeChain.facts.validators, id: 'key' }
  const facts = { ...nodeChain.facts, validators, signers: { get: '/{height}', value: 'key' } }
  const chains = { signer: { ...nodeChain, facts, lastVote: false, services: ['signer'], signs: true } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { all: { kind: 'compose', chains } } }))
  return startShop(place, { signer: { ...service, command, volumes: ['./signer:/data'] } })
}

test('a validator that Docker has started is started again with all checks', async () => {
  await using place = await Place.make()
  using shop = startValidator(place, 'echo start >>/starts')
  await shop.takeOver()
  shop.docker('restart', `${shop.project}-signer-1`)
  await expect.poll(() => shop.inside('signer', 'grep -c start /starts')).toBe('3')
})

test.for(['restart', 'start'])(
  '`compose down` wins over the checked start that follows `compose %s`',
  async (habit) => {
    await using place = await Place.make()
    using shop = startValidator(place, 'trap "touch /data/stopping; sleep 4; exit" TERM; rm -f /data/stopping')
    await shop.takeOver()
    if (habit === 'start') {
      shop.compose('stop', 'signer')
      await expect.poll(() => shop.windlass('status')).toContain('signer-0 was stopped through Docker')
    }
    shop.compose(habit, 'signer')
    await expect.poll(() => shop.inside('signer', 'ls /data'), { interval: 100 }).toContain('stopping')
    shop.compose('down')
    await expect.poll(() => shop.windlass('status')).toContain('signer-0 was stopped through Docker')
    await shop.takeOver()
    expect(shop.running()).toBe('api db')
  },
)
