import { systemClock } from '@windlass/facts/clock'
import type { CallOptions } from '@windlass/interfaces/caller'
import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import { recordName } from '../../records/release.ts'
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

/** A node at height 100, with a block every five seconds. */
function nodeWith(status: object) {
  return { state: 'answers', status: { height: 100, headTimestampSeconds: nowSeconds, peers: [], ...status } }
}

const nowSeconds = 1_800_000_000

async function call({ request }: CallOptions) {
  const [{ id, params }] = JSON.parse(request.body ?? '')
  const timestamp = `0x${(nowSeconds - 5 * (100 - Number(params[0]))).toString(16)}`
  return { status: 200, body: JSON.stringify([{ id, result: { timestamp } }]) }
}

async function deploy(
  from: Version,
  to: Version,
  nodes: readonly object[] = [nodeWith({})],
  { outsidePeers = [], releases = [] }: { outsidePeers?: readonly string[]; releases?: readonly object[] } = {},
) {
  const { description, rendered } = await releaseOf(to)
  const spec = { blockTimeSeconds: 5, outsidePeers }
  const chains = async () => [
    { component: 'node', resource: 'nodes', spec, facts: { nodes, atMs: nowSeconds * 1_000 } },
  ]
  return applyRule(genesisRule, {
    stack: description,
    changeContext: {
      clock: { ...systemClock, nowMs: () => nowSeconds * 1_000 },
      target: { call, records: { list: async () => releases.map((_, index) => recordName('release', index + 1)) } },
      signal: new AbortController().signal,
    },
    plan: { intent: { kind: 'deploy' } },
    releases,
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

const transitionAt = (block: number) =>
  ownNode({ transitions: { clique: [{ block, validators: [`0x${'22'.repeat(20)}`] }] } })
const upToLondon = Object.fromEntries(
  'homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london'
    .split(' ')
    .map((fork) => [`${fork}Block`, 0]),
)

test.each([
  ['a fork by height', ownNode({}), ownNode({ homesteadBlock: 50 }), '51 confirmed blocks (50 to 100)'],
  [
    'a fork by time',
    ownNode(upToLondon),
    ownNode({ ...upToLondon, shanghaiTime: nowSeconds - 12 }),
    '3 confirmed blocks (98 to 100)',
  ],
  ['a transition', ownNode({}), transitionAt(100), '1 confirmed block (100)'],
])(
  'the refusal of %s in the past counts the blocks, and advises a later one but no consent',
  async (_, from, to, blocks) => {
    await expect(deploy(from, to)).rejects.toMatchObject({
      message: expect.stringContaining(`${blocks} would be lost for everybody`),
      hint: expect.stringMatching(/^Nothing was changed. Schedule a fork well after height \d+ or Unix time \d+\.$/),
    })
  },
)

test('the consent is named where the network has the other chain, or cannot be asked', async () => {
  const change = [ownNode({}), ownNode({ homesteadBlock: 50 })] as const
  await expect(deploy(...change, [nodeWith({ outvoted: true })])).rejects.toMatchObject({
    message: expect.stringContaining('its peers would replace 51 confirmed blocks'),
    hint: expect.stringContaining('pass --accept-consensus-risk'),
  })
  await expect(deploy(...change, [nodeWith({})], { outsidePeers: ['/ip4/127.0.0.1/tcp/1'] })).rejects.toMatchObject({
    message: expect.stringContaining('No peer can be asked'),
    hint: expect.stringMatching(/Schedule a fork.*Only if .* --accept-consensus-risk/),
  })
})

test('the return to the genesis of a kept copy names the blocks that come back, and the consent', async () => {
  const [former, present] = [ownNode({}), ownNode({ homesteadBlock: 50 })]
  const deployedAt = async (version: Version, number: number, agoSeconds: number) => ({
    ...(await releaseOf(version)),
    number,
    status: 'deployed',
    intent: { kind: 'deploy' },
    finishedAtMs: (nowSeconds - agoSeconds) * 1_000,
  })
  const releases = [await deployedAt(former, 1, 900), await deployedAt(present, 2, 200)]
  const removals = [{ from: 50, lostFrom: 50, to: 70, copy: 'removed-a-to-70.rlp', ageMs: 250_000 }]
  const nodes = [{ name: 'node-0', ...nodeWith({ details: { removals } }) }]
  await expect(deploy(present, former, nodes, { releases })).rejects.toMatchObject({
    message: expect.stringMatching(
      /take its former blocks 50 to 70 back from removed-a-to-70.* \(50 to 100\) would be lost/,
    ),
    hint: expect.stringContaining('To return to the former chain, pass --accept-consensus-risk'),
  })
  await expect(deploy(present, ownNode({ homesteadBlock: 60 }), nodes, { releases })).rejects.toThrow(
    'The network has no chain with that genesis',
  )
})

test('a halted chain gets the height after that of its highest member, which then passes', async () => {
  const halted = [nodeWith({ headTimestampSeconds: nowSeconds - 600, peers: [{ height: 101 }] })]
  await expect(deploy(ownNode({}), transitionAt(101), halted)).rejects.toMatchObject({
    hint: expect.stringContaining('at height 102'),
  })
  await expect(deploy(ownNode({}), transitionAt(102), halted)).resolves.toBeUndefined()
  await expect(deploy(ownNode({}), transitionAt(102))).rejects.toThrow('would fork')
})
