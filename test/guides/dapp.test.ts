import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createPublicClient, getAddress, http, parseAbi } from 'viem'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { statusesDuring } from '../support/harness/steady-client.ts'
import { Reader, readGuide } from './runner/reader.ts'

const page = 'docs/setup/programs.md'

test('clients get the old page, contract and packages after each rollback, and lose no request', async () => {
  const reader = new Reader()
  const steps = readGuide(page)
  const startOf = (heading: string) => steps.findIndex(({ section }) => section === heading)
  const [firstChange, reset] = [startOf('Edit a README'), startOf('Reset the chain')]
  await reader.follow(steps.slice(0, firstChange))

  const addresses: string[] = []
  const statuses = await statusesDuring('http://localhost:8080/api/visits', async () => {
    for (const step of steps.slice(firstChange, reset)) {
      await reader.follow([step])
      const { address } = JSON.parse(await reader.run('curl -s localhost:8080/api/book'))
      expect(await reader.run('curl -s localhost:8080')).toContain(`Contract ${address}`)
      if (address !== addresses.at(-1)) addresses.push(address)
    }
  })
  expect(statuses).toEqual([200])
  expect(addresses).toEqual([addresses[0], expect.any(String), addresses[0]])

  await reader.follow(steps.slice(reset))
})

test('Ignition and forge script deploy the edited contract on anvil, also after a reset', async () => {
  const reader = new Reader()
  // Hardhat needs a recent Node.js.
  await reader.run(`export PATH="${dirname(process.execPath)}:$PATH"`)
  const steps = readGuide('docs/setup/contracts.md')
  const client = createPublicClient({ transport: http('http://127.0.0.1:8545') })
  const abi = parseAbi(['function title() view returns (string)'])
  const titles = async () => {
    const addresses = (await reader.run('windlass status')).match(/0x[0-9a-f]{40}/gi) ?? []
    return Promise.all(
      addresses.map((address) => client.readContract({ address: getAddress(address), abi, functionName: 'title' })),
    )
  }
  const changes = ['Change the contract', 'Reset the chain']
  await reader.follow(steps.filter(({ section }) => !changes.includes(section)))
  expect(await titles()).toEqual(['First edition', 'First edition'])
  for (const change of changes) {
    await reader.follow(steps.filter(({ section }) => section === change))
    expect(await titles()).toEqual(['Second edition', 'Second edition'])
  }
})

/** Version 2.1 of the package has removed its `json`. */
const pythonApi = `from http.server import BaseHTTPRequestHandler, HTTPServer
from itsdangerous import __version__, json

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(__version__).encode())

HTTPServer(('127.0.0.1', 8090), Handler).serve_forever()
`

test('a breaking upgrade in a virtual environment is rolled back', async () => {
  const reader = new Reader()
  const markdown = readFileSync(join(import.meta.dirname, '../..', page), 'utf8')
  const { api } = parse(/^## Python$.*?```yaml\n(.*?)```/ms.exec(markdown)?.[1] ?? '')
  const stack = { name: 'python', components: { api: { ...api, ports: { http: 8090 } } } }
  mkdirSync(join(reader.directory, 'api'))
  writeFileSync(join(reader.directory, 'windlass.yaml'), JSON.stringify(stack))
  writeFileSync(join(reader.directory, 'api/api.py'), pythonApi)
  await reader.run('echo itsdangerous==2.0.1 >api/requirements.txt && windlass up --detach')
  const failure = await reader.run('echo itsdangerous==2.2.0 >api/requirements.txt && windlass deploy', 3)
  expect(failure).toMatch(/ImportError.*serves again and is verified/s)
  expect(await reader.run('curl -s 127.0.0.1:8090')).toBe('"2.0.1"')
})
