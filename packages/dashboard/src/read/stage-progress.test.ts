import type { Operation } from '@windlass/rollout/plan'
import { describe, expect, test } from 'vitest'
import { runningOperations, type StageRecords, stageProgress } from './stage-progress.ts'

const shared = { resource: '', difference: [], safety: 'reversible' as const }

/** Apply node, wait for it, then the same for the detector, which needs the node. */
const operations: readonly Operation[] = [
  { kind: 'apply', id: 'a', component: 'node', phase: 'core', after: [], reason: 'new', replicas: 'all', ...shared },
  gate('b', 'node', 'core', 'a'),
  {
    ...{ kind: 'apply', id: 'c', component: 'detector', phase: 'application', after: ['b'] },
    ...{ reason: 'new', replicas: 'all', ...shared },
  },
  gate('d', 'detector', 'application', 'c'),
]

function gate(id: string, component: string, phase: string, after: string): Operation {
  return {
    ...{ kind: 'gate', id, component, phase, after: [after], reason: 'must be ready', ...shared },
    ...{ gate: { kind: 'replicas-ready' }, scope: { kind: 'component' }, stalledNetwork: 'fail' },
  }
}

function records(journal: Readonly<Record<string, 'begun' | 'finished'>>, rest: Partial<StageRecords> = {}) {
  const entries = Object.entries(journal).map(([operation, state]) => ({
    ...{ stage: 'release' as const, operation, startedAtMs: 1 },
    ...(state === 'finished' && { finishedAtMs: 2 }),
  }))
  return { operations, journal: entries, failure: undefined, isOver: false, isGood: false, ...rest }
}

/** `node: done running, detector: waiting waiting` */
function statesOf(stage: StageRecords, verdicts: Parameters<typeof stageProgress>[0]['verdicts'] = new Map()): string {
  return stageProgress({ ...stage, verdicts })
    .flatMap(({ components }) => components)
    .map(({ name, operations: own }) => `${name}: ${own.map(({ state }) => state).join(' ')}`)
    .join(', ')
}

describe('the progress of a release, from its records', () => {
  test.each([
    [records({}), 'node: waiting waiting, detector: waiting waiting'],
    [records({ a: 'begun' }), 'node: running waiting, detector: waiting waiting'],
    [records({ a: 'finished' }), 'node: done running, detector: waiting waiting'],
    // The journal has no gates: this one has passed, because what needs it has begun.
    [records({ a: 'finished', c: 'begun' }), 'node: done done, detector: running waiting'],
    [records({ a: 'finished' }, { isOver: true, isGood: true }), 'node: done done, detector: done done'],
    [records({ a: 'begun' }, { isOver: true }), 'node: stopped waiting, detector: waiting waiting'],
  ])('case %#', (stage, expected) => {
    expect(statesOf(stage)).toBe(expected)
  })

  test('names the gate that failed', () => {
    const failure = { operation: 'b', ordinals: [], cause: 'gate-failed' as const, detail: '', atMs: 3 }
    expect(statesOf(records({ a: 'finished' }, { failure, isOver: true }))).toMatch(/^node: done failed/)
  })

  test('shows what a gate waits for, and which gates have passed', () => {
    const stage = records({ a: 'finished' })
    expect(runningOperations(stage).map(({ id }) => id)).toEqual(['b'])
    const waiting = new Map([['b', { state: 'waiting', reason: 'node-0 starts' } as const]])
    expect(stageProgress({ ...stage, verdicts: waiting })[0]?.components[0]?.operations[1]?.waiting).toBe(
      'node-0 starts',
    )
    expect(statesOf(stage, new Map([['b', { state: 'pass', reason: '' }]]))).toMatch(/^node: done done/)
  })

  test('says of every other operation what comes first', () => {
    const waits = (stage: StageRecords) =>
      stageProgress({ ...stage, verdicts: new Map() })
        .flatMap(({ components }) => components)
        .flatMap(({ operations: own }) => own.map(({ waiting }) => waiting))
    expect(waits(records({ a: 'begun' }))).toEqual(['has begun', undefined, 'after node', undefined])
    expect(waits(records({ a: 'finished' }))).toEqual([undefined, 'is being asked', 'after node', undefined])
    expect(waits(records({ a: 'finished' }, { isOver: true }))).toEqual([undefined, undefined, undefined, undefined])
  })

  test('shows which components are needed first', () => {
    const [, application] = stageProgress({ ...records({}), verdicts: new Map() })
    expect(application?.components).toMatchObject([{ name: 'detector', state: 'waiting', waitsFor: ['node'] }])
  })

  test('shows them too if only the settings of the component are there', () => {
    const settings: Operation = {
      ...{ kind: 'apply', id: 's', component: 'detector', phase: 'application', after: [], reason: 'new' },
      ...{ replicas: 'hold', ...shared },
    }
    const stage = { ...records({ a: 'begun', s: 'finished' }), operations: [...operations, settings] }
    const [, application] = stageProgress({ ...stage, verdicts: new Map() })
    expect(application?.components).toMatchObject([{ state: 'running', done: 1, waitsFor: ['node'] }])
  })
})
