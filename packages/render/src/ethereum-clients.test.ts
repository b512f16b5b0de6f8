import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { describe, expect, it } from 'vitest'
import { renderKubernetes } from './kubernetes/render-kubernetes.ts'
import { renderProcesses } from './processes/render-processes.ts'

async function stackOf(chain: string, rest = ''): Promise<Readonly<Record<'local' | 'cluster', Stack>>> {
  const text = `name: eth
components:
  node: { kind: chain, ${chain} }
${rest}environments:
  local: { target: local }
  cluster: { target: { kubernetes: { context: main, namespace: eth } } }
`
  const loaded = await loadEveryStack({ path: '/srv/eth.yaml', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const [local, cluster] = loaded.stacks
  if (local === undefined || cluster === undefined) throw new Error('an environment is missing')
  return { local, cluster }
}

/** Every word with which the programs of a component start, on this machine and in a cluster. */
async function wordsOf(chain: string): Promise<Readonly<Record<'local' | 'cluster', readonly string[]>>> {
  const { local, cluster } = await stackOf(chain)
  const [processes] = renderProcesses({ stack: local }).resources
  const set = renderKubernetes({ stack: cluster }).resources.find(({ id }) => id.includes('StatefulSet'))
  const lists = [...JSON.stringify(set?.body).matchAll(/"args":(\[.*?\])(?=,")/g)].map(([, list = '[]']) => list)
  return {
    local: (processes?.body as { arguments: string[] } | undefined)?.arguments ?? [],
    cluster: lists.flatMap((list) => JSON.parse(list) as string[]),
  }
}

const clients = ['geth', 'reth', 'besu', 'nethermind'].flatMap((client) =>
  ['lodestar', 'lighthouse', 'prysm', 'teku'].map((beacon) => [client, beacon] as const),
)

describe('a node of Ethereum', () => {
  it.each(clients)('of %s and %s shares a secret, and begins at a checkpoint', async (client, beacon) => {
    const words = await wordsOf(`network: mainnet, client: ${client}, beacon: { client: ${beacon} }`)
    for (const said of [words.local, words.cluster]) {
      expect(said.filter((word) => /^--.*=.*jwt\.hex$/.test(word))).toHaveLength(2)
      expect(said.filter((word) => /^--check.*=https:\/\/mainnet\./i.test(word))).toHaveLength(1)
      expect(said.filter((word) => /^--.*\{.*\}/.test(word))).toEqual([])
    }
  })

  it('has its own arguments instead of the usual ones', async () => {
    const { local } = await wordsOf(
      "network: hoodi, client: geth, args: ['--http.port=1'], beacon: { client: teku, checkpointSync: false }",
    )
    expect(local.filter((word) => word.startsWith('--http.port'))).toEqual(['--http.port=1'])
    expect(local.join(' ')).not.toContain('checkpoint')
  })

  it('of a private network is prepared from its files, and knows the others', async () => {
    const network = 'network: { chainId: 7, files: ./net, configMap: net }'
    const { local, cluster } = await wordsOf(`${network}, client: geth, beacon: { client: lodestar }`)
    expect(local.join(' ')).toContain('first geth init --datadir=$(WINDLASS_DATA_DIR)/execution ./net/genesis.json')
    expect(cluster).toContain('/etc/windlass/network/genesis.json')
    expect(local.join()).toMatch(/enode:\/\/[0-9a-f]{128}@127.0.0.1:30323/)
    expect(cluster.join()).toMatch(/enode:\/\/[0-9a-f]{128}@eth-node-2.eth-node-headless.eth.svc:30303/)
  })
})

describe('nodes of Ethereum with an autoscaler', () => {
  it('scale by CPU alone, and get requests only once they are in sync', async () => {
    const { cluster } = await stackOf(
      'network: hoodi, client: geth, beacon: { client: teku }, autoscaling: { maxReplicas: 4 }',
    )
    const { resources, workloads } = renderKubernetes({ stack: cluster })
    const bodyOf = (kind: string) => resources.find(({ id }) => id.includes(`/${kind}/`))?.body
    expect(bodyOf('HorizontalPodAutoscaler')).toMatchObject({ spec: { metrics: [{ resource: { name: 'cpu' } }] } })
    const readinessProbe = { httpGet: { path: '/eth/v1/node/health?syncing_status=503' } }
    expect(bodyOf('StatefulSet')).toMatchObject({
      spec: { template: { spec: { containers: [{ name: 'node' }, { name: 'beacon', readinessProbe }] } } },
    })
    expect(workloads).toMatchObject([{ replicas: 1, maxReplicas: 4 }])
  })
})

describe('a validator of Ethereum', () => {
  const key = `0x${'ab'.repeat(48)}`
  const validator = `  validator:
    kind: validator
    client: lodestar
    node: node
    publicKeys: ['${key}']
    remoteSigner: http://signer:9000
    feeRecipient: '0x${'11'.repeat(20)}'
`
  it('is one process with a volume, which signs only after it has looked for another one', async () => {
    const { local, cluster } = await stackOf('network: hoodi, client: geth, beacon: { client: lodestar }', validator)
    const processes = renderProcesses({ stack: local }).resources.find(({ component }) => component === 'validator')
    expect(processes?.body).toMatchObject({
      program: 'lodestar',
      arguments: expect.arrayContaining(['--beaconNodes=http://127.0.0.1:9596', '--doppelgangerProtectionEnabled']),
      replicas: [{ name: 'validator-0' }],
    })
    const { resources } = renderKubernetes({ stack: cluster })
    expect(resources.find(({ id }) => id === 'apps/v1/StatefulSet/eth-validator')?.body).toMatchObject({
      spec: { replicas: 1, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    })
  })
})
