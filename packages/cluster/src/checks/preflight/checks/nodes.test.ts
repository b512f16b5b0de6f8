import type { INode, IPodSpec } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import type { Live } from '../../../api/live/live-object.ts'
import { judgeNodes } from './nodes.ts'

const node = (name: string, taints: readonly object[] = []) =>
  ({
    metadata: { name, uid: name, resourceVersion: '1', creationTimestamp: '' },
    spec: { taints },
    status: {
      capacity: { cpu: '4', memory: '8Gi', 'ephemeral-storage': '100Gi' },
      conditions: [{ type: 'Ready', status: 'True' }],
    },
  }) as unknown as Live<INode>

const thresholds = { minNodes: 2, minNodeCpus: 4, minNodeMemoryGi: 8, minFreeStorageGi: 10 }
const spot = { key: 'spot', value: 'true', effect: 'NoSchedule' }
const nodes = [node('one'), node('two', [spot])]

test('tainted machines count only if pods of the release tolerate their taints', () => {
  const judged = (pod: IPodSpec) => judgeNodes({ nodes, pods: [pod], freeStorageBytes: new Map(), thresholds }).state
  expect(judged({ containers: [] })).toBe('fail')
  expect(judged({ containers: [], tolerations: [{ key: 'spot', operator: 'Exists' }] })).toBe('pass')
})

test('a small cluster fails only the thresholds that the stack file sets', () => {
  const judged = (areDefaults: boolean) =>
    judgeNodes({ nodes, pods: [], freeStorageBytes: new Map(), thresholds: { ...thresholds, areDefaults } }).state
  expect([judged(false), judged(true)]).toEqual(['fail', 'warn'])
})
