import { createClusterTarget } from '@windlass/cluster/cluster-target'
import type { LogLine } from '@windlass/target/target'
import { describe, expect, test } from 'vitest'
import { outsideClient } from '../harness/clients/outside-client.ts'
import type { LapseWatch } from '../harness/clients/watch-lapses.ts'
import { watchReady } from '../harness/clients/watch-ready.ts'
import { clusterFault, inflict, startApi } from '../harness/faults/cluster-fault.ts'
import { signalled } from '../harness/faults/signalled.ts'
import { openCluster } from '../harness/open-cluster.ts'
import { makeReleasePlace, testedStack } from '../harness/release-place.ts'
import { Rendezvous } from '../harness/rendezvous.ts'
import { expectOneRelease } from '../harness/stacks/one-release.ts'
import { slowVersionOf, smallRelease, versionOf } from '../harness/stacks/small-release.ts'
import { asResource, standIn } from '../harness/stacks/stand-in.ts'
import { missingImage } from '../harness/stacks/stand-in-components.ts'

/** Several tests run at once, and their nodes recover late. */
const timeout = 600_000
const perSecond = 20
const ttlMs = 4_000

/** Replicas that keep serving during any rollout. */
const ofApi = { least: 2, of: 'api' } as const

const kill = () => inflict('api', 'kill')

/**
 * The tests meet at four points: when each is about to reach its critical moment; when each has reached it, and the API
 * server is killed; when each has seen its expected state; and when the API server is started. There are no more than
 * the five tests that run at once by default.
 */
const atOnce = { concurrent: true, timeout } as const

