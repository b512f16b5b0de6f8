import { withReachedRules } from '@windlass/stack/consensus-difference'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import type { Release, ReleaseStatus } from '../../records/release.ts'
import { consensusRule } from './consensus-rule.ts'
import type { ReleaseFacts } from './release-facts.ts'

function stackWith(consensus: object, image = './prices.js'): Stack {
  return stackSchema.parse({
    name: 'local',
    environment: 'local',
    target: 'local',
    preflight: {},
    components: { node: { kind: 'chain', image: 'builtin:chain', consensus }, prices: { kind: 'service', image } },
  })
}

/** A history of releases with these statuses, each of its own stack or all of one; `removed` is a removal. */
function released(stacks: readonly Stack[], statuses: readonly ReleaseStatus[]): readonly Release[] {
  return statuses.map((status, index) => ({
    number: index + 1,
    status,
    intent: { kind: status === 'removed' ? 'remove' : 'deploy' },
    environment: 'local',
    description: status === 'removed' ? undefined : (stacks[index] ?? stacks[0]),
    rendered: { resources: [], workloads: [] },
    by: 'a test',
    createdAtMs: 0,
    operations: [],
  }))
}

/** Facts about nodes at these heights; without heights the chain is down. */
function facts(releases: readonly Release[], heights: readonly number[]): ReleaseFacts {
  const nodes = heights.map((height, ordinal) => ({
    state: 'answers',
    ordinal,
    name: `node-${ordinal}`,
    status: { height },
  }))
  const chains = nodes.length === 0 ? [] : [{ component: 'node', facts: { nodes } }]
  return { releases, chains: async () => chains } as unknown as ReleaseFacts
}

const before = stackWith({ upgrades: [{ height: 50, blockRewardWei: '1' }] })
const changed = stackWith({ upgrades: [{ height: 50, blockRewardWei: '2' }] })
const judge = (next: Stack, heights: readonly number[], ...statuses: readonly ReleaseStatus[]) =>
  applyRule(consensusRule, { ...facts(released([before], statuses), heights), stack: next })

test('a rule may change above the head of the chain', async () => {
  await expect(judge(changed, [48, 49, 49], 'deployed')).resolves.toBeUndefined()
})

test('a rule cannot change at a height that one node has reached', async () => {
  await expect(judge(changed, [48, 50, 49], 'deployed')).rejects.toMatchObject({
    code: 'WINDLASS_CONSENSUS_CHANGE',
    details: { key: 'blockRewardWei', fromHeight: 50, head: 50 },
  })
})

test('a genesis setting needs a new chain, whether or not the chain runs', async () => {
  for (const heights of [[5], []])
    await expect(judge(stackWith({ developmentAccounts: 10 }), heights, 'deployed')).rejects.toMatchObject({
      hint: expect.stringMatching(/^developmentAccounts is fixed at genesis.*`windlass down --volumes`/),
    })
  await expect(judge(changed, [50], 'deployed')).rejects.toMatchObject({ hint: expect.stringContaining('upgrades') })
})

test('an unverified release may have a chain too', async () => {
  for (const status of ['applied', 'failed'] as const)
    await expect(judge(changed, [50], status)).rejects.toMatchObject({ code: 'WINDLASS_CONSENSUS_CHANGE' })
  await expect(judge(changed, [], 'failed')).resolves.toBeUndefined()
})

test('no rule can change while the height of the chain is unknown, for example because it is down', async () => {
  await expect(judge(changed, [], 'deployed')).rejects.toMatchObject({ code: 'WINDLASS_HEAD_UNKNOWN' })
})

test('a removed chain still has its blocks, even if a later release never ran', async () => {
  await expect(judge(changed, [], 'deployed', 'removed', 'running')).rejects.toMatchObject({
    code: 'WINDLASS_HEAD_UNKNOWN',
  })
})

test('rules of an interrupted release may apply to a silent chain, but not to one that answers', async () => {
  const releases = released([before, changed], ['deployed', 'failed'])
  const goBack = (heights: readonly number[]) =>
    applyRule(consensusRule, { ...facts(releases, heights), stack: before })
  await expect(goBack([])).rejects.toMatchObject({ code: 'WINDLASS_HEAD_UNKNOWN' })
  await expect(goBack([50])).resolves.toBeUndefined()
})

test('unchanged rules are accepted in any case', async () => {
  await expect(judge(before, [], 'deployed')).resolves.toBeUndefined()
})

const upgrades = [{ height: 50, blockRewardWei: '1', gasLimit: 6_000_000 }]
const earlier = stackWith({}, './good.js')
const later = stackWith({ upgrades }, './bad.js')

test('a chain that reaches a rule change keeps the new rules, and everything else is rolled back', () => {
  const { kept, description } = withReachedRules(earlier, later, new Map([['node', 50]]))
  expect(kept).toEqual([{ component: 'node', fromHeight: 50 }])
  expect(description).toEqual(stackWith({ upgrades }, './good.js'))
})

test('a chain that does not reach it, or whose height is unknown, is rolled back', () => {
  for (const reach of [new Map([['node', 49]]), new Map()])
    expect(withReachedRules(earlier, later, reach)).toEqual({ kept: [], description: earlier })
})
