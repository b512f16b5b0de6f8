import type { NodeFacts } from '@windlass/facts/chain-facts'
import { noPeersCondition } from '@windlass/facts/gate-state'
import { type Readiness, withCondition } from '@windlass/target/observation'
import { describe, expect, it } from 'vitest'
import { answering, hashOf, recorded, silent } from '../../testing/recorded-facts.ts'
import { resourceDifference } from '../../testing/resource-difference.ts'
import { chainGate, chainRelease } from '../../testing/simulated-release.ts'
import type { Failure } from '../run/rollout-event.ts'
import { type DiagnosisInput, diagnoseFailure } from './diagnose-failure.ts'
import { failureParagraph } from './paragraph.ts'

const ready: Pick<Readiness, 'state' | 'reason' | 'detail'> = { state: 'ready', reason: 'Ready', detail: '' }

/** A failure of node-0 during its replacement, with the observed state of the nodes. */
function input(options: {
  readonly readiness?: Partial<Readiness>
  readonly restarts?: number
  readonly nodes?: readonly NodeFacts[]
  readonly failure?: Partial<Failure>
  readonly upgradeHeights?: readonly number[]
}): DiagnosisInput {
  const { readiness, restarts = 0, nodes, failure, upgradeHeights = [] } = options
  const replicas = [0, 1, 2].map((ordinal) => ({
    ordinal,
    name: `node-${ordinal}`,
    digest: 'd',
    readiness: withCondition({ ...ready, sinceMs: 0, ...(ordinal === 0 && readiness) }),
    restarts: ordinal === 0 ? restarts : 0,
    addresses: {},
  }))
  const [first] = replicas
  const resources = first
    ? [{ id: 'sim/node', component: 'node', digest: 'd', readiness: first.readiness, replicas }]
    : []
  const spec = { ...chainGate, upgradeHeights }
  return {
    failure: {
      operation: 'gate:sim/node:chain:0',
      component: 'node',
      resource: 'sim/node',
      ordinals: [0],
      cause: 'gate-failed',
      detail: 'the gate said so',
      atMs: 0,
      ...failure,
    },
    rendered: chainRelease({}),
    observation: { atMs: 0, resources, warnings: [] },
    chains: nodes ? [{ component: 'node', resource: 'sim/node', spec, facts: recorded(0, nodes) }] : [],
  }
}

const well = [1, 2].map((ordinal) => answering(ordinal, { height: 110, compared: [105] }))

