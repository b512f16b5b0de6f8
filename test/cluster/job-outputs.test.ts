import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '128Mi' } }
const running = (script: string) => ({
  image: 'node:24-bookworm-slim',
  resources,
  pod: { command: ['node', '-e', script] },
})
const contracts = {
  ...running("fs.writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'address=' + crypto.randomUUID())"),
  kind: 'job',
  outputs: ['address'],
  retries: 0,
}
const indexer = {
  ...running("net.createServer().listen(9000); process.on('SIGTERM', () => process.exit())"),
  kind: 'service',
  ports: { any: 9000 },
  env: { GIVEN: '$(contracts.address)' },
}

test('an edited job replaces its outputs only with an answer, also under a new name', async () => {
  await using place = await CommandPlace.make({ stack: { components: { contracts, indexer } } })
  const given = () => kubectl(place.namespace, 'get', 'deployments', '-o=jsonpath={..env[?(@.name=="GIVEN")].value}')
  await place.ends(0, 'deploy')
  const address = await given()

  place.write({ contracts: { env: { VERSION: '2' } } })
  expect((await place.ends(64, 'deploy')).stderr).toContain('Pass --keep-outputs to keep the outputs of contracts')
  await place.ends(0, 'deploy', '--keep-outputs')
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
  expect(await given()).toBe(address)
  expect(await kubectl(place.namespace, 'get', 'jobs', '-o=jsonpath={..succeeded}')).toBe('')

  place.write({
    contracts: { enabled: false },
    token: { ...contracts, formerName: 'contracts', env: { VERSION: '3' } },
    indexer: { env: { GIVEN: '$(token.address)' } },
  })
  expect((await place.ends(64, 'deploy')).stderr).toContain('Pass --keep-outputs to keep the outputs of token')
  expect(await given()).toBe(address)

  place.write({ contracts: { env: { VERSION: '3' } } })
  await place.ends(0, 'deploy', '--yes')
  expect(await given()).not.toBe(address)
})

test('a rollback does not run a job with outputs again, but a restart does', { tags: 'rare' }, async () => {
  await using place = await CommandPlace.make({ stack: { components: { contracts, indexer } } })
  await place.ends(0, 'deploy')
  place.write({ contracts: running('throw new Error("no " + "funds")') })
  expect((await place.ends(3, 'deploy', '--yes')).stdout).toContain('Error: no funds')
  place.write()
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')

  place.write({ contracts: { env: { VERSION: '2' } } })
  await place.ends(0, 'deploy', '--yes')
  await place.ends(0, 'rollback')
  place.write()
  expect((await place.ends(0, 'deploy')).stdout).toContain('nothing to do')
  await kubectl(place.namespace, 'delete', 'jobs', '--all')
  expect((await place.ends(0, 'deploy')).stderr).toContain('contracts keeps its outputs, and does not run again')
  await place.ends(0, 'health')

  await place.ends(0, 'restart', 'contracts')
  expect((await place.ends(0, 'plan')).stdout).toContain('GIVEN')
})

test('renamed components keep their pods and outputs, and outputs outlive the pod of their job', {
  tags: 'rare',
}, async () => {
  const serving = running(
    "http.createServer((_, reply) => reply.end()).listen(9000); process.on('SIGTERM', () => process.exit())",
  )
  const stored = { ...indexer, ...serving, healthPath: '/', storage: { size: '16Mi' } }
  await using place = await CommandPlace.make({ stack: { components: { contracts, indexer: stored } } })
  const uids = () => kubectl(place.namespace, 'get', 'pods,pvc', '-o', 'jsonpath={.items[*].metadata.uid}')
  await place.ends(0, 'deploy')
  const before = await uids()
  place.write({
    contracts: { enabled: false },
    indexer: { enabled: false },
    token: { ...contracts, formerName: 'contracts' },
    search: { ...stored, formerName: 'indexer', env: { GIVEN: '$(token.address)' } },
  })
  await place.ends(0, 'deploy')
  await place.ends(0, 'health')
  await place.ends(0, 'rollback')
  await place.ends(0, 'deploy')
  expect(await uids()).toBe(before)

  await place.ends(0, 'restart', 'token')
  await kubectl(place.namespace, 'delete', 'pods', '-l', 'job-name')
  const { outputs } = await place.json<{ outputs: readonly { text: string }[] }>('history')
  expect(outputs).toHaveLength(2)
  expect((await place.ends(0, 'plan')).stdout).toContain(outputs[1]?.text.replace('address=', ''))
})

