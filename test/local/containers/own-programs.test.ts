import { expect, test } from 'vitest'
import { runnableImage } from '../../../packages/local/testing/containers.ts'
import { Place } from '../../support/harness/place.ts'

/** Asks the chain and the database under the addresses that it was given. */
const api = `
import http.server, json, os, socket, urllib.request

def height():
    url = f"http://{os.environ['NODE_HOST']}:{os.environ['NODE_PORT']}"
    call = json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': 'eth_blockNumber'}).encode()
    request = urllib.request.Request(url, call, {'content-type': 'application/json'})
    return json.load(urllib.request.urlopen(request))['result']

def database():
    # PostgreSQL answers with one letter whether it encrypts.
    with socket.create_connection((os.environ['DATABASE_HOST'], os.environ['DATABASE_PORT'])) as connection:
        connection.sendall(bytes([0, 0, 0, 8, 4, 210, 22, 47]))
        return connection.recv(1).decode()

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({'height': height(), 'database': database()}).encode())

http.server.HTTPServer(('127.0.0.1', int(os.environ['WINDLASS_HTTP_PORT'])), Handler).serve_forever()
`

test('a chain, PostgreSQL in a container and a Python service start, survive a bad change and stop', async (context) => {
  const postgres = runnableImage(context, ['docker.io/library/postgres:17', 'docker.io/library/postgres:15'])
  await using place = await Place.make({ ownProcess: true })
  await place.done(['init', '--from', 'programs'])
  const text = place
    .read('windlass.yaml')
    .replace(/run: \[.*\]/, 'run: [python3, api.py]')
    .replace(/image: .*postgres:\d+/, `image: ${postgres}`)
  place.write('windlass.yaml', text)
  place.write('api.py', api)
  await place.done(['up', '--detach', '--free-ports'])
  const { rows } = JSON.parse((await place.done(['status', '--json'])).stdout)
  const { addresses } = rows.find(({ component }: { component: string }) => component === 'web')
  const answer = async () => (await fetch(`http://${addresses.http}/`)).json()
  expect(await answer()).toEqual({ height: expect.stringMatching(/^0x[1-9a-f]/), database: 'N' })

  place.write('api.py', api.replace('send_response(200)', 'send_response(500)'))
  const failed = await place.run(['deploy', '--timeout', '20'])
  expect([failed.exitCode, failed.stdout]).toEqual([3, expect.stringMatching(/web-0 .*answers 500/)])
  expect(await answer()).toMatchObject({ database: 'N' })
  await place.done(['down', '--yes'])
  await expect(answer()).rejects.toThrow()
})
