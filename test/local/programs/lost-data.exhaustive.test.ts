import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** Deploys a service with data in two replicas, and two jobs that need it and count their runs. */
async function deployed(place: Place) {
  const { describe, windlass } = programProject(place)
  const job = (script: string) => ({ kind: 'job', run: ['sh', '-c', script], files: [], needs: ['api'] })
  const writing = job('echo >>contracts.log; printf "address=0xabc\\nkey=%s" $((4321 * 1000)) >$WINDLASS_OUTPUTS_FILE')
  const contracts = { ...writing, outputs: ['address'], secretOutputs: ['key'] }
  place.write('api/main.js', serverAnswering('1', "fs.writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', '')"))
  describe({ replicas: 2 }, { seed: job('echo >>seed.log'), contracts })
  return {
    windlass,
    output: await windlass('deploy'),
    runs: () => ['seed.log', 'contracts.log'].map((name) => place.read(name).length),
    deleteData(...replicas: readonly string[]) {
      for (const name of replicas) rmSync(join(place.home, 'data', name), { recursive: true })
    },
  }
}

test('a deploy repeats a job once all replicas have lost their data, unless the job has outputs', async () => {
  await using place = await Place.make()
  const { windlass, output, runs, deleteData } = await deployed(place)
  for (const text of [output, await windlass('status'), await windlass('history')]) {
    expect(text).toContain('contracts.address: 0xabc')
    expect(text).not.toMatch(/contracts\.key|4321000/)
  }
  const lose = async (...replicas: readonly string[]) => {
    await windlass('stop api')
    deleteData(...replicas)
    await windlass('start api')
  }
  await lose('api-1')
  expect(await windlass('deploy')).toMatch(/^0 .*is verified/s)
  await lose('api-0', 'api-1')
  expect(runs()).toEqual([1, 1])

  expect(await windlass('deploy --accept-new-data')).toMatch(/^0 .*seed runs again.*not verified.*restart contracts/s)
  expect(await windlass('deploy')).toMatch(/nothing to do.*restart contracts/s)
  expect(runs()).toEqual([2, 1])
  await windlass('restart contracts')
  expect((await windlass('status')) + (await windlass('deploy'))).not.toContain('restart contracts')
  expect(runs()).toEqual([2, 2])
})

