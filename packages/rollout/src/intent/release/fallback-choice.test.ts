import { type Observation, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { simulate } from '../../../testing/simulation.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Release } from '../../records/release.ts'
import { rollbackDestination, rollbackTarget } from '../../records/rollback-destination.ts'
import { fallbackRelease, recoverRelease, stoppedFallback } from './fallback-release.ts'

/* `a1 b2` stands for version 1 of the service `a` and version 2 of `b`. */

function renderedOf(versions: string): Rendered {
  const services = versions.split(' ').map((digest) => ({ id: digest.charAt(0), digest }))
  return {
    resources: services.map(({ id, digest }) => ({ id, component: id, digest, phase: 'core', needs: [], body: {} })),
    workloads: services.map(({ id }) => ({
      component: id,
      resource: id,
      replicas: 1,
      rolling: { kind: 'together' },
      gates: [],
    })),
  }
}

/** Each entry is a status with versions, such as `deployed: a1 b1`. */
function historyOf(entries: readonly string[], more: object = {}): Release[] {
  return entries.map((entry, index) => {
    const [status, versions = 'a1'] = entry.split(': ')
    const intent = { kind: status === 'removed' ? 'remove' : 'deploy' }
    const release = { number: index + 1, status, intent, rendered: renderedOf(versions), operations: [], ...more }
    return release as unknown as Release
  })
}

function observationOf(versions: string): Observation {
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
  const resources = renderedOf(versions).resources.map(({ id, component, digest }) => {
    const replicas = [{ ordinal: 0, name: `${id}-0`, digest, readiness, restarts: 0, addresses: {} }]
    return { id, component, digest, readiness, replicas }
  })
  return { atMs: 0, resources, warnings: [] }
}

function optionsOf(entries: readonly string[], versions: string, kinds = ['apply', 'gate']) {
  const plan = { rendered: renderedOf(versions), operations: kinds.map((kind) => ({ kind })) } as unknown as Plan
  return { releases: historyOf(entries), observation: observationOf(versions), plan, recovered: undefined }
}

test.each([
  [['deployed: a1 b1', 'interrupted: a2 b1'], 'a2 b1', 1, 'a1 b1', false],
  [['deployed: a1', 'applied: a2'], 'a2', 2, 'a2', false],
  [['deployed: a1 b1', 'applied: a2 b2'], 'a2 b1', 1, 'a1 b1', false],
  [['deployed: a1', 'interrupted: a2 b1'], 'a2 b1', 1, 'a1 b1', true],
  [['applied: a1 b1', 'interrupted: a1 b2'], 'a1 b2', 1, 'a1 b2', true],
  [['applied: a1 b1'], 'a1 b1', 1, 'a1 b1', false],
  [['failed: a1', 'failed: a2', 'failed: a3'], 'a2', 3, 'a2', true],
])('after %j, with %s running, a failure leads to release %i as %s', (entries, running, number, versions, isMixed) => {
  expect(fallbackRelease(optionsOf(entries, running))).toMatchObject({
    release: { number, rendered: renderedOf(versions) },
    isMixed,
  })
})

test('a release that is only being verified is not its own fallback, and a recovered one goes before all others', () => {
  const options = optionsOf(['deployed: a1', 'applied: a2'], 'a2', ['gate'])
  expect(fallbackRelease(options)?.release.number).toBe(1)
  const [recovered] = historyOf(['deployed: a7'])
  expect(fallbackRelease({ ...options, recovered })).toEqual({ release: recovered, isMixed: false })
})

test('a stopped release is the fallback only if nothing has run since, and the new one may continue it', () => {
  const stopped = ['deployed: a1 b1', 'removed']
  const choose = (entries: string[], wanted = 'b1 a1') => stoppedFallback(optionsOf(entries, wanted), () => true)
  expect(choose(stopped)).toMatchObject({ release: { number: 1 }, isMixed: true, isContinued: true })
  expect(choose(stopped, 'a2 b1')).toMatchObject({ release: { number: 1 }, isContinued: false })
  for (const entries of [[], ['deployed'], [...stopped, 'applied']]) expect(choose(entries)).toBeUndefined()
  for (const continues of [undefined, () => false])
    expect(stoppedFallback(optionsOf(stopped, 'a1'), continues)).toBeUndefined()
})

test('after a power cut, the same versions continue the current release', () => {
  const choose = (entries: string[], wanted: string) =>
    stoppedFallback(
      { ...optionsOf(entries, wanted), observation: { atMs: 0, resources: [], warnings: [] } },
      () => true,
    )
  expect(choose(['deployed: a1'], 'a1')).toMatchObject({ release: { number: 1 }, isContinued: true })
  expect(choose(['deployed: a1'], 'a2')).toBeUndefined()
  expect(choose(['deployed: a1', 'failed: a2'], 'a1')).toBeUndefined()
  expect(stoppedFallback(optionsOf(['deployed: a1', 'failed: a1'], 'a1'), () => true)?.isContinued).toBe(true)
})

const trial = [{ kind: 'apply', resource: 'b', version: { id: 'b', digest: 'b1' } }]
const removalOf = (resource: string) => [
  { kind: 'gate', resource: 'b' },
  { kind: 'remove', resource },
]

test.each([
  ['is unknown', {}, 'deploy', 'a1 b1', true],
  ['is the destination of a rollback', {}, 'rollback', 'a1 b1', false],
  ['was tried by a release', { operations: trial }, 'deploy', 'a1', false],
  ['was applied by a rollback', { rollback: { operations: trial } }, 'deploy', 'a1', false],
  ['could not be removed', { operations: removalOf('b') }, 'deploy', 'a1', false],
  ['could not be removed, and is changed', { operations: removalOf('b') }, 'deploy', 'a1 b2', true],
  ['is not the one that was removed', { operations: removalOf('c') }, 'deploy', 'a1', true],
])('the running state is recorded if needed, when a resource %s', async (_, more, kind, wanted, isRecovered) => {
  const context = { ...simulate(), signal: new AbortController().signal }
  const releases = [...historyOf(['deployed']), ...historyOf(['rolled-back'], { number: 2, ...more })]
  const recovered = await recoverRelease(context as unknown as Parameters<typeof recoverRelease>[0], {
    history: { releases, damaged: [], nextNumber: 3 },
    observation: observationOf('a1 b1'),
    rendered: renderedOf(wanted),
    intent: { kind } as Plan['intent'],
  })
  const release = expect.objectContaining({ number: 3, intent: { kind: 'deploy' }, operations: [] })
  expect(recovered).toEqual(
    isRecovered ? { release, warning: expect.stringContaining('no recent release contains') } : undefined,
  )
})

test.each([
  [['deployed', 'deployed', 'deployed'], 2],
  [['deployed', 'deployed', 'removed'], 2],
  [['deployed', 'applied', 'failed'], 1],
  [['applied', 'applied', 'failed', 'applied'], 2],
  [[], undefined],
])('the release before %j is %s', (entries, number) => {
  expect(rollbackTarget({ releases: historyOf(entries) }, 'previous')?.number).toBe(number)
})

test('a user may name an applied release, and a refusal points to the history', () => {
  const releases = historyOf(['failed', 'applied'])
  expect(rollbackDestination({ releases, number: 2 }).number).toBe(2)
  const hint = expect.stringContaining('`windlass history`')
  expect(() => rollbackDestination({ releases })).toThrow(expect.objectContaining({ hint }))
  expect(() => rollbackDestination({ releases, number: 1 })).toThrow(
    expect.objectContaining({ hint, details: { release: 1 } }),
  )
})
