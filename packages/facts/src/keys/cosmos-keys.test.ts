import type { CallRequest } from '@windlass/interfaces/caller'
import { expect, test } from 'vitest'
import type { AskedNode } from '../ask/node-report.ts'
import { systemClock as clock } from '../clock.ts'
import { withKeyFindings } from '../findings/key-findings.ts'
import { askCosmosKey } from './cosmos-keys.ts'
import { stateInWords } from './validator-key.ts'

/** These messages describe a validator that is jailed until second 120. Each stands under a part of its query. */
const messages = { Params: '0a050864120130', 'data=0x01': '22020878', 'data=0x22': 'bb', 'data=0x21': '1801' }

function nodeWith(answers: Readonly<Record<string, string>>): AskedNode {
  const call = async ({ request }: { readonly request: CallRequest }) => {
    const [, hex = ''] = Object.entries(answers).find(([part]) => request.path.includes(part)) ?? []
    const response = { code: 0, value: Buffer.from(hex, 'hex').toString('base64') }
    return { status: 200, body: JSON.stringify({ result: { response } }) }
  }
  const spec = { blockTimeSeconds: 2 }
  return { target: { call }, clock, signal: new AbortController().signal, spec } as unknown as AskedNode
}

test.each([
  [119, 'jailed until 1970-01-01 00:02 UTC'],
  [121, 'jailed, and can be unjailed now'],
])('at second %i of its chain, the key is %s', async (timeSeconds, words) => {
  const node = nodeWith(messages)
  const standing = await askCosmosKey(node, { id: 'aa', hasPower: false, head: { height: 9, timeSeconds } })
  expect(standing && stateInWords({ component: 'validator', id: 'aa', ...standing })).toBe(words)
})

test('a jailed key names a minute in which it is free, and says that its node is stopped', () => {
  const key = {
    component: 'node',
    replica: 'node-0',
    id: 'aa',
    state: 'jailed',
    jailedUntilMs: 61_000,
    isStopped: true,
  } as const
  const [finding] = withKeyFindings([], { validators: { keys: [key], unreadable: [] } })
  expect(finding?.facts).toContain('00:02 UTC')
  expect(finding?.likely).toContain('windlass start node-0')
})

test.each([
  [70, 80_000],
  [200, 2_000],
])('at height %i, a key that joined at 10 and has missed 49 of 100 blocks has %i ms', async (height, leftMs) => {
  const half = Buffer.from(String(5e17)).toString('hex')
  const node = nodeWith({ ...messages, Params: `0a1608641212${half}`, 'data=0x01': '100a3031', 'data=0x21': '2003' })
  const standing = await askCosmosKey(node, { id: 'aa', hasPower: true, head: { height, timeSeconds: 1_000 } })
  expect(standing?.allowance).toEqual({ misses: 1, leftMs })
})

/** A window of 100 blocks, of which a key must sign half. */
const halfOfHundred = `0a1608641212${Buffer.from(String(5e17)).toString('hex')}`

test.each([
  ['misses blocks', '100a3031', true, { state: 'active', duties: { done: 51, missed: 49 }, allowance: { misses: 1 } }],
  ['misses blocks, while the validator set is unknown', '100a3031', undefined, { duties: { missed: 49 } }],
  ['has a block counter that wraps', '100a18053031', true, { duties: { done: 51, missed: 49 } }],
  ['is jailed', '22020878', false, { state: 'jailed', canUnjail: false }],
  ['has served its time', '22020810', false, { state: 'jailed', canUnjail: true }],
  ['was unjailed', '180522020810', true, { state: 'active' }],
  ['has left the set since its unjail', '180522020810', false, { state: 'inactive' }],
])('without a staking store, a key that %s is seen', async (_, record, hasPower, standing) => {
  const node = nodeWith({ Params: halfOfHundred, 'data=0x01': record })
  const head = { height: 500, timeSeconds: 100 }
  expect(await askCosmosKey(node, { id: 'aa', hasPower, head })).toMatchObject(standing)
})

test.each([true, undefined])('empty stores prove nothing about a key whose voting power is %s', async (hasPower) => {
  const query = { id: 'aa', hasPower, head: { height: 500 } }
  expect(await askCosmosKey(nodeWith({ Params: halfOfHundred }), query)).toBeUndefined()
})