describe('a diagnosis', () => {
  it('blames a replica of the failed revision, not one that still serves', () => {
    const seen = input({
      readiness: { state: 'progressing', reason: 'Updating', detail: 'still runs an older revision' },
    })
    const wanted = chainRelease({}).resources[0]?.digest ?? ''
    const [resource] = seen.observation?.resources ?? []
    const [first, second] = resource?.replicas ?? []
    if (!resource || !first || !second) throw new Error('nothing was seen')
    const starts = withCondition({
      state: 'progressing',
      reason: 'NotReady',
      detail: 'its probes do not pass yet',
      sinceMs: 0,
    })
    const replicas = [first, { ...second, digest: wanted, readiness: starts }]
    const observation = { atMs: 0, resources: [{ ...resource, replicas }], warnings: [] }
    const failure = { ...seen.failure, ordinals: [] }
    expect(diagnoseFailure({ ...seen, failure, observation })).toMatchObject({ replica: 'node-1' })
  })

  it('recognizes why a cluster cannot run a replica, even during its next attempt', () => {
    const detail = 'node-0 is failed (ImageNotFound): node: windlass/node:9: not found'
    const again = { state: 'progressing', reason: 'PullingImage', detail: 'node: ErrImagePull' } as const
    expect(diagnoseFailure(input({ readiness: again, failure: { condition: 'ImageNotFound', detail } }))).toEqual({
      cause: 'image-not-found',
      replica: 'node-0',
      finding: `node-0 cannot run, since its image is not in the registry: ${detail}`,
      runbook: 'docs/runbooks/pod-not-ready.md',
    })
    const killed = { state: 'failed', reason: 'OOMKilled', detail: 'it exited with code 137' } as const
    expect(diagnoseFailure(input({ readiness: killed }))).toMatchObject({
      cause: 'out-of-memory',
      finding: 'node-0 cannot run, since it needs more memory than its limit: it exited with code 137',
    })
  })

  it('recognizes a port in use, with the process that uses it', () => {
    const detail = 'Port 8546 (rpc) is taken by process 4711: python3 -m http.server'
    expect(diagnoseFailure(input({ readiness: { state: 'failed', reason: 'PortTaken', detail } }))).toEqual({
      cause: 'port-taken',
      replica: 'node-0',
      finding: `node-0 could not start because a port is taken: ${detail}`,
    })
  })

  it('recognizes a missing program', () => {
    const readiness = {
      state: 'failed',
      reason: 'ProgramMissing',
      detail: 'The program node.js does not exist.',
    } as const
    expect(diagnoseFailure(input({ readiness }))).toMatchObject({ cause: 'cannot-start', replica: 'node-0' })
  })

  it('recognizes a crash, which also explains a node without peers', () => {
    const readiness = { state: 'failed', reason: 'CrashLoop', detail: 'exited with code 1; ended 4 times' } as const
    expect(diagnoseFailure(input({ readiness, nodes: [silent(0), ...well] }))).toMatchObject({
      cause: 'crash',
      finding: 'node-0 crashes: it exited with code 1; ended 4 times',
    })
  })

  it('recognizes a node that forked at a rule change, with the expected and the actual value', () => {
    const refusal = { height: 105, hash: hashOf(105), reason: 'gas-limit', detail: 'expected 20, found 30', atMs: 0 }
    const forked = answering(0, {
      height: 106,
      chain: 'b',
      forkHeight: 105,
      compared: [105],
      status: { lastRefusal: refusal },
    })
    const { cause, finding } = diagnoseFailure(input({ nodes: [forked, ...well], upgradeHeights: [105] }))
    expect(cause).toBe('forked')
    expect(finding).toContain('node-0 has different rules than node-1 and node-2')
    expect(finding).toContain('left the chain at height 105, where rules change')
    expect(finding).toContain('gas-limit: expected 20, found 30')
  })

  it('accepts the report of a node that it is in the minority', () => {
    const refusal = { height: 105, hash: hashOf(105), reason: 'difficulty', detail: 'too low', atMs: 0 }
    const outvoted = answering(0, { height: 104, status: { outvoted: true, lastRefusal: refusal } })
    expect(diagnoseFailure(input({ nodes: [outvoted, ...well] }))).toMatchObject({ cause: 'forked', replica: 'node-0' })
  })

  it('recognizes a node that cannot peer', () => {
    const lonely = answering(0, { height: 100, peers: 0, notReady: ['0 of 1 peers'] })
    expect(diagnoseFailure(input({ nodes: [lonely, ...well] }))).toMatchObject({
      cause: 'cannot-peer',
      finding: 'node-0 cannot peer: it runs, at height 100, with 0 of at least 1 peers. It says: 0 of 1 peers',
    })
  })

  it('names manual changes that affect a node that cannot peer, but not those of the release', () => {
    const seen = input({ nodes: [answering(0, { height: 100, peers: 0 }), ...well] })
    const [resource] = seen.observation?.resources ?? []
    const [wanted] = seen.rendered.resources
    if (!resource || !wanted) throw new Error('nothing was seen')
    const changedBy = [{ owner: 'kubectl-edit', field: '.spec.ingress' }]
    const difference = resourceDifference({ id: wanted.id, from: {}, to: {}, changedBy })
    const findingWhere = (digest: string) => {
      const resources = [{ ...resource, id: wanted.id, digest }]
      return diagnoseFailure({ ...seen, observation: { atMs: 0, resources, warnings: [], differences: [difference] } })
        .finding
    }
    expect(findingWhere(wanted.digest)).toMatch(/^node-0 cannot peer: .* sim\/node was changed by kubectl-edit$/)
    expect(findingWhere('of another release')).not.toContain('changed by')
  })

  it('blames no node if the network is stalled', () => {
    const failure = { excuse: 'stalled-network', detail: 'the network is stalled at height 110' } as const
    const { cause, replica } = diagnoseFailure(input({ nodes: [answering(0, { height: 110 }), ...well], failure }))
    expect({ cause, replica }).toEqual({ cause: 'stalled-network', replica: undefined })
  })

  it('recognizes a node that falls behind, and one that does not answer', () => {
    expect(diagnoseFailure(input({ nodes: [answering(0, { height: 50 }), ...well] }))).toMatchObject({
      cause: 'behind',
    })
    expect(diagnoseFailure(input({ nodes: [silent(0), ...well] }))).toMatchObject({
      cause: 'not-answering',
      finding: 'node-0 does not answer: connection refused',
    })
  })

  it('repeats the error of the operation if a replica is only starting', () => {
    const readiness = { state: 'progressing', reason: 'Starting', detail: 'its containers are being created' } as const
    const detail = 'after all gates had passed, sim/node was changed by other (.spec.replicas)'
    expect(diagnoseFailure(input({ readiness, failure: { detail } })).finding).toBe(`node: ${detail}.`)
  })

  it('repeats the error of the operation if it knows no cause', () => {
    const failure = {
      component: 'detector',
      resource: 'sim/detector',
      cause: 'target-error',
      detail: 'no space left',
    } as const
    expect(diagnoseFailure(input({ failure }))).toEqual({ cause: 'target-error', finding: 'detector: no space left.' })
  })
})

