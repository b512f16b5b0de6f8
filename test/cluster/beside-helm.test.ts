import { compareSync } from 'bcryptjs'
import { expect, test } from 'vitest'
import { adoptedChart } from './harness/stacks/adopted-chart.ts'

/** Without a test pod, a bad version is held until its test ends the command. */
const held = { settings: { testPod: false }, timeouts: { patienceSeconds: 300 } }

test('a single old pod outlasts the first timer of its hold, and an interrupted deploy puts it back', async () => {
  const { startBadDeploy, field, statuses } = await adoptedChart(1, held)
  const command = await startBadDeploy()
  // By then, the hold has also outgrown the chart's progress deadline.
  await expect.poll(async () => Number(await field('.spec.minReadySeconds')), { timeout: 120_000 }).toBeGreaterThan(60)
  expect(await statuses()).toEqual(['200', '500'])
  command.signal('SIGINT')
  expect((await command.ended).stdout).toContain('api has its old version back')
  await expect.poll(statuses).toEqual(['200'])
  expect([await field('.spec.minReadySeconds'), await field('.spec.progressDeadlineSeconds')]).toEqual(['', '60'])
})

test('beside an unready old pod, a bad version gets one pod, which goes even without a rollback', async () => {
  const { place, run, field, statuses } = await adoptedChart(3, { ...held, timeouts: {} })
  await run('exec', 'deployment/api', '--', 'node', '--eval', `fetch('http://127.0.0.1:8080/unready')`)
  await expect.poll(() => field('.status.readyReplicas')).toBe('2')
  const { stdout } = await place.ends(1, 'deploy', '--set', 'status=500', '--no-rollback')
  expect(stdout).toContain('api has its old version back')
  await expect.poll(statuses).toEqual(['200', '200', '200'])
  const created = await run('get', 'events', '--field-selector=reason=SuccessfulCreate', '--output=name')
  expect(created.trim().split('\n')).toHaveLength(4)
  expect(await field('.spec.strategy.rollingUpdate.maxUnavailable')).toBe('25%')
})

test('the rollback of a held release does not take the hold for a lost setting', async () => {
  const { place, statuses } = await adoptedChart(1, { ...held, timeouts: { patienceSeconds: 5 } })
  const { stderr } = await place.ends(3, 'deploy', '--set', 'status=500')
  expect(stderr).not.toContain('loses settings')
  await expect.poll(statuses).toEqual(['200'])
})

test('after a kill, Helm repairs the release, and the next deploy removes the hold', async () => {
  const { place, helm, startBadDeploy, field, statuses } = await adoptedChart(3, held)
  const command = await startBadDeploy()
  await expect.poll(async () => Number(await field('.spec.minReadySeconds'))).toBeGreaterThan(30)
  command.signal('SIGKILL')
  await command.ended
  await helm('--set', 'status=201')
  expect((await statuses()).filter((status) => status !== '200')).toEqual(['201', '201', '201'])
  await place.ends(0, 'deploy', '--set', 'status=201', '--force-conflicts')
  expect(await field('.spec.minReadySeconds')).toBe('')
})

test('a deploy ends the strategy that a killed rollback has left', async () => {
  const { place, run, field } = await adoptedChart(1)
  const spec = { strategy: { rollingUpdate: { maxUnavailable: '100%' } } }
  for (const flags of [[], ['--set', 'status=201']]) {
    await run('patch', 'deployment/api', '--field-manager=windlass', '--patch', JSON.stringify({ spec }))
    await place.ends(0, 'deploy', ...flags)
    expect(await field('..maxUnavailable')).toBe('25%')
    expect((await place.ends(0, 'deploy', '--reuse-values')).stdout).toContain('nothing to do')
  }
})

test('a release passes beside an autoscaler, keeps a hot fix, and records its --set', async () => {
  const { place, run, field } = await adoptedChart(1)
  await run('autoscale', 'deployment/api', '--min=2', '--max=2')
  await run('set', 'env', 'deployment/api', 'WITHDRAWALS=off')
  // Afterwards, the name and the value of the variable have different owners.
  await run('set', 'env', 'deployment/api', 'WITHDRAWALS=slow')
  await run('rollout', 'undo', 'deployment/api')
  await expect.poll(() => field('.spec.replicas')).toBe('2')
  await run('rollout', 'status', 'deployment/api')

  const { stdout, stderr } = await place.ends(0, 'deploy', '--set', 'status=201,token=hunter2', '--observe', '10')
  expect(await field('.spec.replicas')).toBe('2')
  expect(await field('..env[*].value')).toBe('8080 201 off')
  const planned = await place.ends(0, 'plan', '--json', '--reuse-values')
  expect(planned.stderr).toContain('keeps the values of an earlier --set: status, token')
  expect(JSON.stringify([stdout, stderr, planned, await place.json('history', '2')])).not.toContain('hunter2')

  await place.ends(0, 'deploy', '--set', 'status=202')
  expect(await field('..env[*].value')).toBe('8080 202 off')

  const [, removal = ''] = /To remove it: kubectl (.*)/.exec(stdout) ?? []
  await run(...removal.split(' '))
  await place.ends(0, 'rollback', '1')
  expect(await field('..env[*].value')).toBe('8080 200')
  expect((await place.ends(0, 'plan')).stderr).not.toContain('earlier --set')
})

test('the hash of a password stays through the adoption, and changes with the password', async () => {
  const moreTemplates = `---
apiVersion: v1
kind: Secret
metadata: { name: login }
data: { users: {{ htpasswd "ci" (default "first" .Values.password) | b64enc }} }
`
  const settings = { values: { password: 'first' } }
  const { place, run } = await adoptedChart(1, { settings, moreTemplates })
  const hash = async () => atob(await run('get', 'secret/login', '--output=jsonpath={.data.users}')).slice('ci:'.length)
  expect((await place.ends(0, 'plan')).stdout).toMatch(/nothing to do/i)
  await place.ends(0, 'deploy', '--set', 'password=sec\\,ond')
  expect(compareSync('sec,ond', await hash())).toBe(true)
  expect((await place.ends(0, 'plan', '--reuse-values')).stdout).toMatch(/nothing to do/i)
})

test('a Service with an unused port is verified, and `down --leave` hands an autoscaler back', async () => {
  const more = `---
apiVersion: v1
kind: Service
metadata: { name: wide, annotations: { status: "{{ .Values.status }}" } }
spec: { selector: { app: api }, ports: [{ name: http, port: 8080 }, { name: grpc, port: 9999 }] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: api }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: api }
  maxReplicas: 1
  metrics: [{ type: Resource, resource: { name: memory, target: { type: AverageValue, averageValue: 200Mi } } }]
`
  const { place, run } = await adoptedChart(1, { moreTemplates: more })
  await place.ends(0, 'deploy', '--strict', '--set', 'status=201', '--observe', '5')
  await place.ends(0, 'down', '--leave', '--yes')
  expect(await run('get', 'hpa/api', '--output=jsonpath={.metadata.managedFields[*].manager}')).not.toContain(
    'windlass',
  )
})
