import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import { lastVoteRule } from './last-vote-rule.ts'

const validator = { kind: 'chain', client: 'custom', facts: 'cometbft', run: ['./start'], replicas: 1 }
const adopted = (nodes: object, more: object = {}) => ({
  kind: 'compose',
  files: ['compose.yaml'],
  chains: { node: { facts: 'cometbft', ...nodes } },
  ...more,
})

async function load(components: object) {
  const text = JSON.stringify({ name: 'net', components })
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text })
  return loaded.ok ? loaded : expect.fail(JSON.stringify(loaded.problems))
}

async function deploy(components: object, before?: object) {
  const description = before && (await load(before)).stack
  const releases = before ? [{ number: 1, status: 'deployed', intent: { kind: 'deploy' }, description }] : []
  return applyRule(lastVoteRule, { stack: (await load(components)).stack, releases } as never)
}

const refusal = { code: 'ROLLOUT_LAST_VOTE_UNSTATED' }

test.each([validator, adopted({})])('a new signer in a $kind is refused, and `check` warns of it', async (one) => {
  await expect(deploy({ one })).rejects.toMatchObject(refusal)
  expect((await load({ one })).warnings).toMatchObject([{ message: expect.stringContaining('has no `lastVote`') }])
})

test.each([
  { ...validator, lastVote: 'data/priv_validator_state.json' },
  { ...validator, lastVote: false },
  { ...validator, signs: false },
  { ...validator, remoteSigner: true },
  { ...validator, facts: 'evm' },
  adopted({ lastVote: false }),
  adopted({ services: ['a'] }, { signs: { a: false } }),
])('%j needs nothing more', async (one) => {
  await deploy({ one })
  expect((await load({ one })).warnings).toEqual([])
})

test('a deployed signer may stay as it is, also under a new name, but no other one may begin to sign', async () => {
  await deploy({ one: validator }, { one: validator })
  await deploy({ renamed: { ...validator, formerName: 'one' } }, { one: validator })
  await expect(deploy({ other: validator }, { one: validator })).rejects.toMatchObject(refusal)
  await expect(deploy({ one: validator }, { one: { ...validator, signs: false } })).rejects.toMatchObject(refusal)
})
