import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { engineOf, requireCompose } from '../../support/harness/docker-engine.ts'
import { expectLateFaultsRolledBack } from '../../support/harness/late-faults.ts'
import { messageReceiver } from '../../support/harness/message-receiver.ts'
import { Place } from '../../support/harness/place.ts'

const node = 'docker.io/library/node:24-bookworm-slim'

/** These tests follow the steps of a command, and read the whole report of a failure. */
const surroundings = { ownProcess: true, environment: { WINDLASS_VERBOSE: '1' } }

/** Answers with its configuration, its password, and whether it reaches the database by its name. */
const server = `
const settings = JSON.parse(require('fs').readFileSync('/app/settings.json', 'utf8'))
process.on('SIGTERM', () => process.exit(0))
require('http').createServer((_, reply) => {
  const answer = (database) => reply.end(JSON.stringify({ ...settings, password: process.env.PW, database }))
  require('net').connect(5432, 'db').on('connect', function () { this.destroy(); answer(true) }).on('error', () => answer(false))
}).listen(8080)
`

const sleeper = (image: string) =>
  `image: "${image}", init: true, command: sleep 600, healthcheck: { test: [CMD, "true"], interval: 1s }`

test('a project that compose runs is taken over with its rows, and a bad image and bad settings are rolled back', async (context) => {
  requireCompose(context)
  const postgres = runnableImage(context, ['docker.io/library/postgres:17', 'docker.io/library/postgres:15'])
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const file = (image: string) => `
services:
  db:
    image: ${postgres}
    restart: always
    environment: { POSTGRES_PASSWORD: "\${DB_PASSWORD}" }
    volumes: [/var/lib/postgresql/data, "dumps:/dumps", "./kept:/kept"]
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, retries: 60 }
  Web_App:
    image: ${image}
    restart: unless-stopped
    user: "1234"
    command: [node, /app/server.js]
    environment: { PW: "\${DB_PASSWORD}" }
    ports: ["${place.ports.api}:8080"]
    volumes: ["./server.js:/app/server.js:ro", "./settings.json:/app/settings.json"]
    networks: [default, front]
    depends_on: { db: { condition: service_healthy } }
    healthcheck: { test: [CMD, node, -e, "require('net').connect(8080).on('connect', process.exit)"], interval: 1s, retries: 5 }
networks: { front: {} }
volumes: { dumps: {} }
`
  const password = 'correct-horse-battery'
  mkdirSync(join(place.directory, 'kept'))
  place.write('kept/file', 'mine')
  place.write('compose.yaml', file(node))
  place.write('.env', `DB_PASSWORD=${password}\n`)
  place.write('server.js', server)
  place.write('settings.json', '{"version": 1}')
  compose('up', '--detach', '--wait')
  using _ = { [Symbol.dispose]: () => void compose('down') }
  const sql = (query: string) =>
    docker('exec', `${project}-db-1`, 'psql', `postgres://postgres:${password}@127.0.0.1`, '-Atc', query)
  const running = () => docker('ps', '--filter', `name=${project}`, '--format', '{{.ID}}').split('\n').toSorted()
  const answer = async () => (await fetch(`http://127.0.0.1:${place.ports.api}/`)).json()
  sql('create table rows as select generate_series(1, 678)')
  const ofCompose = running()

  const unasked = await place.run(['up', '--detach'])
  expect([unasked.exitCode, unasked.stderr]).toEqual([64, expect.stringMatching(/one restart each.*Pass --yes/s)])

  place.write(
    'compose.yaml',
    file(node).replace('[node, /app/server.js]', '["false"]').replace('unless-stopped', '"no"'),
  )
  const failed = await place.run(['up', '--detach', '--yes'])
  expect(failed.stdout).toContain('The containers of compose run again')
  expect(failed.stdout).not.toContain('Nothing is serving')
  expect(running()).toEqual(ofCompose)

  place.write('compose.yaml', file(node).replace('unless-stopped', '"no"'))
  const taken = await place.done(['up', '--detach', '--yes'])
  expect(taken.stdout).toContain(`Web_App 0.0.0.0:${place.ports.api}/tcp`)
  expect(sql('select count(*) from rows')).toBe('678')
  expect(await answer()).toEqual({ version: 1, password, database: true })
  expect(docker('exec', `${project}-Web_App-1`, 'id', '-u')).toBe('1234')
  for (const id of ofCompose) expect(docker('ps', '--all', '--quiet', `--filter=id=${id}`)).toBe('')
  expect((await place.done(['plan'])).stdout).toContain('Nothing to do')

  place.write('settings.json', '{"version": ')
  const shown = [await place.done(['plan']), await place.run(['deploy'])]
  expect(shown.map(({ exitCode, stdout }) => [exitCode, stdout])).toEqual([
    [0, expect.stringContaining('settings.json')],
    [3, expect.stringContaining('SyntaxError')],
  ])
  expect(await answer()).toMatchObject({ version: 1 })
  expect(place.read('settings.json')).toBe('{"version": ')

  place.write('settings.json', '{"version": 2}')
  place.write('.env', `DB_PASSWORD=${password}\nIMAGE=${postgres}\n`)
  place.write('compose.yaml', file('$IMAGE').replace('unless-stopped', '"no"'))
  shown.push(
    await place.run(['deploy']),
    await place.done(['render', 'compose.yaml']),
    await place.done(['history', '--json']),
  )
  expect(shown[2]?.exitCode).toBe(3)
  expect(await answer()).toEqual({ version: 1, password, database: true })
  expect(JSON.stringify(shown)).not.toContain(password)
  expect(spawnSync('grep', ['-r', password, 'records', 'desired'], { cwd: place.home }).status).toBe(1)

  const volumes = docker('inspect', '--format', '{{range .Mounts}}{{.Name}} {{end}}', `${project}-db-1`).split(/\s+/)
  const left = () =>
    docker('volume', 'ls', '--quiet')
      .split('\n')
      .filter((name) => volumes.includes(name))
  await place.done(['down', '--yes'])
  expect(left()).toHaveLength(2)
  await place.done(['down', '--yes', '--volumes'])
  expect(left()).toEqual([])
  expect(docker('ps', '--all', '--quiet', '--filter', `name=${project}`)).toBe('')
  expect(place.read('kept/file')).toBe('mine')
})

