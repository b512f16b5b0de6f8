import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const job = (address: string) => `const { writeFileSync } = require('node:fs')
for (const file of ['address.json', 'cache.json', 'job.log']) writeFileSync(file, '"${address}"')
writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'address=${address}')`

const server = `const address = require('./address.json')
let visits = require('./visits.json')
require('node:http').createServer((request, reply) => {
  if (request.url === '/visit') require('node:fs').writeFileSync('visits.json', String(++visits))
  reply.end(address)
}).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')`

test.each([
  [
    'names',
    undefined,
    'new',
    /not verified: web .*release: the rollback left address\.json, which.*`files`(?!.*`prepare`)/,
  ],
  ['restores', ['web.cjs', 'address.json'], 'old', /^(?!.*not verified).*, is verified/s],
])('a rollback %s the file that a skipped job has written for a service', async (_, files, served, verdict) => {
  await using place = await Place.make()
  const visit = async () =>
    (await fetch(`http://127.0.0.1:${place.ports.api}/visit`, { headers: { connection: 'close' } })).text()
  const contracts = { kind: 'job', run: [process.execPath, 'job.cjs'], outputs: ['address'] }
  const env = { ADDRESS: '$(contracts.address)' }
  const web = { kind: 'service', run: [process.execPath, 'web.cjs'], ports: { http: place.ports.api }, env, files }
  place.write('windlass.yaml', JSON.stringify({ name: 'dapp', components: { contracts, web } }))
  place.write('.gitignore', '*.json\n')
  place.write('visits.json', '0')
  place.write('web.cjs', server)
  place.write('job.cjs', job('old'))
  await place.done(['up', '--detach'])
  await visit()
  place.write('job.cjs', job('new'))
  await place.done(['deploy', '--yes'])

  const { stdout, stderr } = await place.done(['rollback', '--observe', '1'])
  expect(await visit()).toBe(served)
  expect(stderr + stdout).toMatch(verdict)

  const deploy = async () => (await place.done(['deploy', '--keep-outputs', '--observe', '1'])).stdout
  place.write('web.cjs', `${server}\n// edited`)
  expect(await deploy()).toMatch(/not verified: web .*address\.json came from a run of a job that was rolled back/)
  expect(await visit()).toBe('new')
  place.write('address.json', '"old"')
  place.write('web.cjs', `${server}\n// edited again`)
  expect(await deploy()).not.toContain('not verified')
  expect(await visit()).toBe('old')
})

test.each([
  ['unlisted', undefined],
  ['listed', ['web.cjs', 'address.json']],
])('a rollback names the %s file of a job that a service only needs', async (_, files) => {
  await using place = await Place.make()
  const contracts = { kind: 'job', run: [process.execPath, 'job.cjs'], outputs: ['address'] }
  const needing = { kind: 'service', needs: ['contracts'] }
  const web = { ...needing, directory: 'web', run: [process.execPath, 'web.cjs'], files }
  const other = { ...needing, run: ['sleep', '600'] }
  const writeJob = (address: string) => place.write('job.cjs', `process.chdir('web')\n${job(address)}`)
  place.write('windlass.yaml', JSON.stringify({ name: 'dapp', components: { contracts, web, other } }))
  place.write('web/address.json', '"old"')
  place.write('web/web.cjs', "require('./address.json')\nsetInterval(() => {}, 1000)")
  writeJob('old')
  await place.done(['up', '--detach'])
  writeJob('new')
  await place.done(['deploy', '--yes'])

  const { stdout, stderr } = await place.done(['rollback', '--observe', '1'])
  expect(stderr + stdout).toMatch(/not verified: web .*the rollback left address\.json/)
  expect(stderr + stdout).not.toContain('other may serve')
})
