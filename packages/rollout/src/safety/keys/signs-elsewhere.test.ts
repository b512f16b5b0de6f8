import type { Holder } from '@windlass/target/claim'
import { expect, test } from 'vitest'
import type { ChangeFacts } from '../apply-rules.ts'
import type { KeyStart } from './key-start.ts'
import { refusalOfStarts, reportOfStarts } from './signs-elsewhere.ts'

const start = { needsAnswer: true, remedy: 'move its last vote' }
const free: KeyStart = { ...start, name: 'a-0', answer: { state: 'no' } }
const silent: KeyStart = { ...start, name: 'a-1', answer: { state: 'unknown', reason: 'no witness', isPartial: false } }
const used: KeyStart = { ...start, name: 'a-2', answer: { state: 'yes', keys: ['AA'] } }

test('a silent witness does not hide a proven signature, and each refusal has its remedy', () => {
  expect(refusalOfStarts([free, silent, used])).toMatchObject({
    code: 'WINDLASS_KEY_SIGNS',
    hint: expect.stringMatching(/^Stop that signer for good, move its last vote,/),
  })
  expect(refusalOfStarts([{ ...used, isUnstopped: true }])?.hint).toMatch(/^Run `windlass stop a-2` now/)
  expect(refusalOfStarts([free, silent])).toMatchObject({
    message: 'Windlass could not check whether a key of a-1 signs elsewhere: no witness.',
    hint: expect.stringContaining('--accept-double-signing'),
  })
})

test('a start that needs no answer, or has a part of one, is not refused', () => {
  const partial: KeyStart = { ...silent, answer: { state: 'unknown', reason: 'one key', isPartial: true } }
  expect(refusalOfStarts([free, { ...silent, needsAnswer: false }, partial])).toBeUndefined()
})

/** Reports on a deploy of two replicas, of which these run. */
function reportOf(starts: readonly KeyStart[], running: readonly string[] = []) {
  const addresses = ['a-0', 'a-1'].map((name) => ({ kind: 'replica', name }))
  const holder = { id: 'sim/a', resource: 'sim/a', name: 'a', keys: ['AA'], inputs: [], addresses } as unknown as Holder
  const replicas = running.map((name) => ({ name, restarts: 0, readiness: { condition: { kind: 'ready' } } }))
  const plan = {
    operations: [{ kind: 'apply', resource: 'sim/a', after: [] }],
    rendered: { resources: [], workloads: [] },
  }
  const situation = { present: [], wanted: [], observation: { resources: [{ id: 'sim/a', replicas }] } }
  return reportOfStarts({ plan, situation, changeContext: { target: {} } } as unknown as ChangeFacts, holder, starts)
}

test('an answer clears a replica that does not run, and its holder only if nothing of it runs or is unchecked', () => {
  expect(reportOf([]).checkedReplicas).toEqual([])
  expect(reportOf([free])).toEqual({ checkedReplicas: ['a-0', 'a'], unverified: [], warnings: [] })
  expect(reportOf([free], ['a-1']).checkedReplicas).toEqual(['a-0'])
  expect(reportOf([free], ['a-0']).checkedReplicas).toEqual([])
  expect(reportOf([free, silent])).toMatchObject({
    checkedReplicas: ['a-0'],
    unverified: [{ kind: 'unchecked-key', replica: 'a-1' }],
    warnings: [expect.stringMatching(/no witness. Make sure that no other machine runs this key.$/)],
  })
})
