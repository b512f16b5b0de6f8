import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { Place } from '../support/harness/place.ts'

/** Answers with status 500 while a file exists. */
const api = `import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
const answer = (_, reply) => reply.writeHead(existsSync(process.env.WINDLASS_DATA_DIR + '/broken') ? 500 : 200).end()
createServer(answer).listen(Number(process.env.WINDLASS_HTTP_PORT), '127.0.0.1')
`
const patiently = { timeout: 120_000 }

test('a watcher delivers a problem although it is killed while its receiver is down', async () => {
  await using place = await Place.make()
  using receiver = await messageReceiver()
  const url = { from: 'file', path: 'hook' }
  const components = {
    api: { kind: 'service', image: './api.mjs', ports: { http: place.ports.api }, healthPath: '/' },
    watcher: {
      kind: 'watcher',
      notify: [{ kind: 'webhook', url }],
      heartbeat: url,
      afterSeconds: 5,
      ports: { api: place.ports.metrics },
    },
  }
  place.write('api.mjs', api)
  place.write('hook', `${receiver.url}\r\n`)
  place.write('stack.json', JSON.stringify({ name: 'shop', components }))
  await place.done(['deploy', 'stack.json'])
  expect((await place.done(['events', '--send-test'])).stdout).toContain('webhook: accepted\nheartbeat: accepted\n')
  const delivery = async () => {
    const { checks } = JSON.parse((await place.run(['go-live', 'stack.json', '--json'])).stdout)
    return checks.find(({ id }: { id: string }) => id === 'alert-delivered')
  }
  expect(await delivery()).toMatchObject({ state: 'pass', detail: 'a test was accepted by webhook, heartbeat' })
  const titles = () => receiver.messages.map(({ title }) => title)
  await expect.poll(titles, patiently).toContain('Release 1 (deploy) is deployed.')

  receiver.state.isDown = true
  expect(await delivery()).toMatchObject({ state: 'fail', detail: expect.stringContaining('webhook: ') })
  place.write('home/data/api-0/broken', '')
  const events = async () => (await place.done(['events'])).stdout
  await expect.poll(events, patiently).toContain('webhook does not take messages')
  const status = JSON.parse(readFileSync(join(place.home, 'status/processes%2Fwatcher.json'), 'utf8'))
  process.kill(status.replicas[0].process.pid, 'SIGKILL')
  receiver.state.isDown = false
  await expect.poll(titles, patiently).toContainEqual(expect.stringMatching(/^api-0 is not ready/))
  expect((await place.run(['acknowledge', 'db', '--until', '8h'])).stderr).toMatch(/No open alarm matches.*api-0/s)
  await place.done(['acknowledge', 'api-0', '--until', '8h'])
  expect(await events()).toMatch(/not over: api-0.*acknowledged until/)

  await place.done(['down', '--yes'])
  expect(await events()).toMatch(/problem +api-0 is not ready.*not over: api-0.*this is what it has stored/s)
})
