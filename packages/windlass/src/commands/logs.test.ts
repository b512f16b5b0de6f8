import { expect, test } from 'vitest'
import { inTimeOrder, interleaved } from './logs.ts'

const line = (replica: string, second: number | undefined) => ({
  component: 'node',
  replica,
  text: `written at ${second}`,
  timeMs: second && second * 1_000,
})

test('lines of several replicas are sorted by time; a line without a time stays after the one before it', async () => {
  async function* lines() {
    yield* [line('node-0', 1), line('node-0', undefined), line('node-0', 4), line('node-1', 2), line('node-1', 3)]
  }
  const written = await Array.fromAsync(lines())
  const ordered = await Array.fromAsync(inTimeOrder(lines(), { follow: false }))
  expect(ordered.map((found) => written.findIndex(({ text }) => text === found.text))).toEqual([0, 1, 3, 4, 2])
})

test('a line is printed before the next one arrives', async () => {
  async function* lines() {
    yield line('node-0', 1)
    await new Promise(() => undefined)
  }
  const first = await inTimeOrder(lines(), { follow: true }).next()
  expect(first.value).toMatchObject({ replica: 'node-0' })
})

test('the lines of other replicas are printed although one log cannot be read', async () => {
  async function* lines() {
    yield line('node-0', 1)
    throw new Error('its machine is lost')
  }
  const ordered = inTimeOrder(lines(), { follow: false })
  expect((await ordered.next()).value).toMatchObject({ replica: 'node-0' })
  await expect(ordered.next()).rejects.toThrow('its machine is lost')
})

test('a log that fails is reported after its lines, although another one goes on', async () => {
  const line = { component: 'api', replica: 'api-0', text: 'started' }
  async function* failing() {
    yield line
    throw new Error('The log is gone.')
  }
  async function* silent() {
    yield await new Promise<never>(() => undefined)
  }
  const lines = interleaved([silent(), failing()])
  expect((await lines.next()).value).toBe(line)
  await expect(lines.next()).rejects.toThrow('The log is gone.')
})
