import { randomUUID } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { goPanic, lateFaults, lateServer } from '../support/harness/late-faults.ts'
import { CommandPlace } from './harness/command-place.ts'
import { registryImage } from './harness/registry-image.ts'
import { smallResources, standInImages, standInService } from './harness/stacks/stand-in-components.ts'

const commandOf = (program: string) => ['/usr/local/bin/node', '-e', program]
const faults = Object.entries(lateFaults)

async function expectRolledBack(place: CommandPlace): Promise<void> {
  const { stdout } = await place.ends(3, 'deploy', '--observe', '90')
  expect(stdout).toMatch(/It was ready at first/)
}

describe('an own workload', { tags: 'rare' }, () => {
  let place: CommandPlace
  const running = (fault: string) => ({ pod: { command: commandOf(lateServer(fault, 10_000)), drainSeconds: 10 } })

  beforeAll(async () => {
    const api = { ...standInService, ...running('') }
    place = await CommandPlace.make({ stack: { components: { api } }, images: await standInImages() })
    await place.ends(0, 'deploy')
  })
  afterAll(() => place?.[Symbol.asyncDispose]())

  test.each(faults)('is rolled back after a late %s', async (_, fault) => {
    place.write({ api: running(fault) })
    await expectRolledBack(place)
  })

  test('runs its smoke test again for a rotated secret, and only then', async () => {
    const smoke = {
      kind: 'job',
      image: standInService.image,
      resources: smallResources,
      after: ['api'],
      pod: { command: commandOf('0') },
    }
    place.write({ api: { secrets: { key: { from: 'env', variable: 'API_KEY' } } }, smoke })
    const runs: unknown[] = []
    for (const API_KEY of ['first-value', 'second-value', 'second-value']) {
      const { exitCode, stdout, stderr } = await place.start(['deploy'], { environment: { API_KEY } }).ended
      expect(exitCode, stdout + stderr).toBe(0)
      runs.push(...(await place.objects('/apis/batch/v1', 'jobs')).map(({ metadata }) => metadata.uid))
    }
    expect(runs.map((uid) => runs.indexOf(uid))).toEqual([0, 1, 1])
  })
})

