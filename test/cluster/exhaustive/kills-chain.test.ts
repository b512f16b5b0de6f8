import { describe, expect, test } from 'vitest'
import { expectBlocks, watchHeights } from '../harness/clients/watch-heights.ts'
import { watchReady } from '../harness/clients/watch-ready.ts'
import type { CommandPlace } from '../harness/command-place.ts'
import { expectCutOff, freeLock } from '../harness/faults/cut-off.ts'
import { signalled } from '../harness/faults/signalled.ts'
import { chainRelease, nodesOf, quorum } from '../harness/stacks/chain-release.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'

/**
 * Replacing a node takes five writes, the same for each but the last node: record the start in the journal, keep the
 * controller from replacing pods by itself, delete the pod, restore the controller's partition, and record the end in
 * the journal. The first journal write is the same as for any other change, which is simulated. Here the command is
 * killed before each of the others: at the first node and then rolled back, and also at the second node, where the next
 * command finds what was left and continues.
 */
const theController = /"updateStrategy":.*"type":"OnDelete"/
/** The last node is replaced by the controller itself, once its partition is lowered to 0. */
const thePartition = /"updateStrategy":.*"partition":0\b/
const theRelease = /^PUT \S+\.release-\d/

const backOnes = [
  { what: 'DELETE', beforeWrite: 2 },
  { what: 'PATCH', beforeWrite: 3 },
  { what: 'PUT', beforeWrite: 4 },
] as const

/** Each kill hits the command that continues after the previous kill. */
const onwardOnes = [
  // Preceded by the writes of the first node and the journal write of this one.
  { what: 'PATCH', since: theController, beforeWrite: 6 },
  { what: 'DELETE', since: theController, beforeWrite: 2 },
  { what: 'PATCH', since: theController, beforeWrite: 3 },
  { what: 'PATCH', since: thePartition, beforeWrite: 1 },
  { what: 'DELETE', since: thePartition, beforeWrite: 2 },
  { what: 'PUT', since: theRelease, beforeWrite: 1 },
] as const

describe.concurrent('a command killed while it replaces the nodes of a chain', () => {
  test('can be rolled back by the next one, whichever write was next', async () => {
    await using place = await chainRelease()
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    await using watch = watchReady(place.namespace, { least: quorum })
    await using chain = watchHeights(place)
    for (const { what, beforeWrite } of backOnes) {
      place.write(nodesOf(1_900 - beforeWrite))
      await deployKilled(place, { what, since: theController, beforeWrite })
      await place.ends(0, 'rollback')
      await expectOneRelease(place)
    }
    await chain[Symbol.asyncDispose]()
    expectBlocks(chain.heights)
    expect(watch.lapses).toEqual([])
    expect(await place.uidsOfClaims()).toEqual(claims)
  })

  test('can be continued by the next one, even if killed repeatedly until the end of the release', async () => {
    await using place = await chainRelease()
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    await using watch = watchReady(place.namespace, { least: quorum })
    await using chain = watchHeights(place)
    place.write(nodesOf(1_900))
    for (const kill of onwardOnes) await deployKilled(place, kill)
    await place.ends(0, 'deploy')
    await chain[Symbol.asyncDispose]()
    await expectOneRelease(place)
    expectBlocks(chain.heights)
    expect(watch.lapses).toEqual([])
    expect(await place.uidsOfClaims()).toEqual(claims)
  })
})

/**
 * Runs a deploy that is killed before this write. The replicas keep serving, and its lock is released as if expired.
 */
async function deployKilled(
  place: CommandPlace,
  { what, since, beforeWrite }: { readonly what: string; readonly since: RegExp; readonly beforeWrite: number },
): Promise<void> {
  const { stderr } = await place.start(['deploy'], signalled({ signal: 'SIGKILL', since, beforeWrite })).ended
  expect(stderr).toMatch(new RegExp(`^SIGKILL before ${what} `, 'm'))
  await expectCutOff(place)
  await freeLock(place, 'xai-blockchain')
}