describe.runIf(clusterFault)('with CLUSTER_FAULT, an API server that dies and comes back', atOnce, () => {
  const goOn = async () => undefined
  const loss = new Rendezvous(5, [goOn, kill, goOn, startApi])

  /**
   * Deploys a release and joins the outage. Until the restart, an outside client must get every answer. From then on
   * the ready pods are counted, because nodes learn about replacement pods later than usual.
   */
  async function servedRelease() {
    await using stack = new AsyncDisposableStack()
    const place = stack.use(await smallRelease({ reached: 'from outside' }))
    const party = stack.use(loss.join())
    await place.ends(0, 'deploy')
    const claims = await place.uidsOfClaims()
    const client = stack.use(await outsideClient(place, { perSecond }))
    const undo = stack.move()
    let watch: LapseWatch | undefined
    return {
      ...{ place, party },
      /** Meets the others when this test has seen its expected state, and again when the API server is started. */
      async meetAgain() {
        await party.meet()
        expect((await client.stop()).failures).toEqual([])
        await party.meet()
        watch = undo.use(watchReady(place.namespace, ofApi))
      },
      /** Expects that one release serves on its original volumes, and that enough pods were ready since the restart. */
      async isWhole() {
        await expectOneRelease(place)
        expect(await place.uidsOfClaims()).toEqual(claims)
        expect(watch?.looks).toBeGreaterThan(0)
        expect(watch?.lapses).toEqual([])
      },
      [Symbol.asyncDispose]: () => undo.disposeAsync(),
    }
  }

  test('while a deploy applies only delays it, and the new release serves', async ({ expect }) => {
    await using served = await servedRelease()
    const { place, party, meetAgain, isWhole } = served
    place.write(versionOf('apply'))
    await party.meet()

    const deploy = place.start(
      ['deploy'],
      signalled({ signal: 'SIGSTOP', beforeWrite: 1, since: /^PATCH \S+\/statefulsets\// }),
    )
    await deploy.stopsAfter(/^SIGSTOP before/)
    await party.meet()
    deploy.signal('SIGCONT')
    await meetAgain()

    const { exitCode, stdout, stderr } = await deploy.ended
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toContain('release 2 runs on ')
    await isWhole()
    place.write(versionOf('after'))
    await place.ends(0, 'deploy')
  })

  test('while a deploy waits is reported, and the new release serves', async ({ expect }) => {
    await using served = await servedRelease()
    const { place, party, meetAgain, isWhole } = served
    place.write(slowVersionOf('wait'))
    await party.meet()

    const deploy = place.start(['deploy'])
    await deploy.line(/store: waiting: tested-store-0/)
    await party.meet()
    await deploy.line(/\(ApiUnreachable\): the API server has not answered since/)
    await meetAgain()

    const { exitCode, stdout, stderr } = await deploy.ended
    expect(exitCode, stderr).toBe(0)
    expect(stdout).toContain('release 2 runs on ')
    await isWhole()
  })

  test('while a deploy rolls back only delays it, and the previous release serves again', async ({ expect }) => {
    await using served = await servedRelease()
    const { place, party, meetAgain, isWhole } = served
    // After a failed test pod, the rollback would have nothing to write.
    place.write({ api: { testPod: false, image: await missingImage() } })
    const since = /^PATCH \S+\/deployments\/tested-api\S* .*stand-in@sha256:/
    const deploy = place.start(['deploy'], signalled({ signal: 'SIGSTOP', beforeWrite: 1, since }))
    await deploy.line(/rolling back release 2 to release 1/)
    await party.meet()

    await deploy.stopsAfter(/^SIGSTOP before/)
    await party.meet()
    deploy.signal('SIGCONT')
    await meetAgain()

    const { exitCode, stdout, stderr } = await deploy.ended
    expect(exitCode, stderr).toBe(3)
    expect(stdout).toMatch(/^tested-api-\S+ cannot run, since its image is not in the registry: /m)
    expect(stdout).toContain('Everything was rolled back to release 1 and verified.')
    await isWhole()
    place.write(versionOf('after'))
    await place.ends(0, 'deploy')
  })

  test('delays changes, and makes the observed state unknown', async ({ expect }) => {
    await using place = await makeReleasePlace()
    await using party = loss.join()
    const set = await standIn({ name: 'serves', kind: 'StatefulSet', replicas: 2 })
    await place.comes(set, ({ readiness }) => readiness.state === 'ready')
    const signal = AbortSignal.timeout(timeout)
    const stop = new AbortController()
    const states: string[] = []
    const warned: string[] = []
    const watched = (async () => {
      const watch = place.target.watch({ signal: AbortSignal.any([stop.signal, signal]) })
      for await (const { resources, warnings } of watch) {
        const { readiness } = resources.find(({ id }) => id === set.id) ?? {}
        if (readiness && states.at(-1) !== readiness.state) states.push(readiness.state)
        warned.push(...warnings)
      }
    })()
    await expect.poll(() => states).toEqual(['ready'])
    await party.meet()

    await party.meet()
    await expect.poll(() => states).toEqual(['ready', 'unknown'])
    expect(warned.at(-1)).toContain('may be out of date')
    const config = asResource({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'late' } })
    const applied = place.target.apply({ resource: config, replicas: 'all', signal })
    const moved = place.target.replaceReplica({ id: set.id, ordinal: 0, signal })
    await party.meet()
    await party.meet()

    await Promise.all([applied, moved])
    await expect.poll(() => states.at(-1)).toBe('ready')
    expect(await place.until(config.id, ({ readiness }) => readiness.state === 'ready')).toBeDefined()
    stop.abort()
    await watched
  })

  test('does not release a held lock, accepts records when it is back, and followed logs are complete', async ({
    expect,
  }) => {
    await using place = await makeReleasePlace()
    await using party = loss.join()
    const signal = AbortSignal.timeout(timeout)
    const script = 'i=0; while true; do echo "$i"; i=$((i+1)); sleep 0.05; done'
    const counting = await standIn({
      name: 'counting',
      container: { image: 'debian:bookworm-slim', command: ['/bin/sh', '-c', script], readinessProbe: undefined },
    })
    await place.comes(counting, ({ readiness }) => readiness.state === 'ready')
    const lines: LogLine[] = []
    const stop = new AbortController()
    const followed = (async () => {
      const logs = place.target.logs({ component: 'counting', tailLines: 100_000, follow: true, signal: stop.signal })
      for await (const line of logs) lines.push(line)
    })()
    await expect.poll(() => lines.length).toBeGreaterThan(20)
    await party.meet()

    const acquired = await place.target.lock.acquire({ holder: 'first', ttlMs, signal })
    if (acquired.state === 'held') throw new Error(`refused the lock, held by ${acquired.by.holder}`)
    const { lease } = acquired
    await party.meet()
    const goneMs = performance.now()
    let isAway = true
    const written = place.target.records.write({ name: 'release-000001', value: { kept: true }, signal })
    const renewed = lease.renew()
    written.then(() => (isAway = false))
    await expect.poll(() => performance.now() - goneMs).toBeGreaterThan(2 * ttlMs)
    expect(isAway).toBe(true)
    expect(lease.lost.aborted).toBe(false)
    await party.meet()
    await party.meet()

    await Promise.all([written, renewed])
    expect(lease.lost.aborted).toBe(false)
    expect(await place.target.records.read({ name: 'release-000001', signal })).toEqual({ kept: true })
    using connection = await openCluster()
    using another = createClusterTarget({ connection, namespace: place.namespace, stack: testedStack })
    await lease.renew()
    expect(await another.lock.acquire({ holder: 'another', ttlMs, signal })).toMatchObject({
      state: 'held',
      by: { holder: 'first' },
    })
    await lease[Symbol.asyncDispose]()
    const before = lines.length
    await expect.poll(() => lines.length).toBeGreaterThan(before + 100)
    stop.abort()
    await followed
    expect(lines.map(({ text }) => Number(text))).toEqual(lines.map((_, index) => index))
  })
})