test('a takeover is refused if the files would leave data behind, or start a second copy on it', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const planned = async (service: string, mounts: string) => {
    write(service, mounts)
    const { stdout, stderr } = await place.run(['plan'])
    return stdout + stderr
  }
  const write = (service: string, mounts: string) =>
    place.write(
      'compose.yaml',
      `services:\n  ${service}: { image: "${image}", init: true, command: sleep 600, volumes: [${mounts}] }\nvolumes: { db: {}, d2: {} }`,
    )
  const mounts = 'db:/data, ./keys:/keys, /cache'
  write('signer', mounts)
  compose('up', '--detach', '--scale', 'signer=2')
  using _ = { [Symbol.dispose]: () => void compose('down', '--volumes', '--remove-orphans') }

  expect(await planned('signer', 'd2:/data')).toContain(`has the volume ${project}_db at /data, but the files mount`)
  expect(await planned('signer', './other:/keys')).toContain('/keys at /keys, but the files mount')
  expect(await planned('validator', mounts)).toContain('as the new service validator would')
  expect(await planned('signer', mounts)).toMatch(/one restart each: \S+-signer-1\.\n.*no successor.*-signer-2\./)

  docker('network', 'connect', 'bridge', `${project}-signer-1`)
  expect(await planned('signer', mounts)).toContain('it leaves the network bridge')
  compose('down')
  compose('run', '--detach', 'signer')
  expect(await planned('signer', mounts)).toMatch(/signer-run-\w+ stays with compose and writes to/)
})

test('containers of a description know each other by name, share a volume, and get files and secrets', async (context) => {
  runnableImage(context, [node])
  await using place = await Place.make(surroundings)
  const { api, rpc, p2p } = place.ports
  const program = `
const { readFileSync } = require('fs')
process.on('SIGTERM', () => process.exit(0))
require('dgram').createSocket('udp4').on('message', function (text, { port, address }) { this.send(text, port, address) }).bind(8080)
require('http').createServer(async ({ url }, reply) => {
  if (url === '/other') return reply.end(await (await fetch('http://first:8080/')).text())
  reply.end([process.env.WINDLASS_NAME, readFileSync('/shared/genesis'), process.env.URL].join(' '))
}).listen(8080)`
  const service = {
    kind: 'service',
    image: node,
    args: ['node', '/app/server.js'],
    ports: { http: 8080 },
    needs: ['genesis'],
    mounts: { '/app/server.js': { file: 'server.js' }, '/shared': { volume: 'chain', readOnly: true } },
    secrets: { password: { from: 'file', path: 'password' } },
    secretEnv: { PASSWORD: 'password' },
    env: { URL: 'db://$(PASSWORD)@host' },
    healthCommand: ['node', '-e', "require('net').connect(8080).on('connect', () => process.exit())"],
  }
  const components = {
    genesis: {
      kind: 'job',
      image: node,
      args: ['sh', '-c', 'printf block-0 >/shared/genesis'],
      pod: { user: 1234 },
      mounts: { '/shared': { volume: 'chain' } },
    },
    first: { ...service, publish: { http: api } },
    second: { ...service, publish: { http: { port: rpc, address: '0.0.0.0', udp: true } } },
  }
  place.write('windlass.yaml', JSON.stringify({ name: `shop-${p2p}`, components }))
  place.write('server.js', program)
  place.write('password', 'hunter2\n')
  const { stdout } = await place.done(['up', '--detach'])
  expect(stdout).toMatch(new RegExp(`open to the network:\n  second 0.0.0.0:${rpc}/tcp, 0.0.0.0:${rpc}/udp\n\\S`))
  expect(await (await fetch(`http://127.0.0.1:${rpc}/`)).text()).toBe('second-0 block-0 db://hunter2@host')
  // Podman resolves names only with a program that not every installation has.
  if (spawnSync('docker', ['ps']).status === 0)
    expect(await (await fetch(`http://127.0.0.1:${rpc}/other`)).text()).toBe('first-0 block-0 db://hunter2@host')
})

