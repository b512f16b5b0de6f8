import type { ChainRequests } from '@windlass/interfaces/chain-requests'
import type { Rendered } from '@windlass/target/resource'
import { expect, it } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainGate, workload } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { haltAfter } from '../../safety/release/halt-rules.ts'

const { signal } = new AbortController()
const requests: ChainRequests = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }

function release(version: number, height?: number): Rendered {
  const node = simulatedResource({ id: 'sim/node', body: { ...goodBody, version, replicas: 3 } })
  const custom = {
    requests,
    quorum: 'majority',
    halt: height === undefined ? undefined : { height, resumeMs: 1 },
  } as const
  const gates = height === undefined ? [] : [{ ...chainGate, custom }]
  return {
    resources: [node],
    workloads: [{ ...workload(node, 3), rolling: { kind: 'one-at-a-time', quorum: 2 }, gates }],
  }
}

async function operationsOf(running: Rendered, wanted: Rendered) {
  const { deploy, target } = simulate()
  await deploy(running)
  const observation = await target.observe({ signal })
  return planRelease({ rendered: wanted, observation, intent: { kind: 'deploy' }, earlier: { previous: running } })
    .operations
}

it('replaces all nodes at once at a halt height, and has nothing left to do afterwards', async () => {
  const replacements = (await operationsOf(release(1), release(2, 9))).filter(({ kind }) => kind === 'replace-replica')
  expect(replacements.map(({ after }) => after)).toEqual(Array(3).fill(['apply:sim/node']))
  expect(await operationsOf(release(2), release(2, 9))).toEqual([])
})

it('replaces a validator beside its sentries, and judges both only then', async () => {
  const behindSentries = ({ resources, workloads }: Rendered): Rendered => ({
    resources: resources.flatMap((one) => [one, { ...one, id: 'sim/signer', component: 'signer', needs: [one.id] }]),
    workloads: workloads.flatMap((one) => [one, { ...one, resource: 'sim/signer', component: 'signer' }]),
  })
  const operations = await operationsOf(behindSentries(release(1)), behindSentries(release(2, 9)))
  const changes = operations.filter(({ kind }) => kind !== 'gate').map(({ id }) => id)
  expect(operations.filter(({ kind }) => kind === 'apply').map(({ after }) => after)).toEqual([[], []])
  expect(operations.filter(({ kind }) => kind === 'gate').map(({ after }) => after)).toEqual(Array(4).fill(changes))
})

it('knows which releases came before an upgrade', () => {
  const releases = [release(1), release(2, 9), release(3, 9), release(3)].map((rendered, at) => ({
    number: at + 1,
    rendered,
  }))
  expect([1, 2, 3].map((number) => haltAfter(number, releases)?.release)).toEqual([2, undefined, undefined])
})

it('lets a rollback return to the release of an upgrade and leave it again, but not go past it', async () => {
  const { deploy, target } = simulate()
  const rendered = [release(1), release(2, 9), release(3)]
  const first = await deploy(release(3))
  if (first.state === 'planned') throw new Error('The deploy was no dry run.')
  const record = (number: number, one: Rendered, intent: Release['intent'] = { kind: 'deploy' }) =>
    writeRelease({ records: target.records, signal, release: { ...first.release, number, rendered: one, intent } })
  for (const [at, one] of rendered.entries()) await record(at + 1, one)
  const rollBack = (to: number) =>
    deploy(rendered[to - 1] ?? release(0), { intent: { kind: 'rollback', to }, isDryRun: true })
  expect((await rollBack(2)).plan.warnings.join()).not.toContain('height 9')
  await expect(rollBack(1)).rejects.toMatchObject({ code: 'ROLLOUT_HALT_HEIGHT' })
  await record(4, release(2, 9), { kind: 'rollback', to: 2 })
  expect(await rollBack(3)).toMatchObject({ state: 'planned' })
})
