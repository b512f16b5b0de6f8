import type { PlanDescription } from '@windlass/rollout/describe-plan'
import { expect, test } from 'vitest'
import { planLines } from './deploy-result.ts'

const empty: PlanDescription = {
  empty: true,
  headline: 'Nothing to do: everything runs as described.',
  counts: { apply: 0, 'replace-replica': 0, gate: 0, remove: 0, 'grow-volumes': 0 },
  safety: 'reversible',
  components: [],
  operations: [],
  warnings: [],
  obstacles: [],
}

test('a plan without changes is one line', () => {
  expect(planLines(empty)).toEqual(['Nothing to do: everything runs as described.'])
})

test('a plan shows what changes, why, how safe it is and which gates must pass', () => {
  const change = { resource: 'processes/node', difference: [], takes: [] }
  expect(
    planLines({
      ...empty,
      empty: false,
      headline: '2 components change: 3 operations and 1 gate.',
      warnings: ['no node serves now'],
      obstacles: [
        { resource: 'processes/node', code: 'ROLLOUT_IMMUTABLE', why: 'no claim shrinks', hint: 'Keep it.' },
        { resource: 'processes/node', code: 'ROLLOUT_IMMUTABLE', why: 'no volume shrinks', hint: 'Keep it.' },
      ],
      components: [
        {
          component: 'node',
          phase: 'core',
          change: 'apply',
          changes: [
            {
              ...change,
              operation: 'apply',
              reason: 'node changes',
              safety: 'needs-snapshot',
              difference: [
                { path: 'config.maxPeers', from: '50', to: '20' },
                { path: 'config.added', to: '1' },
                { path: 'config.dropped', from: '2' },
              ],
              takes: [{ owner: 'kubectl-edit', field: '.config.maxPeers' }],
            },
            { ...change, operation: 'replace-replica', reason: 'node-0 runs another revision', safety: 'reversible' },
          ],
          gates: ['node 0 must be ready'],
        },
        {
          component: 'cache',
          phase: 'core',
          change: 'remove',
          changes: [{ ...change, operation: 'remove', reason: 'cache is removed', safety: 'irreversible' }],
          gates: [],
        },
      ],
    }),
  ).toEqual([
    '2 components change: 3 operations and 1 gate.',
    'refused: no claim shrinks.',
    'refused: no volume shrinks. Keep it.',
    'warning: no node serves now',
    '',
    'core: node',
    '  ~ node changes [needs-snapshot]',
    '      config.maxPeers: 50 → 20',
    '      config.added: (none) → 1',
    '      config.dropped: 2 → (none)',
    '      takes .config.maxPeers from kubectl-edit',
    '  ↻ node-0 runs another revision',
    '  ? node 0 must be ready',
    '',
    'core: cache',
    '  - cache is removed [irreversible]',
  ])
})

test('of a resource with very many changes, the first are shown, and the number of the others', () => {
  const difference = Array.from({ length: 100 }, (_, i) => ({ path: `field${i}`, from: '1', to: '2' }))
  const change = { operation: 'apply', resource: 'v1/ConfigMap/x', reason: 'x changes', safety: 'reversible' } as const
  const changes = [{ ...change, difference, takes: [] }]
  const lines = planLines({
    ...empty,
    components: [{ component: 'x', phase: 'core', change: 'apply', changes, gates: [] }],
  })
  expect(lines.at(-2)).toBe('      field39: 1 → 2')
  expect(lines.at(-1)).toBe('      … and 60 more: --json shows them all')
})