test('a service that shares the network of another one is restarted with it', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  place.write(
    'compose.yaml',
    `services:\n  vpn: { ${service}, restart: always }\n  app: { ${service}, network_mode: "service:vpn" }`,
  )
  await place.run(['up', '--detach'])
  const { stdout } = await place.run(['restart', 'vpn'])
  const interfaces = docker('exec', `${project}-app-1`, 'ls', '/sys/class/net')
  const startOfApp = () => docker('inspect', '--format={{.State.StartedAt}}', `${project}-app-1`)
  const started = startOfApp()
  docker('exec', '--detach', `${project}-vpn-1`, 'sh', '-c', 'kill -USR1 1')
  await expect.poll(startOfApp).not.toBe(started)
  await expect.poll(() => docker('exec', `${project}-app-1`, 'ls', '/sys/class/net')).toContain('eth0')
  await place.run(['down', '--volumes', '--yes'])
  expect(stdout).toContain('restarted vpn-0, app-0')
  expect(interfaces).toContain('eth0')
})

test('a service that crashes or hangs late is rolled back, and a changed secret file is not verified', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make(surroundings)
  const probe = ['CMD', 'node', '-e', "require('http').get('http://127.0.0.1:8080', () => process.exit())"]
  const api = {
    image,
    command: ['node', '/api.cjs'],
    volumes: ['./api.cjs:/api.cjs:ro'],
    ports: [`127.0.0.1:${place.ports.api}:8080`],
    secrets: ['token'],
    stop_grace_period: '1s',
    healthcheck: { test: probe, interval: '1s', timeout: '3s', retries: 2, start_period: '60s', start_interval: '1s' },
  }
  place.write('compose.yaml', JSON.stringify({ services: { api }, secrets: { token: { file: 'token' } } }))
  place.write('token', 'first')
  await expectLateFaultsRolledBack(place)
  place.write('token', 'second')
  expect((await place.done(['verify'])).stdout).toContain('not verified: token changed after the start of api-0')
  await place.done(['restart'])
  await place.done(['verify', '--strict'])
})

test('a rare health check is run again after the observation, and a stop during it is rolled back', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  // With the mode `once`, only the first check passes.
  const healthcheck = { test: 'mkdir /tmp/checked || test $$MODE != once', interval: '1h' }
  const app = { image, init: true, command: 'sleep 600', env_file: 'app.env', healthcheck }
  place.write('compose.yaml', JSON.stringify({ services: { app } }))
  const deploy = (mode: string, seconds: number) => {
    place.write('app.env', `MODE=${mode}`)
    return place.start(['up', '--detach', '--strict', '--observe', String(seconds)])
  }
  expect(await deploy('always', 1).ended).toMatchObject({ exitCode: 0 })
  const failing = 'not verified: app-0 still counts as ready, but fails its probe: its health check exited with code 1'
  expect((await deploy('once', 1).ended).stdout).toContain(failing)
  expect((await place.done(['verify', '--observe', '1'])).stdout).toContain(failing)
  const mended = await deploy('always', 1).ended
  expect([mended.exitCode, mended.stdout + mended.stderr]).toEqual([0, expect.not.stringContaining('takes back')])

  const stopped = deploy('unwanted', 120)
  await stopped.line(/must stay up/)
  docker('stop', `${project}-app-1`)
  expect(await stopped.ended).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('is stopped until') })
  await place.done(['start', 'app'])
  expect(docker('exec', `${project}-app-1`, 'printenv', 'MODE')).toBe('always')
})

