import { expect, test } from 'vitest'
import { cloudRunner, evict } from './harness/cloud-runner.ts'
import { adoptedChart } from './harness/stacks/adopted-chart.ts'

const patient = { timeouts: { patienceSeconds: 300 } }
const hasty = { timeouts: { patienceSeconds: 3 } }
const good = ['deploy', '--set', 'status=201', '--observe', '1', '--strict']

type Chart = Awaited<ReturnType<typeof adoptedChart>>

async function testPodsOf({ place }: Chart) {
  const pods = await place.objects('/api/v1', 'pods')
  return pods.filter(({ metadata }) => metadata.name.includes('-test-') && !metadata.deletionTimestamp).map(Object)
}

test('a test pod has the hot fixes, gets no clients, and is deleted by the next command after a kill', async () => {
  const chart = await adoptedChart(2, patient)
  const { place, run, field, startBadDeploy } = chart
  await run('set', 'env', 'deployment/api', 'WITHDRAWALS=off')
  await run('rollout', 'status', 'deployment/api')
  const generation = await field('.metadata.generation')
  const command = await startBadDeploy()
  command.signal('SIGKILL')
  await command.ended

  const [pod] = await testPodsOf(chart)
  expect(pod.spec.containers[0].env.map(Object.values).join()).toContain('STATUS,500,WITHDRAWALS,off')
  expect(pod.spec.activeDeadlineSeconds).toBeGreaterThan(300)
  expect(pod.metadata.ownerReferences).toMatchObject([{ kind: 'Deployment', name: 'api', controller: true }])
  const ready = await run('get', 'endpointslices', '-o', 'jsonpath={..endpoints[?(@.conditions.ready==true)]..name}')
  expect(ready.split(' ')).toHaveLength(2)
  expect(ready).not.toContain(pod.metadata.name)
  expect(await field('.metadata.generation')).toBe(generation)
  expect((await place.rows()).map(({ replica }) => replica).toSorted()).toEqual(ready.split(' ').toSorted())

  await expect
    .poll(async () => (await place.run('health')).stdout, { timeout: 90_000 })
    .toContain(`${pod.metadata.name} was left behind`)

  await place.ends(0, 'rollback', '1', '--observe', '1')
  expect(await testPodsOf(chart)).toEqual([])
})

test('a failed test leaves the Deployment untouched, also after an eviction, and so does an interruption', async () => {
  const chart = await adoptedChart(1, { timeouts: { patienceSeconds: 10 } })
  const { place, field, startBadDeploy } = chart
  const generation = await field('.metadata.generation')
  const failing = await startBadDeploy()
  const [evicted] = await testPodsOf(chart)
  expect(await evict(place.namespace, evicted.metadata.name)).toBe(201)
  const { exitCode, stdout } = await failing.ended
  expect([exitCode, stdout]).toEqual([3, expect.stringMatching(/on the test pod api-test-\w+, .* answers 500/)])
  expect(stdout).not.toContain(evicted.metadata.name)
  expect(await testPodsOf(chart)).toEqual([])

  const interrupted = await startBadDeploy()
  interrupted.signal('SIGINT')
  await interrupted.ended
  expect(await testPodsOf(chart)).toEqual([])
  expect(await field('.metadata.generation')).toBe(generation)
})

test('a deploy that is cancelled during its test puts the ConfigMap back, and names the Secret that stays', async () => {
  const moreTemplates = `          envFrom: [{ configMapRef: { name: settings } }, { secretRef: { name: login } }]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: { MODE: "{{ .Values.status }}" }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
stringData: { TOKEN: "token-{{ .Values.status }}" }
`
  const { place, run, startBadDeploy } = await adoptedChart(1, { ...patient, moreTemplates })
  const mode = () => run('get', 'configmap/settings', '--output=jsonpath={.data.MODE}')
  const command = await startBadDeploy()
  expect(await mode()).toBe('500')
  command.signal('SIGTERM')
  const { stdout } = await command.ended
  expect(await mode()).toBe('200')
  expect(stdout).toContain('ConfigMap settings has its old values back')
  expect(stdout).toContain('Secret login keeps its new values, which the old version of Deployment api gets too.')
  await place.ends(0, ...good)
  expect(await mode()).toBe('201')
})

