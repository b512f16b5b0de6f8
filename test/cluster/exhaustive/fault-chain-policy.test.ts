import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { expectBlocks, watchHeights } from '../harness/clients/watch-heights.ts'
import { watchReady } from '../harness/clients/watch-ready.ts'
import type { CommandPlace } from '../harness/command-place.ts'
import { signalled } from '../harness/faults/signalled.ts'
import { writeAs } from '../harness/faults/write-as.ts'
import { chainRelease, nodesOf, quorum } from '../harness/stacks/chain-release.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'

const [first, ...others] = ['xai-blockchain-node-0', 'xai-blockchain-node-1', 'xai-blockchain-node-2']

/** Network policies can only allow traffic: to block it, the test changes one of ours. This port is unused. */
const elsewhere = [{ ports: [{ protocol: 'TCP', port: 9 }] }]
const cut = { spec: { ingress: elsewhere, egress: elsewhere } }

const lonely =
  /^xai-blockchain-node-0 cannot peer: it runs, at height \d+, with 0 of at least 1 peers\. It says: .*0 connected, 1 needed\./m

describe('a chain whose nodes can no longer connect, because a policy was changed before the first was replaced', () => {
  let place: CommandPlace
  let claims: readonly string[]

  const policy = () => `/apis/networking.k8s.io/v1/namespaces/${place.namespace}/networkpolicies/xai-blockchain-node`

  beforeAll(async () => {
    place = await chainRelease()
    await place.ends(0, 'deploy')
    claims = await place.uidsOfClaims()
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  /**
   * Runs a deploy that was planned before another field manager changed the policy. The first node finds no peer; the
   * others keep theirs.
   */
  const deployCut = async (who: string, exitCode: number, { changesPolicy = false } = {}): Promise<string> => {
    await using ready = watchReady(place.namespace, { least: quorum })
    await using chain = watchHeights(place)
    const deploy = place.start(['deploy'], signalled({ signal: 'SIGSTOP', since: /"type":"OnDelete"/, beforeWrite: 1 }))
    await deploy.stopsAfter(/^SIGSTOP before PATCH/)
    await writeAs(who, policy(), cut)
    deploy.signal('SIGCONT')
    await deploy.line(/has 0 of at least 1 peers/)
    const { stdout: health } = await place.ends(1, 'health')
    expect(health, health).toContain(`${first} cannot peer: `)
    const { stdout: diagnosis } = await place.ends(1, 'diagnose')
    expect(diagnosis).toMatch(/^\d\. node: xai-blockchain-node-0 cannot peer: .*\(cannot-peer\)$/m)
    // Both compare with the last deployed release, so they see an edit only in an object that is still of that release.
    if (!changesPolicy)
      for (const report of [health, diagnosis])
        expect(report).toContain(`NetworkPolicy/xai-blockchain-node was changed by ${who}`)
    const end = await deploy.ended
    await chain[Symbol.asyncDispose]()
    expect(end.exitCode, `${end.stdout}\n${end.stderr}`).toBe(exitCode)
    expect(end.stdout).toMatch(lonely)
    expect(end.stdout).toContain(`${others.join(' and ')} keep serving.`)
    for (const name of others) expect(end.stderr).not.toContain(`${name} runs another revision`)
    expect(ready.lapses).toEqual([])
    expectBlocks(chain.heights)
    expect(await place.uidsOfClaims()).toEqual(claims)
    return end.stdout
  }

  test('by hand: a release that has changed the policy too is rolled back, with the original policy', async () => {
    place.write({ node: { ...nodesOf(1_900).node, egress: [{ cidr: '192.0.2.0/24', why: 'a price feed' }] } })
    const report = await deployCut('kubectl-edit', 3, { changesPolicy: true })
    expect(report).toContain('Everything was rolled back to release 1 and verified.')
    await expectOneRelease(place)
  })

  test('by a controller that keeps the field: the rollback fails too and says so, and the next deploy works', async () => {
    place.write(nodesOf(1_800))
    const { spec } = await readPolicy()
    const report = await deployCut('policy-controller', 5)
    expect(report).toContain('Rolling back to release 1 failed too: ')
    expect(report).toContain('It has left what others changed in NetworkPolicy xai-blockchain-node, which may be')
    expect((await place.ends(1, 'deploy')).stderr).toContain('policy-controller manages .spec.')

    await writeAs('policy-controller', policy(), { spec })
    await place.ends(0, 'deploy')
    await expectOneRelease(place)
    expect(await place.uidsOfClaims()).toEqual(claims)
  })

  const readPolicy = async () => {
    const all = await place.objects('/apis/networking.k8s.io/v1', 'networkpolicies')
    return all.find(({ metadata }) => metadata.name === 'xai-blockchain-node') as unknown as { readonly spec: object }
  }
})
