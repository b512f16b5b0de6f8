import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'

/** The limit must expire, but only after a busy machine has started the program three times. */
const readySeconds = 20

async function failureOf(program: string): Promise<string> {
  await using place = await Place.make()
  const api = {
    kind: 'service',
    run: [process.execPath, '-e', program],
    ports: { http: place.ports.rpc },
    healthPath: '/',
  }
  const environments = { here: { target: 'local', timeouts: { readySeconds } } }
  place.write('windlass.yaml', JSON.stringify({ name: 'shop', components: { api }, environments }))
  const { stdout, stderr } = await place.run(['deploy', '--env', 'here'])
  return stdout + stderr
}

test('a program that has crashed twice and is starting again is not called slow', async () => {
  const program = `const file = process.env.WINDLASS_DATA_DIR + '/runs'
    fs.appendFileSync(file, '.')
    if (fs.statSync(file).size < 3) throw new Error('schema ' + 'is locked')
    setInterval(() => {}, 1000)`
  const text = await failureOf(program)
  expect(text).toMatch(/after 2 restarts.*exited with code 1.*schema is locked/s)
  expect(text).not.toContain('only slow')
})

test('a refused probe names the host that it sent', async () => {
  const program = `http.createServer((request, response) => response.writeHead(400).end('got ' + request.headers.host))
    .listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')`
  expect(await failureOf(program)).toMatch(/answers 400 to the host (\S+), which it must accept: got \1/)
})
