import { withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { quorumRelease } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import type { Operation } from '../../plan/plan.ts'
import { revertedKeyWarnings } from '../../plan/release/reverted-secrets.ts'
import { isResolvedByRestart } from '../../plan/unverified.ts'
import { writeRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { plainVerdict } from '../../records/verdicts.ts'
import { rolledBackFromMs, settingsOfFailedRelease, unusedChanges } from './unused-changes.ts'

test('pods from before the releases that a rollback takes back have its settings, unless they had missed those too', async () => {
  const context = { ...simulate(), signal: new AbortController().signal }
  for (const version of [1, 2]) await context.deploy(quorumRelease({ version }))
  const [first, second] = (await context.releases()) as [Release, Release]
  const operations = second.operations.map((one) => ({ ...one, difference: [{ path: 'data.greeting' }] }))
  const rollback: Release = { ...second, operations, intent: { kind: 'rollback', to: 1 } }
  expect(await rolledBackFromMs(rollback, context)).toBe(second.createdAtMs)
  expect(await rolledBackFromMs({ ...second, operations }, context)).toBe(Number.NEGATIVE_INFINITY)

  const release = {
    ...first,
    verdict: plainVerdict('deployed', [
      { what: 'api-0 is older', command: 'windlass restart api', kind: 'unread-settings' },
    ]),
  }
  await writeRelease({ records: context.target.records, signal: context.signal, release })
  expect(await rolledBackFromMs(rollback, context)).toBe(Number.NEGATIVE_INFINITY)
})

function rotationOf(path: string, values = {}): Operation {
  const difference = [{ path, ...values }, { path: 'metadata.annotations.windlass.dev/stored-values' }]
  return { kind: 'apply', resource: 'v1/Secret/logins', difference } as Operation
}

function afterRotation(path: string, body: object, values = {}) {
  const resource = {
    id: 'apps/v1/StatefulSet/db',
    component: 'app',
    phase: 'core' as const,
    needs: [],
    digest: 'a',
    body,
  }
  const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 5 })
  const replicas = [{ name: 'db-0', ordinal: 0, digest: 'a', addresses: {}, readiness, restarts: 0 }]
  const observation = { atMs: 20, warnings: [], resources: [{ ...resource, readiness, replicas }] }
  const rendered = { resources: [resource], workloads: [] }
  const unverifiedChecks = unusedChanges({
    rendered,
    observation,
    operations: [rotationOf(path, values)],
    createdAtMs: 10,
    isOlder: () => true,
  })
  return { unverifiedChecks, observation, rendered }
}

test.each([
  ['started during the failed release', 5, {}, ['db-0']],
  ['was ready before it', 6, {}, []],
  ['was replaced by the rollback', 5, { digest: 'failed' }, []],
  ['has restarted since the rollback began', 5, { restarts: 3 }, []],
])('after an automatic rollback of its settings, a pod that %s', (_name, sinceMs, earlier, pods) => {
  const { rendered, observation: after } = afterRotation('data.PASSWORD', { secretRef: { name: 'logins' } })
  const resources = after.resources.map((one) => ({
    ...one,
    replicas: one.replicas.map((pod) => ({ ...pod, ...earlier })),
  }))
  const plan = { rendered, operations: [rotationOf('data.PASSWORD')] }
  const checks = settingsOfFailedRelease(plan, { before: { ...after, resources }, after, sinceMs })
  expect(checks.flatMap((check) => check.pods)).toEqual(pods)
})

test.each([
  ['data.API_KEY', { secretKeyRef: { name: 'logins', key: 'PASSWORD' } }, 0],
  ['data.PASSWORD', { secretKeyRef: { name: 'logins', key: 'PASSWORD' } }, 1],
  ['type', { secretKeyRef: { name: 'logins', key: 'PASSWORD' } }, 1],
  ['data.API_KEY', { secretRef: { name: 'logins' } }, 1],
  ['data.tls.key', { secret: { secretName: 'logins', items: [{ key: 'tls.crt' }] } }, 0],
  ['data.tls.crt: line 2', { secret: { secretName: 'logins', items: [{ key: 'tls.crt' }] } }, 1],
])('a change of %s leaves a pod with %j in need of %i restarts', (path, reference, count) => {
  expect(afterRotation(path, reference).unverifiedChecks).toHaveLength(count)
})

test('the advice to restart holds only for a pod that is older than the release', () => {
  const { unverifiedChecks, observation } = afterRotation('data.API_KEY', { secretRef: { name: 'logins' } })
  const resolvedFor = (releaseMs: number) =>
    unverifiedChecks.map((unverifiedCheck) =>
      isResolvedByRestart({ ...unverifiedCheck, what: 'noise' }, observation, releaseMs),
    )
  expect([resolvedFor(10), resolvedFor(1)]).toEqual([[false], [true]])
})

test('a rollback names the keys that it reverts', () => {
  expect(revertedKeyWarnings([rotationOf('data.PASSWORD')], 1).join()).toContain(
    'Secret logins gets the values of release 1 again: PASSWORD.',
  )
})

test.each([
  [false, 'windlass deploy'],
  [true, 'windlass restart app'],
])('after the removal of a key with `optional: %s`, the advice is `%s`', (optional, command) => {
  const reference = { secretKeyRef: { name: 'logins', key: 'PASSWORD', optional } }
  expect(afterRotation('data.PASSWORD', reference, { from: '(hidden)' }).unverifiedChecks).toMatchObject([{ command }])
})