test('a takeover needs the files that compose had, and down names what stays with compose', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  place.write(
    'compose.yaml',
    `services:\n  app: { ${service} }\n  metrics: { ${service}, profiles: [extra], volumes: ["series:/series"] }\nvolumes: { series: {} }`,
  )
  place.write('prod.yaml', 'services: { app: { environment: { NETWORK: $NETWORK } } }')
  place.write('prod.env', 'NETWORK=main')
  const files = ['-f', 'compose.yaml', '-f', 'prod.yaml']
  compose(...files, '--env-file', 'prod.env', '--profile', 'extra', 'up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('--profile', '*', 'down', '--volumes') }
  const up = (...flags: string[]) => place.run(['up', '--detach', '--yes', ...flags])

  expect((await up()).stderr).toMatch(/with \S+prod.yaml, \S+prod.env, which this command does not read/)
  expect((await up(...files)).stderr).toMatch(/with \S+prod.env, which this command does not read/)
  expect((await up('-f', 'prod.yaml', '-f', 'compose.yaml', '--env-file', 'prod.env')).stderr).toContain(
    'another order',
  )
  expect(await up(...files, '--env-file', 'prod.env')).toMatchObject({ exitCode: 0 })
  expect(docker('exec', `${project}-app-1`, 'printenv', 'NETWORK')).toBe('main')

  const { stdout } = await place.done(['down', '--volumes', '--yes'])
  expect(stdout).toContain(
    `compose still has the running container ${project}-metrics-1, the volume ${project}_series\n`,
  )
  expect(stdout).not.toContain('everything')
})

test('compose finds an anonymous volume that Windlass made, and down deletes one that compose has replaced', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const volumes = () => docker('volume', 'ls', '--quiet')
  const before = volumes()
  const inside = (command: string) => docker('exec', `${project}-app-1`, 'sh', '-c', command)
  place.write('compose.yaml', `services:\n  app: { ${service}, volumes: [/data] }`)
  await place.done(['up', '--detach'])
  using _ = { [Symbol.dispose]: () => void compose('down') }
  inside('echo precious >/data/file')
  await place.done(['down', '--yes'])
  compose('up', '--detach', '--force-recreate')
  expect(inside('cat /data/file')).toBe('precious')
  await place.done(['plan'])

  compose('up', '--detach', '--renew-anon-volumes')
  await place.done(['up', '--detach', '--yes'])
  expect((await place.done(['down', '--volumes', '--yes'])).stdout).toContain('everything was stopped')
  expect(volumes()).toBe(before)
})

test('a paused container, exchanged data, a copied home and a volume in use are reported as they are', async (context) => {
  requireCompose(context)
  const image = runnableImage(context, [node])
  await using place = await Place.make(surroundings)
  await using copy = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  // Docker 20.10 can hang for good if it pauses a container while a health check starts in it.
  const service = `image: "${image}", init: true, command: sleep 600`
  const write = (mount: string) =>
    place.write('compose.yaml', `services:\n  app: { ${service}, volumes: ["${mount}"] }\nvolumes: { db: {} }`)
  const app = `${project}-app-1`
  write('/data')
  await place.done(['up', '--detach'])

  docker('pause', app)
  const paused = await place.run(['status'])
  const diagnosed = await place.run(['diagnose', '--json'])
  docker('unpause', app)
  expect(JSON.parse(diagnosed.stdout).symptoms).toMatchObject([{ cause: 'container-paused' }])
  expect(paused.stdout).toContain('its container is paused')

  write('db:/data')
  expect((await place.done(['plan'])).stdout).toContain(
    'The data of app is not copied, and stays in the anonymous volume of app at /data',
  )

  execFileSync('cp', ['-a', place.home, copy.directory])
  expect((await copy.run(['status'])).stdout).not.toContain('second instance')
  expect((await copy.run(['down', '--volumes', '--yes'])).stderr).toContain(`is a copy of ${place.home}`)
  rmSync(copy.home, { recursive: true })

  const volume = docker('inspect', '--format', '{{(index .Mounts 0).Name}}', app)
  const holder = docker('create', '--volume', `${volume}:/held`, image, 'true')
  const { stdout } = await place.run(['down', '--volumes', '--yes'])
  docker('rm', holder)
  docker('volume', 'rm', volume)
  expect(stdout).toContain(`still has the volume ${volume} (another container uses it)`)
})

test('what a program writes to its settings after a rollback is not dropped unasked', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node])).replace('sleep 600', 'sh /start.sh')
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  place.write('compose.yaml', `services:\n  app: { ${service}, volumes: ["./start.sh:/start.sh"] }`)
  place.write('start.sh', 'exec sleep 600\n')
  await place.done(['up', '--detach'])
  place.write('start.sh', 'exit 1\n')
  expect(await place.run(['deploy'])).toMatchObject({ exitCode: 3 })
  docker('exec', `${project}-app-1`, 'sh', '-c', 'echo "# new peer" >>/start.sh')

  place.write('start.sh', 'exec sleep 700\n')
  const { stderr } = await place.run(['deploy'])
  const [, copy = ''] = /has written to (\S+), which it sees instead of \S+start.sh/.exec(stderr) ?? []
  expect(readFileSync(copy, 'utf8')).toContain('# new peer')
  await place.done(['deploy', '--force-conflicts'])
  expect((await place.done(['plan'])).stdout).toContain('Nothing to do')
  await place.done(['down', '--volumes', '--yes'])
})

