import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { uncheckedVotes } from '@windlass/target/guard-warnings'
import type { Resource } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { scriptText } from '../script-text.ts'
import { guardingVote } from './last-vote.ts'

test('the guard starts a node only once its file has the highest vote, follows that file, and stops the node if it goes back', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'windlass-vote-'))
  const vote = (height: number, step: number) =>
    writeFileSync(join(cwd, 'vote'), JSON.stringify({ height: String(height), round: 1, step }, null, 2))
  writeFileSync(join(cwd, 'record'), '9 1 3\n')
  vote(9, 2)
  const words = ['-c', scriptText('guard-last-vote'), 'guard', 'vote', 'record', 'tail', '-f', 'vote']
  const guard = spawn('sh', words, { cwd, detached: true })
  onTestFinished(() => {
    spawnSync('sh', ['-c', `kill -9 -${guard.pid}`])
    rmSync(cwd, { recursive: true })
  })
  expect(String(await once(guard.stderr, 'data'))).toContain('has voted at height 9')
  vote(10, 1)
  expect(String(await once(guard.stdout, 'data'))).toContain('"10"')
  await expect.poll(() => readFileSync(join(cwd, 'record'), 'utf8')).toBe('10 1 1\n')
  vote(0, 0)
  expect(await once(guard, 'exit')).toEqual([null, 'SIGTERM'])
})

test('a plan says that a new or changed path of the last vote is not checked', () => {
  const containers = [{ command: ['node'], volumeMounts: [{ name: 'data', mountPath: '/data' }] }]
  const guarding = (path: string) => {
    const body: unknown = guardingVote(
      { spec: { template: { spec: { containers } } } },
      { name: 'node', path, commandSetting: '' },
    )
    return [{ id: 'apps/v1/StatefulSet/node', body } as Resource]
  }
  const warned = [expect.stringContaining('does not check that StatefulSet node writes its votes to /data/vote.')]
  expect(uncheckedVotes([], guarding('/data/vote'))).toEqual(warned)
  expect(uncheckedVotes(guarding('/data/other'), guarding('/data/vote'))).toEqual(warned)
  expect(uncheckedVotes(guarding('/data/vote'), guarding('/data/vote'))).toEqual([])
})
