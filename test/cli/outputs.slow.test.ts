import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { shop, stranger } from '../../packages/detect/testing/small-chain.ts'
import { VaultChain } from '../../packages/detect/testing/vault-chain.ts'
import { FaultyProvider } from '../support/chains/faulty-provider.ts'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const writing = (outputs: object) =>
  `require('fs').writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, '${JSON.stringify(outputs)}')`

test('quotes around an output are dropped, unless a release has stored the value with them', async () => {
  await using place = await Place.make()
  const components = {
    contracts: { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'] },
    indexer: { kind: 'job', run: ['echo', 'got $(contracts.address)'] },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  const writeJob = (text: string) =>
    place.write('deploy.cjs', `require('fs').writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, ${JSON.stringify(text)})`)
  // This leaves the state of a version that kept the quotes.
  writeJob(JSON.stringify({ address: '"0x1"' }))
  await place.done(['up', '--detach'])
  place.write('home/data/contracts-0/outputs', 'address="0x1"')
  expect((await place.done(['plan'])).stdout).toContain('Nothing to do')
  writeJob('address="0x2" # the token')
  await place.done(['deploy', '--yes'])
  expect((await place.done(['logs', 'indexer'])).stdout).toMatch(/ got 0x2\n$/)
})

test('a job hands its outputs to a service, which restarts when they change and gets the earlier ones in a rollback', async () => {
  await using place = await Place.make()
  const components = {
    contracts: { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'], secretOutputs: ['key'] },
    indexer: {
      kind: 'service',
      run: [process.execPath, 'indexer.cjs'],
      files: ['indexer.cjs'],
      ports: { http: place.ports.api },
      env: { GIVEN: '$(contracts.address) $(contracts.key)' },
    },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  place.write(
    'indexer.cjs',
    "require('http').createServer((_, reply) => reply.end(process.env.GIVEN)).listen(process.env.WINDLASS_HTTP_PORT)",
  )
  const given = async () =>
    (await fetch(`http://127.0.0.1:${place.ports.api}/`, { headers: { connection: 'close' } })).text()
  place.write('deploy.cjs', writing({ address: '0x1', key: 'first-key' }))
  await place.done(['up', '--detach'])
  expect(await given()).toBe('0x1 first-key')
  expect((await place.done(['plan'])).stdout).toContain('Nothing to do')

  place.write('deploy.cjs', writing({ address: '0x2', key: 'second-key' }))
  expect((await place.done(['plan'])).stdout).toContain('If its outputs change, these restart: indexer.')
  await place.done(['deploy', '--yes'])
  expect(await given()).toBe('0x2 second-key')

  place.write('deploy.cjs', writing({ key: 'third-key' }))
  const failed = await place.run(['deploy', '--yes'])
  expect([failed.exitCode, failed.stdout]).toEqual([3, expect.stringContaining('did not write the output address')])
  expect(await given()).toBe('0x2 second-key')

  expect((await place.done(['history'])).stdout).toMatch(/^4 +deployed, verified .* deploy, continuing 3 /m)
  expect((await place.done(['rollback'])).stdout).toContain('a rollback to release 2 that skipped contracts')
  expect(await given()).toBe('0x1 first-key')

  place.write('deploy.cjs', writing({ address: '0x4', key: 'fourth-key' }))
  place.write('indexer.cjs', 'process.exit(1)')
  const halfway = await place.run(['deploy', '--yes'])
  expect([halfway.exitCode, halfway.stdout]).toEqual([3, expect.stringContaining('its changes to contracts stay')])
  expect(await given()).toBe('0x1 first-key')

  place.write('deploy.cjs', writing({}))
  expect((await place.run(['deploy', '--yes'])).exitCode).toBe(3)
  place.write('deploy.cjs', writing({ address: '0x4', key: 'fourth-key' }))
  expect((await place.done(['plan'])).stdout).toMatch(/GIVEN.*0x4/)
  const records = readdirSync(join(place.home, 'records')).map((name) => place.read(`home/records/${name}`))
  expect(records.join()).not.toMatch(/first-key|second-key/)
})

test('a plan shows no output that a job will replace, and a deploy does not warn of its own first release', async () => {
  await using place = await Place.make()
  const describe = (address: string) => {
    const run = [process.execPath, '-e']
    const env = { GIVEN: '$(contracts.address)' }
    const components = {
      contracts: { kind: 'job', run: [...run, writing({ address })], files: [], outputs: ['address'] },
      indexer: { kind: 'service', run: [...run, 'setInterval(() => {}, 1000)'], files: [], env },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  }
  describe('0x1')
  await place.done(['up', '--detach'])
  describe('0x2')
  await place.done(['deploy', '--yes'])
  await place.done(['rollback', '3'])
  expect((await place.done(['plan'])).stdout).toMatch(/GIVEN.*0x2/)
  describe('0x3')
  expect((await place.done(['plan'])).stdout).not.toMatch(/GIVEN.*0x2/)

  await place.done(['down', '--yes'])
  const again = await place.done(['up', '--detach', '--yes'])
  expect(again.stdout).toContain('Release 8 is verified')
  expect(again.stdout + again.stderr).not.toContain('takes back what release 7')
})

test('a secret output that a failing job prints is masked, and an output that would arrive changed is refused', async () => {
  await using place = await Place.make()
  const components = {
    contracts: {
      kind: 'job',
      run: [process.execPath, 'deploy.cjs'],
      outputs: ['address'],
      secretOutputs: ['key'],
      retries: 0,
    },
    indexer: {
      kind: 'service',
      run: [process.execPath, '-e', 'setInterval(() => {}, 1000)'],
      files: [],
      env: { GIVEN: '$(contracts.address)' },
    },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  const printing = "console.log('made', 'first-key'); process.exit(1)"
  place.write('deploy.cjs', `${writing({ address: '0x1', key: 'first-key' })}; ${printing}`)
  const failed = await place.run(['deploy'])
  expect(failed.stdout).toContain('made ***')
  const records = readdirSync(join(place.home, 'records')).map((name) => place.read(`home/records/${name}`))
  expect([failed.stdout, failed.stderr, ...records].join()).not.toContain('first-key')

  place.write('deploy.cjs', writing({ address: '$(WINDLASS_NAME)', key: 'second-key' }))
  const refused = await place.run(['deploy'])
  expect([refused.exitCode, refused.stderr]).toEqual([1, expect.stringContaining('address of contracts contains $$')])
})

test('commands about the running release work after the source of a job is gone', async () => {
  await using place = await Place.make()
  const job = { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'] }
  const described = (directory: string) =>
    JSON.stringify({ name: 'token', components: { contracts: { ...job, directory } } })
  place.write('windlass.yaml', described('.'))
  place.write('deploy.cjs', writing({ address: '0x1' }))
  await place.done(['up', '--detach'])
  place.write('windlass.yaml', described('gone'))
  expect((await place.run(['deploy'])).exitCode).toBe(64)
  expect((await place.done(['status', '--env', 'local'])).stdout).toContain('contracts')
  await place.done(['down', '--env', 'local', '--yes'])
})

test('a rollback does not run a job with outputs again, so its users keep their contract until it is restarted', async () => {
  await using place = await Place.make()
  const run = [process.execPath, '-e', 'setInterval(() => {}, 1000)']
  const components = {
    contracts: { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'], retries: 0 },
    indexer: { kind: 'service', run, files: [], env: { GIVEN: '$(contracts.address)' } },
  }
  const deploying = "require('fs').writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'address=' + crypto.randomUUID())"
  const given = async () => (await place.done(['exec', '-it', 'indexer', '--', 'printenv', 'GIVEN'])).stdout
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  place.write('deploy.cjs', deploying)
  await place.done(['up', '--detach'])
  const first = await given()
  place.write('deploy.cjs', 'typo')
  expect((await place.run(['deploy', '--yes'])).exitCode).toBe(3)
  place.write('deploy.cjs', deploying)
  await place.done(['down', '--yes'])
  await place.done(['up', '--detach'])
  expect(await given()).toBe(first)

  await place.done(['restart', 'contracts'])
  await place.done(['deploy', '--yes'])
  expect(await given()).not.toBe(first)
})

test.each([
  [{ run: ['true'], env: { GIVEN: '$(contract.address)' } }, 'there is no job `contract`'],
  [{ build: { args: { GIVEN: '$(contracts.address)' } } }, 'an image is built before any job runs'],
])('check names a reference that would arrive as text: %j', async (settings, message) => {
  await using place = await Place.make()
  const contracts = { kind: 'job', run: ['true'], outputs: ['address'] }
  const components = { contracts, indexer: { kind: 'service', ...settings } }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  expect((await place.run(['check'])).stdout).toContain(message)
})

test('outputs outlive the failure of a later job and a failed start, and follow a job whose data was deleted', async () => {
  await using place = await Place.make()
  const node = (script: string) => ({ run: [process.execPath, '-e', script], files: [] })
  const counting =
    "fs.appendFileSync('runs.log', 'x'); fs.writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'runs=' + fs.readFileSync('runs.log'))"
  const up = async ({ seed = '0', indexer = 'setInterval(() => {}, 1000)' }) => {
    const components = {
      contracts: { kind: 'job', ...node(counting), outputs: ['runs'] },
      seed: { kind: 'job', ...node(seed), needs: ['contracts'], retries: 0 },
      indexer: { kind: 'service', ...node(indexer), env: { GIVEN: '$(contracts.runs)' } },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
    return (await place.run(['up', '--detach'])).exitCode
  }
  const given = async () => (await place.done(['exec', 'indexer', '--', 'printenv', 'GIVEN'])).stdout.trim()
  expect([await up({ seed: 'typo' }), await up({}), await given()]).toEqual([3, 0, 'x'])
  await place.done(['down', '--yes'])
  expect([await up({ indexer: 'typo' }), await given()]).toEqual([3, 'x'])
  await place.done(['down', '--yes'])
  rmSync(join(place.home, 'data/contracts-0'), { recursive: true })
  expect([await up({}), await given()]).toEqual([0, 'xx'])
})

test('deploying a job whose outputs stay the same leaves the ingress alone, and ends with a verdict', async (context) => {
  needsProgram(context, 'caddy')
  await using place = await Place.make()
  const components = {
    contracts: { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'] },
    api: {
      kind: 'service',
      run: [
        process.execPath,
        '-e',
        'http.createServer((_, reply) => reply.end()).listen(process.env.WINDLASS_HTTP_PORT)',
      ],
      files: [],
      ports: { http: place.ports.api },
      env: { GIVEN: '$(contracts.address)' },
    },
    entry: {
      kind: 'ingress',
      host: 'app.localhost',
      listen: { address: '127.0.0.1', http: place.ports.rpc },
      routes: [{ component: 'api', port: 'http' }],
    },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  place.write('deploy.cjs', writing({ address: '0x1' }))
  await place.done(['up', '--detach'])
  place.write('deploy.cjs', `${writing({ address: '0x1' })} // edited`)
  const { stdout } = await place.done(['deploy', '--yes', '--json'])
  expect.soft(JSON.parse(stdout)).toMatchObject({ state: 'deployed', release: { number: 3 } })
  expect((await place.done(['history'])).stdout).not.toContain('healthChecks')
})

test('a watched detector whose monitor uses an output starts from nothing, and a scan uses that output', async () => {
  const chain = new VaultChain()
  await using provider = await FaultyProvider.start(chain)
  await using place = await Place.make()
  const components = {
    contracts: { kind: 'job', run: [process.execPath, 'deploy.cjs'], outputs: ['address'] },
    detector: {
      kind: 'detector',
      sources: [
        { kind: 'blocks', path: 'mainnet-sample' },
        { kind: 'external-node', urls: [provider.url] },
      ],
      ports: { api: place.ports.api },
      config: { forest: { trees: 2 }, monitors: [{ name: 'vault', address: '$(contracts.address)' }] },
    },
    watcher: { kind: 'watcher', ports: { api: place.ports.metrics }, alerts: [{ component: 'detector' }] },
  }
  place.write('windlass.yaml', JSON.stringify({ name: 'token', components }))
  place.write('deploy.cjs', writing({ address: shop }))
  const scan = ['scan', '--last', '3', '--monitor', 'vault', '--json']
  const refused = await place.run(scan)
  expect(refused.stdout + refused.stderr).toContain('get their addresses from a job')

  await place.done(['up', '--detach'])
  const hash = chain.pay(shop, stranger('5'), 0.9)
  expect(JSON.parse((await place.run(scan)).stdout)).toMatchObject({ alerts: [{ hash }], isComplete: true })
})