test('a rollback to outputs from before a loss is not verified, and one to later outputs is', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const script = 'echo >>runs.log; echo address=$(wc -l <runs.log) >$WINDLASS_OUTPUTS_FILE'
  const contracts = { kind: 'job', run: ['sh', '-c', script], files: [], needs: ['api'], outputs: ['address'] }
  const user = { kind: 'service', run: ['sleep', '600'], files: [], env: { ADDRESS: '$(contracts.address)' } }
  place.write('api/main.js', serverAnswering('1', "fs.writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', '')"))
  describe({}, { contracts, user })
  await windlass('deploy')
  await windlass('stop api')
  rmSync(join(place.home, 'data', 'api-0'), { recursive: true })
  await windlass('start api')
  await windlass('deploy --accept-new-data')
  await windlass('restart contracts')
  expect(await windlass('deploy --yes')).toMatch(/^0 .*address: 2.*is verified/s)

  const outdated = /not verified: the outputs of contracts .* from before api lost its data.* deploy`/
  expect(await windlass('rollback 2 --dry-run')).toContain('from before a reset or loss of data')
  expect(await windlass('rollback 2 --yes')).toMatch(outdated)
  expect(await windlass('status')).toMatch(outdated)
  expect(await windlass('deploy --yes')).toMatch(/^0 .*address: 2.*is verified/s)

  await windlass('restart contracts')
  expect(await windlass('deploy --yes')).toMatch(/^0 .*address: 3.*is verified/s)
  expect(await windlass('rollback --dry-run')).not.toContain('from before a reset')
  expect(await windlass('rollback')).toMatch(/^0 .*is verified/s)
})

test('after data was deleted while the stack was down, no program starts with the old outputs', async () => {
  await using place = await Place.make()
  const { describe, windlass } = programProject(place)
  const script = 'echo >>runs.log; echo address=$(wc -l <runs.log) >$WINDLASS_OUTPUTS_FILE'
  const contracts = { kind: 'job', run: ['sh', '-c', script], files: [], needs: ['api'], outputs: ['address'] }
  const recording = { files: [], env: { ADDRESS: '$(contracts.address)' } }
  const seed = { ...recording, kind: 'job', run: ['sh', '-c', 'echo $ADDRESS >>seed.log'] }
  const user = { ...recording, kind: 'service', run: ['sh', '-c', 'echo $ADDRESS >>user.log; exec sleep 600'] }
  place.write('api/main.js', serverAnswering('1', "fs.writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', '')"))
  describe({}, { contracts, seed, user })
  await windlass('deploy')
  await windlass('down --yes')
  expect(await windlass('plan')).not.toContain('runs again')
  rmSync(join(place.home, 'data', 'api-0'), { recursive: true })

  expect(await windlass('plan --accept-new-data')).toContain('contracts runs again')
  expect(await windlass('deploy --accept-new-data')).toMatch(/^0 .*address: 2/s)
  expect([place.read('seed.log'), place.read('user.log')]).toEqual(['1\n2\n', '1\n2\n'])
})

test('no job runs again for an unmounted disk', async () => {
  await using place = await Place.make()
  const { windlass, runs, deleteData } = await deployed(place)
  await windlass('down --yes')
  // Mounting needs root, so the records only claim that the data was on a disk of its own.
  for (const record of ['home/volumes/api-0.held', 'home/volumes/api-1.held'])
    place.write(record, place.read(record).replace(/"mountPoint":"[^"]*"/, `"mountPoint":"${place.home}/data"`))
  deleteData('api-0', 'api-1', 'seed-0', 'contracts-0')
  expect(await windlass('deploy')).toMatch(/^1 .*has vanished.*Mount its disk/s)
  expect(await windlass('deploy --accept-new-data')).toMatch(/not verified: .*mount its disk/)
  expect(runs()).toEqual([1, 1])
})

/** Deploys a contract unless its journal has one, as Hardhat Ignition does. */
const journalledDeploy = `import fs from 'node:fs'
async function rpc(method, ...params) {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
  const response = await fetch(process.env.RPC, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  return (await response.json()).result
}
if (!fs.existsSync('journal/address')) {
  const hash = await rpc('eth_sendTransaction', { from: (await rpc('eth_accounts'))[0], data: '0x60016000f3' })
  let receipt
  while (!(receipt = await rpc('eth_getTransactionReceipt', hash))) await new Promise((done) => setTimeout(done, 300))
  fs.writeFileSync('journal/address', receipt.contractAddress)
}
fs.writeFileSync(process.env.WINDLASS_OUTPUTS_FILE, 'address=' + fs.readFileSync('journal/address'))`

test('a contract whose journal has outlived the chain is not verified until it is deployed again', async () => {
  await using place = await Place.make()
  const { windlass } = programProject(place)
  const { p2p, rpc, metrics } = place.ports
  const consensus = { developmentAccounts: 1, blockTimeSeconds: 1, initialDifficultyHexDigits: 3 }
  const node = { kind: 'chain', replicas: 1, ports: { p2p, rpc, metrics }, consensus }
  const contracts = {
    kind: 'job',
    directory: 'contracts',
    prepare: [],
    shared: ['journal'],
    run: ['node', 'deploy.mjs'],
    env: { RPC: `http://127.0.0.1:${rpc}` },
    needs: ['node'],
    outputs: ['address'],
  }
  const user = { kind: 'service', run: ['sleep', '600'], files: [], env: { ADDRESS: '$(contracts.address)' } }
  place.write('contracts/deploy.mjs', journalledDeploy)
  place.write('windlass.yaml', JSON.stringify({ name: 'own', components: { node, contracts, user } }))
  expect(await windlass('deploy --strict')).toMatch(/^0 /)
  await windlass('down --volumes --yes')

  const lost = /^1 .*had code on node and has none now.*shared path journal.*restart contracts/s
  expect(await windlass('deploy --strict')).toMatch(lost)
  expect(await windlass('restart contracts --strict')).toMatch(lost)
  rmSync(join(place.directory, 'contracts/journal/address'))
  await windlass('restart contracts')
  expect(await windlass('deploy --strict')).toMatch(/^0 /)
  // The place expects an empty home, and this record outlasts `down --volumes`.
  rmSync(join(place.home, 'records/contracts.json'))
})
