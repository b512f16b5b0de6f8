import { expect, test } from 'vitest'
import { lastVoteIn } from './last-vote.ts'

const nodeWith = (command: string[], ...targets: string[]) => ({
  command,
  mounts: targets.map((target) => ({ kind: 'volume' as const, target, options: [] })),
})

test.each([
  [[nodeWith(['start'], '/cometbft')], '/cometbft/data/priv_validator_state.json'],
  [[nodeWith(['start'], '/root/.gaia', '/root/.ssh')], '/root/.gaia/data/priv_validator_state.json'],
  [[nodeWith(['start', '--home', '/chain/a'], '/chain')], '/chain/a/data/priv_validator_state.json'],
  [[nodeWith(['start', '--home=/elsewhere'], '/cometbft')], false],
  [[nodeWith(['start'], '/data')], false],
  [[nodeWith(['--home', '/net/a'], '/net'), nodeWith(['--home', '/net/b'], '/net')], false],
])('the containers %j get the last vote %j', (nodes, lastVote) => {
  expect(lastVoteIn(nodes)).toBe(lastVote)
})
