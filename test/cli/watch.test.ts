import { beforeEach, expect, test } from 'vitest'
import { needsProgram } from '../support/harness/needs-program.ts'
import { Place } from '../support/harness/place.ts'

const program = (answer: string) => `
import { createServer } from 'node:http'
createServer((_, reply) => reply.end('${answer}')).listen(Number(process.env.WINDLASS_HTTP_PORT), '127.0.0.1')
`

let place: Place
beforeEach(async () => {
  place = await Place.make()
  const components = { api: { kind: 'service', image: './api.mjs', ports: { http: place.ports.api }, healthPath: '/' } }
  place.write('api.json', JSON.stringify({ name: 'api', components, environments: { local: { target: 'local' } } }))
  place.write('api.mjs', program('first'))
  return () => place[Symbol.asyncDispose]()
})

async function answer(port = place.ports.api): Promise<string> {
  return (await fetch(`http://127.0.0.1:${port}`)).text()
}

test('up --watch deploys changed code, and ends when another command stops the release', async () => {
  const up = place.start(['up', '--watch', 'api.json'])
  await up.line(/^healthy: release 1/)
  expect(await answer()).toBe('first')
  place.write('api.mjs', program('second'))
  await up.line(/^healthy: release 2/)
  expect(await answer()).toBe('second')
  await place.done(['rollback', '1'])
  expect(await answer()).toBe('first')
  await place.done(['restart', 'api'])
  expect(await answer()).toBe('first')
  await place.done(['down', '--yes'])
  expect(await up.ended).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('another command has stopped') })
})

test('up --watch observes an edit until a newer one follows, and rolls back a crash', async () => {
  const up = place.start(['up', '--watch', '--observe', '8', 'api.json'])
  await up.line(/^healthy: release 1/)
  const answers = (text: string) => expect.poll(() => answer()).toBe(text)
  place.write('api.mjs', program('second'))
  await answers('second')
  place.write('api.mjs', `${program('third')}setTimeout(() => process.exit(1), 4000)`)
  await up.line(/a new edit ended the wait|a newer edit follows/)
  await up.line(/^Release \d+ serves again/)
  await answers('second')
})

test('a second stack gets free ports with one option, and keeps them', async () => {
  await place.done(['up', '--detach', 'api.json'])
  const beside = ['--home', 'beside']
  place.write('api.mjs', program('beside'))
  const { stderr, exitCode } = await place.run([
    ...beside,
    'up',
    '--detach',
    '--no-rollback',
    '--timeout',
    '3',
    'api.json',
  ])
  expect(exitCode, stderr).toBe(1)
  await place.done([...beside, 'up', '--detach', '--free-ports', 'api.json'])
  const port = place.ports.api + 100
  expect(await answer(port)).toBe('beside')
  await place.done([...beside, 'deploy', 'api.json'])
  expect(await answer(port)).toBe('beside')
  expect(await answer()).toBe('first')
  await place.done([...beside, 'down', '--yes', '--volumes'])
})

test('a Python program finds the component that it needs, and is deployed with its changes', async (context) => {
  needsProgram(context, 'python3')
  const http = place.ports.rpc
  const server = (answer: string) => `
import http.server, os, urllib.request

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        address = f"http://{os.environ['API_HOST']}:{os.environ['API_PORT']}"
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'${answer} ' + urllib.request.urlopen(address).read())

http.server.HTTPServer(('127.0.0.1', int(os.environ['WINDLASS_HTTP_PORT'])), Handler).serve_forever()
`
  const { components, ...stack } = JSON.parse(place.read('api.json'))
  const web = { kind: 'service', run: ['python3', 'web.py'], ports: { http }, healthPath: '/', needs: ['api'] }
  place.write('web.json', JSON.stringify({ ...stack, components: { ...components, web } }))
  place.write('web.py', server('first asks'))
  await place.done(['up', '--detach', 'web.json'])
  expect(await answer(http)).toBe('first asks first')
  place.write('web.py', server('second asks'))
  await place.done(['deploy', 'web.json'])
  expect(await answer(http)).toBe('second asks first')
  await place.done(['rollback'])
  expect(await answer(http)).toBe('first asks first')
})
