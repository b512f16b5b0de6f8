import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'vitest'
import { forkingChain, forkingNode } from '../support/chains/forking-node.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { registryImage } from './harness/registry-image.ts'

const patiently = { timeout: 300_000, interval: 2_000 }

/** The numbers of the ready pods behind a Service. */
async function podsBehind(namespace: string, service: string): Promise<string> {
  const ready = 'jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}'
  const names = await kubectl(
    namespace,
    'get',
    'endpointslices',
    '-l',
    `kubernetes.io/service-name=${service}`,
    '-o',
    ready,
  )
  return (names.match(/\d/g) ?? []).toSorted().join('')
}

test('the watcher takes a forked node out of the Service for clients, and nothing restarts', async ({ expect }) => {
  const small = { storage: { size: '16Mi' }, resources: { requests: { cpu: '20m', memory: '64Mi' } } }
  const program = {
    image: await registryImage('stand-in'),
    args: ['-e', forkingNode],
    patches: [
      {
        kind: 'StatefulSet',
        merge: { spec: { template: { spec: { containers: [{ name: 'node', command: ['node'] }] } } } },
      },
    ],
    env: { HOST: '0.0.0.0' },
  }
  const watcher = { kind: 'watcher', image: await registryImage('watcher'), ...small }
  await using place = await CommandPlace.make({
    stack: { components: { node: { ...forkingChain, ...program, ...small }, watcher } },
  })
  const { namespace } = place
  const containers = () =>
    kubectl(namespace, 'get', 'pods', '-l', 'app.kubernetes.io/name=node', '-o', 'jsonpath={..containerID}')
  const inNode = (code: string) => kubectl(namespace, 'exec', 'tested-node-1', '--', 'node', '-e', code)
  await place.ends(0, 'deploy')
  const before = await containers()
  place.write({ watcher: { withdraw: ['node'] } })
  await place.ends(0, 'deploy')
  expect(await podsBehind(namespace, 'tested-node')).toBe('012')

  await inNode("fs.writeFileSync('/data/fork', '')")
  await expect.poll(() => podsBehind(namespace, 'tested-node'), patiently).toBe('02')
  expect(await podsBehind(namespace, 'tested-node-headless')).toBe('012')
  await inNode("fs.rmSync('/data/fork')")
  await expect.poll(() => podsBehind(namespace, 'tested-node'), patiently).toBe('012')
  expect(await containers()).toBe(before)
})

test('the rolling update of the StatefulSet of the manual stops at the first wrong node', async ({ expect }) => {
  await using place = await CommandPlace.make({ stack: { components: {} } })
  const run = (...words: readonly string[]) => kubectl(place.namespace, ...words)
  const good = readFileSync(join(import.meta.dirname, '../../docs/recipes/statefulset.yaml'), 'utf8')
    .replace(/\S+windlass\/node:\S+/, await registryImage('node'))
    .replace(/\S+windlass\/windlass:\S+/, await registryImage('windlass'))
  using folder = mkdtempDisposableSync(join(tmpdir(), 'windlass-recipe-'))
  const apply = (text: string) => {
    const file = join(folder.path, 'nodes.yaml')
    writeFileSync(
      file,
      `---\n{ apiVersion: v1, kind: Namespace, metadata: { name: ${place.namespace} } }\n---\n${text}`,
    )
    return run('apply', '-f', file)
  }
  await apply(good)
  await expect.poll(() => podsBehind(place.namespace, 'rpc'), patiently).toBe('012')

  // With another chain ID and empty data, the node runs and mines, but on a chain of its own.
  await apply(good.replace('{"blockTime', '{"chainId": 7, "blockTime').replace('mountPath: /data', '$&, subPath: new'))
  const verdict = () =>
    run(
      'exec',
      'node-2',
      '-c',
      'judge',
      '--',
      'node',
      '-e',
      "fetch('http://127.0.0.1:9700/ready').then((r) => r.text()).then(console.log)",
    )
  await expect.poll(verdict, patiently).toMatch(/node-2 (has other blocks|is \d+ blocks behind)/)
  expect(await run('get', 'statefulset', 'node', '-o', 'jsonpath={.status.updatedReplicas}')).toBe('1')
  const serving = await podsBehind(place.namespace, 'rpc')
  const verdicts = await run('logs', '--selector=app=node', '--container=judge', '--prefix', '--tail=20')
  const failedProbes = await run('get', 'events', '--field-selector=reason=Unhealthy')
  expect(serving, `${verdicts}\n${failedProbes}`).toBe('01')

  await apply(good)
  await run('delete', 'pod', 'node-2', '--ignore-not-found', '--wait=false')
  await expect.poll(() => podsBehind(place.namespace, 'rpc'), patiently).toBe('012')
})
