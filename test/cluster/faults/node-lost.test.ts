import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { outside } from '../harness/clients/outside-client.ts'
import { watchAnswering } from '../harness/clients/watch-answering.ts'
import { expectBlocks, watchHeights } from '../harness/clients/watch-heights.ts'
import { CommandPlace } from '../harness/command-place.ts'
import { clusterFault, inflict } from '../harness/faults/cluster-fault.ts'
import { unschedulable } from '../harness/faults/unschedulable.ts'
import { podsOf } from '../harness/pods.ts'
import { makeReleasePlace } from '../harness/release-place.ts'
import { Rendezvous } from '../harness/rendezvous.ts'
import { spreadOverNodes } from '../harness/spread.ts'
import { chainRelease, nodesOf } from '../harness/stacks/chain-release.ts'
import { keptRelease } from '../harness/stacks/kept-release.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'
import { standIn } from '../harness/stacks/stand-in.ts'
import { standInImages, standInService } from '../harness/stacks/stand-in-components.ts'

const node = 'xai-blockchain-node'

/** Longer than any command runs, so that a lost cluster node is always restored. */
const timeout = 600_000

describe.runIf(clusterFault)('with CLUSTER_FAULT, a machine', { timeout }, () => {
  let place: CommandPlace
  let claims: readonly string[]

  beforeAll(async () => {
    // With this spread, losing one cluster node takes down exactly one chain node.
    place = await chainRelease({ pod: { priority: 'normal', spread: 'required' } })
    await place.ends(0, 'deploy')
    claims = await place.uidsOfClaims()
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  // The tests meet when the others run, when the chain is paused in the middle of its rollout, when the service is in
  // the middle of its own and the cluster node is killed, and when all have seen their expected state and the node is
  // started.
  describe('that dies and returns', () => {
    let machine: string
    const goOn = async () => undefined
    const loss = new Rendezvous(4, [
      goOn,
      goOn,
      () => inflict('node', 'kill', machine),
      () => inflict('node', 'start', machine),
    ])

    beforeAll(async () => {
      machine = await machineOf(`${node}-2`)
    })

    test.concurrent('prevents replacing a chain node that the quorum needs; the rollout continues when it is back', async ({
      expect,
    }) => {
      await using party = loss.join()
      const kept = await uidOf(`${node}-1`)
      await using chain = watchHeights(place)
      await party.meet()
      const roll = place.start(['set', 'config', 'node', 'mining.maxHashesPerSecond=1900'])
      await roll.line(new RegExp(`${node}-0 runs another revision`))
      roll.signal('SIGSTOP')
      await party.meet()

      await party.meet()
      roll.signal('SIGCONT')
      await roll.line(/waiting: 1 of 2 other replicas that must serve (answer|are ready)/)
      expect(await uidOf(`${node}-1`)).toBe(kept)
      await expectNamed(place, machine)
      await party.meet()

      const { exitCode, stdout, stderr } = await roll.ended
      await chain[Symbol.asyncDispose]()
      expect(exitCode, `${stdout}\n${stderr}`).toBe(0)
      expectBlocks(chain.heights)
      expect(await uidOf(`${node}-1`)).not.toBe(kept)
      await expectOneRelease(place)
      expect(await place.uidsOfClaims()).toEqual(claims)
    })

    test.concurrent('does not interrupt a service being updated, is reported, and the service becomes ready', async ({
      expect,
    }) => {
      const components = { api: { ...standInService, replicas: 2 }, outside }
      await using service = await CommandPlace.make({ stack: { components }, images: await standInImages() })
      await using party = loss.join()
      {
        await using _ = await unschedulable(machine === '1' ? 'node2' : 'node1')
        await service.ends(0, 'deploy')
      }
      const machines = (await podsOf(service.namespace)).map((pod) => pod.machine)
      expect(machines.filter((found) => found === `node${machine}`)).toHaveLength(1)
      await using watch = watchAnswering(service.namespace, { port: 8080 })
      service.write({ api: { env: { VERSION: 'next', START_DELAY_MS: '30000' } } })
      await party.meet()
      await party.meet()

      const deploy = service.start(['deploy'])
      await deploy.line(/api: waiting: /)
      await party.meet()
      await expectNamed(service, machine)
      await party.meet()

      const end = await deploy.ended
      expect(end.exitCode, `${end.stdout}\n${end.stderr}`).toBe(0)
      await expectWellAgain(service)
      await expectOneRelease(service)
      await watch[Symbol.asyncDispose]()
      expect(watch.looks).toBeGreaterThan(10)
      expect(watch.lapses).toEqual([])
      service.write({ api: { env: { VERSION: 'after' } } })
      await service.ends(0, 'deploy')
    })

    test.concurrent('is reported with its replica, which is ready again when it is back', async ({ expect }) => {
      await using spread = await makeReleasePlace()
      await using party = loss.join()
      const set = await standIn({ name: 'spread', kind: 'StatefulSet', replicas: 3, pod: spreadOverNodes('spread') })
      await spread.comes(set, ({ readiness }) => readiness.state === 'ready')
      await party.meet()
      await party.meet()

      await party.meet()
      const named = `node${machine} is not ready`
      const lost = await spread.until(set.id, ({ readiness }) => readiness.detail.includes(named))
      expect(lost.readiness.state).toBe('progressing')
      expect(lost.replicas.filter(({ readiness }) => readiness.state === 'ready')).toHaveLength(2)
      const { warnings } = await spread.target.observe({ signal: AbortSignal.timeout(30_000) })
      expect(warnings).toEqual([expect.stringContaining(named)])
      await party.meet()

      await spread.until(set.id, ({ readiness }) => readiness.state === 'ready')
    })

    test.concurrent('does not delay an emergency rollback: its pods move elsewhere, with the same volume', async ({
      expect,
    }) => {
      await using emergency = await keptRelease({ machine: `node${machine}` })
      await using party = loss.join()
      await emergency.ends(0, 'deploy')
      const pods = () => podsOf(emergency.namespace)
      const machineOfKept = async () => (await pods()).find(({ name }) => name === 'kept-0')?.machine
      expect(await machineOfKept()).toBe(`node${machine}`)
      const volumes = await emergency.uidsOfClaims()
      await party.meet()
      await party.meet()

      await party.meet()
      const plan = async () => (await emergency.run('rollback', '--emergency', '--dry-run')).stdout
      await expect
        .poll(plan, { timeout: 600_000, interval: 2_000 })
        .toMatch(/^warning: .* deleted by force: kept-0.* Make sure/m)
      await emergency.ends(0, 'rollback', '--emergency')
      expect(await machineOfKept()).not.toBe(`node${machine}`)
      expect((await pods()).map(({ name, ready }) => [name, ready])).toEqual([
        ['kept-0', true],
        ['tested-store-0', true],
      ])
      expect(await emergency.uidsOfClaims()).toEqual(volumes)
      await party.meet()

      await expectWellAgain(emergency)
    })
  })

  // The tests meet when all run and the cluster node is cut off, and when all have seen their expected state and the
  // node is reconnected.
  describe('that is disconnected and reconnected', () => {
    let machine: string
    const cut = new Rendezvous(2, [() => inflict('node', 'cut', machine), () => inflict('node', 'join', machine)])

    beforeAll(async () => {
      machine = await machineOf(`${node}-1`)
    })

    test.concurrent('is reported, leaves the chain its quorum, and the rollout continues when it is back', async ({
      expect,
    }) => {
      await using party = cut.join()
      const others = await Promise.all([uidOf(`${node}-0`), uidOf(`${node}-2`)])
      await using chain = watchHeights(place)
      await party.meet()

      await expectNamed(place, machine)
      place.write(nodesOf(1800))
      const roll = place.start(['deploy'])
      await roll.line(new RegExp(`^core .*${node}-1`))
      expect(await Promise.all([uidOf(`${node}-0`), uidOf(`${node}-2`)])).toEqual(others)
      await party.meet()

      const { exitCode, stdout, stderr } = await roll.ended
      await chain[Symbol.asyncDispose]()
      expect(exitCode, `${stdout}\n${stderr}`).toBe(0)
      expectBlocks(chain.heights)
      await expectOneRelease(place)
      // This change does not replace any chain node.
      place.write({ node: { ...nodesOf(1800).node, egress: [{ why: 'a collector of traces' }] } })
      await place.ends(0, 'deploy')
      expect(await place.uidsOfClaims()).toEqual(claims)
    })

    test.concurrent('makes one replica time out; the others answer, and all do when it is back', async ({ expect }) => {
      await using spread = await makeReleasePlace()
      await using party = cut.join()
      const get = (replica: number) => {
        const request = { method: 'GET', path: '/' } as const
        const signal = AbortSignal.timeout(3_000)
        return spread.target.call({ component: 'cut', replica, port: 'http', request, signal })
      }
      const answers = async () =>
        (await Promise.allSettled([0, 1, 2].map(get))).map(
          (end) => end.status === 'fulfilled' && end.value.status === 200,
        )
      const set = await standIn({ name: 'cut', kind: 'StatefulSet', replicas: 3, pod: spreadOverNodes('cut') })
      await spread.comes(set, ({ readiness }) => readiness.state === 'ready')
      // From here on, connections to all of them are kept open.
      expect(await answers()).toEqual([true, true, true])
      await party.meet()

      await expect.poll(answers).toSatisfy((found: boolean[]) => found.filter((ok) => !ok).length === 1)
      const silent = (await answers()).indexOf(false)
      // The API server itself would try to connect for half a minute.
      await expect(get(silent)).rejects.toThrow(/aborted due to timeout/)
      // Within the time that a rollout allows for collecting evidence.
      const evidence = await spread.target.evidence({ component: 'cut', signal: AbortSignal.timeout(20_000) })
      expect(evidence['gaps.txt']).toMatch(new RegExp(`^cut-${silent}.main.log: .*`))
      expect(evidence[`cut-${(silent + 1) % 3}.main.log`]).toContain('ready')
      expect(evidence['machines.yaml']).toContain(`node${machine}`)
      await party.meet()

      await expect.poll(answers).toEqual([true, true, true])
    })
  })

  /**
   * Expects that health names the lost cluster node, and that a release that serves without it is no worse than
   * degraded.
   */
  async function expectNamed(release: CommandPlace, machine: string): Promise<void> {
    const naming = async () => {
      const end = await release.run('health')
      expect(end.stdout).toContain(`node${machine} is not ready`)
      return end
    }
    const { exitCode, stdout } = await vi.waitFor(naming, { timeout: 120_000, interval: 2_000 })
    expect(exitCode, stdout).toBe(1)
  }

  /**
   * Pods that ran on a lost cluster node only terminate once it is ready again; the source of usage metrics may have
   * been among them.
   */
  async function expectWellAgain(release: CommandPlace): Promise<void> {
    await vi.waitFor(() => release.ends(0, 'health'), { timeout: 300_000, interval: 1_000 })
  }

  /** Number of the cluster node that a pod runs on. */
  async function machineOf(pod: string): Promise<string> {
    return (await podOf(pod))?.machine?.replace('node', '') ?? `none, of ${pod}`
  }

  async function uidOf(pod: string): Promise<string | undefined> {
    return (await podOf(pod))?.uid
  }

  async function podOf(pod: string) {
    return (await podsOf(place.namespace)).find(({ name }) => name === pod)
  }
})
