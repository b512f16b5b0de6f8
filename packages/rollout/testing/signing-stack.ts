import { stackSchema } from '@windlass/stack/stack'
import type { Resource, Workload } from '@windlass/target/resource'
import type { DescribedRelease } from '../src/store/described-release.ts'
import { goodBody, type SimulatedBody, simulatedResource } from './simulated-body.ts'
import { stackOf } from './simulated-release.ts'
import { votersGate } from './simulated-voters.ts'

/** A workload as an operator describes it. */
export interface Program extends Partial<SimulatedBody> {
  readonly name: string
  /** The key that it really signs with. Windlass sees only the name of the Secret. */
  readonly key?: string | undefined
  /** By default, the Secret is named after the key. An empty name means that the program finds its key without one. */
  readonly secret?: string | undefined
  readonly volume?: string | undefined
  readonly dataPath?: string
  /** Whether all replicas sign with `key`. Otherwise only the first does. */
  readonly sharesKey?: boolean
  /** Whether its replicas are the validators of `SimulatedVoters`. */
  readonly votes?: boolean
  readonly image?: string
  /** Whether it converts its data until it is ready. */
  readonly converts?: boolean
  /** Fields of its component in the description. */
  readonly described?: object
}

/** Renders programs to StatefulSets and Secrets, from which the product derives their claims. */
export function signingStack(programs: readonly Program[]): DescribedRelease {
  const secrets = [...new Set(programs.flatMap(({ key, secret = key }) => secret || []))].map((name) => ({
    ...simulatedResource({ id: `v1/Secret/${name}`, body: { ...goodBody, readyAfterMs: 0 }, phase: 'infrastructure' }),
    component: 'secrets',
  }))
  const description = stackOf(Object.fromEntries(programs.map((program) => [program.name, componentOf(program)])))
  // The rules about settings apply only to a valid stack.
  stackSchema.parse(description)
  return {
    description,
    rendered: { resources: [...secrets, ...programs.map(statefulSet)], workloads: programs.map(workloadOf) },
  }
}

const validatorSettings = {
  image: 'client',
  network: 'hoodi',
  beaconNodes: ['http://beacon.example'],
  feeRecipient: `0x${'11'.repeat(20)}`,
  keys: { from: 'existing', name: 'keystores', key: 'keys' },
  password: { from: 'existing', name: 'keystores', key: 'password' },
}

function componentOf({ key, described = {} }: Program): object {
  const kind = 'kind' in described ? described.kind : 'service'
  if (kind === 'chart') return { chart: '/chart', ...described }
  if (kind === 'validator') return { ...validatorSettings, ...described }
  const signing = key === undefined ? {} : { signs: true }
  return { kind, image: 'program', ports: { main: 8080 }, ...signing, ...described }
}

export function statefulSet(program: Program): Resource {
  const { name, key, secret = key, volume } = program
  const volumes = [
    ...(secret ? [{ name: 'key', secret: { secretName: secret } }] : []),
    ...(volume ? [{ name: 'data', persistentVolumeClaim: { claimName: volume } }] : []),
  ]
  const containers = [
    {
      volumeMounts: volumes.map((one) => ({
        name: one.name,
        mountPath: one.name === 'data' ? program.dataPath : '/key',
      })),
    },
  ]
  const replicas = (program.sharesKey && program.replicas) || 1
  const spec = { replicas, template: { spec: { terminationGracePeriodSeconds: 120, containers, volumes } } }
  const body = { ...goodBody, replicas: 1, hasBackups: true, kind: 'StatefulSet', ...program, metadata: { name }, spec }
  return simulatedResource({ id: `sim/${name}`, body })
}

function workloadOf({ name, replicas = 1, votes }: Program): Workload {
  return {
    component: name,
    resource: `sim/${name}`,
    replicas,
    rolling: replicas > 1 ? { kind: 'one-at-a-time', quorum: 1 } : { kind: 'together' },
    gates: [{ kind: 'replicas-ready' }, ...(votes ? [votersGate] : [])],
  }
}
