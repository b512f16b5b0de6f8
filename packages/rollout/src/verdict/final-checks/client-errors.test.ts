import type { ClientResponse } from '@windlass/target/ingress-route'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { deployOptions, stackOf, workload } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { operationOn } from '../../plan/plan-context.ts'
import { predecessorOrdinal } from '../../plan/resource/service-turns.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { ChangeTimeline } from '../change-timeline.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { clientsGetNoMoreErrors } from './client-errors.ts'

const slot = (name: string, ordinal: number) => ({ name: `${name}-${ordinal}`, ordinal, ports: {}, environment: {} })

function program(name: string, needs: readonly string[], settings: Partial<ProcessSet> = {}): Resource {
  const body: ProcessSet = {
    kind: 'processes',
    program: name,
    arguments: [],
    config: {},
    environment: {},
    secrets: [],
    replicas: [slot(name, 0)],
    probes: {},
    restart: { policy: 'always', budget: 0, windowMs: 1 },
    stopGraceMs: 0,
    ...settings,
  }
  return { id: `processes/${name}`, component: name, phase: 'edge', needs, digest: name, body }
}

const migrate = program('migrate', [])
const api = program('api', [migrate.id], { sideBySide: { spare: slot('api', 1) } })
const rendered = {
  resources: [migrate, api],
  workloads: [{ ...workload(migrate, 1), rolling: { kind: 'once', withinMs: 60_000 } as const }, workload(api, 1)],
}
const description = stackOf({
  migrate: { kind: 'job', image: 'app', before: ['api'], migrates: true },
  api: { kind: 'service', image: 'app' },
})
const stepOn = (resource: Resource) => ({ id: 'last', reason: 'changes', ...operationOn(resource, []) })

test.each<[string, AnyOperation]>([
  ['a side-by-side switch', { ...stepOn(api), kind: 'replace-replica', ordinal: predecessorOrdinal, quorum: 0 }],
  ['a migration alone', { ...stepOn(migrate), kind: 'apply', replicas: 'all' }],
])('after %s, the responses of the whole observation period count', async (_, operation) => {
  const { target, clock, world } = simulate()
  const changedAtMs = clock.nowMs()
  // A client sends one request per second, and gets errors after the change.
  const responses = Array.from({ length: 200 }, (_, second): ClientResponse => {
    const atMs = changedAtMs + (second - 99.5) * 1_000
    return { atMs, backend: 'api', status: atMs < changedAtMs ? 200 : 500 }
  })
  const clientResponses = async () => responses.filter(({ atMs }) => atMs <= clock.nowMs())
  const run = {
    ...deployOptions({ target, clock, rendered }),
    target: { ...target, routes: { clientResponses } },
    stage: 'release',
    plan: { rendered, operations: [operation], warnings: [] },
    description,
    before: world.observe(),
    observe: { defaultMs: 20_000, isRequired: true },
  } as unknown as VerifiedRun

  const timeline = new ChangeTimeline({ ...run.plan, operations: [operation] }, changedAtMs)
  const check = await clientsGetNoMoreErrors.start(run, { timeline, failEarly: async () => undefined })
  if (operation.kind === 'replace-replica') timeline.admit('api', changedAtMs)
  timeline.follow({ type: 'operation-finished', operation: operation.id, atMs: changedAtMs } as RolloutEvent)
  expect(await check.finish(async () => world.observe())).toMatchObject([{ unverified: { kind: 'client-errors' } }])
  expect(check.measurement?.()?.clients).toMatchObject([{ after: { requests: 20, failed: 20 } }])
})
