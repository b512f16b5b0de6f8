import { randomUUID } from 'node:crypto'
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { RunningCommand } from '../../support/harness/running-command.ts'
import { apiServer } from '../harness/api-server.ts'
import { registryImage } from '../harness/registry-image.ts'
import { standInService } from '../harness/stacks/stand-in-components.ts'

interface Status {
  readonly clusters: Readonly<Record<string, { readonly rows: readonly Row[] }>>
}

interface Row {
  readonly component: string
  readonly height?: number
  readonly peers?: number
}

/** Two namespaces stand for two clusters, and a Service in each for the record that external-dns creates. */
test('the nodes of two clusters form one chain, deployed one cluster after the other', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'windlass-spanning-'))
  const kubeconfig = parse(await readFile(process.env['KUBECONFIG'] ?? '', 'utf8'))
  const namespaces = {
    eu: `windlass-test-${randomUUID().slice(0, 8)}`,
    us: `windlass-test-${randomUUID().slice(0, 8)}`,
  }
  const clusterOf = (name: keyof typeof namespaces, replicas: number) => ({
    context: kubeconfig['current-context'],
    namespace: namespaces[name],
    domain: `${namespaces[name]}.svc.cluster.local`,
    overrides: { components: { node: { replicas } } },
  })
  const description = {
    name: 'ledger',
    components: {
      relay: { ...standInService, phase: 'core', image: await registryImage('stand-in') },
      node: { kind: 'chain', image: await registryImage('node'), needs: ['relay'] },
    },
    environments: {
      test: {
        target: { kubernetes: { namespace: 'ledger' } },
        // The first has no quorum alone.
        clusters: { us: clusterOf('us', 1), eu: clusterOf('eu', 2) },
        overrides: {
          components: {
            node: {
              storage: { size: '1Gi' },
              resources: { requests: { cpu: '20m', memory: '256Mi' }, limits: { cpu: '1', memory: '1Gi' } },
              // Both clusters are in one network here, where policies see the port of the pods.
              loadBalancers: { publicP2pPort: 8545 },
              consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 3 },
              config: { mining: { maxHashesPerSecond: 2000 } },
            },
          },
        },
      },
    },
  }
  await writeFile(join(directory.path, 'stack.json'), JSON.stringify(description))
  const run = (...words: readonly string[]) =>
    new RunningCommand({ directory: directory.path, arguments: [...words, '--env', 'test'], maxRunMs: 800_000 }).ended
  const api = apiServer()
  await using cleanup = new AsyncDisposableStack()
  for (const namespace of Object.values(namespaces)) {
    await api.create({ object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } } })
    cleanup.defer(
      async () => void (await api.remove({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })),
    )
    const spec = { type: 'ExternalName', externalName: `ledger-node-p2p.${namespace}.svc.cluster.local` }
    const record = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'node', namespace }, spec }
    expect((await api.create({ object: record })).status).toBe(201)
  }

  const deployed = await run('deploy', 'stack.json')
  expect(deployed.exitCode, `${deployed.stdout}\n${deployed.stderr}`).toBe(0)
  expect(deployed.stderr).toContain('node first starts in all clusters')
  expect(deployed.stdout).toContain('test: all clusters succeeded')
  const nodes = async () => {
    const { clusters } = JSON.parse((await run('status', '--file', 'stack.json', '--json')).stdout) as Status
    return Object.values(clusters).flatMap(({ rows }) => rows.filter(({ component }) => component === 'node'))
  }
  await expect.poll(async () => (await nodes()).map(({ peers = 0 }) => peers > 0)).toEqual([true, true, true])
  const heights = (await nodes()).map(({ height = 0 }) => height)
  // One chain: nodes that had none of each other's blocks would have started at zero in the second cluster.
  expect(Math.max(...heights) - Math.min(...heights)).toBeLessThan(5)
})