test('a takeover names variables that change, and a renamed service never runs beside its former self', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const settings = 'stop_grace_period: 2m, volumes: ["./keys:/keys"], environment: [NETWORK=$NETWORK, SAME=1, GRAFFITI]'
  const write = (name: string) => place.write('compose.yaml', `services:\n  ${name}: { ${service}, ${settings} }`)
  write('signer')
  place.write('.env', 'NETWORK=hoodi\nGRAFFITI=ours')
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down', '--remove-orphans') }
  place.write('.env', 'NETWORK=mainnet')
  expect((await place.done(['up', '--detach', '--yes'])).stderr).toContain('so these change: NETWORK, GRAFFITI.')
  expect(docker('inspect', '--format', '{{json .Config.StopTimeout}}', `${project}-signer-1`)).toBe('120')

  write('validator')
  expect((await place.done(['deploy'])).stderr).toMatch(/signer is stopped first.*validator is created/s)
  expect(docker('ps', '--filter', `name=${project}`, '--format', '{{.Names}}')).toBe(`${project}-validator-1`)
  expect((await place.done(['rollback', '1'])).stderr).toMatch(/validator is stopped first.*signer is created/s)
  await place.done(['down', '--volumes', '--yes'])
})

test('a rollback brings back settings, but no key that was removed', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  const mounts = '["./keystore.json:/keystore.json:ro", "./app.toml:/app.toml:ro"]'
  place.write('compose.yaml', `services:\n  app: { ${service}, volumes: ${mounts} }`)
  for (const file of ['keystore.json', 'app.toml']) place.write(file, 'first ')
  await place.done(['up', '--detach'])
  for (const file of ['keystore.json', 'app.toml']) place.write(file, 'second ')
  await place.done(['deploy'])
  await place.done(['rollback'])
  expect(docker('exec', `${project}-app-1`, 'cat', '/keystore.json', '/app.toml')).toBe('second first')
  await place.done(['down', '--volumes', '--yes'])
})

test('data outlives a forgotten project name, a deleted home, and down after its volume became external', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  const write = (volume: string) =>
    place.write(
      'compose.yaml',
      `services:\n  db: { ${service}, restart: always, volumes: ["db:/data"] }\nvolumes: { db: ${volume} }`,
    )
  write('{}')
  await place.done(['up', '--detach'])
  docker('exec', `${project}-db-1`, 'touch', '/data/rows')
  place.write('.env', 'COMPOSE_PROJECT_NAME=other')
  expect((await place.run(['deploy'])).stderr).toContain('it would start without its data')
  place.write('.env', '')

  rmSync(place.home, { recursive: true })
  for (const words of [['status'], ['down', '--yes']])
    expect((await place.run(words)).stdout).toContain(`their records were deleted: ${project}-db-1`)
  await place.done(['up', '--detach', '--yes'])

  write(`{ external: true, name: ${project}_db }`)
  expect((await place.run(['down', '--volumes', '--yes'])).stderr).toContain(`call ${project}_db external`)
  expect(docker('exec', `${project}-db-1`, 'ls', '/data')).toBe('rows')
  write('{}')
  await place.done(['down', '--volumes', '--yes'])
})

test('a takeover starts a stopped replica before it stops one that runs', async (context) => {
  requireCompose(context)
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  place.write('compose.yaml', `services:\n  app: { ${sleeper(runnableImage(context, [node]))}, scale: 2 }`)
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down') }
  const inspect = (field: string, name: string) => docker('inspect', '--format', `{{.${field}}}`, name)
  const running = inspect('Id', `${project}-app-1`)
  docker('stop', `${project}-app-2`)
  const takenAt = new Date().toISOString()
  await place.done(['up', '--detach', '--yes'])
  const ends = ['events', `--since=${takenAt}`, `--until=${new Date().toISOString()}`, '--filter=event=die']
  const endedNs = docker(...ends, `--filter=container=${running}`, '--format={{.TimeNano}}')
  const startedMs = Date.parse(inspect('State.StartedAt', `${project}-app-2`))
  expect(Number(endedNs) / 1e6).toBeGreaterThan(startedMs)
  await place.done(['down', '--volumes', '--yes'])
})

