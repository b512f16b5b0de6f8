import { cpSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { http, parseEther } from 'viem'
import { expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { runDetector } from '../../packages/detect/testing/running-detector.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { ask, askIngress, expectChainGoesOn } from './local-requests.ts'
import { type ReleasedProject, unpack } from './released-project.ts'
import { storedReleases } from './stored-releases.ts'

/* The stored stacks have fixed ports, so these tests follow each other. Hashes are written as `start.*end`. */

const webhookPort = 18_471
const up = ['up', 'local.yaml', '--detach']

/** Replaces the original folder in the stack file, and in the locations of release directories. */
function replacePaths(project: ReleasedProject): void {
  const locations = globSync(project.path('.windlass/programs/releases/*/*/location.json'))
  for (const file of [project.path('local.yaml'), ...locations])
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll('/srv/released', project.directory))
}

/** Starts the stack, and expects its detector to use the stored model. */
async function upWithStoredModel(project: ReleasedProject, ...flags: string[]): Promise<void> {
  const file = project.path('.windlass/data/detector-0/models/model-000001.forest')
  const stored = readFileSync(file)
  await project.done(...up, ...flags)
  const { models } = await project.json<{ models: unknown[] }>('models', 'list')
  expect(models).toContainEqual(expect.objectContaining({ id: 'model-000001', active: true }))
  expect(readFileSync(file).equals(stored)).toBe(true)
}

async function labelOf(project: ReleasedProject, hash: RegExp): Promise<unknown> {
  const { labels } = await project.json<{ labels: { hash: string }[] }>('labels', 'list')
  return labels.find((label) => hash.test(label.hash))
}

async function expectSnapshotRestores(project: ReleasedProject, height: number): Promise<void> {
  const [snapshot] = readdirSync(project.path('backups'))
  const restored = await project.done('node', 'restore', `backups/${snapshot}`, '--data-dir', 'restored')
  expect(restored).toContain(`block ${height}`)
}

test('every stored release has a test here', () => {
  expect(storedReleases().toSorted()).toEqual([
    '0a25073f',
    '384508e7',
    '43bd81d0',
    '452eac24',
    '51450a3d',
    '6358a677',
    'a0c2db26',
    'abbfc6c2',
    'b642c439',
    'bf53fb6e',
    'ffe54f8',
  ])
})

test('ffe54f8: the chain, the model and the releases go on', async () => {
  await using project = unpack('ffe54f8')
  await project.expectHistory({ releases: 4, actions: 0 })
  await upWithStoredModel(project)
  await expectChainGoesOn(8546, 80n, /^0x729106b7.*8bc5a$/)
  await project.done('rollback', '2', '--yes')
  expect(await project.done('plan', 'local.yaml')).toContain('transfersPerSecond')
})

test('452eac24: its label and its snapshot are there too', async () => {
  await using project = unpack('452eac24')
  await project.expectHistory({ releases: 4, actions: 0 })
  await upWithStoredModel(project)
  await expectChainGoesOn(8546, 60n, /^0x2ca4dfae.*f3533$/)
  expect(await labelOf(project, /^0x3dd4e380.*7bc$/)).toMatchObject({ label: 'attack' })
  await expectSnapshotRestores(project, 60)
  await project.done('rollback', '2', '--yes')
  expect(await project.done('plan', 'local.yaml')).toContain('maxPeers')
})

test('43bd81d0: a dismissal lasts, and a rollback runs the code that was stored in another place', async () => {
  await using project = unpack('43bd81d0')
  await project.expectHistory({ releases: 4, actions: 0 })
  await upWithStoredModel(project)
  await expectChainGoesOn(8545, 200n, /^0x2e715de2.*338ba$/)
  expect(await labelOf(project, /^0x9863b6a5.*ace3$/)).toMatchObject({ label: 'attack', author: 'security team' })
  expect(await labelOf(project, /^0x2e59e0c8.*a7e7$/)).toMatchObject({ label: 'benign', expiresAtMs: 2113650453962 })
  expect(await ask(8090)).toBe('hello 2')
  await project.done('rollback', '1', '--yes')
  expect(await ask(8090)).toBe('hello 1')
  await expectSnapshotRestores(project, 204)
})

test('b642c439: a job does not run again, waiting messages are sent, and a copy is restored', async () => {
  using webhook = await messageReceiver('127.0.0.1', webhookPort)
  await using project = unpack('b642c439')
  const copies: string = parse(readFileSync(project.path('local.yaml'), 'utf8')).components.greeter.backup.copies.to
  cpSync(project.path('copies'), copies, { recursive: true })
  onTestFinished(() => rmSync(copies, { recursive: true }))
  rmSync(project.path('copies'), { recursive: true })
  await project.expectHistory({ releases: 4, actions: 2 })
  await upWithStoredModel(project)
  await expectChainGoesOn(8545, 20n, /^0x6d293c81.*7a2bf$/)
  expect(await labelOf(project, /^0x35d9bb6c.*77b4$/)).toMatchObject({ label: 'attack' })
  await expect
    .poll(() => webhook.messages.map(({ id }) => id))
    .toEqual(expect.arrayContaining(['my5jawae-4', 'my5jawae-6']))
  expect(await project.done('events', '--hours', '1000000')).toContain('Action 1 is done: backup greeter.')
  // The stored copy is old, so the watcher stops the program for a new one, and holds the lock meanwhile.
  await expect.poll(() => project.done('events'), { interval: 2_000 }).toContain('Action 3 is done: backup greeter')
  expect(await ask(8090)).toBe('hello 2, ticket 992508987, 4 lines')
  await project.done('rollback', '2', '--yes')
  expect(await ask(8090)).toBe('hello 1, ticket 992508987, 4 lines')
  await project.done('restore', 'greeter', '--at', '2026-12-28T00:00:00Z', '--yes')
  expect(await ask(8090)).toBe('hello 1, ticket 992508987, 3 lines')
})

test('0a25073f: a stopped signer stays stopped, logs keep their times, and the prepared upgrade is performed', async () => {
  using _webhook = await messageReceiver('127.0.0.1', webhookPort)
  await using project = unpack('0a25073f')
  const { releases } = await project.expectHistory({ releases: 6, actions: 2 })
  expect(releases.find(({ number }) => number === 1)?.unverified).toBeTruthy()
  const lines = (await project.done('logs', 'greeter', '--since', '200000h', '--json')).split('\n')
  expect(lines.find((line) => line.includes('greeter starts with hello 1'))).toContain('1798500072673')

  await upWithStoredModel(project)
  const { rows } = JSON.parse(await project.done('status', '--json'))
  expect(rows).toContainEqual(
    expect.objectContaining({ replica: 'idle-0', readiness: expect.objectContaining({ reason: 'StoppedByUser' }) }),
  )
  expect(await ask(8090)).toBe('hello 2, ticket 828177774, green, second-word, 3 lines')
  expect(await ask(8000, '/api/v1/stream/status')).toMatch(/"unreadBlocks":\[[^\]]*\b12\b/)
  await ask(26_657, '/jump')
  await expect.poll(() => ask(26_657, '/status')).toContain('"version":"v2"')
})

test('0a25073f: a rollback runs the earlier code', async () => {
  await using project = unpack('0a25073f')
  await project.done(...up, '--accept-double-signing')
  await project.done('rollback', '2', '--cancel-upgrade', '--yes')
  expect(await ask(8090)).toMatch(/^hello 1, ticket 828177774, .*, 3 lines$/)
})

test('0a25073f: the validator does not start with an older vote than the recorded one', async () => {
  await using project = unpack('0a25073f')
  const file = project.path('.windlass/data/validator-0/data/priv_validator_state.json')
  const older = JSON.stringify({ height: '1000', round: 0, step: 3 })
  writeFileSync(file, older)
  const { exitCode, stdout, stderr } = await project.run(...up, '--accept-double-signing')
  expect(exitCode).not.toBe(0)
  expect(`${stdout}${stderr}`.replaceAll(/\s+/g, ' ')).toContain('has voted at height 1203')
  expect(readFileSync(file, 'utf8')).toBe(older)
})

test('51450a3d: verdicts, stops, waiting alerts, a gap and an undo survive a power cut', async () => {
  using webhook = await messageReceiver('127.0.0.1', webhookPort)
  await using project = unpack('51450a3d')
  const { releases } = await project.expectHistory({ releases: 4, actions: 4 })
  expect(releases.slice(0, 3)).toMatchObject([
    { windlass: { commit: expect.stringMatching(/^51450a3d/) } },
    { commit: { subject: 'Greet a second time' } },
    { verdict: { logLines: expect.arrayContaining(['throw new Error("the greeting is missing")']) } },
  ])
  expect(JSON.stringify(releases[0])).toMatch(/geth 1\.17\.10.*standin 1\.4\.2/)
  expect((await project.run('health')).stdout).toContain('`restart greeter` is not finished')

  await upWithStoredModel(project)
  for (const stoppedPort of [8091, 8092, 26_757]) await expect(ask(stoppedPort)).rejects.toThrow('fetch failed')
  expect((await project.run('health')).stdout).toContain('staker-0 has found a doppelganger')
  expect(await project.run('start', 'sentry')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('WINDLASS_KEY_SIGNS'),
  })
  const [waiting, inGap, summary] = [/my9gplpx-11.*my9gplpx-12.*my9gplpx-13/, /0x0+100000384/, /matched 7 more times/]
  for (const message of [waiting, inGap, summary])
    await expect.poll(() => JSON.stringify(webhook.messages)).toMatch(message)
  const events = () => project.done('events', '--hours', '1000000')
  await expect.poll(events, { interval: 2_000 }).toMatch(/0xa1a1.* exited/)
  expect(await events()).toContain('Acknowledged until 2027-03-29')

  await project.done('resync', 'node', '--client', 'consensus', '--undo', '--yes')
  expect(await ask(5052, '/database')).toContain('193164458')
  expect(await ask(8090)).toBe('hello 2')
  await project.done('rollback', '1', '--yes')
  expect(await ask(8090)).toBe('hello 1')
})

