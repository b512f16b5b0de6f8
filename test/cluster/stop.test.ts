import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { messageReceiver } from '../support/harness/message-receiver.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '256Mi' } }
const serve = "http.createServer((_, reply) => reply.end()).listen(8080); process.on('SIGTERM', process.exit)"
const pod = { command: ['node', '-e', serve], preStopSeconds: 1 }
const program = { image: 'node:24-bookworm-slim', resources, ports: { http: 8080 }, pod }

interface Status {
  readonly rows: readonly { readonly replica: string; readonly readiness: { readonly reason: string } }[]
}

test('a service and the middle replica of a database stay stopped over releases', { tags: 'rare' }, async () => {
  const api = { ...program, kind: 'service', replicas: 2 }
  const db = { ...program, kind: 'service', replicas: 3, storage: { size: '1Gi' } }
  await using place = await CommandPlace.make({ stack: { components: { api, db } } })
  const stopped = async () => {
    const { rows } = await place.json<Status>('status')
    return rows.flatMap(({ replica, readiness }) =>
      readiness.reason === 'StoppedByUser' ? replica.replace(/^\w+-/, '') : [],
    )
  }
  await place.ends(0, 'deploy')
  await place.ends(0, 'stop', 'api')
  await place.ends(0, 'stop', 'db-1')
  await place.ends(0, 'health')
  await place.ends(0, 'set', 'config', 'api', 'version=2')
  await place.ends(0, 'set', 'config', 'db', 'version=2')
  expect(await stopped()).toEqual(['api-0', 'api-1', 'db-1'])
  await place.ends(0, 'start', 'api')
  await place.ends(0, 'start', 'db')
  expect(await stopped()).toEqual([])
  await place.ends(0, 'health')
})

test('a stop holds for workloads at zero, and ends for those that others have started', { tags: 'rare' }, async () => {
  const api = { ...program, kind: 'service', replicas: 2 }
  const db = { ...api, storage: { size: '1Gi' } }
  await using place = await CommandPlace.make({ stack: { components: { api, db } } })
  const scale = (count: number, ...names: string[]) =>
    kubectl(place.namespace, 'scale', ...names, `--replicas=${count}`)
  const desired = () =>
    kubectl(place.namespace, 'get', 'deployments,statefulsets', '-o', 'jsonpath={.items[*].spec.replicas}')
  await place.ends(0, 'deploy')
  await scale(0, 'deployment/tested-api', 'statefulset/tested-db')
  expect((await place.run('restart', 'api')).stdout).toContain('api is still scaled to zero')
  await place.ends(0, 'stop', 'api', 'db')
  await place.ends(0, 'deploy')
  expect(await desired()).toBe('0 0')
  await place.ends(0, 'start', 'api', 'db')
  expect(await desired()).toBe('2 2')
  await place.ends(0, 'health')

  for (const ending of [
    ['start', 'api'],
    ['set', 'config', 'api', 'version=2'],
  ]) {
    await place.ends(0, 'stop', 'api')
    await scale(2, 'deployment/tested-api')
    await place.ends(0, ...ending)
    await scale(0, 'deployment/tested-api')
    await expect.poll(async () => (await place.run('health')).exitCode).toBe(2)
    await place.ends(0, 'deploy')
  }
})

/** A node that adds a block each second, and votes once at its start. */
const node = `fs.writeFileSync('/data/vote', '{"height": 7}'); process.on('SIGTERM', process.exit)
http.createServer(({ url }, reply) => reply.end(JSON.stringify({ height: Math.floor(Date.now() / 1000), hash: url, power: 10, total: 100 }))).listen(8080)`

const facts = { head: { get: '/', height: 'height' }, hash: { get: '/{height}', value: 'hash' } }

