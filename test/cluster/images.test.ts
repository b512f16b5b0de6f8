import { streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import { expect, test } from 'vitest'
import { handWrittenChain } from './fixtures/hand-written-chain.ts'
import { handWrittenPod } from './fixtures/hand-written-program.ts'
import { askPod } from './harness/clients/forwarded-port.ts'
import { applyAll, expectReady } from './harness/pods.ts'
import { registryImage } from './harness/registry-image.ts'
import { temporaryNamespace } from './harness/temporary-namespace.ts'

test('every image works under restricted Pod Security with a read-only root', async () => {
  await using namespace = await temporaryNamespace()
  const { name } = namespace
  const rpcUrl = `http://rpc.${name}.svc.cluster.local:8546`
  const programs = [
    {
      name: 'traffic',
      image: await registryImage('traffic'),
      ports: { metrics: 9190 },
      probes: 'metrics',
      config: { urls: [rpcUrl], transfersPerSecond: 5 },
    },
    {
      name: 'detector',
      image: await registryImage('detector'),
      ports: { api: 8000 },
      probes: 'api',
      config: {
        sources: [
          { kind: 'blocks', path: 'mainnet-sample' },
          { kind: 'node', urls: [rpcUrl] },
        ],
      },
    },
    {
      name: 'stand-in',
      image: await registryImage('stand-in'),
      ports: { http: 8080, other: 9000 },
      probes: 'http',
      env: { PORTS: '8080,9000' },
    },
  ]
  await applyAll([
    ...handWrittenChain({ namespace: name, image: await registryImage('node'), replicas: 1 }),
    ...programs.flatMap((program) => handWrittenPod({ namespace: name, program })),
  ])
  await expectReady(name, ['detector', 'node-0', 'stand-in', 'traffic'])

  const followed = async () => {
    const path = streamStatusPath
    const { sources } = streamStatusSchema.parse(await askPod({ namespace: name, pod: 'detector', port: 8000, path }))
    return sources.find(({ kind }) => kind === 'node')?.transactionsScored ?? 0
  }
  await expect.poll(followed).toBeGreaterThan(0)
  const path = `/call?host=rpc.${name}.svc.cluster.local&port=8546`
  expect(await askPod({ namespace: name, pod: 'stand-in', port: 9000, path })).toMatchObject({ connected: true })
})
