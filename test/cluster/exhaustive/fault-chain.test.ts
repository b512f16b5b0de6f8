import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { chainRelease, quorum } from '../harness/chain-release.ts'
import type { CommandPlace } from '../harness/command-place.ts'
import { failingDeploy } from '../harness/failing-deploy.ts'
import { expectBlocks, watchHeights } from '../harness/watch-heights.ts'
import { watchReady } from '../harness/watch-ready.ts'

const nodes = ['xai-blockchain-node-0', 'xai-blockchain-node-1', 'xai-blockchain-node-2'] as const
const consensus = { chainId: 92003, blockTimeSeconds: 2, initialDifficultyHexDigits: 3.4, developmentAccounts: 10 }

describe('a chain whose first updated node', () => {
  let place: CommandPlace
  let claims: readonly string[]

  beforeAll(async () => {
    place = await chainRelease()
    await place.ends(0, 'deploy')
    claims = await place.uidsOfClaims()
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  /**
   * Expects that the chain continues while the first node is changed, fails and is rolled back. The others are never
   * touched.
   */
  const goesBack = async (change: Record<string, unknown>, ...words: readonly string[]): Promise<string> => {
    place.write({ node: change })
    await using ready = watchReady(place.namespace, { least: quorum })
    await using chain = watchHeights(place)
    const { exitCode, stdout, stderr } = await failingDeploy(place, ...words)
    expect(exitCode, `${stdout}\n${stderr}`).toBe(3)
    await chain[Symbol.asyncDispose]()
    expect(ready.lapses).toEqual([])
    expectBlocks(chain.heights)
    const [, ...untouched] = nodes
    for (const name of untouched) expect(stderr).not.toContain(`${name} runs another revision`)
    expect(stdout).toContain(
      `${untouched.join(' and ')} keep serving. Everything was rolled back to release 1 and verified.`,
    )
    expect((await place.ends(0, 'health')).stdout).toContain('healthy: release 1 (test) is deployed')
    expect(await place.uidsOfClaims()).toEqual(claims)
    return stdout
  }

  test('forks from the others is rolled back, and follows them again', async () => {
    const forking = { consensus: { ...consensus, upgrades: [{ height: 1, gasLimit: 29_000_000 }] } }
    place.write({ node: forking })
    expect((await place.ends(1, 'deploy')).stderr).toContain('code: ROLLOUT_UPGRADE_TOO_SOON')
    const report = await goesBack(forking, '--accept-consensus-risk')
    expect(report).toMatch(
      /^xai-blockchain-node-0 has different rules than xai-blockchain-node-1 and xai-blockchain-node-2 and left the chain at height 1, where rules change: .+ rejects block \S+ \(gas-limit: .+: expected 29000000, found 30000000\)\./m,
    )
    expect(report).toContain('what to do: windlass explain chain-forked')
  })

  test('finds no peers is rolled back', async () => {
    const report = await goesBack({ ports: { p2p: 8600 } })
    expect(report).toMatch(
      /^xai-blockchain-node-0 cannot peer: it runs, at height \d+, with 0 of at least 1 peers\. It says: .*0 connected, 1 needed\./m,
    )
    expect(report).toContain('what to do: windlass explain chain-peers-low')
  })

  test('is not the cause of a stall: no node is blamed, and the next release resolves it', async () => {
    const { stdout } = await place.ends(1, 'set', 'config', 'node', 'mining.enabled=false', '--no-rollback')
    expect(stdout).toMatch(
      /^The rollout stopped because the chain is stalled: the network is stalled at height (\d+): no block for \d+ s on any of the 3 nodes that answer; no node is at fault \(xai-blockchain-node-0 at \1, /m,
    )
    expect(stdout).toContain('It was not rolled back; deploy again, or roll back.')
    const { stdout: health } = await place.ends(2, 'health')
    expect(health).toMatch(/^ {2}degraded: release \d+ has failed: The rollout stopped because the chain is stalled/m)
    expect(health).toMatch(/^ {2}unhealthy: node: the network is stalled at height \d+/m)

    await place.ends(0, 'rollback')
    await place.ends(0, 'health')
    expect(await place.uidsOfClaims()).toEqual(claims)
  })
})