test('a node does not restart without its last vote', { tags: 'rare' }, async () => {
  const chain = {
    ...program,
    kind: 'chain',
    client: 'custom',
    facts,
    replicas: 1,
    blockSeconds: 1,
    ports: { rpc: 8080 },
  }
  const plain = { ...chain, storage: { size: '1Gi' }, pod: { ...pod, command: ['node', '-e', node] } }
  await using place = await CommandPlace.make({ stack: { components: { node: plain } } })
  await place.ends(0, 'deploy')
  const power = { get: '/', value: 'power' }
  const voter = { facts: { ...facts, power, validators: { get: '/', value: 'total' } } }
  place.write({ node: { ...voter, lastVote: 'misspelt' } })
  await place.ends(0, 'deploy')
  await expect.poll(async () => (await place.run('health')).stdout).toContain('no vote was seen in /data/misspelt')
  place.write({ node: { ...voter, lastVote: 'vote' } })
  await expectVoteGuarded(place)
})

async function expectVoteGuarded(place: CommandPlace): Promise<void> {
  const inNode = (script: string) => place.run('exec', 'node', '--', 'sh', '-c', script)
  await place.ends(0, 'deploy')
  await inNode('rm /data/vote; kill 1')
  await expect.poll(async () => (await place.run('logs', 'node')).stdout).toContain('has voted at height 7')
  await inNode(`echo '{"height": 7}' >/data/vote`)
  await expect.poll(async () => (await place.run('health')).exitCode).toBe(0)
}

test('an adopted node does not restart without its last vote', { tags: 'rare' }, async () => {
  const labels = { app: 'node' }
  const securityContext = {
    runAsUser: 1000,
    runAsNonRoot: true,
    fsGroup: 1000,
    seccompProfile: { type: 'RuntimeDefault' },
  }
  const container = {
    name: 'node',
    image: program.image,
    command: ['node', '-e', node],
    volumeMounts: [{ name: 'chain', mountPath: '/data' }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    resources,
  }
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const spec = {
    replicas: 1,
    serviceName: 'node',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { securityContext, containers: [container] } },
    volumeClaimTemplates: [{ metadata: { name: 'chain' }, spec: claim }],
  }
  const objects = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'node' }, spec }]
  const gates = { facts, port: 8080, blockSeconds: 1 }
  await using place = await CommandPlace.make({
    stack: { components: { files: { kind: 'manifests', objects, chains: { node: gates } } } },
  })
  await place.ends(0, 'deploy')
  place.write({ files: { chains: { node: { ...gates, lastVote: '/data/vote' } } } })
  await expectVoteGuarded(place)
  place.write()
  await place.ends(0, 'deploy')
})

/** A validator client that counts its starts, and reports a doppelganger once it finds the file `found`. */
const validatorClient = `fs.appendFileSync('/data/starts', 'x'); http.createServer((_, reply) => reply.end()).listen(5064)
setInterval(() => fs.rm('/data/found', (error) => error || console.log('Doppelganger(s) detected')), 500)`

test('a validator that has found a doppelganger stays stopped over a new pod and a release', {
  tags: 'rare',
}, async () => {
  using beacon = await messageReceiver()
  const validators = {
    kind: 'validator',
    client: 'lodestar',
    image: program.image,
    network: 'hoodi',
    beaconNodes: [beacon.url],
    remoteSigner: beacon.url,
    publicKeys: [`0x${randomBytes(48).toString('hex')}`],
    feeRecipient: `0x${'11'.repeat(20)}`,
    pod: { ...pod, command: ['node', '-e', validatorClient] },
    storage: { size: '1Gi' },
    resources,
  }
  await using place = await CommandPlace.make({ stack: { components: { validators } } })
  const expectStopped = () =>
    expect
      .poll(async () => (await place.run('health')).stdout, { interval: 3_000 })
      .toContain('has found a doppelganger')
  await place.ends(0, 'deploy')
  await place.run('exec', 'validators', '--', 'touch', '/data/found')
  await expectStopped()
  await kubectl(place.namespace, 'delete', 'pods', '--all')
  await expectStopped()
  place.write({ validators: { env: { VERSION: '2' } } })
  await place.ends(0, 'deploy')
  await expectStopped()
  await place.ends(0, 'start', 'validators')
  const { stdout } = await place.ends(0, 'exec', 'validators', '--', 'sh', '-c', 'cat /data/starts; echo " $VERSION"')
  expect(stdout).toMatch(/^xx 2$/m)
  await place.ends(0, 'health')
})
