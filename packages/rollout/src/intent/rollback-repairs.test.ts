import { expect, test } from 'vitest'
import { SimulatedPipelines } from '../../testing/simulated-pipelines.ts'
import type { Release } from '../records/release.ts'
import { failed, nextStepLine, type Verdict } from '../records/verdict-schema.ts'
import { commandOf } from '../store/command.ts'
import { releaseIntent, returnTo } from './release-intent.ts'
import { rollbackRepairs } from './rollback-repairs.ts'

/** Returns the first advice that the last release would get with this verdict. */
async function adviceAfter({ simulation }: SimulatedPipelines, verdict: Verdict): Promise<string | undefined> {
  const { target, clock } = simulation
  const release = (await simulation.releases()).at(-1)
  if (release === undefined) throw new Error('There is no release.')
  const context = { target, clock, signal: new AbortController().signal, holder: 'a test', emit() {} }
  const ending = { result: { state: 'deployed', release } } as const
  const [step] = (await releaseIntent(returnTo(release)).advise?.(context, ending, verdict)) ?? []
  return step && nextStepLine(step, (words) => `windlass ${words}`)
}

/** Deploys and rolls back `web`, and then undoes a cancelled deploy of `api`. */
async function afterUndoneDeploy(keepsWeb = false): Promise<SimulatedPipelines> {
  const stack = new SimulatedPipelines()
  await stack.type({ name: 'deploy' })
  stack.edit('web', { version: 2 })
  await stack.type({ name: 'deploy', component: 'web' })
  if (!keepsWeb) await stack.type({ name: 'rollback' })
  stack.edit('api', { version: 2 })
  for (let killedAfter = 0; stack.applied('api').version === 1; killedAfter++) {
    expect(await stack.type({ name: 'deploy', component: 'api' }, killedAfter)).toBe('killed')
    await stack.simulation.pause()
  }
  expect(await stack.type({ name: 'rollback' })).toBe('deployed')
  return stack
}

test.for([false, true])('a failed rollback of api advises no other version of web (kept: %s)', async (keepsWeb) => {
  expect(await adviceAfter(await afterUndoneDeploy(keepsWeb), failed)).toMatch(/^correct the cause/)
})

test('a rollback that leaves pods with the undone settings ends with their restart', async () => {
  const stale = { kind: 'unread-settings', what: 'stale', command: 'windlass restart api', isHarm: true } as const
  expect(await adviceAfter(await afterUndoneDeploy(), { ...failed, unverified: [stale] })).toBe(
    'to give all pods the present settings, run `windlass restart api`',
  )
})

test('a failed rollback can be undone', async () => {
  const stack = new SimulatedPipelines()
  await stack.type({ name: 'deploy' })
  stack.edit('api', { version: 2 })
  await stack.type({ name: 'deploy' })
  await stack.type({ name: 'rollback' })
  expect(await adviceAfter(stack, failed)).toBe('to go back: windlass rollback 2')
})

test('if a route still fails after a Secret has gone back, the same rollback is advised with --keep-secrets', () => {
  const release = {
    status: 'deployed',
    intent: { kind: 'rollback', to: 4 },
    rendered: { resources: [], workloads: [] },
    operations: [{ kind: 'apply', resource: 'v1/Secret/api', difference: [{ path: 'data.PASSWORD' }] }],
  } as unknown as Release
  const route = { kind: 'route', what: '/orders answers 500', command: 'windlass verify' } as const
  const linesFor = (unverified: Verdict['unverified'], ...flags: string[]) =>
    rollbackRepairs(
      release,
      { ...failed, outcome: 'not-verified', unverified },
      commandOf('rollback', 4, ...flags),
    ).map((step) => nextStepLine(step, String))
  expect(linesFor([route], '--component', 'api')).toEqual([
    'if the earlier values of Secret api are revoked, roll back with the later ones: `rollback 4 --component api --keep-secrets`',
  ])
  expect(linesFor([route], '--keep-secrets')).toEqual([])
  expect(linesFor([])).toEqual([])
  const [ofUndone] = rollbackRepairs({ ...release, status: 'rolled-back' }, failed, commandOf('rollback', 4))
  expect(ofUndone && nextStepLine(ofUndone, String)).toContain('`rollback 4 --keep-secrets`')
})