test('a failed deploy also takes back the version of a cancelled one', async () => {
  const { place, field, statuses } = await adoptedChart(1, hasty)
  const deployOf = (status: number) => ['deploy', '--component', 'shop', '--set', `status=${status}`]
  const cancelled = place.start([...deployOf(201), '--observe', '600'])
  await expect.poll(statuses).toEqual(['201'])
  await expect.poll(() => field('.spec.template.spec.containers[0].env[1].value')).toBe('201')
  cancelled.signal('SIGTERM')
  await cancelled.ended
  await place.ends(3, ...deployOf(500), '--observe', '1')
  await expect.poll(statuses).toEqual(['200'])
})

test('a quota with room for one extra pod lets a test pod and its successor run in turn', async () => {
  const { place, run, statuses } = await adoptedChart(2, hasty)
  await run('create', 'quota', 'pods', '--hard=pods=3')
  await expect.poll(() => run('get', 'quota/pods', '-o', 'jsonpath={.status.used.pods}')).toBe('2')
  expect((await place.ends(3, 'deploy', '--set', 'status=500')).stdout).toContain('on the test pod')
  expect((await place.ends(0, ...good)).stderr).not.toContain('no test pod')
  expect(await statuses()).toEqual(['201', '201'])
})

test('a failed test leaves a hot fix that its release would have overwritten', async () => {
  const { place, run, field, statuses } = await adoptedChart(1, hasty)
  await run('set', 'env', 'deployment/api', 'STATUS=202')
  await run('rollout', 'status', 'deployment/api')
  const generation = await field('.metadata.generation')
  await place.ends(3, 'deploy', '--set', 'status=500')
  expect([await statuses(), await field('.metadata.generation')]).toEqual([['202'], generation])
})

test('a rollout whose old pods take long to end finishes under a quota with one spare pod', async () => {
  const { place, run, statuses } = await adoptedChart(2, hasty)
  const containers = [{ name: 'api', lifecycle: { preStop: { sleep: { seconds: 22 } } } }]
  const spec = { strategy: { rollingUpdate: { maxUnavailable: 1 } }, template: { spec: { containers } } }
  await run('patch', 'deployment/api', '--patch', JSON.stringify({ spec }))
  await run('rollout', 'status', 'deployment/api')
  await run('create', 'quota', 'pods', '--hard=pods=3')
  await expect.poll(() => run('get', 'quota/pods', '-o', 'jsonpath={.status.used.pods}')).toBe('2')
  await place.ends(0, ...good)
  expect(await statuses()).toEqual(['201', '201'])
})

test('the rollout is held if a Service of others publishes unready pods, or the account may not create pods', async () => {
  const { place, run } = await adoptedChart(1, hasty)
  const overrides = JSON.stringify({ spec: { publishNotReadyAddresses: true } })
  await run('expose', 'deployment/api', '--name=peers', '--port=8080', '--labels=of=others', `--overrides=${overrides}`)
  const { stdout, stderr } = await place.ends(3, 'deploy', '--set', 'status=500')
  expect(stderr).toContain('Deployment api gets no test pod, because the Service peers publishes unready pods')
  expect(stdout).toContain('on the new replica api-')
  await run('delete', 'service/peers')

  const written = 'deployments.apps,services,secrets,configmaps,leases,pods/portforward'
  await run('create', 'role', 'reader', '--verb=get,list,watch,delete', '--resource=*.*')
  await run('create', 'role', 'writer', '--verb=create,patch,update', `--resource=${written}`)
  for (const role of ['reader', 'writer']) await run('create', 'rolebinding', role, `--role=${role}`, '--user=ci')
  using runner = await cloudRunner(place)
  const limited = await runner.start(...good).ended
  expect([limited.exitCode, limited.stderr]).toEqual([0, expect.stringContaining('this account may not create pods')])
})

test('`kubectl rollout undo` during a hold fails the release at once', async () => {
  const { run, startBadDeploy } = await adoptedChart(2, { ...patient, settings: { testPod: false } })
  const command = await startBadDeploy()
  await run('rollout', 'undo', 'deployment/api')
  expect((await command.ended).stdout).toContain('Deployment api was set back to an earlier version')
})