test('a finished job does not run again for a new secret or after down, unless its data is gone', async () => {
  const store = { ...indexer, kind: 'database', env: {}, storage: { size: '16Mi' } }
  const pay = { ...running('0'), kind: 'job', needs: ['store'], secretEnv: { KEY: { from: 'file', path: 'key' } } }
  await using place = await CommandPlace.make({ stack: { components: { store, pay, contracts, indexer } } })
  const runs = async () => (await kubectl(place.namespace, 'get', 'jobs', '-o=jsonpath={..succeeded}')).trim()
  const given = () => kubectl(place.namespace, 'get', 'deployments', '-o=jsonpath={..env[?(@.name=="GIVEN")].value}')
  const deployWith = (key: string, code: number, ...flags: string[]) => {
    writeFileSync(join(place.directory, 'key'), key)
    return place.ends(code, 'deploy', ...flags)
  }
  await deployWith('first', 0)
  const address = await given()
  expect(await runs()).toBe('1 1')
  await deployWith('second', 0)
  expect(await runs()).toBe('1')
  await place.ends(0, 'down', '--yes')
  await deployWith('second', 0)
  expect([await runs(), await given()]).toEqual(['', address])
  await place.ends(0, 'restart', 'pay')
  expect(await runs()).toBe('1')

  await place.ends(0, 'down', '--yes')
  await kubectl(place.namespace, 'delete', 'pvc', '--all')
  expect((await deployWith('second', 1)).stderr).toContain('--accept-new-data')
  await deployWith('second', 0, '--accept-new-data')
  expect([await runs(), await given()]).toEqual(['1', address])
})

test('a scheduled job gets a note until it has run, and a missing image fails its release', async () => {
  const billing = { ...running('0'), kind: 'job', schedule: '0 0 1 1 *' }
  await using place = await CommandPlace.make({ stack: { components: { billing } } })
  const note = 'note: billing has not run since it was changed'
  expect((await place.ends(0, 'deploy', '--strict')).stdout).toContain(note)
  place.write({ billing: { image: 'node:misspelt' } })
  expect((await place.ends(3, 'deploy')).stdout).toContain('node:misspelt is not in its registry')
  expect((await place.ends(0, 'health')).stdout).toContain(note)
})

test('a scheduled job is suspended, run by hand and resumed, and only a success ends its failure', async () => {
  const billing = { ...running('process.exit(4)'), kind: 'job', schedule: '0 0 1 1 *', retries: 0 }
  await using place = await CommandPlace.make({ stack: { components: { billing } } })
  const read = (...args: string[]) => kubectl(place.namespace, 'get', ...args)
  const isSuspended = () => read('cronjobs', '-o=jsonpath={.items[0].spec.suspend}')
  await place.ends(0, 'deploy')
  await place.ends(0, 'restart')
  expect(await read('jobs', '-o=name')).toBe('')
  expect((await place.ends(1, 'restart', 'billing')).stdout).toContain('exited with code 4')
  expect(await isSuspended()).toBe('false')

  await place.ends(0, 'stop', 'billing')
  place.write({ billing: running('0') })
  await place.ends(0, 'deploy')
  expect(await isSuspended()).toBe('true')
  expect((await place.ends(0, 'start', 'billing')).stdout).toContain('No missed run')
  expect(await isSuspended()).toBe('false')
  expect((await place.run('health')).stdout).toContain('no run of billing has succeeded')

  await place.ends(0, 'stop', 'billing')
  await place.ends(0, 'restart', 'billing')
  expect(await isSuspended()).toBe('true')
  await place.ends(0, 'start', 'billing')
  await place.ends(0, 'health')
})

test('the stop of a signer outlasts down, and that of a scheduled job does not', async () => {
  const oracle = { ...indexer, env: {}, replicas: 1, signs: true }
  const billing = { ...running('0'), kind: 'job', schedule: '0 0 1 1 *' }
  await using place = await CommandPlace.make({ stack: { components: { oracle, billing } } })
  const read = (kinds: string, field: string) =>
    kubectl(place.namespace, 'get', kinds, `-o=jsonpath={.items[0].spec.${field}}`)
  await place.ends(0, 'deploy')
  await place.ends(0, 'stop', 'oracle', 'billing')
  await place.ends(0, 'down', '--yes')
  await place.ends(0, 'deploy')
  expect([await read('deployments,statefulsets', 'replicas'), await read('cronjobs', 'suspend')]).toEqual([
    '0',
    'false',
  ])
  await place.ends(0, 'start', 'oracle')
  expect(await read('deployments,statefulsets', 'replicas')).toBe('1')

  await place.ends(0, 'down', '--yes')
  await place.ends(0, 'stop', 'oracle')
  await place.ends(0, 'deploy')
  expect(await read('deployments,statefulsets', 'replicas')).toBe('0')
})
