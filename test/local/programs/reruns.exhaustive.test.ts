import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** Writes a job whose address is the number of its runs, and an API that answers with the address that it uses. */
function dapp(place: Place, base: object) {
  const project = programProject(place)
  const log = join(place.home, 'runs')
  place.write('api/main.js', serverAnswering('Number(process.env.ADDRESS)'))
  place.write(
    'deploy.sh',
    `[ -e journal/done ] || echo >>${log}; printf address=0x%040x $(wc -l <${log}) >$WINDLASS_OUTPUTS_FILE`,
  )
  place.write('.gitignore', 'home\nstate\n')
  place.write('.env', 'KEY=first\n')
  place.write('src/Book.sol', '1')
  const secrets = { key: { from: 'env', variable: 'KEY' } }
  const job = { kind: 'job', run: ['sh', 'deploy.sh'], needs: ['node'], outputs: ['address'], secrets, ...base }
  return {
    get: project.get,
    windlass: (line: string) => project.windlass(line, { XDG_STATE_HOME: join(place.directory, 'state') }),
    describe(settings: object, port = place.ports.rpc): void {
      const node = { kind: 'service', directory: 'api', run: ['node', 'main.js'], ports: { http: port } }
      project.describe({ env: { ADDRESS: '$(contracts.address)' } }, { node, contracts: { ...job, ...settings } })
    },
    [Symbol.dispose]: () => rmSync(log, { force: true }),
  }
}

test.each([{ prepare: [] }, {}])(
  'only listed files and settings replace the outputs of a job with %j',
  async (base) => {
    await using place = await Place.make()
    using project = dapp(place, base)
    const { describe, windlass, get } = project
    const addressAfter = async (line: string) => {
      expect(await windlass(line)).toMatch(/^0 /)
      return get()
    }
    describe({})
    expect(await addressAfter('deploy')).toBe('1')
    await windlass('down --yes')
    place.write('.env', 'KEY=second\n')
    expect(await addressAfter('up --detach')).toBe('1')

    const rerunOn = ['src']
    describe({ rerunOn }, place.ports.p2p)
    place.write('README.md', 'new')
    expect(await addressAfter('deploy')).toBe('1')

    place.write('src/Book.sol', '2')
    expect((await place.done(['plan'])).stdout).toMatch(
      /^windlass plan .*\ncontracts runs again, .* a change to src\/Book.sol\./,
    )
    expect(await addressAfter('deploy --yes')).toBe('2')
    expect(await addressAfter('rollback')).toBe('1')
    expect(await addressAfter('deploy --keep-outputs')).toBe('1')
    rmSync(join(place.directory, 'state'), { recursive: true, force: true })
    expect(await addressAfter('deploy')).toBe('1')

    describe({ rerunOn, env: { SUPPLY: '5' } }, place.ports.p2p)
    expect(await addressAfter('deploy --yes')).toBe('3')
  },
)

test('a deploy names the shared path if an edited contract keeps its address', async () => {
  await using place = await Place.make()
  using project = dapp(place, { prepare: [], shared: ['journal'] })
  project.describe({ rerunOn: ['src/*.sol', 'typo'] })
  expect(await project.windlass('deploy')).toContain('matches typo under `rerunOn`')
  place.write('journal/done', '')
  place.write('src/Book.sol', '2')
  expect(await project.windlass('deploy --yes')).toMatch(
    /Book.sol changed, but .* same address.* shared paths: journal/,
  )
})

test('the outputs in use stay after a failed deploy and a rollback, and a change of them is announced', async () => {
  await using place = await Place.make()
  using project = dapp(place, { prepare: [], rerunOn: ['src'] })
  const { describe, windlass, get } = project
  const addressAfter = async (line: string) => {
    expect(await windlass(line)).toMatch(/^0 /)
    return get()
  }
  const rejectSecond = 'if (Number(process.env.ADDRESS) === 2) process.exit(1)'
  place.write('api/main.js', serverAnswering('Number(process.env.ADDRESS)', rejectSecond))
  describe({})
  expect(await addressAfter('deploy')).toBe('1')
  place.write('src/Book.sol', '2')
  expect(await windlass('deploy --yes')).toMatch(/^3 /)
  expect(await windlass('status')).toMatch(/^contracts.address: 0x0+1$.*not in use \(contracts.address: 0x0+2\)/ms)
  expect((await place.done(['plan'])).stdout).toMatch(/^windlass plan .*\n.* replace those in use: address\. To keep/)
  place.write('src/Book.sol', '3')
  expect(await addressAfter('deploy --keep-outputs')).toBe('1')
  expect(await addressAfter('deploy')).toBe('1')

  await windlass('restart contracts')
  await windlass('down --yes')
  expect(await addressAfter('up --detach --keep-outputs')).toBe('1')

  await windlass('restart contracts')
  expect(await windlass('deploy --yes')).toContain('replace those in use: address')
  expect(await get()).toBe('4')
  expect(await windlass('rollback')).toContain('The outputs of contracts go back')
  await windlass('down --yes')
  expect(await addressAfter('up --detach')).toBe('1')
})

