import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ReleaseHealth } from '@windlass/rollout/health'
import type { ReplicaStatus } from '@windlass/rollout/status'
import { type Address, createWalletClient, defineChain, type Hex, http } from 'viem'
import { mnemonicToAccount, privateKeyToAccount } from 'viem/accounts'
import { localhost } from 'viem/chains'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { describeExportedMetrics } from '../support/harness/exported-metrics.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { Place } from '../support/harness/place.ts'
import type { CommandEnd } from '../support/harness/running-command.ts'

const replicas = ['node-0', 'node-1', 'node-2', 'detector-0', 'traffic-0']

/** At this level a node logs each new head. */
const debug = { node: { config: { logLevel: 'debug' } } }

describe('while a release runs in the background', () => {
  let place: Place
  let up: CommandEnd

  beforeAll(async () => {
    place = await Place.make()
    place.writeStack({ file: 'windlass.yaml', components: [debug] })
    up = await place.done(['up', '--detach'])
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('windlass up --detach starts windlass.yaml, returns once all gates have passed and leaves everything running', () => {
    const lines = up.stdout.trimEnd().split('\n')
    const [first, ...next] = lines
    expect(first).toBe('windlass up windlass.yaml → local (home)')
    expect(up.stdout).toMatch(/^Release 1 is verified \(\d/m)
    expect(next).toContain(`node: JSON-RPC for a wallet at http://127.0.0.1:${place.ports.rpc}, chain ID 1337`)
    expect(next.join('\n')).toContain(`http://127.0.0.1:${place.ports.api}/api/v1/anomalies`)
    expect(next.at(-1)).toBe('`windlass status` shows it, `windlass down` stops it')
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80)
    expect(Object.keys(replicaProcesses(place.home)).toSorted()).toEqual(replicas.toSorted())
  })

  test('--verbose adds the result of each gate: heights, peers, one hash, scored transactions', async () => {
    const { stdout, stderr } = await place.done(['verify', '--verbose'])
    expect(stdout).toMatch(/\nrelease 1 runs on local \(.*\): all gates passed in \d.*\nRelease 1 is verified/s)
    expect(stderr).toMatch(/node: pass: heights \d+, \d+, \d+ · peers 2, 2, 2 · one hash 0x[0-9a-f]+…[0-9a-f]+ at \d+/)
    expect(stderr).toMatch(/detector: pass: [1-9]\d* transactions scored/)
  })

  test('a wallet can use the printed accounts', async () => {
    const { next } = await json<{ next: { chains: readonly PrintedChain[] } }>(place, ['up', '--detach'])
    const [printed] = next.chains
    const [sender, receiver] = printed?.accounts ?? []
    if (!printed || !sender || !receiver) throw new Error('it printed no accounts')
    const account = privateKeyToAccount(sender.privateKey)
    expect(account.address, 'with a checksum').toBe(sender.address)
    expect(mnemonicToAccount(printed.mnemonic).address).toBe(sender.address)
    const [held] = await createWalletClient({ transport: http(printed.rpc) }).getAddresses()
    expect(printed).toMatchObject({ defaultSender: { address: held } })
    const chain = defineChain({ ...localhost, id: printed.chainId })
    const wallet = createWalletClient({ account, chain, transport: http(printed.rpc) })
    const hash = await wallet.sendTransaction({ to: receiver.address, value: 1n })
    const { status } = await place.node(0).waitForTransactionReceipt({ hash, pollingInterval: 200 })
    expect(status).toBe('success')
  })

  test('windlass models and labels show those of the detector', async () => {
    expect((await place.done(['models', 'list'])).stdout).toMatch(
      /^MODEL +KIND .*\nmodel-000001 +isolation-forest, active /,
    )
    expect(await json(place, ['labels', 'suggest'])).toEqual({ transactions: expect.any(Array) })
  })

  describeExportedMetrics(() => place)

  describe('windlass status', () => {
    test('lists every replica with its state, address, height and peers', async () => {
      const [first, header, ...rows] = (await place.done(['status'])).stdout.split('\n')
      expect(first).toMatch(/^local \(local\) is healthy: release 1, /)
      expect(header).toMatch(/^NAME +STATE +FOR +RESTARTS +ADDRESS$/)
      expect(rows[0]).toMatch(
        new RegExp(`^node-0 +running .*127\\.0\\.0\\.1:${place.ports.rpc}, height \\d+, .*peers 2$`),
      )
    })

    test('--verbose adds the release, the memory and all addresses of each replica', async () => {
      const { stdout } = await place.done(['status', '--verbose'])
      expect(stdout).toMatch(/^NAME +STATE/m)
      const [first, judgement, , header, ...rows] = stdout.trimEnd().split('\n')
      expect(first).toBe(`windlass status → local (home)`)
      expect(judgement).toBe('healthy: release 1 (local) is deployed')
      expect(header).toMatch(/^REPLICA +STATE +RELEASE +FOR +RESTARTS +MEMORY +HEIGHT +PEERS +ADDRESSES$/)
      const table = rows.slice(0, rows.indexOf(''))
      expect(table.map((row) => row.split(/ +/).slice(0, 3))).toEqual(replicas.map((name) => [name, 'ready', '1']))
      expect(stdout).toContain(`peers: [/ip4/127.0.0.1/tcp/${place.ports.p2p},`)
      expect(rows[0]).toMatch(new RegExp(` \\d+ MiB +\\d+ +2 +127\\.0\\.0\\.1 .*rpc ${place.ports.rpc},`))
    })

    test('is the same as JSON', async () => {
      const { rows } = await json<{ rows: readonly ReplicaStatus[] }>(place, ['status'])
      expect(rows.map((row) => [row.replica, row.readiness.state, row.release])).toEqual(
        replicas.map((name) => [name, 'ready', 1]),
      )
      expect(rows[0]).toMatchObject({ component: 'node', restarts: 0, peers: 2, height: expect.any(Number) })
      expect(rows[0]?.addresses).toMatchObject({ rpc: `127.0.0.1:${place.ports.rpc}` })
    })

    test('--watch shows the release until it is interrupted', async () => {
      const watching = place.start(['status', '--watch'])
      await watching.line(/^healthy: release 1/)
      watching.signal('SIGINT')
      expect(await watching.ended).toMatchObject({ exitCode: 0, stderr: '' })
    })
  })

  test('windlass verify runs every gate again, and changes nothing', async () => {
    const { stdout, stderr } = await place.done(['verify'])
    expect(stdout).toMatch(/^Release 1 is verified \(\d/m)
    expect(stderr).not.toContain('pass:')
    expect((await place.run(['verify', '--timeout', '0.001'])).exitCode).toBe(1)
    expect((await json<{ releases: readonly unknown[] }>(place, ['history'])).releases).toHaveLength(1)
  })

  describe('windlass health', () => {
    test('exits 0 and reports a healthy release', async () => {
      const { stdout } = await place.done(['health'])
      expect(stdout.split('\n')[1]).toBe('healthy: release 1 (local) is deployed')
    })

    test('still reports something when its time is up', async () => {
      const { exitCode, stdout } = await place.run(['health', '--timeout', '0.001'])
      expect(exitCode).toBe(1)
      expect(stdout).toMatch(/unknown: the chain did not answer within 1 ms/)
    })

    test('gives the same as JSON, with the status of the nodes', async () => {
      const health = await json<ReleaseHealth>(place, ['health'])
      expect(health).toMatchObject({ state: 'healthy', reasons: [], release: { number: 1, status: 'deployed' } })
      expect(health.chains.map((chain) => chain.facts.nodes.length)).toEqual([3])
    })
  })

  describe('windlass logs', () => {
    test('prints the last lines of each replica of a component', async () => {
      const lines = logLines(await place.done(['logs', 'node', '--tail', '2']))
      expect(lines.map((line) => line.replica).toSorted()).toEqual(
        ['node-0', 'node-0', 'node-1', 'node-1', 'node-2', 'node-2'].toSorted(),
      )
    })

    test('prints those of a single replica', async () => {
      const lines = logLines(await place.done(['logs', 'node-1', '--tail', '3']))
      expect(lines.map((line) => line.replica)).toEqual(['node-1', 'node-1', 'node-1'])
    })

    test('prints those of several names, and takes the options of Docker', async () => {
      const lines = logLines(await place.done(['logs', '-t', '--tail', 'all', 'node-1', 'detector']))
      expect(new Set(lines.map((line) => line.replica))).toEqual(new Set(['node-1', 'detector-0']))
    })

    test('prints a line once if the names overlap', async () => {
      expect(logLines(await place.done(['logs', '--tail', '2', 'node-1', 'node']))).toHaveLength(6)
    })

    test('prints those of all replicas by default, sorted by time', async () => {
      const end = await place.done(['logs', '--tail', '5'])
      expect([...new Set(logLines(end).map((line) => line.replica))].toSorted()).toEqual(replicas.toSorted())
      const times = end.stdout.split('\n').flatMap((line) => /\| (\d\d:\d\d:\d\d\.\d{3}) \w+ /.exec(line)?.[1] ?? [])
      expect(times.length).toBeGreaterThan(10)
      expect(times).toEqual(times.toSorted())
    })

    test('reports an unknown component', async () => {
      const { exitCode, stderr } = await place.run(['logs', 'nodes'])
      expect(exitCode).toBe(64)
      expect(stderr).toMatch(/no component or replica `nodes`.*\n.*node-0/)
    })

    test('follows new lines until Ctrl-C, and exits 0', async () => {
      const follow = place.start(['logs', 'node-2', '--follow', '--tail', '0'])
      await follow.line(/^node-2 \| /)
      follow.signal('SIGINT')
      expect(await follow.ended).toMatchObject({ exitCode: 0, stderr: '' })
    })
  })

  describe('a closed pipe', () => {
    test('ends windlass logs --follow without an error, as in `| head`', async () => {
      const follow = place.start(['logs', 'node-2', '--follow'])
      await follow.line(/^node-2 \| /)
      follow.stopReading()
      expect(await follow.ended).toMatchObject({ exitCode: 0, stderr: '' })
    })
  })

  describe('windlass history', () => {
    test('lists the releases', async () => {
      const { stdout } = await place.done(['history'])
      expect(stdout.split('\n')[1]).toMatch(/^RELEASE +STATUS +WHEN +WHAT +BY$/)
      expect(stdout.split('\n')[2]).toMatch(/^1 +deployed, verified +\d.* ago +deploy +\S+ on \S+$/)
    })

    test('--verbose adds the exact times', async () => {
      const { stdout } = await place.done(['history', '--verbose'])
      expect(stdout).toMatch(/^ +created 20\S+Z by windlass up by .+ \(process \d+\), took \d+\.\d s$/m)
    })

    test('shows one release', async () => {
      const { stdout } = await place.done(['history', '1'])
      expect(stdout).toMatch(/release 1: deployed/)
      expect(stdout).toMatch(/apply node: node is created/)
    })

    test('reports an unknown release', async () => {
      expect(await place.run(['history', '7'])).toMatchObject({
        exitCode: 1,
        stderr: expect.stringMatching(/release 7/),
      })
    })
  })

  describe('deploying the same stack file again', () => {
    test('plans nothing', async () => {
      expect((await place.done(['plan'])).stdout).toMatch(/Nothing to do: everything runs as described/)
    })

    test('succeeds without a new release', async () => {
      await place.untilHealthy()
      await unchanged(place, async () => {
        const { stdout } = await place.done(['deploy', 'windlass.yaml'])
        expect(stdout).toMatch(/release 1 runs on .* as described: nothing to do/)
      })
    })

    test('is the default for commands without a file, also in another directory', async () => {
      const { exitCode, stdout } = await place.run(['deploy'], { directory: place.home })
      expect(exitCode).toBe(0)
      expect(stdout).toMatch(/nothing to do/)
    })
  })

  describe('a changed stack file', () => {
    const change = { node: { config: { maxPeers: 20 } } }

    test.each(['plan', 'deploy --dry-run'])('is shown as a plan by %s, which changes nothing', async (words) => {
      const changed = place.writeStack({ file: 'changed.yaml', components: [debug, change] })
      await unchanged(place, async () => {
        const { stdout } = await place.done([...words.split(' '), changed])
        expect(stdout).toMatch(/1 component changes: 4 operations/)
        expect(stdout).toMatch(/config\.maxPeers: 50 → 20/)
      })
    })

    test('is refused if it is another stack', async () => {
      const text = place.read(place.writeStack({ file: 'other.yaml' })).replace('name: local', 'name: other')
      place.write('other.yaml', text)
      await unchanged(place, async () => {
        expect(await place.run(['deploy', 'other.yaml'])).toMatchObject({
          exitCode: 1,
          stderr: expect.stringMatching(/The stack local is running here, not other\./),
        })
      })
    })
  })

  describe('--json', () => {
    test.each([
      'schema',
      'init initial.yaml',
      'plan',
      'deploy',
      'rollback 1 --dry-run',
      'set config node maxPeers=20 --dry-run',
      'set image traffic builtin:traffic --dry-run',
    ])('makes windlass %s print one JSON document on stdout', async (words) => {
      const { stdout } = await place.done(['--json', ...words.split(' ')])
      expect(JSON.parse(stdout)).toBeTypeOf('object')
    })

    test.each([
      [64, 'WINDLASS_USAGE', ['down']],
      [64, 'STACK_UNREADABLE', ['deploy', 'missing.yaml']],
      [64, 'STACK_COMPONENT_UNKNOWN', ['set', 'replicas', 'nodes', '4']],
      [1, 'ROLLOUT_NO_DESTINATION', ['rollback']],
    ])('reports failures as JSON too: exit code %i and %s', async (exitCode, code, words) => {
      const end = await place.run(['--json', ...words])
      expect(end).toMatchObject({ exitCode, stderr: '' })
      expect(JSON.parse(end.stdout)).toMatchObject({ error: { code, message: expect.any(String) } })
    })

    test('makes each log line one JSON document', async () => {
      const { stdout } = await place.done(['--json', 'logs', 'node', '--tail', '2'])
      expect(
        stdout
          .trimEnd()
          .split('\n')
          .map((line) => JSON.parse(line).component),
      ).toEqual(Array(6).fill('node'))
    })
  })

  describe('colours', () => {
    const escapeCode = '\u001b['

    test('are omitted if the output is not a terminal', async () => {
      expect((await place.done(['history'])).stdout).not.toContain(escapeCode)
      expect(up.stdout + up.stderr).not.toContain(escapeCode)
    })

    test('can be forced, unless NO_COLOR or --no-color is set', async () => {
      const forced = { environment: { FORCE_COLOR: '1' } }
      expect((await place.run(['history'], forced)).stdout).toContain(escapeCode)
      expect((await place.run(['history', '--no-color'], forced)).stdout).not.toContain(escapeCode)
      expect((await place.run(['history'], { environment: { NO_COLOR: '1' } })).stdout).not.toContain(escapeCode)
    })
  })

  describe('windlass down', () => {
    test('does nothing without confirmation, and is refused without a terminal', async () => {
      await unchanged(place, async () => {
        expect(await place.run(['down'])).toMatchObject({ exitCode: 64, stderr: expect.stringMatching(/--yes/) })
      })
    })

    test('--yes stops everything and keeps data and history', async () => {
      expect((await place.done(['down', '--yes'])).stdout).toMatch(/everything is stopped; the data is kept/)
      await place.expectNothingLeft()
      expect(readdirSync(join(place.home, 'data')).toSorted()).toEqual(replicas.toSorted())
      const { releases } = await json<{ releases: readonly { status: string }[] }>(place, ['history'])
      expect(releases.map((release) => release.status)).toEqual(['superseded', 'removed'])
      expect(await place.run(['health'])).toMatchObject({
        exitCode: 2,
        stdout: expect.stringMatching(/no release runs here/),
      })
    })

    test('--volumes deletes the data and all other files of Windlass', async () => {
      await place.done(['down', '--yes', '--volumes'])
      expect(existsSync(place.home)).toBe(false)
    })
  })
})

/** A chain as `windlass up --json` prints it for a wallet. */
interface PrintedChain {
  readonly rpc: string
  readonly chainId: number
  readonly mnemonic: string
  readonly accounts: readonly { readonly address: Address; readonly privateKey: Hex }[]
}

/** Runs `task` and expects that it changes neither processes nor records. */
async function unchanged(place: Place, task: () => Promise<void>): Promise<void> {
  const state = () => ({ processes: replicaProcesses(place.home), records: readdirSync(join(place.home, 'records')) })
  const before = state()
  await task()
  expect(state()).toEqual(before)
}

async function json<Data>(place: Place, words: readonly string[]): Promise<Data> {
  return JSON.parse((await place.run(['--json', ...words])).stdout)
}

function logLines({ stdout }: CommandEnd): readonly { readonly replica: string }[] {
  return stdout
    .trimEnd()
    .split('\n')
    .map((line) => ({ replica: line.split(' | ')[0] ?? '' }))
}
