import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import { changedGenesisFiles, genesisRule } from './genesis-rule.ts'
import type { ReleaseFacts } from './release-facts.ts'

interface Version {
  readonly settings?: object
  /** The `config` of a genesis.json in the ConfigMap `network`. */
  readonly config?: object
  readonly mountedMap?: string
  readonly halt?: { readonly height: number }
}

async function releaseOf({ settings, config, mountedMap = 'network', halt }: Version) {
  const text = JSON.stringify({ name: 'net', components: { node: { kind: 'chain', ...settings } } })
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text })
  const description = loaded.ok ? loaded.stack : expect.fail(JSON.stringify(loaded.problems))
  const data = { 'genesis.json': JSON.stringify({ config: { chainId: 7, ...config } }) }
  const resources = [
    { id: 'nodes', body: { volumes: [{ configMap: { name: mountedMap } }] } },
    { id: 'map', body: { kind: 'ConfigMap', metadata: { name: 'network' }, data } },
  ]
  const gates = [{ kind: 'chain', observeBlocks: 3, blockTimeSeconds: 5, custom: { halt } }]
  return {
    description,
    rendered: { resources, workloads: [{ component: 'node', resource: 'nodes', replicas: 3, gates }] },
  }
}

async function deploy(
  from: Version,
  to: Version,
  nodes: readonly object[] = [{ state: 'answers', status: { height: 100 } }],
) {
  const { description, rendered } = await releaseOf(to)
  const chains = async () => [{ resource: 'nodes', facts: { nodes } }]
  return applyRule(genesisRule, {
    stack: description,
    changeContext: { clock: { nowMs: Date.now } },
    current: await releaseOf(from),
    rendered,
    chains,
  } as never)
}

const year2100 = 4_102_444_800
const mounted = (text: string) => ({
  settings: { client: 'custom', facts: 'cometbft', image: 'example.com/node:1', mounts: { '/genesis.json': { text } } },
})
const ethereum = (network: string) => ({ settings: { network, client: 'geth', beacon: { client: 'lodestar' } } })
const signersFrom = (block: number) => ({ config: { transitions: { clique: [{ block, validators: [] }] } } })

test.each<[string, Version, Version]>([
  ['network', ethereum('mainnet'), ethereum('hoodi')],
  ['/genesis.json (chain_id)', mounted('{"chain_id":"a"}'), mounted('{"chain_id":"b"}')],
  ['genesis.json (config.clique.period)', { config: { clique: { period: 5 } } }, { config: { clique: { period: 2 } } }],
  ['genesis.json (config.londonBlock)', {}, { config: { londonBlock: 105 } }],
  ['genesis.json (config.cancunTime)', { config: { cancunTime: 1 } }, { config: { cancunTime: year2100 } }],
  ['genesis.json (config.transitions)', {}, signersFrom(90)],
])('a change of %s is refused while the chain runs', async (key, from, to) => {
  await expect(deploy(from, to)).rejects.toMatchObject({
    code: 'WINDLASS_CONSENSUS_CHANGE',
    details: { key, head: 100 },
  })
  await expect(deploy(from, to, [])).resolves.toBeUndefined()
})

test.each<[string, Version, Version]>([
  ['a later fork by height', {}, { config: { londonBlock: 500 } }],
  ['a later fork by time', {}, { config: { cancunTime: year2100, blobSchedule: { cancun: { max: 6 } } } }],
  ['a later change of signers', {}, signersFrom(500)],
  ['another layout', mounted('{"a":1,"b":2}'), mounted('{ "b": 2, "a": 1 }')],
  ['a new genesis at a halt height', {}, { config: { chainId: 8 }, halt: { height: 100 } }],
  ['the genesis of another workload', { mountedMap: 'other' }, { mountedMap: 'other', config: { chainId: 8 } }],
])('%s passes', async (_, from, to) => {
  await expect(deploy(from, to)).resolves.toBeUndefined()
})

test('a changed genesis file on one machine gets a warning', async () => {
  const nodes = ['config.toml', 'config/genesis.json'].map((path) => ({ path, from: 'a', to: 'b' }))
  const facts = {
    ...(await releaseOf({})),
    observation: { fileChanges: { nodes } },
  } as unknown as ReleaseFacts
  expect(changedGenesisFiles(facts)).toEqual([expect.stringContaining('node gets a changed config/genesis.json')])
})

const ownNode = (config: object) => ({
  settings: {
    genesis: {
      config: { chainId: 7, clique: { period: 2 }, ...config },
      difficulty: 1,
      gasLimit: 30_000_000,
      alloc: {},
      extraData: `0x${'00'.repeat(32)}${'11'.repeat(20)}${'00'.repeat(65)}`,
    },
  },
})

test('the refusal of a setting that the own node cannot change advises neither a fork nor a stop', async () => {
  const refusal = deploy(ownNode({ homesteadBlock: 50 }), ownNode({ homesteadBlock: 60, clique: { period: 5 } }))
  await expect(refusal).rejects.toMatchObject({
    message: expect.stringContaining('(config.clique.period) of node cannot change on an existing chain'),
    hint: expect.not.stringMatching(/fork|`windlass down`|--accept/),
  })
})

test('the refusal of a passed fork of the own node advises a later fork, but no stop', async () => {
  await expect(deploy(ownNode({}), ownNode({ homesteadBlock: 50 }))).rejects.toMatchObject({
    hint: expect.stringMatching(/Schedule a fork .* --accept-consensus-risk\.$/),
  })
})