describe('the paragraph', () => {
  it('does not say that nothing of a component serves while another of its workloads does', () => {
    const alone = input({ readiness: { state: 'failed', reason: 'CrashLoop', detail: 'exited with code 1.' } })
    const write = (...ordinals: number[]) => {
      const resources = (alone.observation?.resources ?? []).flatMap((all) =>
        ordinals.map((at) => ({ ...all, id: at ? 'sim/other' : all.id, replicas: all.replicas.slice(at, at + 1) })),
      )
      const seen = { ...alone, observation: { atMs: 0, warnings: [], resources } }
      return failureParagraph({ release: 7, operations: [], diagnosis: diagnoseFailure(seen), input: seen })
    }
    expect(write(0)).toContain('No replica of node')
    expect(write(0, 1)).not.toContain('No replica of node')
  })

  it('says what happened, where the rollout stopped, what still serves, and what was done', () => {
    const crashed = input({
      readiness: { state: 'failed', reason: 'CrashLoop', detail: 'exited with code 1.\n  last line' },
    })
    const diagnosis = diagnoseFailure(crashed)
    const operations = [{ id: 'gate:sim/node:chain:0', reason: 'node 0 must be in sync with the chain' }]
    const write = (aftermath?: Parameters<typeof failureParagraph>[0]['aftermath']) =>
      failureParagraph({ release: 7, operations, diagnosis, input: crashed, aftermath })
    const before =
      'node-0 crashes: it exited with code 1. Release 7 stopped at the step "node 0 must be in sync with the chain". ' +
      'node-1 and node-2 keep serving.'
    const lines = '\n\nIts last lines:\n  last line'
    expect(write()).toBe(`${before}${lines}`)
    const back = `${before} Everything was rolled back to release 6 and verified.`
    expect(write({ kind: 'rolled-back', to: 6, kept: [], givenBack: [] })).toBe(`${back}${lines}`)
    expect(write({ kind: 'rolled-back', to: 6, kept: [], givenBack: ['Service api'] })).toBe(
      `${back} Restored to the previous owner: Service api.${lines}`,
    )
    expect(write({ kind: 'rollback-failed', to: 6, why: 'api crashes', leftChanged: ['ConfigMap api'] })).toContain(
      'failed too: api crashes. It has left what others changed in ConfigMap api, which may be the cause.',
    )
    expect(write({ kind: 'rollback-failed', to: 6, why: 'the disk is full' })).toBe(
      `${before} Rolling back to release 6 failed too: the disk is full.${lines}`,
    )
    expect(write({ kind: 'left' })).toBe(`${before} It was not rolled back.${lines}`)
  })
  it.each([
    [
      "  throw new Error('API_KEY is not set')\n  ^\nError: API_KEY is not set\n    at main.js:3:9\nNode.js v24.1.0",
      'Error: API_KEY is not set',
    ],
    [
      'Traceback (most recent call last):\n  File "app.py", line 3, in <module>\nKeyError: \'DB_HOST\'',
      "KeyError: 'DB_HOST'",
    ],
    [
      'java.lang.RuntimeException: start\n  at App.main(App.java:3)\nCaused by: java.net.ConnectException: refused\n  ... 3 more',
      'Caused by: java.net.ConnectException: refused',
    ],
    ["error: {\n  code: -32000\n},\nshortMessage: 'insufficient funds'\n}", "shortMessage: 'insufficient funds'"],
    ['goroutine 1 [running]:\npanic: no configuration\nexit status 2', 'panic: no configuration'],
    ['starting\nconfig.yaml: no such file, cannot start\nbye', 'config.yaml: no such file, cannot start'],
  ])('begins with the line that says why a program ended', (lines, decisive) => {
    const crashed = input({
      readiness: { state: 'failed', reason: 'CrashLoop', detail: `exited with code 1. Its last lines:\n${lines}` },
    })
    const paragraph = failureParagraph({
      release: 7,
      operations: [],
      diagnosis: diagnoseFailure(crashed),
      input: crashed,
    })
    expect(paragraph.split('. Release 7')[0]).toBe(`node-0 crashes: it exited with code 1: ${decisive}`)
  })

  it('does not say of a job that it serves nobody', () => {
    const failed = input({ readiness: { state: 'failed', reason: 'CrashLoop', detail: 'exited with code 1' } })
    const workloads = failed.rendered.workloads.map((workload) => ({
      ...workload,
      rolling: { kind: 'once', withinMs: 1 } as const,
    }))
    const job = { ...failed, rendered: { ...failed.rendered, workloads } }
    const paragraph = failureParagraph({ release: 7, operations: [], diagnosis: diagnoseFailure(job), input: job })
    expect(paragraph).toBe('node-0 failed: it exited with code 1. Release 7 stopped.')
  })
})

it('names the key that waits after a power cut, if its witness is cut off', () => {
  const readiness = { state: 'failed', reason: 'NoWitness' } as const
  const { cause, finding } = diagnoseFailure(input({ readiness, failure: { condition: noPeersCondition } }))
  expect([cause, finding]).toEqual(['key-unchecked', expect.stringContaining('node-0 is kept idle until a witness')])
})