describe('an adopted workload', () => {
  let place: CommandPlace
  let image: string

  const podSpec = (program: string, fields: object = {}) => ({
    terminationGracePeriodSeconds: 2,
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'main',
        image,
        command: commandOf(program),
        resources: smallResources,
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        ...fields,
      },
    ],
  })
  /** The tree's program ignores SIGTERM, and reads a ConfigMap and a Secret. */
  const writeTree = (fault: string, value: string, { probe = {}, replicas = 1, report = 'reported' } = {}) => {
    const labels = { app: 'api' }
    const start = 'if (process.env.GREETING === "broken") process.exit(1)'
    const spec = podSpec(start + lateServer(fault, 10_000).replace('process.exit(0)', '{}'), {
      readinessProbe: { httpGet: { path: '/', port: 8080 }, periodSeconds: 1, timeoutSeconds: 2, ...probe },
      envFrom: [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'login' } }],
    })
    const jobTemplate = {
      spec: { template: { spec: { ...podSpec(`console.log("${report}")`), restartPolicy: 'Never' } } },
    }
    const objects = [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { GREETING: value } },
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, data: { LOGIN: btoa(`user-${value}`) } },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'api' },
        spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      },
      {
        apiVersion: 'batch/v1',
        kind: 'CronJob',
        metadata: { name: 'report' },
        spec: { schedule: '* * * * *', jobTemplate },
      },
    ]
    writeFileSync(file, objects.map((object) => JSON.stringify(object)).join('\n---\n'))
  }
  const file = join(tmpdir(), `windlass-tree-${randomUUID()}.yaml`)

  beforeAll(async () => {
    image = await registryImage('stand-in')
    writeTree('', 'hello')
    place = await CommandPlace.make({ stack: { components: { tree: { kind: 'manifests', path: file } } } })
    await place.ends(0, 'deploy')
  })
  afterAll(async () => {
    await place?.[Symbol.asyncDispose]()
    rmSync(file)
  })

  test('has its own name in the status', async () => {
    const { stdout } = await place.ends(0, 'status')
    expect(stdout).toMatch(/^api +Deployment +tree +ready +1 of 1$/m)
    expect(stdout).toMatch(/^report +CronJob +tree /m)
  })

  test('fails with changed variables in a ConfigMap or Secret, and is verified once it has restarted', async () => {
    writeTree('', 'welcome')
    const { stdout } = await place.ends(1, 'deploy')
    expect(stdout).toMatch(/^failed: ConfigMap settings has changed since the start of api-/m)
    expect(stdout).toMatch(/^failed: Secret login has changed since the start of api-/m)
    expect((await place.ends(1, 'health')).stdout).toContain('ConfigMap settings has changed since the start')
    await place.ends(1, 'verify', '--strict')
    await place.ends(0, 'restart', 'tree')
    await place.ends(0, 'health')
    await place.ends(0, 'verify', '--strict')
  })

  test('is not verified if it is killed instead of stopped', { tags: 'rare' }, async () => {
    expect((await place.ends(0, 'restart', 'tree', '--observe', '10')).stdout).toMatch(
      /^not verified: api-\S+ did not stop within `terminationGracePeriodSeconds`/m,
    )
  })

  test.each(faults)('is rolled back after a late %s', { tags: 'rare' }, async (_, fault) => {
    writeTree(fault, 'welcome')
    await expectRolledBack(place)
  })

  test('has its own logs', { tags: 'rare' }, async () => {
    const logs = async () => (await place.ends(0, 'logs', 'report')).stdout
    await expect.poll(logs, { timeout: 120_000 }).toMatch(/^(report-\S+ \| \S+ reported\n)+$/)
  })

  const exec = {
    command: commandOf(
      "require('http').get('http://127.0.0.1:8080', () => process.exit()); setTimeout(process.exit, 2000, 1)",
    ),
  }
  test.each([
    ['a request', { failureThreshold: 1_000 }],
    ['a command', { failureThreshold: 1_000, httpGet: undefined, exec, periodSeconds: 5, timeoutSeconds: 10 }],
  ])('is not verified if its probe, %s, fails below its threshold', { tags: 'rare' }, async (_, probe) => {
    writeTree(lateFaults.hang, 'welcome', { probe })
    expect((await place.ends(0, 'deploy', '--observe', '15')).stdout).toMatch(/^not verified: api-.* fails its probe/m)
    writeTree('', 'welcome', { probe })
    expect((await place.ends(0, 'deploy', '--observe', '1')).stdout).not.toContain('its probe')
  })

  test('shows a panic above a long dump of goroutines', { tags: 'rare' }, async () => {
    writeTree(goPanic, 'welcome')
    expect((await place.ends(3, 'deploy', '--observe', '90')).stdout).toContain('panic: no such store')
  })

  test('gets a new pod when the ConfigMap with which it crashes is rolled back', { tags: 'rare' }, async () => {
    for (const value of ['welcome', 'broken']) {
      writeTree('', value)
      await place.ends(0, 'deploy')
    }
    await place.ends(1, 'restart', 'tree')
    await place.ends(0, 'rollback', '--strict')
    expect((await place.ends(0, 'status')).stdout).toMatch(/^api +Deployment +tree +ready +1 of 1$/m)
  })

  test('is not verified if no pod runs its change', { tags: 'rare' }, async () => {
    writeTree('0', 'welcome', { replicas: 0, report: 'changed' })
    const { stdout } = await place.ends(1, 'deploy', '--strict')
    expect(stdout).toContain('not verified: no pod of Deployment api has run the change yet')
    expect(stdout).toContain('not verified: no pod of CronJob report has run the change yet')
  })
})
