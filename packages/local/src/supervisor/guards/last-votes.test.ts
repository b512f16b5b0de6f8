import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { desiredReplica, standInProgram, temporaryHome, writeSet } from '../../../testing/stored-home.ts'
import type { DesiredReplica } from '../../state/desired-set.ts'
import { forgetVote, rememberVote, unguardedVoteWarnings, unseenVotes, whyVoteIsLost } from './last-votes.ts'

const voteAt = (height: number) => JSON.stringify({ height: `${height}`, round: 1, step: 3 })

function validator() {
  const home = temporaryHome()
  const replica = desiredReplica(home)
  replica.care.lastVote = 'vote.json'
  mkdirSync(replica.launch.dataDirectory)
  const file = join(replica.launch.dataDirectory, 'vote.json')
  const vote = (height: number) => {
    writeFileSync(file, voteAt(height))
    return rememberVote(home, replica)
  }
  return { home, replica, file, vote, obstacle: () => whyVoteIsLost(home, replica) }
}

test('a validator starts only with its highest vote or a later one', async () => {
  const { home, replica, file, vote, obstacle } = validator()
  for (const height of [5, 7, 7]) expect([await vote(height), await obstacle()]).toEqual([undefined, undefined])
  expect(await vote(6)).toBe('its last vote went back from height 7 (round 1, step 3) to height 6 (round 1, step 3)')
  expect(await obstacle()).toContain(`voted at height 7 (round 1, step 3), but ${file} is at height 6 `)
  rmSync(file)
  expect(await rememberVote(home, replica)).toBeUndefined()
  expect(await obstacle()).toContain('is missing or unreadable')
  forgetVote(home, replica.name)
  expect(await obstacle()).toBeUndefined()
})

test('a node that has never voted needs no file', async () => {
  const { home, file, vote, obstacle } = validator()
  expect(unguardedVoteWarnings(home, 'node-0')).toEqual([])
  await vote(0)
  rmSync(file)
  expect([await obstacle(), unguardedVoteWarnings(home, 'node-0')]).toEqual([undefined, []])
})

test('without `lastVote`, a former validator starts with a warning', async () => {
  const { home, replica, vote, obstacle } = validator()
  await vote(7)
  replica.care.lastVote = undefined
  writeSet(home, [replica])
  expect([await vote(6), await obstacle(), unseenVotes(home)]).toEqual([undefined, undefined, []])
  expect(unguardedVoteWarnings(home, 'node-0')).toEqual([expect.stringContaining('node-0 has voted at height 7 ')])
})

test('a file is named until a vote was read from it, and when it is gone', async () => {
  const { home, replica, file, vote } = validator()
  writeSet(home, [replica])
  writeFileSync(file, '')
  expect(unseenVotes(home)).toEqual([{ replica: 'node-0', path: file }])
  await vote(7)
  expect(unseenVotes(home)).toEqual([])
  rmSync(file)
  expect(unseenVotes(home)).toEqual([{ replica: 'node-0', path: file }])
})

test('the vote of a container is read through its engine', async () => {
  const { home, replica } = validator()
  const calls = standInProgram(home, 'docker', `echo '${voteAt(7)}'`)
  const container = { runtime: 'docker', name: 'signer', dataPath: '/data' }
  await rememberVote(home, { ...replica, launch: { ...replica.launch, container } } as DesiredReplica)
  expect(calls()).toEqual(['cp signer:/data/vote.json -'])
  expect(await whyVoteIsLost(home, replica)).toContain('voted at height 7 ')
})