test.each([{ prepare: [] }, {}])('a job with %j that returns to the contract in use does not run', async (base) => {
  await using place = await Place.make()
  using project = dapp(place, { ...base, rerunOn: ['src'] })
  const { describe, windlass, get } = project
  const deploy = (source: string) => {
    place.write('src/Book.sol', source)
    return windlass(source === 'good' ? 'deploy' : 'deploy --yes')
  }
  const reject = 'if ([2, 3].includes(Number(process.env.ADDRESS))) process.exit(1)'
  place.write('api/main.js', serverAnswering('Number(process.env.ADDRESS)', reject))
  describe({})
  await deploy('good')
  expect(await deploy('bad')).toMatch(/^3 /)
  place.write('README.md', 'new')
  expect(await deploy('good')).toMatch(/^0 (?!.*replace(s its| those)).*contracts is back at the version/s)
  expect([await deploy('good'), await get()]).toEqual([expect.stringContaining('nothing to do'), '1'])

  expect(await deploy('bad')).toMatch(/^3 /)
  expect([await deploy('better'), await get()]).toEqual([expect.stringMatching(/^0 /), '4'])
  expect([await windlass('rollback'), await get()]).toEqual([expect.stringMatching(/^0 /), '1'])
  expect([await deploy('good'), await get()]).toEqual([expect.stringMatching(/^0 /), '1'])
  expect([await deploy('good'), await get()]).toEqual([expect.stringContaining('nothing to do'), '1'])
})

test('a rollback repeats no job on earlier outputs', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const job = (script: string) => ({ kind: 'job', run: ['sh', '-c', script], files: [] })
  const contracts = (address: number) => ({
    ...job(`echo address=${address} >$WINDLASS_OUTPUTS_FILE`),
    outputs: ['address'],
  })
  const env = { ADDRESS: '$(contracts.address)' }
  const seed = { ...job('echo $ADDRESS >>seed.log'), env }
  const smoke = { ...job('true'), env, after: ['api'] }
  place.write('api/main.js', serverAnswering('1'))
  for (const address of [1, 2]) {
    describe({}, { contracts: contracts(address), seed, smoke })
    expect(await windlass('deploy --yes')).toMatch(/^0 /)
  }
  expect(await windlass('rollback')).toMatch(/^0 .*skipped contracts and seed and smoke/s)
  expect(place.read('seed.log')).toBe('1\n2\n')
})

test('the same build from another checkout announces no new outputs, and an edited one does', async () => {
  await using place = await Place.make()
  const contracts = { kind: 'job', prepare: [], run: ['sh', 'deploy.sh'], outputs: ['address'] }
  const deployFrom = async (checkout: string, address: string) => {
    place.write(`${checkout}/deploy.sh`, `echo address=${address} >$WINDLASS_OUTPUTS_FILE`)
    place.write(`${checkout}/windlass.yaml`, JSON.stringify({ name: 'own', components: { contracts } }))
    const { stdout, stderr } = await place.done(['deploy', '--yes'], { directory: join(place.directory, checkout) })
    return stderr + stdout
  }
  await deployFrom('first', 'one')
  expect(await deployFrom('second', 'one')).not.toContain('runs again')
  expect(await deployFrom('third', 'two')).toMatch(/runs again.*contracts.address: two/s)
})

test('a build from another checkout reports an outage only if its service restarts', async () => {
  await using place = await Place.make()
  const ports = { http: place.ports.api }
  const api = { kind: 'service', prepare: [], run: [process.execPath, 'api.cjs'], ports, healthPath: '/' }
  const program = `require('http').createServer((_, response) => response.end(String(process.pid))).listen(${ports.http}, '127.0.0.1')`
  const deployFrom = async (checkout: string, version: number) => {
    place.write(`${checkout}/api.cjs`, `${program} // ${version}`)
    place.write(`${checkout}/windlass.yaml`, JSON.stringify({ name: 'own', components: { api } }))
    const options = { directory: join(place.directory, checkout) }
    const { stdout } = await place.done(['plan'], options)
    await place.done(['deploy'], options)
    const pid = await (await fetch(`http://127.0.0.1:${ports.http}`)).text()
    return { pid, hasOutage: stdout.includes('will be down') }
  }
  const { pid } = await deployFrom('first', 1)
  expect(await deployFrom('second', 1)).toEqual({ pid, hasOutage: false })
  expect(await deployFrom('third', 2)).toEqual({ pid: expect.not.stringMatching(`^${pid}$`), hasOutage: true })
})
