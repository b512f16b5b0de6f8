import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { SteadyClient } from './harness/clients/steady-client.ts'
import { CommandPlace } from './harness/command-place.ts'
import { askVersion, gatewayTo, traefikAddress, version, versionedApi } from './harness/stacks/versioned-api.ts'

const host = 'api.windlass.test'
const perSecond = Number(process.env['REQUESTS_PER_SECOND'] ?? 50)

const api = { ...versionedApi, rollout: { strategy: 'canary', steps: [20, 50], requests: 1_000 } }
const entry = gatewayTo(host)

interface Route {
  readonly spec: { readonly rules: readonly { readonly backendRefs: readonly { readonly name: string }[] }[] }
}

describe('a new version of a service behind Traefik', () => {
  let place: CommandPlace
  let url: string

  beforeAll(async () => {
    place = await CommandPlace.make({ stack: { components: { api, entry } } })
    await place.ends(0, 'deploy')
    url = `http://${await traefikAddress()}/`
    // Every pod of the controller has to know the route.
    const answers = () => Promise.all(Array.from({ length: 20 }, () => ask('x-release', 'old')))
    await vi.waitFor(async () => expect(new Set(await answers())).toEqual(new Set(['1'])), { timeout: 60_000 })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  const ask = async (header: string, value: string) => (await askVersion(url, { host, [header]: value })).version

  /** The share of the new version according to the route, in percent. */
  const share = async () => {
    const [route] = await place.objects('/apis/gateway.networking.k8s.io/v1', 'httproutes')
    const name = (route as unknown as Route | undefined)?.spec.rules[0]?.backendRefs[0]?.name ?? ''
    return Number(/-next-(\d+)-/.exec(name)?.[1] ?? 0)
  }

  /** Deploys under steady requests, and returns the share of each version that clients saw at every step. */
  const deployed = async (change: object, exitCode = 0, ingress = {}) => {
    const seen: Record<string, number> = {}
    const failed: Record<string, number> = {}
    const client = new SteadyClient({
      url,
      perSecond,
      async ask({ fetch }) {
        const reply = await fetch(url, { headers: { host } })
        const answer = await reply.text()
        seen[answer] = (seen[answer] ?? 0) + 1
        if (reply.status !== 200) failed[answer] = (failed[answer] ?? 0) + 1
        return answer
      },
    })
    place.write({ api: { ...api, ...change }, entry: ingress })
    const steps = new Map<number, { looks: number; from: Record<string, number>; to: Record<string, number> }>()
    const command = place.start(['deploy'])
    let isOver = false
    const end = command.ended.finally(() => {
      isOver = true
    })
    while (!isOver) {
      const percent = await share()
      const { looks = 0, from = {} } = steps.get(percent) ?? {}
      // The controller follows a changed route after some seconds.
      steps.set(percent, { looks: looks + 1, from: looks < 10 ? { ...seen } : from, to: { ...seen } })
      await new Promise((resolve) => setTimeout(resolve, 1_000))
    }
    const { stdout, stderr, exitCode: code } = await end
    const served = await client.stop()
    expect(code, `${stdout}\n${stderr}`).toBe(exitCode)
    const newest = (change as typeof api).env.VERSION
    const shares = [...steps].map(([percent, { from, to }]) => {
      const since = Object.keys(to).map((answer) => [answer, (to[answer] ?? 0) - (from[answer] ?? 0)] as const)
      const all = since.reduce((sum, [, count]) => sum + count, 0)
      const own = since.find(([answer]) => answer === newest)?.[1] ?? 0
      return { percent, measured: (100 * own) / all, requests: all }
    })
    return { stdout, shares, failed, served }
  }

  test('gets the share of each step of a canary, and no request fails', async () => {
    const { shares, served, failed } = await deployed(version(2))
    for (const step of [20, 50])
      expect(Math.abs((shares.find(({ percent }) => percent === step)?.measured ?? 0) - step)).toBeLessThan(2)
    expect(served.failures).toEqual([])
    expect(failed).toEqual({})
  })

  test('is stopped at its first step if one request in ten fails', async () => {
    const { stdout, shares, failed, served } = await deployed(version(3, 0.1), 3)
    expect(stdout).toMatch(/20 % of requests go to release 3: \d+ of \d+ failed \(release 2: 0 of [\d,]+\)/)
    expect(shares.map(({ percent }) => percent).toSorted()).toEqual([0, 20])
    expect(Object.keys(failed)).toEqual(['3'])
    expect(served.failures).toEqual([])
    expect(await ask('x-release', 'new')).toBe('2')
  })

  test('gets all requests at once in a blue-green release, and none fails', async () => {
    const rollout = { strategy: 'blue-green', requests: 300, keepMinutes: 0 }
    const { stdout, shares, served, failed } = await deployed({ ...version(4), rollout })
    expect(stdout).not.toContain('was not seen to reach')
    expect(shares.find(({ percent }) => percent === 100)?.measured).toBe(100)
    expect(served.failures).toEqual([])
    expect(failed).toEqual({})
  })

  test('harms only its share if it crashes', async () => {
    const { stdout, failed, served } = await deployed({ env: { ...version(5).env, CRASHES: '40' } }, 3)
    expect(Object.keys(failed).filter((answer) => answer.includes('404'))).toEqual([])
    expect(Object.values(failed).reduce((sum, count) => sum + count, 0)).toBeLessThan(0.2 * served.requests)
    expect(stdout).toContain('must serve 20 % of requests well')
  })

  test.each([1, 2])(
    'harms only its share with sticky balancing and %i replicas',
    { tags: 'rare' },
    async (replicas) => {
      const sticky = { balancing: 'sticky' }
      place.write({ api: { rollout: undefined, replicas }, entry: sticky })
      await place.ends(0, 'deploy')
      place.write({ api: version(6), entry: sticky })
      expect((await place.run('plan')).stdout).toContain('may change their replica')
      const { stdout, failed, served } = await deployed(
        { replicas, env: { ...version(6).env, CRASHES: '40' } },
        3,
        sticky,
      )
      expect(Object.keys(failed).filter((answer) => answer.includes('404'))).toEqual([])
      expect(Object.values(failed).reduce((sum, count) => sum + count, 0)).toBeLessThan(0.2 * served.requests)
      expect(stdout).toContain('must serve 20 % of requests well')
    },
  )
})
