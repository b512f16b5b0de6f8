import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { registryImage } from './harness/registry-image.ts'
import { smallResources } from './harness/stacks/stand-in-components.ts'

describe('adopted objects', { tags: 'rare' }, () => {
  const file = join(tmpdir(), `windlass-tree-${randomUUID()}.yaml`)
  let place: CommandPlace
  let image: string

  const kubectl = (...words: string[]) => execFileSync('kubectl', ['--namespace', place.namespace, ...words])
  const container = (name: string, program: string) => ({
    name,
    image,
    command: ['/usr/local/bin/node', '-e', `process.on('SIGTERM', () => process.exit()); ${program}`],
    envFrom: [{ configMapRef: { name: 'settings' } }],
    resources: smallResources,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  })
  const securityContext = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } }
  const listening = (name: string, port: number) =>
    container(
      name,
      `if (process.env.BROKEN === '${name}') { console.log('FATAL no certificate'); process.exit(1) }
      require('http').createServer((_, reply) => reply.end()).listen(${port})`,
    )
  const workload = (kind: string, name: string, pod: object) => ({
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: {
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          securityContext,
          containers: [{ ...listening('main', 8080), readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 } }],
          ...pod,
        },
      },
    },
  })
  const service = (name: string, app: string, targetPort: number) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { selector: { app }, ports: [{ port: 80, targetPort }] },
  })
  /** The container with the name `broken` crashes at its next start. */
  const writeTree = (broken: string, ports = { right: 8080, wrong: 8081 }) => {
    const run = { securityContext, restartPolicy: 'Never', containers: [container('main', 'console.log("reported")')] }
    const objects = [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { BROKEN: broken } },
      workload('StatefulSet', 'store', { initContainers: [{ ...listening('proxy', 9090), restartPolicy: 'Always' }] }),
      service('right', 'store', ports.right),
      service('wrong-port', 'store', ports.wrong),
      service('wrong-selector', 'stor', 8080),
      {
        apiVersion: 'batch/v1',
        kind: 'CronJob',
        metadata: { name: 'report' },
        spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: { template: { spec: run } } } },
      },
    ]
    writeFileSync(file, objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  }

  beforeAll(async () => {
    image = await registryImage('stand-in')
    writeTree('none')
    place = await CommandPlace.make({ stack: { components: { tree: { kind: 'manifests', path: file } } } })
    await place.ends(0, 'deploy')
  })
  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    rmSync(file)
  })

  test('health names the Services that reach no pod', async () => {
    const { stdout } = await place.ends(1, 'health', '--timeout', '120')
    expect(stdout).toContain('Service wrong-port reaches no pod: port 8081 of store-0 took no connection')
    expect(stdout).toContain('Service wrong-selector reaches no pod: port 80 leads to no ready pod')
    expect(stdout).not.toContain('Service right')
  })

  test('a release is rolled back if it breaks a Service, but not for one that was broken before', async () => {
    writeTree('none', { right: 8080, wrong: 8082 })
    await place.ends(0, 'deploy', '--observe', '1')
    writeTree('none', { right: 80, wrong: 8082 })
    const { stdout, stderr } = await place.ends(3, 'deploy', '--observe', '1')
    expect(stdout + stderr).toContain('Service right reaches no pod')
    expect(String(kubectl('get', 'service/right', '-o', 'jsonpath={..targetPort}'))).toBe('8080')
  })

  test('the logs of a CronJob include a manual run', async () => {
    kubectl('create', 'job', '--from=cronjob/report', 'by-hand')
    await expect.poll(async () => (await place.ends(0, 'logs', 'report')).stdout).toMatch(/^by-hand-.* reported\n$/)
  })

  test('a StatefulSet shows the crash of its sidecar, and gets a new pod when the cause is rolled back', async () => {
    writeTree('proxy')
    await place.ends(0, 'deploy')
    kubectl('delete', 'pod', 'store-0')
    const row = async () => (await place.rows()).find(({ replica }) => replica === 'store-0')
    await expect.poll(row).toMatchObject({
      readiness: { reason: 'CrashLoop', detail: expect.stringContaining('FATAL no certificate') },
      restarts: expect.toSatisfy((restarts) => restarts > 0),
    })
    await place.ends(0, 'rollback')
    expect(await row()).toMatchObject({ readiness: { state: 'ready' }, restarts: 0 })
  })
})
