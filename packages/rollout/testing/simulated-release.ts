import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import type { ChangeOptions } from '../src/change/change.ts'
import type { ChangeContext } from '../src/change/change-context.ts'
import type { ReleaseOptions, WantedRelease } from '../src/intent/release/release-context.ts'
import type { RolloutEvent } from '../src/run/rollout-event.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import type { SimulatedClock } from './simulated-clock.ts'
import type { SimulatedTarget } from './simulated-target.ts'

export const chainGate: ChainGateSpec = {
  kind: 'chain',
  rpcPort: 'rpc',
  metricsPort: 'metrics',
  minPeers: 1,
  maxLagBlocks: 5,
  quorum: 2,
  blockTimeSeconds: 2,
  observeBlocks: 2,
  upgradeHeights: [],
}

/** Three nodes of a chain, and an application that needs them. */
export function chainRelease(options: {
  readonly node?: Partial<SimulatedBody>
  readonly app?: Partial<SimulatedBody>
  readonly upgradeHeights?: readonly number[]
  readonly replicas?: number
}): Rendered {
  const { node, app: appBody, upgradeHeights = [], replicas = 3 } = options
  const body: SimulatedBody = { ...goodBody, replicas, node: {}, ...node }
  const chain = simulatedResource({ id: 'sim/node', body })
  const app = simulatedResource({
    id: 'sim/app',
    body: { ...goodBody, replicas: 1, ...appBody },
    phase: 'application',
    needs: ['sim/node'],
  })
  return {
    resources: [chain, app],
    workloads: [
      {
        component: 'node',
        resource: 'sim/node',
        replicas,
        rolling: { kind: 'one-at-a-time', quorum: 2 },
        gates: [{ kind: 'replicas-ready' }, { ...chainGate, upgradeHeights }],
      },
      workload(app, 1),
    ],
  }
}

/** The same release without its application. */
export function nodesOf({ resources, workloads }: Rendered): Rendered {
  return { resources: resources.slice(0, 1), workloads: workloads.slice(0, 1) }
}

/** Three replicas without gates, of which two must always serve. */
export function quorumRelease(body: Partial<SimulatedBody>): Rendered {
  const resource = simulatedResource({ id: 'sim/n', body: { ...goodBody, replicas: 3, ...body } })
  const rolling = { kind: 'one-at-a-time', quorum: 2 } as const
  return { resources: [resource], workloads: [{ component: 'n', resource: 'sim/n', replicas: 3, rolling, gates: [] }] }
}

export function workload(resource: Resource, replicas: number): Workload {
  return {
    component: resource.component,
    resource: resource.id,
    replicas,
    rolling: { kind: 'together' },
    gates: [{ kind: 'replicas-ready' }, { kind: 'endpoint-answers', port: 'api', path: '/' }],
  }
}

/** Describes a stack with these components, so that the rules of stacks judge its releases. */
export function stackOf(components: object, settings: object = {}): Stack {
  return stackSchema.parse({
    name: 'sim',
    environment: 'test',
    target: 'local',
    preflight: {},
    components,
    ...settings,
  })
}

/** Everything that a rollout takes, in one object. */
export type RollOutArguments = ChangeContext & WantedRelease & ReleaseOptions & ChangeOptions

/** Arguments of a rollout that collects its events in `events`. */
export function deployOptions(options: {
  readonly target: SimulatedTarget
  readonly clock: SimulatedClock
  readonly rendered: Rendered
  readonly events?: RolloutEvent[]
  readonly signal?: AbortSignal
}): RollOutArguments {
  const { target, clock, rendered, events, signal = new AbortController().signal } = options
  return {
    target,
    clock,
    rendered,
    description: stackOf({
      app: { kind: 'service', image: 'app', args: rendered.resources.map(({ digest }) => digest) },
    }),
    environment: 'test',
    intent: { kind: 'deploy' },
    holder: 'a test',
    signal,
    emit: (event) => events?.push(event),
  }
}
