import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { CommandPlace } from './harness/command-place.ts'
import { SteadyClient } from './harness/steady-client.ts'
import { askVersion, gatewayTo, traefikAddress, version, versionedApi } from './harness/versioned-api.ts'

const host = `api-${randomUUID().slice(0, 8)}.windlass.test`
const perSecond = Number(process.env['REQUESTS_PER_SECOND'] ?? 100)
const requests = 20_000

describe('a release whose command is killed at each step, under 20,000 requests', {
  tags: 'rare',
  timeout: 1_800_000,
}, () => {
  let place: CommandPlace
  let url: string
  const ask = (headers = {}) => askVersion(url, { host, ...headers })
  const versions = async (length: number, headers = {}) => {
    const answers = await Promise.all(Array.from({ length }, () => ask(headers)))
    return answers.map((answer) => answer.version)
  }

  beforeAll(async () => {
    const entry = { ...gatewayTo(host), balancing: 'sticky' }
    place = await CommandPlace.make({ stack: { components: { api: versionedApi, entry } } })
    await place.ends(0, 'deploy')
    url = `http://${await traefikAddress()}/`
    await vi.waitFor(async () => expect(new Set(await versions(20))).toEqual(new Set(['1'])), {
      timeout: 120_000,
      interval: 1_000,
    })
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  /** Kills the deploy at each share, measures that share meanwhile, and promotes it once the next deploy has taken over. */
  async function release(next: number, rollout: object, steps: Record<number, () => Promise<void>>): Promise<void> {
    const answers: string[] = []
    await using client = new SteadyClient({
      url,
      perSecond,
      async ask({ fetch }) {
        const reply = await fetch(url, { headers: { host } })
        if (reply.status !== 200) throw new Error(`status ${reply.status}`)
        answers.push(await reply.text())
        return ''
      },
    })
    const shareSince = (from: number) =>
      (100 * answers.slice(from).filter((answer) => answer === `${next}`).length) / answers.slice(from).length
    place.write({ api: { ...version(next), rollout: { ...rollout, confirm: true } } })
    let command = place.start(['deploy'])
    for (const [percent, look] of Object.entries(steps)) {
      const waits = new RegExp(`waiting: ${percent} % of requests go to release .* waits for .windlass promote.`)
      await command.line(waits)
      command.signal('SIGKILL')
      await command.ended
      const refused = place.run('promote')
      // The controller follows a changed route after some seconds.
      await expect.poll(() => Math.abs(shareSince(-200) - Number(percent))).toBeLessThan(2)
      const from = answers.length
      await look()
      await expect.poll(() => answers.length - from).toBeGreaterThan(requests / Object.keys(steps).length)
      console.info(`step ${percent}: ${shareSince(from).toFixed(2)} % of ${answers.length - from} requests`)
      expect(Math.abs(shareSince(from) - Number(percent))).toBeLessThan(2)
      const said = await refused
      expect([said.exitCode, said.stdout], said.stderr).toEqual([1, expect.stringContaining(`killed at ${percent} %`)])
      command = place.start(['deploy'])
      await command.line(waits)
      await place.ends(0, 'promote')
    }
    const { exitCode, stdout, stderr } = await command.ended
    expect(exitCode, `${stdout}\n${stderr}`).toBe(0)
    const served = await client.stop()
    console.info(`${served.failures.length} of ${served.requests} requests failed`)
    expect(served.failures).toEqual([])
    expect(new Set(await versions(20))).toEqual(new Set([`${next}`]))
  }

  test('a canary keeps the share of each step, and its clients their version', async () => {
    const clientsStay = async () => {
      const clients = await Promise.all(Array.from({ length: 20 }, () => ask()))
      for (const { version: first, cookie } of clients)
        expect(await versions(5, { cookie })).toEqual(Array(5).fill(first))
    }
    const testersChoose = async () => {
      expect(await versions(3, { 'x-release': 'new' })).toEqual(['2', '2', '2'])
      expect(await versions(3, { 'x-release': 'old' })).toEqual(['1', '1', '1'])
    }
    await release(2, { strategy: 'canary' }, { 5: testersChoose, 25: clientsStay, 50: clientsStay, 100: testersChoose })
  })

  test('blue-green is open to testers first, and keeps open WebSockets on the old version', async () => {
    const connect = async () => {
      const socket = new WebSocket(url.replace('http', 'ws'), { headers: { host } })
      await once(socket, 'open')
      return socket
    }
    const versionOn = async (socket: WebSocket) => {
      expect(socket.readyState).toBe(WebSocket.OPEN)
      socket.send('version?')
      return String((await once(socket, 'message'))[0])
    }
    const { version: old } = await ask()
    const earlier = await connect()
    const steps = {
      0: () => expect.poll(() => versions(1, { 'x-release': 'new' })).toEqual(['3']),
      100: async () => {
        const later = await connect()
        expect([await versionOn(earlier), await versionOn(later)]).toEqual([old, '3'])
        later.terminate()
      },
    }
    await release(3, { strategy: 'blue-green' }, steps)
    await expect.poll(() => earlier.readyState).toBe(WebSocket.CLOSED)
  })
})