test('after a takeover, a stop by compose lasts, and a signer never gets a second container', async (context) => {
  requireCompose(context)
  const service = sleeper(runnableImage(context, [node]))
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  place.write(
    'compose.yaml',
    `services:\n  signer: { ${service}, restart: always, volumes: ["db:/data"] }\nvolumes: { db: {} }`,
  )
  place.write('windlass.yaml', 'name: shop\ncomponents: { all: { kind: compose, signs: true } }')
  const running = () => docker('ps', '--filter', `name=${project}`, '--format', '{{.Names}}')
  const status = async () => (await place.run(['status'])).stdout
  const oneOff = () => place.run(['exec', '--new', 'signer', '--', 'sh', '-c', 'ls /data; exit 7'])
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down', '--volumes') }
  const kept = compose('ps', '--quiet')
  docker('exec', kept, 'touch', '/data/rows', '/vote')
  expect((await place.done(['up', '--detach', '--yes'])).stderr).toContain('has written /vote outside its volumes')
  expect(() => docker('start', kept)).toThrow('No such container')
  expect((await oneOff()).stderr).toContain('`windlass stop signer-0` first')

  compose('stop', 'signer')
  await expect.poll(status).toMatch(/signer-0 +stopped/)
  expect(await oneOff()).toMatchObject({ exitCode: 7, stdout: 'rows\n' })
  await place.done(['deploy'])
  expect(running()).toBe('')
  docker('start', `${project}-signer-1`)
  await expect.poll(status).toMatch(/signer-0 +ready/)

  compose('down', '--volumes')
  await expect.poll(status).toMatch(/signer-0 +stopped/)
  expect((await place.run(['start', 'signer'])).exitCode).not.toBe(0)
  expect(running()).toBe('')
  await place.done(['down', '--volumes', '--yes'])
})

test('a stop through Docker is reported once, and `up` and `start` end it for all but a signer', async (context) => {
  requireCompose(context)
  const service = `{ image: "${runnableImage(context, [node])}", init: true, command: sleep 600 }`
  using receiver = await messageReceiver()
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const notify = [{ kind: 'webhook', url: { from: 'file', path: 'hook' } }]
  const watcher = { kind: 'watcher', notify, afterSeconds: 5, ports: { api: place.ports.metrics } }
  const components = { all: { kind: 'compose', signs: { voter: true } }, watcher }
  place.write('hook', receiver.url)
  place.write('compose.yaml', `services: { web: ${service}, voter: ${service} }`)
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components }))
  const running = () =>
    docker('ps', '--filter', `name=${project}`, '--format', '{{.Label "com.docker.compose.service"}}')
  const json = async (...words: string[]) => JSON.parse((await place.run([...words, '--json'])).stdout)
  await place.done(['up', '--detach'])

  compose('down')
  const reason = { state: 'degraded', isExternal: true }
  await expect.poll(async () => (await json('health')).reasons).toMatchObject([reason, reason])
  await expect.poll(receiver.incidents).toMatchObject([{ title: expect.stringContaining('stopped through Docker') }])
  const leftOut = { outcome: 'not-verified', unverified: [{ command: 'windlass start voter-0' }] }
  expect(await json('up', '--detach')).toMatchObject(leftOut)
  expect(running()).toBe('web')

  await place.done(['stop', 'voter'])
  await place.done(['stop', 'web'])
  expect(await json('up', '--detach')).toMatchObject({ outcome: 'verified' })
  await place.done(['stop', 'watcher'])
  expect((await place.done(['health'])).stdout).toMatch(/^stopped/m)
  expect(await json('start')).toMatchObject(leftOut)
  expect(running()).toBe('web')

  // The supervisor has not recorded this stop yet when the command begins.
  docker('stop', `${project}-web-1`)
  await place.done(['up', '--detach'])
  expect(running()).toBe('web')
})

test('the kept container of a signer in the network of the host cannot start until Windlass has left', async (context) => {
  requireCompose(context)
  await using place = await Place.make(surroundings)
  const { docker, compose } = engineOf(place)
  const service = `${sleeper(node)}, network_mode: host`
  const describe = (volumes: string) =>
    place.write(
      'compose.yaml',
      `services:\n  free: { ${service}, volumes: [${volumes}] }\n  limited: { ${service}, volumes: [${volumes}], cpus: 0.7 }\nvolumes: { left: {} }`,
    )
  describe('"left:/left"')
  place.write('windlass.yaml', 'name: shop\ncomponents: { all: { kind: compose, signs: true } }')
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down') }
  const kept = ['free', 'limited'].map((name) => compose('ps', '--quiet', name))
  // A container stays if no successor mounts its volume.
  describe('')
  await place.done(['up', '--detach', '--yes'])
  for (const id of kept) expect(() => docker('start', id)).toThrow('cpu')
  expect((await place.done(['status'])).stdout).not.toContain('second instance')
  docker('update', '--cpu-quota=-1', ...kept.slice(0, 1))
  expect((await place.done(['status'])).stdout).toContain('would run a second instance of free-0')

  await place.done(['down', '--yes'])
  docker('start', ...kept)
  expect(docker('inspect', '--format={{.HostConfig.NanoCpus}}', ...kept)).toBe('0\n700000000')
})

