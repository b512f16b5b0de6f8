import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'

/** A workload whose pods log their name and answer with it. */
function workload(kind: string, name: string, envFrom: readonly object[] = []): object {
  const labels = { app: name }
  const serve = `console.log('I am ${name}'); http.createServer((_, reply) => reply.end('${name}')).listen(8080)`
  const container = {
    name,
    image: 'node:24-bookworm-slim',
    command: ['node', '-e', `${serve}; process.on('SIGTERM', () => process.exit())`],
    envFrom,
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '256Mi' } },
  }
  const securityContext = { runAsUser: 1000, runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } }
  const template = { metadata: { labels }, spec: { securityContext, containers: [container] } }
  const spec = { replicas: 1, selector: { matchLabels: labels }, template }
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec }
}

function objects(greeting: string): object[] {
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { GREETING: greeting } },
    workload('StatefulSet', 'db'),
    workload('Deployment', 'shop'),
    workload('Deployment', 'api', [{ configMapRef: { name: 'settings' } }]),
  ]
}

test('commands take the name of an adopted workload, and leave the others alone', async () => {
  await using place = await CommandPlace.make({
    stack: { components: { shop: { kind: 'manifests', objects: objects('hello') } } },
  })
  const output = async (...words: string[]) => (await place.ends(0, ...words)).stdout.replaceAll(/\s+/g, ' ')
  const pods = (selector: string) =>
    kubectl(place.namespace, 'get', 'pods', '-l', selector, '-o', 'jsonpath={.items[*].metadata.uid}')
  await place.ends(0, 'deploy')
  const others = await pods('app!=api')

  place.write({ shop: { objects: objects('welcome') } })
  expect(await output('deploy')).toContain('windlass restart api')
  await place.ends(0, 'restart', 'api')
  expect(await output('exec', 'api', '--', 'printenv', 'GREETING')).toContain('welcome')
  expect(await output('exec', 'db-0', '--', 'printenv', 'HOSTNAME')).toContain('db-0')
  expect((await output('logs', 'deployment/shop')).match(/I am \w+/g)).toEqual(['I am shop'])
  for (const name of ['api', 'deployment/shop']) {
    const [address] = (await place.start(['port-forward', name, '0:8080']).line(/port 8080/)).split(' ')
    expect(await (await fetch(`http://${address}`)).text()).toBe(name.split('/').at(-1))
  }
  expect((await place.ends(64, 'scale', 'api', '2')).stderr).toContain('api is a Deployment of shop')

  await place.ends(0, 'stop', 'api')
  expect(await pods('app=api')).toBe('')
  expect(await output('diagnose', 'api')).toContain('windlass start api')
  await place.ends(0, 'start', 'api')
  expect(await pods('app=api')).not.toBe('')
  expect(await pods('app!=api')).toBe(others)

  await kubectl(place.namespace, 'scale', 'deployment/api', '--replicas=0')
  await expect.poll(() => pods('app=api'), { timeout: 60_000 }).toBe('')
  expect((await place.ends(2, 'health')).stdout).toContain('0 of 1 replicas of api serve')
  await place.ends(0, 'deploy')
  await place.ends(0, 'health')
})
