import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { chromium } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { storageContract } from '../../../packages/chain/testing/storage-contract.ts'
import { browserPath } from '../../../packages/dashboard/testing/open-browser.ts'
import { Place } from '../../support/harness/place.ts'

const run = promisify(execFile)
/** They come from npm and PyPI, and are large. ethers, viem and web3.js are tested with the node itself. */
const mayInstall = process.env['CI'] !== undefined

let place: Place
let directory: string
let urls: { readonly HTTP: string; readonly WS: string }

beforeAll(async () => {
  place = await Place.make()
  directory = await mkdtemp(join(tmpdir(), 'windlass-libraries-'))
  const off = { enabled: false }
  place.writeStack({ components: [{ node: { replicas: 1 }, traffic: off, detector: off }] })
  await place.done(['up', '--detach', 'stack.yaml'])
  urls = { HTTP: `http://127.0.0.1:${place.ports.rpc}`, WS: `ws://127.0.0.1:${place.ports.rpc + 1}` }
})
afterAll(async () => {
  await place?.[Symbol.asyncDispose]()
  await rm(directory, { recursive: true, force: true })
})

/** Runs a script that deploys a contract, stores 42 and prints the values of its events. */
async function session(program: string, words: readonly string[], cwd: string): Promise<string> {
  const env = { ...process.env, ...urls, CONTRACT: JSON.stringify(storageContract) }
  return (await run(program, [...words], { cwd, env })).stdout.trim()
}

/** A busy machine needs minutes to install them. */
const installing = { timeout: 900_000 }

describe.runIf(mayInstall)(
  'a contract is deployed, and its events are read (needs CI=true, to install packages), with',
  installing,
  () => {
    test.each([
      [
        '2',
        'commonjs',
        ['ethers@6', '@nomicfoundation/hardhat-ethers@3', '@nomicfoundation/hardhat-chai-matchers@2', 'chai@4'],
      ],
      ['3', 'module', ['ethers@6', '@nomicfoundation/hardhat-ethers@4']],
    ])('Hardhat %s', async (version, type, packages) => {
      const project = join(directory, `hardhat-${version}`)
      await mkdir(project)
      await writeFile(join(project, 'package.json'), JSON.stringify({ private: true, type }))
      await copyFile(join(import.meta.dirname, `libraries/hardhat-${version}.js`), join(project, 'session.js'))
      const url = JSON.stringify(urls.HTTP)
      const settings =
        version === '2'
          ? `require('@nomicfoundation/hardhat-ethers')\nmodule.exports = { networks: { localhost: { url: ${url} } } }`
          : `import ethers from '@nomicfoundation/hardhat-ethers'\nexport default { plugins: [ethers], networks: { localhost: { type: 'http', url: ${url} } } }`
      await writeFile(join(project, 'hardhat.config.js'), settings)
      await run('npm', ['install', '--no-audit', '--no-fund', `hardhat@${version}`, ...packages], { cwd: project })
      const words = ['exec', '--', 'hardhat', '--network', 'localhost', 'run', '--no-compile', 'session.js']
      expect(await session('npm', words, project)).toBe('42')
    })

    test('web3.py, over HTTP and WebSocket', async () => {
      await run('python3', ['-m', 'venv', 'python'], { cwd: directory })
      await run('python/bin/pip', ['install', '--quiet', 'web3'], { cwd: directory })
      const script = join(import.meta.dirname, 'libraries/web3-session.py')
      expect(await session('python/bin/python', [script], directory)).toBe('42\n42')
    })
  },
)

describe.runIf(existsSync(browserPath))('the chain can be read in a browser by', () => {
  const idsOf = async ({ HTTP, WS }: typeof urls) => {
    const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_chainId' })
    const headers = { 'content-type': 'application/json' }
    const reply = (await (await fetch(HTTP, { method: 'POST', headers, body: request })).json()) as { result: string }
    const socket = new WebSocket(WS)
    socket.onopen = () => socket.send(request)
    const message = await new Promise<MessageEvent>((resolve, reject) => {
      socket.onmessage = resolve
      socket.onerror = reject
    })
    return [reply.result, JSON.parse(message.data).result]
  }

  test('an extension, as wallets are, and a page of this machine', async () => {
    const extension = join(directory, 'extension')
    await mkdir(extension)
    const manifest = { manifest_version: 3, name: 'wallet', version: '1', host_permissions: ['<all_urls>'] }
    await writeFile(
      join(extension, 'manifest.json'),
      JSON.stringify({ ...manifest, background: { service_worker: 'wallet.js' } }),
    )
    await writeFile(join(extension, 'wallet.js'), '')
    const args = ['--no-sandbox', '--disable-background-networking', `--load-extension=${extension}`]
    const context = await chromium.launchPersistentContext(join(directory, 'profile'), {
      ...{ executablePath: browserPath, args, timeout: 120_000 },
      ignoreDefaultArgs: ['--disable-extensions'],
    })
    const server = createServer((_, reply) => reply.end('<title>a page</title>')).listen(0, '127.0.0.1')
    try {
      const wallet = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'))
      expect(await wallet.evaluate(idsOf, urls)).toEqual(['0x539', '0x539'])
      const page = await context.newPage()
      await page.goto(`http://localhost:${(server.address() as { port: number }).port}`)
      expect(await page.evaluate(idsOf, urls)).toEqual(['0x539', '0x539'])
    } finally {
      server.close()
      await context.close()
    }
  })
})
