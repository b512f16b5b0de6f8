import { spawnSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { homeAt } from '../../../packages/local/src/files/home.ts'
import { presentSupervisor } from '../../../packages/local/src/state/supervisor-claim.ts'
import { nodeImage } from '../../support/edits/system.ts'
import { writeWatchedStack } from '../../support/harness/backed-up-place.ts'
import { service, startShop } from '../../support/harness/compose-shop.ts'
import { engineOf, requireCompose } from '../../support/harness/docker-engine.ts'
import { imageRegistry } from '../../support/harness/image-registry.ts'
import { Place } from '../../support/harness/place.ts'
import { programProject } from '../../support/harness/program-project.ts'

beforeEach((context) => requireCompose(context))

test('after a takeover, the old logs and files are saved, and the commands of compose leave a working site', async () => {
  await using place = await Place.make()
  using shop = startShop(place)
  shop.inside(
    'api',
    'mkdir -p /uploads/new; echo mine >/uploads/new/file; ln -s ../../../../etc /uploads/link; echo more >>/etc/issue',
  )
  const images = shop.docker('images', '--quiet', '--filter=dangling=true')
  await shop.takeOver()
  const [saved = ''] = globSync(join(place.home, 'data/api-0/before-windlass/*'))
  const read = (path: string) => readFileSync(join(saved, path), 'utf8')
  expect([read('output.log'), read('files/uploads/new/file'), read('files/etc/issue')]).toEqual([
    expect.stringMatching(/Z started\n$/),
    'mine\n',
    expect.stringMatching(/more\n$/),
  ])
  for (const path of ['', 'output.log', 'files/etc/issue']) expect(statSync(join(saved, path)).mode & 0o077).toBe(0)
  expect(shop.docker('images', '--quiet', '--filter=dangling=true')).toBe(images)

  for (const habit of ['restart', 'up --detach --force-recreate']) {
    expect(shop.existing(), habit).toBe('api db')
    shop.compose(...habit.split(' '))
    await expect.poll(() => shop.inside('db', 'cat /data/rows'), { message: habit }).toBe('precious')
    await expect.poll(shop.running, { message: habit }).toBe('api db')
    await place.done(['up', '--detach', '--boot=false'])
    expect(shop.inside('db', 'cat /data/rows'), habit).toBe('precious')
  }

  await place.done(['down', '--yes'])
  shop.compose('up', '--detach')
  expect(shop.inside('db', 'cat /data/rows')).toBe('precious')
})

test('`compose up` and `run` restart nothing that is up to date, also after a rollback', async () => {
  await using place = await Place.make()
  place.write('web/Dockerfile', `FROM ${nodeImage}\nENV BUILT=1\n`)
  place.write('web.env', 'TOKEN=from-a-file\n')
  engineOf(place).docker('build', `--tag=${engineOf(place).project}-web`, 'web')
  using shop = startShop(place, { web: { ...service, image: undefined, build: 'web', env_file: 'web.env' } })
  await shop.takeOver()
  const starts = () =>
    ['api', 'db', 'web'].map((name) =>
      shop.docker('inspect', '--format={{.Id}} {{.State.StartedAt}}', `${shop.project}-${name}-1`),
    )
  const expectNoRestart = async () => {
    const before = starts()
    shop.compose('up', '--detach')
    shop.compose('run', '--rm', '-T', 'api', 'true')
    shop.compose('run', '--rm', '-T', 'db', 'true')
    expect(await shop.windlass('up --detach --boot=false')).toMatch(/^0 /)
    expect([starts(), shop.inside('db', 'cat /data/rows')]).toEqual([before, 'precious'])
  }
  await expectNoRestart()

  place.write('web.env', 'TOKEN=another\n')
  await place.done(['deploy'])
  await place.done(['rollback', '--yes'])
  place.write('web.env', 'TOKEN=from-a-file\n')
  await expectNoRestart()
})

test('services are taken back from compose without a question, unless they would leave new files behind', async () => {
  await using place = await Place.make()
  using shop = startShop(place, {
    api: { ...service, command: ['sh', '-c', 'echo >/generated.conf; exec sleep 600'], depends_on: ['db'] },
  })
  await shop.takeOver()
  const { services } = JSON.parse(place.read('compose.yaml'))
  const editWithCompose = async (VERSION: string) => {
    place.write(
      'compose.yaml',
      JSON.stringify({ services: { ...services, api: { ...services.api, environment: { VERSION } } } }),
    )
    shop.compose('up', '--detach')
    await expect.poll(() => shop.windlass('status')).toMatch(/has replaced the containers? of api\b(?!,)/)
  }
  await editWithCompose('2')
  expect(await shop.windlass('up --detach --boot=false')).toMatch(/^0 .*takes these containers back/s)
  await editWithCompose('3')
  shop.inside('api', 'echo mine >/upload')
  expect(await shop.windlass('up --detach --boot=false')).toMatch(/^64 .*\/upload.* outside its volumes/s)
})

test('a `compose run` that replaces a dependency without its anonymous volume is undone', async () => {
  await using place = await Place.make()
  using shop = startShop(place)
  await shop.takeOver()
  place.write('compose.yaml', place.read('compose.yaml').replace('"volumes"', '"environment":["EDIT=1"],"volumes"'))
  shop.compose('run', '--rm', '-T', 'api', 'true')
  await expect.poll(() => shop.inside('db', 'cat /data/rows')).toBe('precious')
})

test('`compose start` waits for a healthy dependency, a stop wins over a restart, and neither starts anything twice', async () => {
  await using place = await Place.make()
  const command = ['sh', '-c', 'echo start >>/starts; exec sleep 600']
  const healthcheck = { test: ['CMD', 'test', "it's", '=', "it's"], interval: '1s' }
  using shop = startShop(place, {
    db: { ...service, command, healthcheck, volumes: ['/data'] },
    api: { ...service, command, depends_on: { db: { condition: 'service_healthy' } } },
  })
  await shop.takeOver()
  const starts = () => ['api', 'db'].map((name) => shop.inside(name, 'grep -c start /starts'))
  const untilStopped = async () => {
    for (const name of ['api', 'db'])
      await expect.poll(() => shop.windlass('status')).toMatch(new RegExp(`${name}(-0)? +stopped`))
    expect(shop.running()).toBe('')
  }
  const untilHealthy = () => expect.poll(() => shop.windlass('status')).toContain('is healthy')

  shop.compose('stop')
  await untilStopped()
  shop.compose('start')
  await untilHealthy()
  expect(starts()).toEqual(['2', '2'])

  shop.compose('restart')
  await untilHealthy()
  expect(starts()).toEqual(['3', '3'])

  shop.compose('restart')
  shop.compose('stop')
  await untilStopped()
  shop.compose('start')
  await untilHealthy()

  const before = Number(starts()[0])
  shop.docker('kill', `${shop.project}-api-1`)
  await expect.poll(() => Number(starts()[0])).toBe(before + 1)
})

test('a `compose start` that fails at a container without a health check in Docker is completed', async () => {
  await using place = await Place.make()
  const { docker, project } = engineOf(place)
  // Without a shell, the container gets no health check, like one of an earlier version.
  place.write('db/Dockerfile', `FROM ${nodeImage}\nRUN rm /bin/sh\n`)
  docker('build', `--tag=${project}-db`, 'db')
  const services = {
    db: { ...service, image: `${project}-db`, entrypoint: ['sleep', '600'], command: [] },
    api: { ...service, depends_on: { db: { condition: 'service_healthy' } } },
  }
  place.write('compose.yaml', JSON.stringify({ services }))
  const { compose } = engineOf(place)
  await place.done(['up', '--detach', '--boot=false'])
  compose('stop')
  expect(() => compose('start')).toThrow('has no healthcheck')
  await expect.poll(() => compose('ps', '--services', '--status=running')).toBe('api\ndb')
})

test('a deploy restores the tag that a prune has taken, and refuses another PGDATA', async () => {
  await using place = await Place.make()
  const image = `postgres:${basename(place.directory).toLowerCase()}`
  engineOf(place).docker('tag', nodeImage, image)
  const store = { ...service, image, volumes: ['/var/lib/postgresql/data'] }
  using shop = startShop(place, { store })
  await shop.takeOver()
  const { services } = JSON.parse(place.read('compose.yaml'))
  const planWith = (PGDATA: string) => {
    place.write(
      'compose.yaml',
      JSON.stringify({ services: { ...services, store: { ...store, environment: { PGDATA } } } }),
    )
    return shop.windlass('plan')
  }

  shop.docker('rmi', image)
  await place.done(['deploy'])
  expect(shop.docker('images', '--quiet', image)).not.toBe('')
  expect(await planWith('/var/lib/postgresql/data/')).toMatch(/^0 /)
  expect(await planWith('/var/lib/postgresql/data/new')).toMatch(/^1 .*store would get another PGDATA/s)
})

test('`prune --all` leaves the tag that compose needs, and a deploy keeps that image for a rollback again', async () => {
  await using place = await Place.make()
  const { docker, project } = engineOf(place)
  const image = `${project}:1`
  const build = (version: number) => {
    place.write('web/Dockerfile', `FROM ${nodeImage}\nLABEL test=${project} version=${version}\n`)
    return docker('build', '--quiet', `--tag=${image}`, 'web')
  }
  const first = build(1)
  using shop = startShop(place, { web: { ...service, image } })
  await shop.takeOver()
  docker('image', 'prune', '--all', '--force', `--filter=label=test=${project}`)
  expect(docker('images', '--quiet', '--no-trunc', image)).toBe(first)

  build(2)
  await place.done(['deploy'])
  docker('image', 'prune', '--force', `--filter=label=test=${project}`)
  await place.done(['rollback'])
  expect(docker('inspect', '--format={{.Image}}', `${project}-web-1`)).toBe(first)
})

test('a service may drop a named volume only while that is empty', async () => {
  await using place = await Place.make()
  const { docker, project } = engineOf(place)
  const { windlass } = programProject(place)
  const describe = (volumes: readonly string[]) =>
    place.write('compose.yaml', JSON.stringify({ services: { api: { ...service, volumes } }, volumes: { cache: {} } }))
  describe(['cache:/cache'])
  await place.done(['up', '--detach', '--boot=false'])
  describe([])
  expect(await windlass('plan')).toMatch(/^0 /)
  docker('exec', `${project}-api-1`, 'touch', '/cache/file')
  expect(await windlass('plan')).toMatch(/^1 .*api would have no volume at \/cache/s)
})

test('no rollback or deploy returns a service to the volume from which its data was moved', async () => {
  await using place = await Place.make()
  const { docker, project } = engineOf(place)
  const { windlass } = programProject(place)
  const describe = (mount: string, others: object = {}) => {
    const services = { db: { ...service, volumes: [mount] }, ...others }
    place.write('compose.yaml', JSON.stringify({ services, volumes: { data: {} } }))
  }
  const inDatabase = (script: string) => docker('exec', `${project}-db-1`, 'sh', '-c', script)
  describe('data:/data')
  await place.done(['up', '--detach', '--boot=false'])
  inDatabase('echo old >/data/rows')
  place.write('copy/rows', 'copied')

  describe('./copy:/data', { api: { ...service, command: ['false'], depends_on: ['db'] } })
  expect(await windlass('deploy')).toMatch(/^1 .*db would return to an earlier copy of its data/s)
  expect(inDatabase('cat /data/rows')).toBe('copied')
  describe('./copy:/data')
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(await windlass('rollback')).toMatch(/^1 .*db would return to its earlier data.*--accept-new-data/s)
  expect(inDatabase('cat /data/rows')).toBe('copied')
  expect(await windlass('rollback --accept-new-data')).toMatch(/^0 /)
  expect(inDatabase('cat /data/rows')).toBe('old')

  expect(await windlass('deploy')).toMatch(/^1 .*db would return to its earlier data.*--accept-new-data/s)
  expect(inDatabase('cat /data/rows')).toBe('old')
  await place.done(['deploy', '--accept-new-data'])
  expect(inDatabase('cat /data/rows')).toBe('copied')
})

test('a rollback is refused for an edit that compose has applied, with advice that undoes it', async () => {
  await using place = await Place.make()
  using shop = startShop(place)
  await shop.takeOver()
  place.write('compose.yaml', place.read('compose.yaml').replace('sleep 600', 'sleep 601'))
  await place.done(['deploy'])
  const working = place.read('compose.yaml')
  const edited = JSON.parse(working)
  edited.services.api.environment = { BROKEN: 'yes' }
  place.write('compose.yaml', JSON.stringify(edited))
  shop.compose('up', '--detach')
  await expect.poll(() => shop.windlass('status')).toContain('compose has replaced the containers of api')
  expect(await shop.windlass('rollback')).toMatch(
    /^1 .*compose runs api-0 in its own container.*`windlass up --detach`/s,
  )
  expect(await shop.windlass('rollback --component compose')).toMatch(/^1 .*compose runs api-0/s)
  place.write('compose.yaml', working)
  await place.done(['up', '--detach', '--yes', '--boot=false'])
  expect(shop.inside('api', 'echo "[$BROKEN]"')).toBe('[]')
})

test.for(['db', 'signer'])(
  'after compose has moved the data of %s, only `up` starts it, on that data',
  async (name) => {
    await using place = await Place.make()
    const { compose, docker, project } = engineOf(place)
    const { windlass } = programProject(place)
    const container = `${project}-${name}-1`
    const moveTo = (folder: string) => {
      place.write(`${folder}/rows`, folder)
      const services = { [name]: { ...service, volumes: [`./${folder}:/data`] } }
      place.write('compose.yaml', JSON.stringify({ services }))
    }
    const expectRefusals = async (reason: RegExp) => {
      for (const command of ['start', 'restart']) expect(await windlass(`${command} ${name}`)).toMatch(reason)
    }
    moveTo('first')
    await place.done(['up', '--detach', '--boot=false'])
    using _ = { [Symbol.dispose]: () => void compose('down') }
    moveTo('second')
    compose('up', '--detach')
    await expect.poll(() => windlass('status')).toMatch(/run by compose.*has replaced the containers.* up\b/s)
    await expectRefusals(/^1 .*compose runs \S+ in its own container.*second at \/data.*`windlass up --detach`/s)
    docker('stop', container)
    await expectRefusals(/^1 .*compose has last run.*second at \/data/s)

    docker('start', container)
    await place.done(['up', '--detach', '--yes', '--boot=false'])
    expect(docker('exec', container, 'cat', '/data/rows')).toBe('second')
    expect(await windlass('health')).toMatch(/^0 /)
  },
)

test('a supervisor that finds its container replaced leaves the service to compose, also after that has stopped', async () => {
  await using place = await Place.make()
  const { compose, project, docker } = engineOf(place)
  const { windlass } = programProject(place)
  const moveTo = (folder: string) => {
    place.write(`${folder}/rows`, folder)
    const services = { db: { ...service, volumes: [`./${folder}:/data`] }, api: service }
    place.write('compose.yaml', JSON.stringify({ services }))
  }
  moveTo('first')
  await place.done(['up', '--detach', '--boot=false'])
  using _ = { [Symbol.dispose]: () => void compose('down') }
  process.kill((presentSupervisor(homeAt(place.home)) ?? expect.fail()).process.pid, 'SIGKILL')
  moveTo('second')
  compose('up', '--detach')
  compose('stop', 'db')
  await windlass('restart api')
  await expect.poll(() => windlass('status')).toContain('compose has replaced the containers of db')
  expect(compose('ps', '--services', '--status=running')).toBe('api')
  await place.done(['up', '--detach', '--yes', '--boot=false'])
  expect(docker('exec', `${project}-db-1`, 'cat', '/data/rows')).toBe('second')
})

/** Describes a service whose data lies in a folder that `moveTo` chooses. */
function movableService(place: Place, name: string) {
  const engine = engineOf(place)
  return {
    ...engine,
    ...programProject(place),
    moveTo(folder: string) {
      place.write(`${folder}/rows`, folder)
      const services = { [name]: { ...service, volumes: [`./${folder}:/data`] } }
      place.write('compose.yaml', JSON.stringify({ services }))
    },
    rows: () => engine.docker('exec', `${engine.project}-${name}-1`, 'cat', '/data/rows'),
    up: (...flags: readonly string[]) => place.done(['up', '--detach', '--yes', '--boot=false', ...flags]),
    [Symbol.dispose]: () => void engine.compose('down'),
  }
}

test.for([
  ['db', 'second'],
  ['signer', 'first'],
] as const)(
  'a move of the data of %s outlasts `compose down`, until `up` applies the %s folder',
  async ([name, folder]) => {
    await using place = await Place.make()
    using shop = movableService(place, name)
    shop.moveTo('first')
    await shop.up()
    shop.moveTo('second')
    shop.compose('up', '--detach')
    await expect.poll(() => existsSync(join(place.home, `data/${name}-0/replacement.json`))).toBe(true)
    shop.compose('down')
    shop.moveTo(folder)
    const status = await shop.windlass('status')
    expect(status).toContain(`compose has replaced the containers of ${name}`)
    expect(status).toMatch(/undone the mount of \S+second at \/data, add `--force-conflicts`.* up --detach/)
    expect(status).not.toContain('windlass start')
    expect(await shop.windlass(`start ${name}`)).toMatch(
      /^1 .*compose has last run.*second at \/data.*`windlass up --detach`.*up --detach --force-conflicts`/s,
    )
    if (folder === 'first')
      expect(await shop.windlass('deploy')).toMatch(/^1 .*would lose what it has written.*--force-conflicts/s)
    await shop.up(...(folder === 'first' ? ['--force-conflicts'] : []))
    if (name === 'signer') await place.done(['start', name])
    expect(shop.rows()).toBe(folder)
  },
)

test('`--force-conflicts` undoes a move by compose while its container runs, and a move back by compose needs no consent', async () => {
  await using place = await Place.make()
  using shop = movableService(place, 'db')
  const moveWithCompose = async (folder: string) => {
    shop.moveTo(folder)
    shop.compose('up', '--detach')
    await expect.poll(() => shop.windlass('status')).toContain('run by compose')
  }
  shop.moveTo('first')
  await shop.up()
  await moveWithCompose('second')
  shop.moveTo('first')
  expect(await shop.windlass('up --detach --yes')).toMatch(/^1 .*--force-conflicts/s)
  await shop.up('--force-conflicts')
  expect(shop.rows()).toBe('first')

  for (const folder of ['second', 'first']) {
    await moveWithCompose(folder)
    await shop.up()
    expect(shop.rows()).toBe(folder)
  }
})

test('a move of data that no supervisor has seen keeps `start` from the earlier folder', async () => {
  await using place = await Place.make()
  using shop = movableService(place, 'db')
  shop.moveTo('first')
  await shop.up()
  shop.compose('down')
  await expect.poll(() => shop.windlass('status')).toContain('db-0 was stopped through Docker')
  shop.moveTo('second')
  for (const command of ['start', 'start db-0'])
    expect(await shop.windlass(command)).toMatch(
      /^1 .*db-0 would start with \S+first at \/data.*`windlass up --detach`/s,
    )
  shop.moveTo('first')
  await place.done(['start', 'db'])
  expect(shop.rows()).toBe('first')
})

test.for([{ stop: true }, { before: ['true'] }])(
  'a backup with %j fails after a move of the data by compose, until `up`',
  async (settings) => {
    await using place = await Place.make()
    using shop = movableService(place, 'db')
    place.write('password', 'a long password for the copies')
    const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
    shop.moveTo('first')
    writeWatchedStack(place, { shop: { kind: 'compose', backups: { db: { method: 'copy', ...settings, copies } } } })
    await shop.up()
    shop.moveTo('second')
    shop.compose('up', '--detach')
    await expect.poll(() => shop.windlass('status')).toContain('run by compose')
    expect(await shop.windlass('backup db')).toMatch(/^1 .*second at \/data.*`windlass up --detach`/s)
    await shop.up()
    await place.done(['backup', 'db'])
  },
)

test('a signer that only compose runs raises no alarm, but a second instance does', async () => {
  await using place = await Place.make()
  using shop = movableService(place, 'signer')
  shop.moveTo('first')
  writeWatchedStack(place, { shop: { kind: 'compose', signs: { signer: true } } })
  await shop.up()
  shop.compose('down')
  shop.compose('up', '--detach')
  await expect.poll(() => shop.windlass('status')).toMatch(/run by compose.*has replaced the containers.* up\b/s)
  expect(await shop.windlass('status')).not.toContain('sign twice')
  const second = shop.compose('run', '--detach', '--rm', 'signer')
  using _ = { [Symbol.dispose]: () => void shop.docker('rm', '--force', second) }
  expect(await shop.windlass('status')).toMatch(/signer-run-\w+ runs outside Windlass.*may sign twice/)
})

test('after a rollback, only the edited files of a project count as not deployed', async () => {
  await using place = await Place.make()
  using shop = movableService(place, 'db')
  place.write('.env', 'UNUSED=1\n')
  shop.moveTo('first')
  await shop.up()
  place.write('compose.yaml', place.read('compose.yaml').replace('sleep 600', 'sleep 601'))
  await place.done(['deploy'])
  await place.done(['rollback', '--yes'])
  expect(await shop.windlass('status')).toContain('Not deployed: compose.yaml. A deploy may bring back')
})

test('an old container stays if no successor mounts its volume', async () => {
  await using place = await Place.make()
  using shop = startShop(place)
  shop.compose('up', '--detach', '--scale', 'db=2')
  expect((await shop.takeOver()).stdout).toMatch(
    /db-2-before-windlass-\w+ stays, because no successor mounts its volume/,
  )
  expect([shop.existing(), shop.inside('db', 'cat /data/rows')]).toEqual(['api db db', 'precious'])
})

test('the question of a takeover says what a reboot would do', async (context) => {
  context.skip(spawnSync('test', ['-d', '/run/systemd/system']).status === 0, 'needs a machine without systemd')
  await using place = await Place.make()
  using shop = startShop(place)
  expect(await shop.windlass('up --detach')).toContain('After a reboot nothing starts any more, because this machine')
})

test('`start` and `restart` pull a pruned image, and run it only if it is that of the release', async () => {
  await using place = await Place.make()
  const { docker, project } = engineOf(place)
  const { windlass } = programProject(place)
  const archive = join(place.directory, 'image.tar')
  let isPruned = false
  using registry = await imageRegistry(() => {
    if (isPruned) docker('load', '--input', archive)
    isPruned = false
  })
  const base = docker('create', `--env=PROJECT=${project}`, nodeImage, 'true')
  const [released, later] = [docker('commit', base), docker('commit', '--message=later', base)]
  docker('rm', base)
  docker('save', '--output', archive, released)
  registry.imageIds.set('api', released)
  place.write('compose.yaml', JSON.stringify({ services: { api: { ...service, image: `${registry.host}/api` } } }))
  const prune = () => {
    docker('rm', '--force', `${project}-api-1`)
    docker('rmi', '--force', released)
  }
  const runningImage = () => docker('inspect', '--format={{.Image}}', `${project}-api-1`)
  await place.done(['up', '--detach', '--boot=false'])
  await place.done(['stop', 'api'])
  prune()
  isPruned = true
  await place.done(['start', 'api'])
  expect(runningImage()).toBe(released)

  prune()
  await expect.poll(() => windlass('status')).toContain('No such image')
  isPruned = true
  await place.done(['restart', 'api'])
  expect(runningImage()).toBe(released)

  await place.done(['stop', 'api'])
  prune()
  registry.imageIds.set('api', later)
  expect(await windlass('start api')).toMatch(/^1 .*Nothing was started: this machine no longer has the image of api/s)
  await windlass('deploy')
  await place.done(['start', 'api'])
  expect(runningImage()).toBe(later)
})
