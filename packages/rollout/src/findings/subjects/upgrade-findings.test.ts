import type { ObservedChain } from '@windlass/facts/ask-chains'
import { systemClock as clock } from '@windlass/facts/clock'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Target } from '@windlass/target/target'
import { expect, it } from 'vitest'
import { chainGate } from '../../../testing/simulated-release.ts'
import { askUpgrades } from './upgrade-findings.ts'

/** The notices about two nodes at height 100, which give these answers. The third answer is that of the reference. */
async function noticesOf(spec: ChainGateSpec, answers: readonly object[], prepared?: object) {
  const reply = async (index: number) => ({ status: 200, body: JSON.stringify(answers[index]) })
  const target = {
    records: { read: async () => prepared },
    call: ({ replica }: { replica: number }) => reply(replica),
    callReference: () => reply(2),
  } as unknown as Target
  const status = { height: 100, chainId: 1 }
  const nodes = [0, 1].map((ordinal) => ({ state: 'answers', ordinal, name: `node-${ordinal}`, status }))
  const chains = [{ component: 'node', spec, facts: { atMs: 0, nodes } } as unknown as ObservedChain]
  const { signal } = new AbortController()
  return (await askUpgrades({ target, clock, signal, releases: [], chains, callMs: 60_000 })).notices
}

const head = { get: '/status', height: 'result.sync_info.latest_block_height' }
const cosmos: ChainGateSpec = {
  ...chainGate,
  blockTimeSeconds: 2,
  custom: { quorum: 'two-thirds', requests: { head, hash: { get: '/{height}', value: 'hash' } } },
}
const answerWith = (hex: string) => ({
  result: { response: { code: 0, value: Buffer.from(hex, 'hex').toString('base64') } },
})
/** The plan `v2` at height 300. */
const planned = answerWith('0a070a02763218ac02')
const preparedFor = (height: number) => ({
  version: 1,
  height,
  wasPlanned: true,
  backsUp: true,
  by: 'a test',
  settings: { node: {} },
  rendered: { resources: [], workloads: [] },
  replaces: '',
})

it.each([
  [/no release is prepared for the upgrade "v2" at height 300$/, planned, undefined],
  [/is prepared for height 300$/, planned, preparedFor(300)],
  [/height 200, but the chain plans "v2" for height 300$/, planned, preparedFor(200)],
  [/but the chain has cancelled it$/, answerWith(''), preparedFor(300)],
  [/is prepared for height 300$/, { error: 'busy' }, preparedFor(300)],
])('notes %s', async (facts, answer, prepared) => {
  expect(await noticesOf(cosmos, [answer], prepared)).toMatchObject([
    { facts: expect.stringMatching(facts), dueAtMs: 400_000 },
  ])
})

const forkAt = (activationTime: number) => ({ result: { next: { activationTime } } })
const [knows, lacks, tooOld] = [forkAt(2 ** 32), { result: { next: null } }, { error: { code: -32_601 } }]

it.each([
  [['the reference node knows a fork that is unknown to node-0 and node-1'], [lacks, tooOld, knows]],
  [['node-1 knows a fork that is unknown to node-0'], [lacks, knows, lacks]],
  [[], [knows, forkAt(1), tooOld]],
  [[], [lacks, tooOld, lacks]],
])('compares the next forks of Ethereum nodes, and finds %j', async (found, answers) => {
  const batches = answers.map((answer) => [answer])
  const notices = await noticesOf({ ...chainGate, source: 'ethereum', reference: 'http://127.0.0.1' }, batches)
  expect(notices.map(({ facts }) => facts)).toEqual(found)
})
