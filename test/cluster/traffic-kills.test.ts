import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { describe, type ExpectStatic, test } from 'vitest'
import { WebSocket } from 'ws'
import { CommandPlace } from './harness/command-place.ts'
import { askVersion, gatewayTo, traefikAddress, version, versionedApi } from './harness/stacks/versioned-api.ts'

const requests = 20_000
/** Each sends its next request once the last is answered, so that a busy machine is not overrun. */
const clients = 8

/** Version 1 behind a Gateway that keeps clients on their replica. */
async function deployed(expect: ExpectStatic) {
  const host = `api-${randomUUID().slice(0, 8)}.windlass.test`
  const entry = { ...gatewayTo(host), balancing: 'sticky' }
  const place = await CommandPlace.make({ stack: { components: { api: versionedApi, entry } } })
  const url = `http://${await traefikAddress()}/`
  const ask = (headers = {}) => askVersion(url, { host, ...headers })
  const versions = async (length: number, headers = {}) =>
    new Set(await Promise.all(Array.from({ length }, async () => (await ask(headers)).version)))
  const start = async () => {
    await place.ends(0, 'deploy')
    await expect.poll(() => versions(20)).toEqual(new Set(['1']))
  }

  /** Kills the deploy at each share, measures that share meanwhile, and promotes it once the next deploy has taken over. */
  async function release(strategy: string, steps: Record<number, () => Promise<void>>): Promise<void> {
    const answers: string[] = []
    let isOver = false
    const sending = Array.from({ length: clients }, async () => {
      while (!isOver) answers.push(await ask().then((answer) => answer.version, String))
    })
    using ending = new DisposableStack()
    ending.defer(() => {
      isOver = true
    })
    const shareOf = (some: readonly string[]) => (100 * some.filter((answer) => answer === '2').length) / some.length
    place.write({ api: { ...version(2), rollout: { strategy, confirm: true } } })
    let command = place.start(['deploy'])
    for (const [percent, look] of Object.entries(steps)) {
      const waits = new RegExp(`waiting: ${percent} % of requests go to release .* waits for .windlass promote.`)
      await command.line(waits)
      command.signal('SIGKILL')
      await command.ended
      const refused = place.run('promote')
      // The controller follows a changed route after some seconds.
      await expect.poll(() => Math.abs(shareOf(answers.slice(-200)) - Number(percent))).toBeLessThan(2)
      await look()
      const from = answers.length
      const said = await refused
      expect([said.exitCode, said.stdout], said.stderr).toEqual([1, expect.stringContaining(`killed at ${percent} %`)])
      command = place.start(['deploy'])
      await command.line(waits)
      await expect.poll(() => answers.length).toBeGreaterThan(Math.max(from + 1_000, percent === '100' ? requests : 0))
      const measured = answers.slice(from)
      expect(Math.abs(shareOf(measured) - Number(percent))).toBeLessThan(2)
      await place.ends(0, 'promote')
    }
    const { exitCode, stdout, stderr } = await command.ended
    ending.dispose()
    await Promise.all(sending)
    expect(exitCode, `${stdout}\n${stderr}`).toBe(0)
    const failures = answers.filter((answer) => answer !== '1' && answer !== '2')
    expect(failures).toEqual([])
    expect(await versions(20)).toEqual(new Set(['2']))
  }
  return { host, url, ask, versions, start, release, [Symbol.asyncDispose]: () => place[Symbol.asyncDispose]() }
}

describe.concurrent('a release that is killed at each step of 20,000 requests', {
  tags: 'rare',
  timeout: 1_800_000,
}, () => {
  test('as a canary keeps the share of each step, and its clients their version', async ({ expect }) => {
    await using api = await deployed(expect)
    await api.start()
    const clientsStay = async () => {
      const found = await Promise.all(Array.from({ length: 8 }, () => api.ask()))
      await Promise.all(
        found.map(async (one) => expect(await api.versions(5, { cookie: one.cookie })).toEqual(new Set([one.version]))),
      )
    }
    const testersChoose = async () => {
      expect(await api.versions(3, { 'x-release': 'new' })).toEqual(new Set(['2']))
      expect(await api.versions(3, { 'x-release': 'old' })).toEqual(new Set(['1']))
    }
    await api.release('canary', { 5: testersChoose, 25: clientsStay, 50: clientsStay, 100: testersChoose })
  })

  test('as blue-green is open to testers first, and keeps open WebSockets on the old version', async ({ expect }) => {
    await using api = await deployed(expect)
    await api.start()
    const connect = async () => {
      const socket = new WebSocket(api.url.replace('http', 'ws'), { headers: { host: api.host } })
      await once(socket, 'open')
      return socket
    }
    const versionOn = async (socket: WebSocket) => {
      expect(socket.readyState).toBe(WebSocket.OPEN)
      socket.send('version?')
      return String((await once(socket, 'message'))[0])
    }
    const earlier = await connect()
    await api.release('blue-green', {
      0: () => expect.poll(() => api.versions(3, { 'x-release': 'new' })).toEqual(new Set(['2'])),
      100: async () => {
        const later = await connect()
        expect([await versionOn(earlier), await versionOn(later)]).toEqual(['1', '2'])
        later.terminate()
      },
    })
    await expect.poll(() => earlier.readyState).toBe(WebSocket.CLOSED)
  })
})