test('a0c2db26: builds, secrets, a lost setup, waiting matches and a dump survive a power cut and a move', async () => {
  using webhook = await messageReceiver('127.0.0.1', webhookPort)
  await using project = unpack('a0c2db26')
  const file = project.path('local.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<=to: )\S+copies/, project.path('copies')))
  const { releases } = await project.expectHistory({ releases: 11, actions: 3 })
  expect(JSON.stringify(releases[0])).toContain('cannot be read before it starts')

  await upWithStoredModel(project)
  for (const port of [8090, 8100])
    expect(await ask(port)).toMatch(/^hello 7, build \d+, ticket 642482387, second-word, photo$/)
  expect((await project.run('verify')).stdout).toContain('restart ticket')
  expect((await project.run('status')).stdout).toContain('kept/site-2cbe241960f7f36f-')
  const match = /"matches":.*Paused\(address\)/
  expect(await ask(8000, '/api/v1/anomalies')).toMatch(match)
  await expect.poll(() => JSON.stringify(webhook.messages)).toMatch(match)

  expect(await project.done('backup', 'list')).toMatch(/aa2c591a.*changed files/)
  expect(await ask(8091)).toBe('words: one two three')
  await project.done('restore', 'store', '--machine', 'released', '--yes')
  expect(await ask(8091)).toBe('words: one two loaded')

  writeFileSync(project.path('.env'), 'WORD=third-word\n')
  await project.done('deploy', 'local.yaml', '--yes')
  expect(await ask(8090)).toContain('third-word')
  expect(await project.run('rollback', '2', '--yes')).toMatchObject({ exitCode: 1 })
  await project.done('rollback', '7', '--yes')
  expect(await ask(8090)).toBe('hello 6, build 185035649, ticket 642482387, third-word, photo')
})

test('bf53fb6e: stops, open checks, an incident and builds outside the home survive a power cut and a move', async () => {
  using webhook = await messageReceiver('127.0.0.1', webhookPort)
  await using project = unpack('bf53fb6e')
  replacePaths(project)
  const outputOf = async (command: string) => (await project.run(command)).stdout.replaceAll(/\s+/g, ' ')
  expect(JSON.stringify(await project.expectHistory({ releases: 3, actions: 9 }))).toContain('no such page')
  expect(await outputOf('health')).toContain('store has the schema of release 1')

  // The stored restore has taken back migrations, which this start repeats.
  await upWithStoredModel(project, '--yes')
  for (const stoppedPort of [8092, 26_657]) await expect(ask(stoppedPort)).rejects.toThrow('fetch failed')
  expect(await askIngress()).toMatch(/^hello 2, build \d+, contract 0xc0dedea4, shell-word/)
  const health = await outputOf('health')
  for (const finding of [/by root on released/, /had code/, /\/docs answers 404 instead of 200/, /nightly.*code 7/])
    expect(health).toMatch(finding)
  expect(await project.json('backup', 'list')).toMatchObject({
    breaks: [
      { kind: 'empty', atMs: Date.parse('2027-01-01T22:17:57.975Z') },
      { kind: 'restore', atMs: Date.parse('2027-01-01T22:18:30.546Z') },
    ],
  })
  expect(await ask(8091)).toBe('words: one two loaded')

  const recovery = expect.objectContaining({ type: 'over', incident: 'mydjw5z0-5' })
  expect(webhook.messages).not.toContainEqual(recovery)
  await ask(8545, '/refill')
  await expect.poll(() => webhook.messages).toContainEqual(recovery)
  await project.done('rollback', '2', '--yes')
  expect(await askIngress()).toMatch(/^hello 1, build 438405602,/)
})

test('6358a677: a vote, a spare slot, a stopped database and a breaking migration survive a power cut', async () => {
  await using project = unpack('6358a677')
  const outputOf = async (...words: string[]) => {
    const { stdout, stderr } = await project.run(...words)
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
  }
  await project.expectHistory({ releases: 4, actions: 2 })
  expect(await outputOf('history', '4')).toMatch(/\b6 responses.*\b16 before/)
  expect(await outputOf('rollback', '--dry-run')).toMatch(/release 3.*broken/i)

  await upWithStoredModel(project)
  expect(await outputOf('health')).toContain('no node is connected to a peer outside this stack')
  await expect(ask(8092)).rejects.toThrow('fetch failed')
  expect(await askIngress()).toBe('hello 2 on port 8100')
  await expectChainGoesOn(8545, 20n, /^0x3caba45c.*40656$/)
  const node = http('http://127.0.0.1:8545')({})
  expect(await node.request({ method: 'clique_proposals' })).toEqual({ [`0x${'aa'.padStart(40, '0')}`]: false })

  expect(await outputOf('rollback', '1', '--yes')).toContain('ROLLOUT_MIGRATED_DATA')
  await project.done('rollback', '2', '--yes')
  expect(await askIngress()).toMatch(/^hello 1 /)
  expect(await askIngress('/api')).toMatch(/^api 2 /)

  writeFileSync(project.path('.windlass/data/archive-0/global/pg_control'), 'replaced')
  expect(await outputOf('start', 'archive')).toContain('another database')
})

// Alerts and habits expire, so this detector runs at the time of the release, and without the node, which would sign today's blocks.
test('6358a677: the detector has its model, its serious alert, the habits of a wallet and a label', async () => {
  await using project = unpack('6358a677')
  const ledger = project.path('wallet.csv')
  writeFileSync(ledger, `${readFileSync(ledger, 'utf8').split('\n', 2).join('\n')}\n`)
  const settings = JSON.parse(readFileSync(project.path('.windlass/config/detector-f8295e8f1163cfa7.json'), 'utf8'))
  settings.sources[0].path = ledger
  const dataDir = project.path('.windlass/data/detector-0')
  await using detector = await runDetector({ dataDir, settings, now: () => Date.parse('2027-01-03T00:00:00Z') })
  const predict = async (to: string, ether: string) => {
    const payment = { from: settings.ownAddresses[0].address, to, value: String(parseEther(ether)) }
    return (await detector.send('POST', '/api/v1/predict', payment)).body
  }

  await expect.poll(() => detector.models()).toMatchObject([{ active: true, trainedAtMs: 1798922524070 }])
  const { anomalies } = await detector.anomalies('?list=serious')
  expect(anomalies.map(({ hash }) => hash)).toContainEqual(expect.stringMatching(/^0xdf3233e5.*1795$/))
  const stranger = '0x976ea74026e726554db657fa54763abd0c3a0aa9'
  await expect.poll(() => predict(stranger, '8')).toMatchObject({ finding: { detector: 'unusual-outflow' } })
  const custodian = '0x15d34aaf54267db7d7c367839aaf71a00a2c6a65'
  expect(await predict(custodian, '500')).toMatchObject({ isAnomaly: false })
  expect(await predict(custodian, '50000')).toMatchObject({ isAnomaly: true })
})

test('abbfc6c2: PostgreSQL, its dumps, a job that has run and a rewound chain survive a power cut and a move', async () => {
  await using project = unpack('abbfc6c2')
  const file = project.path('local.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll('/srv/released', project.directory))
  const outputOf = async (...words: string[]) => {
    const { stdout, stderr } = await project.run(...words)
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
  }
  expect((await project.json<{ releases: unknown[] }>('history')).releases).toHaveLength(11)
  expect(await outputOf('history', '5')).toMatch(/\/docs.* fails its check/)
  expect(await outputOf('health')).toMatch(/site.*\b59\b/)
  expect(await outputOf('rollback', '8', '--dry-run')).toContain('ROLLOUT_MIGRATED_DATA')

  await project.done(...up)
  expect(await askIngress()).toMatch(/^hello 3, ticket 7082974, first-word/)
  expect(await askIngress('/api')).toMatch(/^api 5: one two three/)
  await expectChainGoesOn(8545, 100n, /^0x0c88f2d5.*094d9$/)
  const status = await outputOf('status')
  expect(status).toMatch(/31,?000,?000/)
  expect(status).toContain('5 ETH (set by dailyLimit)')
  expect(await labelOf(project, /^0xae6e1421.*f247b$/)).toMatchObject({ label: 'benign' })

  await project.done('rollback', '8', '--accept-migrated-data', '--yes')
  expect(await askIngress()).toMatch(/^hello 2/)
  expect(await askIngress('/api')).toMatch(/^api 3/)
  await project.done('restore', 'db', '--machine', 'released', '--yes')

  writeFileSync(file, readFileSync(file, 'utf8').replace(', londonBlock: 20', ''))
  await project.run('deploy', 'local.yaml', '--accept-consensus-risk', '--yes')
  await expectChainGoesOn(8745, 112n, /^0xf259a73b.*1e31a$/)
})

// The habits of a wallet expire, so this detector runs at the time of the release.
test('abbfc6c2: the detector has the limit that it has learned for a wallet, and its payments of the last day', async () => {
  await using project = unpack('abbfc6c2')
  const settings = JSON.parse(readFileSync(project.path('.windlass/config/detector-724988de91b7c375.json'), 'utf8'))
  settings.sources[0].path = project.path('wallet.csv')
  const dataDir = project.path('.windlass/data/detector-0')
  await using detector = await runDetector({ dataDir, settings, now: () => Date.parse('2027-01-04T14:00:00Z') })
  const predict = async (from: string, ether: string) => {
    const payment = { from, to: '0x976ea74026e726554db657fa54763abd0c3a0aa9', value: String(parseEther(ether)) }
    return JSON.stringify((await detector.send('POST', '/api/v1/predict', payment)).body)
  }
  const [, cold] = settings.ownAddresses
  await expect.poll(() => predict(cold.address, '3')).toContain('6 ETH to others within a day')
  expect(JSON.stringify(await detector.status())).toMatch(/hot wallet.*\b68000\b/)
})

test('384508e7: no finished job runs again, a deploy restarts nothing, and uploads and dumps are there', async () => {
  await using project = unpack('384508e7')
  replacePaths(project)
  const read = (path: string) => readFileSync(project.path(`.windlass/data/${path}`), 'utf8')
  const countedRuns = () => ['pay', 'pay-with-secret', 'seed'].map((job) => read(`${job}-0/runs`))
  const migrations = () => project.done('exec', 'db', '--', 'psql', '-Atc', "select count(*) from runs where file = ''")
  await project.expectHistory({ releases: 3, actions: 0 })

  await project.done(...up)
  const processes = replicaProcesses(project.path('.windlass'))
  expect(Object.keys(processes)).toEqual(expect.arrayContaining(['node-0', 'validator-0', 'staker-0', 'db-0']))
  await project.done('deploy', 'local.yaml')
  expect(replicaProcesses(project.path('.windlass'))).toEqual(processes)
  expect(countedRuns()).toEqual(['run\n', 'run\n', 'run\n'])
  expect((await migrations()).trim()).toBe('2')
  expect(await askIngress()).toBe('hello 2, ticket 10957675, first-word, public, uploads: photo')
  expect(await askIngress('/api')).toBe('api 2: one two')
  await expectChainGoesOn(8545, 5n, /^0x0f2754e1.*4e32a$/)

  await project.done('exec', 'db', '--', 'psql', '-c', 'delete from items')
  await project.done('restore', 'db', '--machine', 'released', '--yes')
  expect(await askIngress('/api')).toBe('api 2: one two')
})

test('384508e7: a stack with `backup`, no watcher and an interrupted migration is rolled back and stopped', async () => {
  await using project = unpack('384508e7', 'interrupted.tar.xz')
  await project.expectHistory({ releases: 2, actions: 0 })
  expect((await project.run('deploy')).stderr).toContain('needs a watcher')
  await project.done('rollback', '1', '--file', 'windlass.yaml', '--yes')
  expect(await ask(8192)).toBe('store')
  await project.done('stop', 'api', '--file', 'windlass.yaml', '--yes')
  await project.done('down', '--file', 'windlass.yaml', '--yes')
})
