import { expect, test } from 'vitest'
import { kubectl } from '../harness/kubectl.ts'
import { chainRelease, nodesOf } from '../harness/stacks/chain-release.ts'

test('a node that is deleted after its update, and returns at the old revision, is updated again', async () => {
  await using place = await chainRelease()
  await place.ends(0, 'deploy')
  place.write(nodesOf(1_900))
  const deploy = place.start(['deploy'])
  await deploy.line(/pass: 1 of 1 ready/)
  await kubectl(place.namespace, 'delete', 'pod', 'xai-blockchain-node-0', '--grace-period=1')
  const { exitCode, stdout, stderr } = await deploy.ended
  expect(exitCode, stdout + stderr).toBe(0)
  expect((await place.rows()).map(({ release }) => release)).toEqual([2, 2, 2])
})
