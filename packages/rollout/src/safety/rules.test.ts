import { describe, expect, test } from 'vitest'
import { extendTarget } from '../../testing/extend-target.ts'
import { type Program, signingStack } from '../../testing/signing-stack.ts'
import { quorumRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { VoteAuditor } from '../../testing/vote-auditor.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'

const signer = { name: 'node', key: 'key1', volume: 'votes' }
const rollback = { intent: { kind: 'rollback', to: 1 } } as const

async function running(...programs: Program[]) {
  const simulation = simulate()
  const auditor = new VoteAuditor(simulation.world)
  const deploy = (next: Program[], more = {}) => {
    const { rendered, description } = signingStack(next)
    return simulation.deploy(rendered, { description, ...more })
  }
  await deploy(programs)
  return { ...simulation, auditor, deploy }
}

test('a renamed signer with the same volume waits for the whole drain time of its predecessor', async () => {
  const { deploy, auditor } = await running({ ...signer, stopsAfterMs: 85_000 })
  expect(await deploy([{ ...signer, name: 'val' }])).toMatchObject({ state: 'deployed' })
  expect(auditor.violations).toEqual([])
})

test('a signer of an earlier Windlass gets no empty volume, also with --force-conflicts or in two releases', async () => {
  const { deploy, world } = await running(signer)
  world.records.delete('signers')
  const renamed = [{ ...signer, name: 'val', volume: 'empty' }]
  await expect(deploy(renamed, { consents: new Set(['conflicts']) })).rejects.toThrow('in the volume claim votes')
  await deploy([])
  await expect(deploy(renamed)).rejects.toMatchObject({ code: 'WINDLASS_HISTORY_STAYS' })
  const { plan } = await deploy(renamed.map((one) => ({ ...one, described: { signs: false } })))
  expect(plan.warnings.join()).not.toContain('sign')
})

test('a new signer with another secret is warned of the votes that an earlier one has left', async () => {
  const { deploy } = await running(signer)
  await deploy([])
  const { plan } = await deploy([{ name: 'val', key: 'key2', volume: 'empty' }])
  expect(plan.warnings.join()).toContain('val may get the key of node')
})

test('other data stays behind only with a consent, and a stateless service is renamed without an outage', async () => {
  const { deploy } = await running({ name: 'db', volume: 'rows' }, { name: 'api', secret: 'token' })
  const renamed = [
    { name: 'store', volume: 'empty' },
    { name: 'web', secret: 'token' },
  ]
  await expect(deploy(renamed)).rejects.toMatchObject({ code: 'ROLLOUT_DATA_MISSING' })
  const { plan } = await deploy(renamed, { consents: new Set(['new-data']) })
  expect(plan.leftBehind).toEqual(['The data of db is not copied, and stays in the volume claim rows.'])
  expect(plan.operations.find(({ id }) => id === 'remove:sim/api')?.phase).toBe('removal')
})

test('a workload loses its volume only with a consent, unless another one gets it', async () => {
  const { deploy } = await running({ name: 'web', volume: 'media' })
  await expect(deploy([{ name: 'web' }])).rejects.toThrow(/web would have no volume at .* the volume claim media/)
  expect(await deploy([{ name: 'web' }, { name: 'files', volume: 'media' }])).toMatchObject({ state: 'deployed' })
  const { plan } = await deploy([{ name: 'web' }, { name: 'files' }], { consents: new Set(['new-data']) })
  expect(plan.warnings.join()).toMatch(/You have accepted that .*files would have no volume/)
})

test('a rollback that must not return to a former signer restores the others, and keeps the successor', async () => {
  const first = [signer, { name: 'api', version: 1 }]
  const { deploy, auditor } = await running(...first)
  await deploy(
    [
      { ...signer, name: 'val', volume: 'copy' },
      { name: 'api', version: 2 },
    ],
    { consents: new Set(['double-signing']) },
  )
  const paragraph = expect.stringContaining('node may get the key of val')
  expect(await deploy(first, rollback)).toMatchObject({ state: 'failed', release: { paragraph } })
  expect(auditor.running()).toMatchObject([{ name: 'api', version: 1 }, { name: 'val' }])
})

test('two signers that already share a secret are warned of, and can still be updated', async () => {
  const both = [signer, { ...signer, name: 'second', volume: 'more' }]
  const { deploy } = await running(...both.map((one) => ({ ...one, described: { signs: undefined } })))
  const { state, plan } = await deploy(both.map((one) => ({ ...one, version: 2 })))
  expect([state, plan.warnings]).toEqual(['deployed', [expect.stringContaining('node and second both get the secret')]])
})

describe('a validator of Ethereum', () => {
  const file = (path: string) => ({ from: 'file', path })
  const validator = (more: object) => ({
    name: 'validators',
    volume: 'history',
    described: { kind: 'validator', client: 'lodestar', publicKeys: [`0x${'ab'.repeat(48)}`], ...more },
  })
  const stopped = { signing: false }
  const moved = { client: 'lighthouse', slashingHistory: file('/history.json') }

  async function release(...changes: object[]) {
    const { deploy } = await running(validator({}))
    let state = ''
    for (const change of changes) state = (await deploy([validator(change)])).state
    return state
  }

  test('changes its client only with the history that the last one has exported', async () => {
    await expect(release({ client: 'lighthouse' })).rejects.toThrow('is with lodestar in validators')
    await expect(release(moved)).rejects.toThrow('is with lodestar')
    await expect(release(stopped, { client: 'lighthouse' })).rejects.toThrow('is with lodestar')
    expect(await release(stopped, moved, { client: 'lighthouse' })).toBe('deployed')
  })

  test('does not sign again through a rollback, unless the user consents', async () => {
    const { deploy } = await running(validator({}))
    await deploy([validator(stopped)])
    await expect(deploy([validator({})], rollback)).rejects.toThrow('that the running release does not sign with')
    const consents = new Set(['double-signing'])
    expect(await deploy([validator({})], { ...rollback, consents })).toMatchObject({ state: 'deployed' })
  })

  test('never goes back to an older history', async () => {
    await expect(release(stopped, moved, {})).rejects.toThrow('is with lighthouse in validators')
    const exported = [stopped, moved, { ...moved, ...stopped }]
    await expect(release(...exported, { slashingHistory: moved.slashingHistory })).rejects.toThrow('is with lighthouse')
    expect(await release(...exported, { slashingHistory: file('/later.json') })).toBe('deployed')
  })
})

test.for([
  ['its volume at another path', [{ ...signer, dataPath: '/dat' }], 'votes at /dat instead of /data'],
  [
    'a copy of its entry without `signs`',
    [
      { ...signer, dataPath: '/data' },
      { name: 'copy', secret: 'key1', volume: 'empty' },
    ],
    'copy and node both get',
  ],
] as const)('a signer does not get %s', async ([, programs, refusal]) => {
  const { deploy } = await running({ ...signer, dataPath: '/data' })
  await expect(deploy([...programs])).rejects.toThrow(refusal)
})

test('a signer does not start beside a pod of another deployer that has its Secret', async () => {
  const { deploy, target } = await running()
  const pod = {
    name: 'old-0',
    resource: 'apps/v1/StatefulSet/old',
    inputs: [{ kind: 'secret' as const, name: 'key1' }],
  }
  extendTarget(target, { otherPods: { runningPods: async () => [pod] } })
  await expect(deploy([signer])).rejects.toThrow('the pod old-0 runs outside this stack')
})

describe('a chain that counts its nodes', () => {
  function nodes(replicas: number, version: number) {
    const { resources, workloads } = quorumRelease({ replicas, version })
    return { resources, workloads: workloads.map((workload) => ({ ...workload, replicas })) }
  }

  test('is updated only with consent if it cannot spare a node', async () => {
    const { deploy } = simulate()
    await deploy(nodes(2, 1))
    await expect(deploy(nodes(2, 2))).rejects.toMatchObject({ code: 'ROLLOUT_QUORUM' })
    const { state, plan } = await deploy(nodes(2, 2), { consents: new Set(['quorum-loss']) })
    expect([state, plan.warnings]).toEqual(['deployed', [expect.stringContaining('n would lose its quorum')]])
  })

  test('is not scaled down to nodes that have failed', async () => {
    const { deploy, world } = simulate()
    await deploy(nodes(5, 1))
    for (const ordinal of [0, 1]) world.breakReplica('sim/n', ordinal)
    await expect(deploy(nodes(3, 1))).rejects.toThrow('without n-3, n-4, 1 of 2')
  })
})

test('a shared password is no key, unless two signers get it', async () => {
  const node = { ...signer, secret: 'metrics-password' }
  const other = { name: 'other', secret: 'metrics-password', volume: 'more' }
  const { deploy } = await running(node)
  await expect(deploy([node, { ...other, key: 'key2' }])).rejects.toThrow('node and other both get')
  expect(await deploy([node, other])).toMatchObject({ state: 'deployed', plan: { warnings: [] } })
})

test('a refusal shows every risk that its flag would accept', async () => {
  const second = { name: 'second', key: 'key2', volume: 'more' }
  const { deploy } = await running({ ...signer, dataPath: '/data' }, second)
  await expect(deploy([{ ...signer, dataPath: '/dat', key: 'key2' }, second])).rejects.toThrow(
    /both get the secret.*votes at \/dat/,
  )
})

test('a new `migrates: false` lets a deploy replace a database that hangs, but that of an old release does not', async () => {
  const db = (image: string, migrates?: boolean) => ({
    name: 'db',
    volume: 'rows',
    image,
    described: { kind: 'database', migrates },
  })
  const { deploy } = await running(db('old', false))
  expect(await deploy([{ ...db('new'), behaviour: 'stuck' }])).toMatchObject({ state: 'failed' })
  const events: RolloutEvent[] = []
  const refused = deploy([db('old', false)], { ...rollback, emit: (event: RolloutEvent) => events.push(event) })
  await expect(refused).rejects.toMatchObject({ code: 'ROLLOUT_MIGRATING' })
  expect(events).toMatchObject([{ type: 'plan-delayed', reason: expect.stringContaining('up to 20 s') }])
  expect(await deploy([db('fixed', false)])).toMatchObject({ state: 'deployed' })
})

test('a failed request does not hide a migration', async () => {
  const db = { name: 'db', volume: 'rows', image: 'old', described: { kind: 'database' } }
  const { deploy, target } = await running(db)
  await deploy([{ ...db, image: 'new', behaviour: 'stuck' }])
  const observe = target.observe.bind(target)
  target.observe = (options) => (options.isQuick ? Promise.reject(new Error('timed out')) : observe(options))
  await expect(deploy([db], rollback)).rejects.toMatchObject({ code: 'ROLLOUT_MIGRATING' })
})

describe('a database that was moved to a copy of its data', () => {
  const [onOld, onCopy] = [
    { name: 'db', volume: 'rows' },
    { name: 'db', volume: 'copy' },
  ]
  const api = { name: 'api' }
  /** Another workload has filled the copy. */
  async function withCopy() {
    const stack = await running(onOld, api, { name: 'copier', volume: 'copy' })
    await stack.deploy([onOld, api])
    return stack
  }

  test('returns to the earlier copy only with a consent', async () => {
    const { deploy } = await withCopy()
    expect(await deploy([onCopy, api])).toMatchObject({ state: 'deployed' })
    await expect(deploy([onOld, api], rollback)).rejects.toThrow(/db would return to its earlier data in .* rows/)
    const consents = new Set(['new-data'])
    expect(await deploy([onOld, api], { ...rollback, consents })).toMatchObject({ state: 'deployed' })
  })

  test.each([
    ['stays there if another service fails', [onCopy, { ...api, behaviour: 'crash' }], 'failed'],
    ['is rolled back if it fails itself', [{ ...onCopy, behaviour: 'crash' }, api], 'rolled-back'],
  ])('%s', async (_, programs, state) => {
    const { deploy } = await withCopy()
    expect(await deploy(programs as Program[])).toMatchObject({ state })
  })
})
