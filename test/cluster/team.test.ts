import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { Client } from '../support/edits/client.ts'
import { clusterProject } from '../support/edits/cluster-project.ts'
import { command, editedSystem, nodeImage, route } from '../support/edits/system.ts'
import { runCommand } from '../support/harness/run-command.ts'
import { kubectl } from './harness/kubectl.ts'

const absent = { db: null, prices: null, web: null, worker: null, report: null }
const labels = { app: 'extra' }
const container = {
  name: 'extra',
  image: nodeImage,
  command,
  env: [
    { name: 'WINDLASS_HTTP_PORT', value: '3000' },
    { name: 'VERSION', value: 'chart' },
  ],
  ports: [{ name: 'web', containerPort: 3000 }],
  readinessProbe: { tcpSocket: { port: 'web' } },
  securityContext: {
    runAsUser: 1000,
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  },
}
const files = {
  token: 1234,
  'chart/Chart.yaml': { apiVersion: 'v2', name: 'extra', version: '1.0.0' },
  'chart/templates/service.yaml': {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'extra' },
    spec: { selector: labels, ports: [{ name: 'http', port: 80, targetPort: 'web' }] },
  },
  'chart/templates/deployment.yaml': {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'extra' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [container] } } },
  },
}

test('a second checkout changes nothing, plans without secrets, and is warned while it is behind', async () => {
  await using project = await clusterProject()
  const { place } = project
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.test', ...words], {
      cwd: place.directory,
      stdio: 'pipe',
    })
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(place.directory, name)), { recursive: true })
    writeFileSync(join(place.directory, name), JSON.stringify(content))
  }
  git('init')
  for (const VERSION of ['one', 'two']) {
    const token = { from: 'file', path: 'token', value: null, test: null }
    const api = { replicas: 1, needs: [], env: { VERSION }, secrets: { token } }
    const entry = { routes: [route('/api', 'api'), route('/extra', 'extra')] }
    project.write(
      editedSystem(project, {
        ...absent,
        api,
        entry,
        migrate: { needs: [] },
        extra: { kind: 'chart', chart: './chart' },
      }),
    )
    git('add', '.')
    git('commit', '--message', VERSION)
    await place.ends(0, 'deploy')
  }
  expect(await new Client(project.origin, project.host).send('/extra')).toMatchObject({ status: 200, body: 'chart' })

  git('clone', '.', 'clone')
  const inClone = async (word: string) => {
    const words = [word, '--file', 'stack.json', '--env', 'test']
    const { exitCode, stdout, stderr } = await runCommand({
      directory: join(place.directory, 'clone'),
      arguments: words,
      environment: { WINDLASS_VERBOSE: '0' },
    })
    expect(exitCode, stdout + stderr).toBe(0)
    return stdout + stderr
  }
  expect(await inClone('status')).not.toMatch(/Not deployed|git pull/)
  expect(await inClone('deploy')).toMatch(/nothing to do/i)
  rmSync(join(place.directory, 'clone/token'))
  const plan = await inClone('plan')
  expect(plan).toMatch(/assumes that they are unchanged: \S+token/)
  expect(plan).toMatch(/nothing to do/i)

  git('-C', 'clone', 'reset', '--hard', 'HEAD~')
  const status = await inClone('status')
  expect(status).toContain('(two) is ahead of this checkout. Before you deploy, run: git pull')
  expect(status).not.toContain('Not deployed')
  expect(await inClone('plan')).toMatch(/undoes its changes, and runs this checkout's migrate.*windlass rollback/)

  git('-C', 'clone', 'commit', '--allow-empty', '--message', 'three')
  expect(await inClone('status')).toContain('(two) is not in the history of this checkout')
  git('-C', 'clone', 'cherry-pick', 'origin/HEAD')
  expect(await inClone('status')).not.toContain('git pull')
})

test('a single routed replica restarts without a failed request, and in place if there is no room', async () => {
  await using project = await clusterProject()
  const { place } = project
  const client = new Client(project.origin, project.host)
  const entry = { routes: [route('/api', 'api')] }
  project.write(editedSystem(project, { ...absent, migrate: null, api: { replicas: 1, needs: [] }, entry }))
  await place.ends(0, 'deploy')
  await expect.poll(() => client.send('/api')).toMatchObject({ status: 200 })
  const first = await client.send('/api')
  const restart = await client.during(['/api'], () => project.run('restart', 'api', '--strict'))
  expect(restart).toMatchObject({ result: { exitCode: 0 }, failures: [] })
  const second = await client.send('/api')
  expect(second.replica).not.toBe(first.replica)
  expect((await place.ends(0, 'deploy')).stdout).toMatch(/nothing to do/i)

  await kubectl(place.namespace, 'create', 'quota', 'one-pod', '--hard=pods=1')
  await place.ends(0, 'restart', 'api')
  await expect.poll(() => client.send('/api')).toMatchObject({ status: 200 })
  expect((await client.send('/api')).replica).not.toBe(second.replica)
})
