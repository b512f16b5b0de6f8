import { expect, test } from 'vitest'
import { backupFirst } from './backup-first.ts'
import type { PrecautionFacts } from './release/release-context.ts'

const minuteMs = 60_000
const damaged = { atMs: -5 * minuteMs, problem: 'the dump is empty' }

test.each([
  ['Its last backup is 30 min old.', [damaged, { atMs: -30 * minuteMs }]],
  ['Its last backup is 3 h old.', [{ atMs: -180 * minuteMs }]],
  ['It has no backup yet.', [damaged]],
])('the plan for a new image counts only usable backups: %s', async (note, backups) => {
  const lines: string[] = []
  const volumes = {
    backedUp: () => [{ component: 'db', resource: 'sim/db', places: ['snapshot'] }],
    listBackups: async () => backups,
    nowMs: () => 0,
  }
  await backupFirst({
    isDryRun: true,
    changeContext: { target: { volumes }, signal: new AbortController().signal },
    plan: { operations: [{ resource: 'sim/db', difference: [{ path: 'image' }] }] },
    previous: {},
    backupPlan: { backups: [], unprotected: new Map() },
    say: (line: string) => lines.push(line),
  } as unknown as PrecautionFacts)
  expect(lines).toEqual([
    `db gets a new image, and is not backed up first. ${note} For a new one, run \`windlass backup db\`.`,
  ])
})