test('neither Docker nor compose starts a stopped node whose last vote has gone back', async (context) => {
  requireCompose(context)
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const program = `fs.appendFileSync('/data/starts', '.'); process.on('SIGTERM', process.exit)
http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: url }))).listen(8080)`
  const signer = {
    image: runnableImage(context, [node]),
    command: ['node', '-e', program],
    volumes: ['./data:/data', 'blocks:/blocks'],
    restart: 'always',
  }
  const facts = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }
  const chains = { signer: { facts, port: 8080, blockSeconds: 1, observeBlocks: 1, lastVote: '/data/vote' } }
  place.write('compose.yaml', JSON.stringify({ services: { signer }, volumes: { blocks: {} } }))
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { all: { kind: 'compose', chains } } }))
  mkdirSync(join(place.directory, 'data'))
  place.write('data/vote', '{"height": 7}')
  await place.done(['up', '--detach'])

  await expect.poll(() => existsSync(join(place.home, 'data/signer-0/only-windlass-starts-this-node'))).toBe(false)
  expect(() => compose('up', '--detach', '--force-recreate')).toThrow('already in use')
  expect(() => docker('restart', `${project}-signer-1`)).toThrow('only-windlass-starts-this-node')
  await expect.poll(() => place.read('data/starts')).toBe('..')

  await expect.poll(() => existsSync(join(place.home, 'data/signer-0/only-windlass-starts-this-node'))).toBe(false)
  compose('down', '--volumes')
  expect(docker('volume', 'ls', '--quiet')).toContain(`${project}_blocks`)
  await expect.poll(async () => (await place.run(['status'])).stdout).toMatch(/signer-0 +stopped/)
  place.write('data/vote', '{"height": 3}')
  expect(() => docker('start', `${project}-signer-1`)).toThrow('use-windlass-start')
  expect(() => compose('up', '--detach')).toThrow('already in use')
  const refused = await place.run(['start', 'signer'])
  expect(`${refused.stdout}${refused.stderr}`.replaceAll(/\s+/g, ' ')).toContain('It has voted at height 7')
  expect(place.read('data/starts')).toBe('..')

  place.write('data/vote', '{"height": 7}')
  await expect.poll(async () => (await place.run(['status'])).stdout).toMatch(/signer-0 +ready/)
  await place.done(['stop', 'signer'])
  expect(() => docker('start', `${project}-signer-1`)).toThrow('use-windlass-start')
  await place.done(['down', '--yes'])
  expect(docker('ps', '--all', '--quiet', '--filter', `name=${project}`)).toBe('')
  expect((await place.run(['up', '--detach'])).stdout).toContain('signer-0 is stopped')
  expect(place.read('data/starts')).toBe('...')
})

