import { cpSync, rmSync } from 'node:fs'
import { describe, expect, type TestContext, test, vi } from 'vitest'
import { allPods, CachePods, canRunCachePods } from '../../testing/cache-pods.ts'

/** An election waits 5 s for missing pods. */
const impatient = { pod: { startupSeconds: 15 } }

const until = <Result>(check: () => Result | Promise<Result>) =>
  vi.waitFor(check, { timeout: 120_000, interval: 1_000 })

/** Waits until these pods and their Sentinels follow one master, and returns it. */
function agreedMaster(pods: CachePods, running = allPods): Promise<number> {
  return until(async () => {
    const roles = await Promise.all(running.map((pod) => pods.redis(pod, 'role')))
    const master = running[roles.findIndex((role) => role.startsWith('master'))] ?? -1
    for (const [index, pod] of running.entries()) {
      if (pod !== master) expect(roles[index]).toMatch(new RegExp(`^slave\ndemo-cache-${master}.*\nconnected`, 's'))
      expect(await pods.sentinel(pod, 'get-master-addr-by-name')).toContain(`demo-cache-${master}.`)
      expect(await pods.redis(pod, 'info', 'persistence')).toMatch(
        /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/,
      )
    }
    return master
  })
}

async function expectValue(pods: CachePods, value: string, running = allPods): Promise<void> {
  await agreedMaster(pods, running)
  for (const pod of running) expect(await pods.redis(pod, 'get', 'key')).toBe(value)
}

async function write(pods: CachePods, value: string, running = allPods): Promise<void> {
  expect(await pods.redis(await agreedMaster(pods, running), 'set', 'key', value)).toBe('OK')
  await until(() => expectValue(pods, value, running))
}

async function stoppedCache({ onTestFailed, onTestFinished }: TestContext, settings?: object): Promise<CachePods> {
  const pods = await CachePods.create(settings)
  onTestFinished(() => pods[Symbol.asyncDispose]())
  onTestFailed(() => void process.stderr.write(allPods.map((pod) => `pod ${pod}:\n${pods.log(pod)}`).join('\n')))
  return pods
}

/** Starts a cache whose master is pod 0, and writes `old`. */
async function runningCache(context: TestContext, settings?: object): Promise<CachePods> {
  const pods = await stoppedCache(context, settings)
  pods.start(allPods)
  await write(pods, 'old')
  expect(await agreedMaster(pods)).toBe(0)
  return pods
}

async function untilSentinelsKnowReplicas(pods: CachePods): Promise<void> {
  for (const pod of allPods)
    await until(async () =>
      expect((await pods.sentinel(pod, 'replicas')).match(/slave-priority\n100/g)).toHaveLength(2),
    )
}

/** Lets pod 0 crash, writes `new` to its successor, and lets the other pods crash too. */
async function crashAfterFailover(pods: CachePods): Promise<void> {
  await untilSentinelsKnowReplicas(pods)
  await pods.kill([0])
  await write(pods, 'new', [1, 2])
  await pods.kill(allPods)
}

function loseVolume(pods: CachePods, pod: number): void {
  rmSync(pods.volume(pod), { recursive: true })
}

