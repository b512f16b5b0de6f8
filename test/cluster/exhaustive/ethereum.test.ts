import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { askPod } from '../harness/clients/forwarded-port.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { kubectl } from '../harness/kubectl.ts'
import { applyAll, podsOf } from '../harness/pods.ts'
import { lodestarImage, makeNetwork, writeStandInState } from '../harness/stacks/ethereum-network.ts'

/**
 * The variable says that the cluster can pull `ethereum/client-go:v1.17.10` and Lodestar 1.5.1, installed from npm in
 * /usr/app.
 */
const hasImages = process.env['ETHEREUM_IMAGES'] !== undefined

/** The pods that get requests for JSON-RPC. */
async function servingIn({ namespace }: CommandPlace): Promise<readonly string[]> {
  const ready =
    'jsonpath={range .items[?(@.ports[0].name=="rpc")].endpoints[?(@.conditions.ready==true)]}{.targetRef.name} {end}'
  const names = await kubectl(namespace, 'get', 'endpointslices', '-l', '!service.kubernetes.io/headless', '-o', ready)
  return names.split(' ').filter(Boolean).toSorted()
}

describe.skipIf(!hasImages)(
  'three pairs of go-ethereum and Lodestar (need ETHEREUM_IMAGES)',
  { timeout: 1_800_000 },
  () => {
    const kept = new AsyncDisposableStack()
    let place: CommandPlace
    let validators: Readonly<Record<string, unknown>>
    let signer: string | undefined

    const podOf = async (name: string) => (await podsOf(place.namespace)).find((pod) => pod.name === `eth-${name}`)
    const uidOf = async (name: string) => (await podOf(name))?.uid
    const run = (...words: readonly string[]) => kubectl(place.namespace, ...words)
    const write = (...args: readonly string[]) =>
      place.write({ validators, node: { args: ['--syncmode=full', ...args] } })
    const expectHealthy = () =>
      expect
        .poll(async () => (await place.run('health')).stdout, { timeout: 600_000, interval: 5_000 })
        .toMatch(/^healthy/m)

    async function blockOf(name: string, tag: string) {
      const body = { jsonrpc: '2.0', id: 1, method: 'eth_getBlockByNumber', params: [tag, false] }
      const answer = await askPod({ namespace: place.namespace, pod: `eth-${name}`, port: 8545, path: '/', body })
      return answer as { result?: { number: string; hash: string } | null }
    }

    /** Waits until another pod has taken the place of this one, and runs. */
    const untilReplaced = (name: string, uid: string | undefined) =>
      expect
        .poll(async () => {
          const pod = await podOf(name)
          return pod !== undefined && pod.uid !== uid && pod.ip !== undefined && pod.reason === undefined
        })
        .toBe(true)

    beforeAll(async () => {
      place = kept.use(await CommandPlace.make({ stack: { file: 'test/cluster/fixtures/ethereum.yaml' } }))
      const directory = kept.use(mkdtempDisposableSync(join(tmpdir(), 'windlass-keys-')))
      validators = await makeNetwork(place.namespace, directory.path, 120)
      write('--cache=80')
      // The nodes may be up long before the chain begins.
      await place.ends(0, 'deploy', '--accept-stalled-network')
      signer = await uidOf('validators-0')
    })

    afterAll(() => kept.disposeAsync())

    test('start without a crash, although the names of their peers appear one by one', async () => {
      await expect
        .poll(async () => Number((await blockOf('node-2', 'latest')).result?.number), { timeout: 600_000 })
        .toBeGreaterThan(4)
      expect(await run('get', 'pods', '-o', 'jsonpath={..containerStatuses[?(@.name=="node")].restartCount}')).toBe(
        '0 0 0',
      )
    })

    test('are updated although one is cut off and another is killed', async () => {
      const spec = {
        podSelector: { matchLabels: { 'cut-off': 'true' } },
        policyTypes: ['Egress'],
        egress: [{ ports: [{ port: 53, protocol: 'UDP' }] }],
      }
      const metadata = { name: 'only-names', namespace: place.namespace }
      await applyAll([{ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec }])
      const [first, second] = [await uidOf('node-0'), await uidOf('node-1')]
      // A policy does not end the connections that exist; a restart of both clients does.
      await run('label', 'pod', 'eth-node-2', 'cut-off=true')
      for (const client of ['beacon', 'node']) await run('exec', 'eth-node-2', '-c', client, '--', 'sh', '-c', 'kill 1')
      await expect
        .poll(async () => (await place.run('health')).stdout, { timeout: 600_000, interval: 5_000 })
        .toContain('eth-node-2 cannot peer')
      await expect.poll(() => servingIn(place), { timeout: 600_000 }).toEqual(['eth-node-0', 'eth-node-1'])

      write('--cache=96')
      const deploy = place.start(['deploy'])
      // These nodes do not vote, so the one that still serves is enough.
      await untilReplaced('node-0', first)
      await run('label', 'pod', 'eth-node-2', 'cut-off-')

      await untilReplaced('node-1', second)
      await run('delete', 'pod', 'eth-node-1', '--grace-period=1')
      const { exitCode, stdout, stderr } = await deploy.ended
      expect(exitCode, stdout + stderr).toBe(0)
      expect(
        await run('get', 'pods', '-o', 'jsonpath={..containers[*].args}').then((args) => args.match(/--cache=\d+/g)),
      ).toEqual(Array(3).fill('--cache=96'))
    })

    test('keep serving when the first cannot follow the chain with its new settings', async () => {
      const others = [await uidOf('node-1'), await uidOf('node-2')]
      write('--cache=96', '--authrpc.port=8552')
      const { stdout } = await place.ends(3, 'deploy')
      expect(stdout).toMatch(/^eth-node-0 (does not keep up|cannot peer)/m)
      expect(stdout).toContain('eth-node-1 and eth-node-2 keep serving.')
      expect([await uidOf('node-1'), await uidOf('node-2')]).toEqual(others)
      write('--cache=96')
    })

    test('one is restored from a snapshot, and catches up', async () => {
      await place.ends(0, 'backup', 'node')
      await run('exec', 'eth-node-2', '--', 'touch', '/data/after-the-backup')
      await place.ends(0, 'restore', 'node-2', '--yes')
      const files = await run('exec', 'eth-node-2', '--', 'ls', '/data')
      expect(files).toContain('execution')
      expect(files).not.toContain('after-the-backup')
    })

    test('one is not pruned while its chain is too short, and starts as it is', async () => {
      const point = `--history.chain=4:${(await blockOf('node-1', '0x4')).result?.hash}`
      const { stderr } = await place.ends(1, 'prune', 'eth-node-1', '--yes', '--', point)
      expect(stderr).toContain('chain not far enough past target block 4')
    })

    test('had one process that signed through all of it, and no validator was slashed', async () => {
      await expectHealthy()
      expect(await podOf('validators-0')).toMatchObject({ uid: signer, restarts: 0 })
      const path = '/eth/v1/beacon/states/head/validators'
      const { data } = (await askPod({ namespace: place.namespace, pod: 'eth-node-0', port: 9596, path })) as {
        data: { status: string }[]
      }
      expect(data.map(({ status }) => status)).toEqual(Array(16).fill('active_ongoing'))
    })
  },
)

