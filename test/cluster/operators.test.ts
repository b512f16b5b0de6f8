import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { keccak256, stringToHex } from 'viem'
import { privateKeyToAccount } from 'viem/accounts'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer, complaints } from './harness/api-server.ts'
import { entryAddress } from './harness/clients/ask-ingress.ts'
import { CommandPlace } from './harness/command-place.ts'
import { registryImage } from './harness/registry-image.ts'

const host = `rpc-${randomUUID().slice(0, 8)}.tested.example.com`

/** A development account, which has funds. */
const sender = privateKeyToAccount(keccak256(stringToHex('windlass development account 0')))

/** Entries with fields, as in Vault. The autoscaler may add a fourth node, which has no key. */
const store = {
  apiVersion: 'external-secrets.io/v1',
  kind: 'ClusterSecretStore',
  metadata: { name: `windlass-test-${randomUUID().slice(0, 8)}` },
  spec: {
    provider: {
      fake: {
        data: [0, 1, 2].map((node) => ({
          key: `chain/node-${node}`,
          value: JSON.stringify({ key: randomBytes(32).toString('hex'), made: 'today' }),
        })),
      },
    },
  },
}

/** Operators act on schedules of their own, and nothing shows progress meanwhile. */
const scheduled = { timeout: 600_000 }

describe('a chain next to the operators of a production cluster', () => {
  const messages: string[] = []
  let webhook: Server
  let place: CommandPlace

  beforeAll(async () => {
    const { hostname } = new URL(`http://${process.env['REGISTRY']}`)
    webhook = createServer(async (request, response) => {
      messages.push(await text(request))
      response.end('ok')
    }).listen(0, hostname)
    await once(webhook, 'listening')
    const { port } = webhook.address() as AddressInfo
    expect(complaints(store, await apiServer().apply({ object: store }))).toEqual([])
    const alerting = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'alerting' },
      stringData: { slack: `http://${hostname}:${port}/` },
    }
    place = await CommandPlace.make({
      stack: { file: 'test/cluster/fixtures/small-chain.yaml' },
      images: { 'builtin:chain': await registryImage('node') },
      overrides: {
        node: {
          keys: { from: 'external', store: store.metadata.name, key: 'chain', property: 'key' },
          autoscaling: { maxReplicas: 4, poolTransactions: 1 },
          // Enough that neither CPU nor memory usage triggers another node.
          resources: { requests: { cpu: '500m', memory: '448Mi' }, limits: { cpu: '1', memory: '512Mi' } },
        },
        entry: { host, tls: { issuer: 'letsencrypt' } },
        monitoring: {
          scrapeIntervalSeconds: 5,
          thresholds: { restartsPerHour: 1 },
          alerts: { slack: { channel: '#alerts', secret: { name: 'alerting', key: 'slack' } } },
        },
      },
    })
    place.write({ alerting: { kind: 'manifests', objects: [alerting] } })
    await place.ends(0, 'deploy')
  })

  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    await apiServer().remove(store)
    webhook?.close()
  })

  /** Calls the entry over TLS; returns its response and the names in its certificate. */
  async function callEntry(method: string, params: readonly unknown[]) {
    const sent = request({
      ...{ host: await entryAddress(place.namespace), servername: host, rejectUnauthorized: false, agent: false },
      ...{ method: 'POST', headers: { host, 'content-type': 'application/json' } },
    })
    sent.end(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }))
    const [response] = (await once(sent, 'response')) as [IncomingMessage & { readonly socket: TLSSocket }]
    const { subjectaltname: names } = response.socket.getPeerCertificate()
    return { names, body: await text(response) }
  }

  test('starts with keys from a secret store, although one is missing there', async () => {
    const rows = (await place.rows()).filter(({ component }) => component === 'node')
    expect(rows.filter(({ readiness }) => readiness.state === 'ready').length).toBeGreaterThanOrEqual(3)
  })

  test('serves TLS with an issued certificate', async () => {
    const certified = async () => (await callEntry('eth_chainId', [])).names
    await expect.poll(certified, scheduled).toBe(`DNS:${host}`)
  })

  test('gets another node while transactions are pending', async () => {
    // They stay pending, because the transaction before them is never sent.
    for (const nonce of [1, 2, 3]) {
      const transaction = { chainId: 92_003, nonce, gas: 21_000n, gasPrice: 10n ** 10n, to: sender.address, value: 1n }
      const { body } = await callEntry('eth_sendRawTransaction', [await sender.signTransaction(transaction)])
      expect(JSON.parse(body)).toHaveProperty('result')
    }
    const path = `/apis/autoscaling/v2/namespaces/${place.namespace}/horizontalpodautoscalers/xai-blockchain-node`
    const status = async () => ((await apiServer().get(path)).body as { readonly status: unknown }).status
    await expect.poll(status, scheduled).toMatchObject({ desiredReplicas: 4 })
  })

  test('sends a test alert before it goes live', async () => {
    // The Prometheus operator configures a new route within a minute and a half.
    const goLive = async () => (await place.run('go-live')).stdout
    await expect.poll(goLive, { ...scheduled, interval: 5_000 }).toMatch(/^pass +a test alert reaches slack/m)
    expect(messages.join('\n')).toContain('WindlassTest')
  })

  test('notifies a webhook about the node without a key', async () => {
    await expect.poll(() => messages.join('\n'), scheduled).toContain('ContainerRestarting')
  })
})