describe.skipIf(!canRunCachePods).concurrent('a replicated cache (needs Redis and root)', () => {
  test('keeps the writes after a failover when all pods restart', async (context) => {
    const pods = await runningCache(context)
    await crashAfterFailover(pods)
    pods.start(allPods)
    await expectValue(pods, 'new')
  })

  test('waits for a late pod with the newest data', async (context) => {
    const pods = await runningCache(context)
    await crashAfterFailover(pods)
    loseVolume(pods, 1)
    pods.start([0, 1])
    await until(() => expect(pods.log(0)).toContain('Waiting up to 60 s for demo-cache-2'))
    pods.start([2])
    await expectValue(pods, 'new')
  })

  test('starts without a pod that stays away, which joins later', async (context) => {
    const pods = await runningCache(context, impatient)
    await crashAfterFailover(pods)
    pods.start([0])
    await until(() => expect(pods.log(0)).toContain('An election needs 2 pods. Waiting for demo-cache-1 demo-cache-2.'))
    pods.start([2])
    await expectValue(pods, 'new', [0, 2])
    await write(pods, 'newest', [0, 2])
    pods.start([1])
    await expectValue(pods, 'newest')
  })

  test('does not start on new volumes while a pod is missing', async (context) => {
    const pods = await runningCache(context, impatient)
    await pods.kill(allPods)
    for (const pod of [0, 1]) loseVolume(pods, pod)
    pods.start([0, 1])
    await until(() => expect(pods.log(0)).toContain('All reachable pods have new volumes'))
    pods.start([2])
    await expectValue(pods, 'old')
  })

  test.for([true, false])(
    'replaces a master that returns without its volume (persistence: %s)',
    async (persistence, context) => {
      const pods = await runningCache(context, { config: { persistence } })
      await untilSentinelsKnowReplicas(pods)
      await pods.kill([0])
      loseVolume(pods, 0)
      pods.start([0])
      await expectValue(pods, 'old')
    },
  )

  test('promotes a running replica if the Sentinels do not', async (context) => {
    const pods = await runningCache(context, impatient)
    await untilSentinelsKnowReplicas(pods)
    for (const pod of allPods) await pods.sentinel(pod, 'set', 'quorum', '4')
    await pods.kill([0], ['redis'])
    loseVolume(pods, 0)
    pods.start([0], ['redis'])
    await expectValue(pods, 'old')
  })

  test('prefers data to newer files without keys, even if the Sentinels name their pod', async (context) => {
    const pods = await runningCache(context)
    await pods.kill([1, 2], ['redis'])
    await pods.redis(0, 'flushall')
    await pods.redis(0, 'bgrewriteaof')
    await agreedMaster(pods, [0])
    await pods.kill([0], ['redis'])
    pods.start(allPods, ['redis'])
    await expectValue(pods, 'old')
  })

  test('does not promote an empty replica whose master is lost before the first sync', async (context) => {
    const pods = await runningCache(context, impatient)
    await untilSentinelsKnowReplicas(pods)
    await pods.redis(0, 'config', 'set', 'repl-diskless-sync-delay', '600')
    await pods.kill([1, 2], ['redis'])
    loseVolume(pods, 1)
    pods.start([1], ['redis'])
    await until(async () => expect(await pods.redis(1, 'role')).toMatch(/^slave/))
    await pods.kill([0])
    pods.start([2], ['redis'])
    await expectValue(pods, 'old', [1, 2])
  })

  test('serves restored volumes after a failover', async (context) => {
    const pods = await runningCache(context)
    const copy = (from: string, to: string) => cpSync(from, to, { recursive: true, preserveTimestamps: true })
    for (const pod of allPods) copy(pods.volume(pod), `${pods.volume(pod)}.backup`)
    await crashAfterFailover(pods)
    for (const pod of allPods) {
      loseVolume(pods, pod)
      copy(`${pods.volume(pod)}.backup`, pods.volume(pod))
    }
    pods.start(allPods)
    await expectValue(pods, 'old')
  })

  test('grows from a single server, and hands over before its master stops', async (context) => {
    const pods = await stoppedCache(context)
    pods.start([0], ['redis'], { WINDLASS_MASTER_NAME: '' })
    await until(async () => expect(await pods.redis(0, 'set', 'key', 'old')).toBe('OK'))
    pods.start([1, 2])
    for (const pod of [1, 2]) await until(async () => expect(await pods.redis(pod, 'get', 'key')).toBe('old'))
    await pods.kill([0])
    pods.start([0])
    const master = await agreedMaster(pods)
    await untilSentinelsKnowReplicas(pods)
    await pods.runStopHook(master)
    expect(await agreedMaster(pods)).not.toBe(master)
    await expectValue(pods, 'old')
  })
})