test.skipIf(!hasImages)(
  'the node of mainnet says that it has no peers in a closed namespace (needs ETHEREUM_IMAGES)',
  async () => {
    const resources = { requests: { cpu: '100m', memory: '128Mi' }, limits: { cpu: '2', memory: '2Gi' } }
    // Lodestar has `--nat` since 1.8, and the version in this image is older.
    const start = `for word; do shift; [ "$word" = --nat ] || set -- "$@" "$word"; done
      node --input-type=module --eval "$0" && exec node node_modules/.bin/lodestar "$@"`
    // Nothing looks for peers, and the list of them that Lodestar downloads is asked from the pod itself.
    const hostAliases = [{ ip: '127.0.0.1', hostnames: ['raw.githubusercontent.com'] }]
    const node = {
      args: ['--cache=80', '--nodiscover', '--bootnodes=', '--discovery.dns='],
      addresses: ['192.0.2.7'],
      beacon: {
        image: lodestarImage,
        command: ['sh', '-c', start, writeStandInState],
        args: ['--discv5=false', '--genesisStateFile=/tmp/genesis.ssz'],
        checkpointSync: false,
        resources,
      },
      resources,
      storage: { size: '1Gi' },
      patches: [
        { kind: 'NetworkPolicy', name: 'ethereum-node-peers', merge: { spec: { egress: null } } },
        { kind: 'StatefulSet', merge: { spec: { template: { spec: { hostAliases } } } } },
      ],
    }
    await using place = await CommandPlace.make({ stack: { file: 'stacks/ethereum.yaml' }, overrides: { node } })
    const deploy = place.start(['deploy'])
    await deploy.line(/ethereum-node-0 has 0 of at least 1 peers/)
    expect((await place.ends(1, 'health')).stdout).toContain(
      'the execution client has no peers; the consensus client has no peers',
    )
    expect(await servingIn(place)).toEqual([])
    expect(await kubectl(place.namespace, 'logs', 'ethereum-node-0')).toMatch(/self="?enode:\/\/\w+@192\.0\.2\.7:30303/)
    deploy.signal('SIGINT')
    await deploy.ended
  },
)
