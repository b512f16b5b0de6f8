import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { engineOf, requireCompose } from '../../support/harness/docker-engine.ts'
import { imageRegistry } from '../../support/harness/image-registry.ts'
import { Place } from '../../support/harness/place.ts'

const node = 'docker.io/library/node:24-bookworm-slim'
const healthcheck = { test: ['CMD', 'true'], interval: '1h', start_period: '10m' }
const idle = (image: string) => ({ image, init: true, command: 'sleep 900', restart: 'always', healthcheck })

test('`--pull` spares databases and signers, and a tag goes with the last release that needs it', async (context) => {
  requireCompose(context)
  await using place = await Place.make({ ownProcess: true })
  const { project, docker } = engineOf(place)
  using registry = await imageRegistry()
  const image = runnableImage(context, [node])
  const publish = (version: number) => {
    const base = docker('create', `--env=VERSION=${version}`, image, 'true')
    for (const name of ['web', 'db', 'client', 'worker']) registry.imageIds.set(name, docker('commit', base))
    docker('rm', base)
  }
  publish(1)
  const services = {
    web: idle(`${registry.host}/web`),
    db: { ...idle(`${registry.host}/db`), volumes: ['/data'] },
    signer: idle(`${registry.host}/client`),
    reader: idle(`${registry.host}/client:latest`),
  }
  const worker = {
    kind: 'service',
    image: `${registry.host}/worker:1`,
    args: ['sh', '-c', 'trap exit TERM; sleep 900 & wait'],
  }
  place.write('compose.yaml', JSON.stringify({ services }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop: { kind: 'compose' }, worker } }))
  const containers = () => [
    ...Object.keys(services).map((name) => `${project}-${name}-1`),
    JSON.parse(place.read('home/data/worker-0/container.json')).name,
  ]
  const versions = () =>
    docker('inspect', '--format={{.Config.Env}}', ...containers())
      .match(/(?<=\bVERSION=)\d/g)
      ?.join('')
  const imageOfWeb = () => docker('inspect', '--format={{.Image}}', `${project}-web-1`).slice(7, 19)
  const tags = () => docker('images', '--format={{.Tag}}', `0.windlass/${project}-web`)
  await place.done(['up', '--detach'])
  const first = imageOfWeb()

  publish(2)
  const { stderr } = await place.done(['deploy', '--pull'])
  expect(stderr).toMatch(/db keeps data.*signer may sign/s)
  expect(versions()).toBe('21112')
  const { stdout: history } = await place.done(['history'])
  expect(history).toContain(`web: image sha256:${first} → sha256:${imageOfWeb()}`)
  expect(history).toMatch(/worker: image sha256:\w{12} → sha256:\w{12}/)
  await place.done(['rollback'])
  expect(versions()).toBe('11111')
  expect((await place.run(['down', '--leave', '--yes'])).stderr).toContain(`no longer names the image ${first}`)
  await place.done(['deploy', '--pull', 'db'])
  expect(versions()).toBe('22112')

  const ofOtherHome = `${first}-00000000`
  docker('tag', first, `0.windlass/${project}-web:${ofOtherHome}`)
  await place.done(['history', '--prune', '1'])
  expect(
    tags()
      .split('\n')
      .filter((tag) => tag.startsWith(first)),
  ).toEqual([ofOtherHome])
  expect(tags()).toContain(imageOfWeb())

  using _ = { [Symbol.dispose]: () => void engineOf(place).compose('down') }
  expect((await place.done(['down', '--leave', '--yes'])).stdout).toContain('worker, under Windlass')
  expect(versions()).toBe('22112')
})

test('`down --leave` hands a project back with its data, unless a signer is stopped or the files differ', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make({ ownProcess: true })
  const { project, docker, compose } = engineOf(place)
  const services = {
    setup: { image, command: ['sh', '-c', 'printf . >>/runs/count'], volumes: ['./runs:/runs'] },
    db: { ...idle(image), volumes: ['/data'] },
    signer: { ...idle(image), depends_on: { setup: { condition: 'service_completed_successfully' } } },
  }
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const shop = { kind: 'compose', backups: { db: { method: 'copy', stop: true, copies } } }
  const watcher = { kind: 'watcher', ports: { api: place.ports.api } }
  place.write('password', 'for-tests')
  place.write('compose.yaml', JSON.stringify({ services }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop, watcher } }))
  const leave = () => place.run(['down', '--leave', '--yes'])
  await place.done(['up', '--detach'])
  docker('exec', `${project}-db-1`, 'touch', '/data/rows')
  await place.done(['backup'])
  await place.done(['restore', 'db', '--yes'])
  expect((await place.done(['status'])).stdout).toMatch(/Replaced data of db-0 takes \d.*_data-replaced-/)

  await place.done(['stop', 'signer'])
  expect((await leave()).stderr).toContain('signer may sign and is stopped')
  await place.done(['start', 'signer'])
  place.write('compose.yaml', JSON.stringify({ services }).replace('900', '901'))
  expect((await leave()).stderr).toContain('differ from the release')
  place.write('compose.yaml', JSON.stringify({ services }))

  using _ = { [Symbol.dispose]: () => void compose('down') }
  expect(await leave()).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('the backups of db'),
    stdout: expect.stringMatching(/Compose runs db, signer again.*passwords of backups.*Replaced data/s),
  })
  expect(docker('inspect', '--format={{.HostConfig.RestartPolicy.Name}}', `${project}-db-1`)).toBe('always')
  expect(docker('exec', `${project}-db-1`, 'ls', '/data')).toBe('rows')
  expect(place.read('runs/count')).toBe('.')
  expect(place.read('home/secrets/hidden-values.json')).toContain('for-tests')
  expect(docker('images', '--quiet', `0.windlass/${project}-*`)).toBe('')
})