test('the volume and the directory of a service get backups without a restart, and are drilled and restored', async (context) => {
  requireCompose(context)
  if (spawnSync('restic', ['version']).status !== 0) context.skip('restic is not installed')
  await using place = await Place.make(surroundings)
  const { project, docker } = engineOf(place)
  place.write(
    'compose.yaml',
    `services:
  store: { ${sleeper(node)}, volumes: ["rows:/rows", "./files:/files"] }
  cache: { ${sleeper(node)}, volumes: ["pages:/pages", "rows:/rows:ro"] }
volumes: { rows: {}, pages: {} }`,
  )
  const describe = (backups?: object) => {
    const watcher = { kind: 'watcher', ports: { api: place.ports.api }, notify: [] }
    place.write(
      'windlass.yaml',
      JSON.stringify({ name: 'shop', components: { shop: { kind: 'compose', backups }, watcher } }),
    )
  }
  const inStore = (script: string) => docker('exec', `${project}-store-1`, 'sh', '-c', script)
  const startedAt = () => docker('inspect', '--format', '{{.State.StartedAt}}', `${project}-store-1`)
  const state = () => inStore('cat /rows/a /files/b; stat -c %a:%u /rows').split('\n')
  describe()
  mkdirSync(join(place.directory, 'files'))
  place.write('files/store.toml', 'peers = 1')
  await place.done(['up', '--detach'])
  inStore('echo old | tee /rows/a /files/b; chmod 710 /rows; chown 999 /rows')
  const before = startedAt()

  place.write('password', 'for-tests')
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  describe({ store: { method: 'copy', copies, before: ['true'], check: ['grep', '-q', 'old', '/rows/a'] } })
  await place.done(['deploy'])
  await place.done(['backup'])
  inStore('echo new | tee /rows/a /files/b; chmod 755 /rows')
  expect((await place.done(['drill'])).stdout).toContain('its check passes')
  expect(startedAt()).toBe(before)
  expect((await place.run(['go-live'])).stdout.match(/no backup holds .*?(?= +\()/g)).toEqual([
    `no backup holds the volume ${project}_pages`,
  ])

  place.write('files/store.toml', 'peers = 2')
  await place.done(['deploy'])
  expect((await place.run(['restore', 'store', '--yes'])).stderr).toContain('cache-0 also uses the volume')
  await place.done(['stop', 'cache'])
  const reverted = 'not verified: store-0 has started with another files/store.toml'
  expect((await place.done(['restore', 'store', '--yes'])).stdout).toContain(reverted)
  expect(state()).toEqual(['old', 'old', '710:999'])
  expect((await place.done(['restore', 'store', '--undo'])).stdout).not.toContain(reverted)
  expect(state()).toEqual(['new', 'new', '755:999'])

  rmSync(join(place.directory, 'files'), { recursive: true })
  expect((await place.run(['backup'])).stderr).toContain('which store-0 mounts at /files, does not exist')

  await place.done(['down', '--yes', '--volumes'])
  await place.done(['restore'])
  await place.done(['up', '--detach'])
  expect(state()).toEqual(['old', 'old', '710:999'])
})

test('a job that compose has run runs again when it changes, and a backup from before it repairs its damage', async (context) => {
  requireCompose(context)
  await using place = await Place.make(surroundings)
  const { project, docker, compose } = engineOf(place)
  const describe = (command: string) =>
    place.write(
      'compose.yaml',
      `services:
  my_store: { ${sleeper(node)}, volumes: ["rows:/rows"] }
  migrate:
    image: "${node}"
    command: [sh, -c, 'eval "$$STEP"']
    environment: { STEP: "${command}" }
    volumes: ["rows:/rows", "./sql:/sql:ro"]
    depends_on: [my_store]
  api: { ${sleeper(node)}, depends_on: { migrate: { condition: service_completed_successfully } } }
volumes: { rows: {} }`,
    )
  const rows = () => docker('exec', `${project}-my_store-1`, 'ls', '/rows').split('\n')
  mkdirSync(join(place.directory, 'sql'))
  describe('mkdir /rows/one')
  expect((await place.done(['check'])).stdout).toContain('compose.yaml is valid')
  expect((await place.done(['preflight'])).stdout).toMatch(/Secrets and containers.*all are there/)
  expect((await place.done(['render', 'compose.yaml'])).stdout).toContain('processes/my-store')
  compose('up', '--detach')
  using _ = { [Symbol.dispose]: () => void compose('down') }

  place.write('password', 'for-tests')
  const copies = { to: join(place.directory, 'copies'), password: { from: 'file', path: 'password' } }
  const shop = { kind: 'compose', backups: { my_store: { method: 'copy', copies, before: ['true'] } } }
  const watcher = { kind: 'watcher', ports: { api: place.ports.api }, notify: [] }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { shop, watcher } }))
  place.write('compose.override.yaml', 'services: {}')
  const planned = await place.done(['plan', '-f', 'compose.yaml'])
  expect(planned.stderr).toMatch(/windlass.yaml.*this file is ignored/)
  expect(planned.stderr).toContain('compose.override.yaml is not read')
  rmSync(join(place.directory, 'compose.override.yaml'))
  expect((await place.done(['up', '--detach', '--yes'])).stdout).not.toContain('second instance')
  await place.done(['logs', 'my_store', 'api'])
  expect(JSON.parse((await place.run(['diagnose', 'my_store', '--json'])).stdout)).toHaveProperty('symptoms')

  describe('mkdir /rows/two')
  await place.done(['deploy'])
  expect(rows()).toEqual(['one', 'two'])
  expect((await place.done(['history'])).stdout).toContain('migrate: variables.STEP')

  place.write('sql/2.sql', 'select 2')
  expect((await place.done(['deploy'])).stdout).toContain('not verified: sql/2.sql changed after the last run')

  describe('rmdir /rows/one; exit 1')
  const failed = await place.run(['deploy'])
  expect(failed.stdout).toMatch(/migrate ran in release \d+, and any changes that it made.* stay/)
  expect(failed.stdout).toContain('migrate-0 has run with sql/2.sql')
  // The earlier version would fail if it ran again.
  expect(failed.stdout).not.toContain('has a problem')
  expect(failed.stdout).toContain('rollback 2 --restore')
  expect(rows()).toEqual(['two'])
  expect((await place.run(['restore', 'my_store', '--at', '2020-01-01', '--dry-run'])).stderr).toContain(
    'no usable backup',
  )
  expect(failed.stdout).not.toContain('earlier attempt')
  expect((await place.run(['deploy'])).stdout).toContain('after an earlier attempt had failed')
  const { stdout } = await place.done(['rollback', '--restore'])
  expect(stdout).toMatch(/rollback to release 2 .*all gates passed/s)
  expect(rows()).toEqual(['two'])
  const [, firstAt = ''] = /earlier attempt.*`--at (\S+)`/.exec(stdout) ?? []
  await place.done(['restore', 'my_store', '--yes', '--at', firstAt])
  expect(rows()).toEqual(['one', 'two'])
  expect((await place.done(['down', '--yes'])).stderr).toContain('would run the version that was rolled back')
})
