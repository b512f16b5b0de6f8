import { CodedError } from '@windlass/errors/coded-error'
import { digestOf } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { MemoryApi } from '../../testing/memory-api.ts'
import { digestAnnotation, stackLabel } from '../api/ownership.ts'
import { leaveForeignBounds } from './namespace-bounds.ts'

const resource = (id: string, component: string, needs: readonly string[] = []): Resource => ({
  ...{ id, component, phase: 'core', needs, digest: id, body: {} },
})
const bounds = ['v1/Namespace/shops', 'v1/ResourceQuota/shop', 'v1/LimitRange/shop'].map((id) =>
  resource(id, 'namespace'),
)
const page = resource('apps/v1/Deployment/page', 'page', ['v1/Namespace/shops'])
const rendered = { resources: [...bounds, page], workloads: [] }

/** The parts of the release that remain for a user who may change these kinds. */
async function released(...mayChange: readonly string[]) {
  return releasedAfter([], ...mayChange)
}

/** The same with these objects in the namespace, by the plural of their kind. */
async function releasedAfter(
  present: readonly { readonly plural: string; readonly metadata: object }[],
  ...mayChange: readonly string[]
) {
  const api = new MemoryApi()
  using memory = api.connect()
  const request: typeof memory.request = async (asked) => {
    if (!asked.path.includes('authorization.k8s.io')) return memory.request(asked)
    const content = asked.body?.content as {
      readonly spec: { readonly resourceAttributes?: { readonly resource: string } }
    }
    const { resource = '' } = content.spec.resourceAttributes ?? {}
    return { status: 201, body: { status: { allowed: mayChange.includes(resource) } }, warnings: [], serverTimeMs: 0 }
  }
  const scope = { connection: { ...memory, request }, namespace: 'shops', stack: 'shop' }
  const signal = new AbortController().signal
  api.create('/api/v1/namespaces', { metadata: { name: 'shops' } })
  for (const { plural, ...object } of present) api.create(`/api/v1/namespaces/shops/${plural}`, object)
  return await leaveForeignBounds({ scope, signal }, rendered)
}

test('with all permissions, everything is applied', async () => {
  expect(await released('*')).toEqual({ rendered, warnings: [] })
  expect(await released('namespaces', 'resourcequotas', 'limitranges')).toEqual({ rendered, warnings: [] })
})

test('without permission, the namespace, its quota and its limits are left unchanged', async () => {
  const release = await released('deployments')
  expect(release.rendered.resources).toEqual([{ ...page, needs: [] }])
  expect(release.warnings).toEqual([])
  expect(release.standingWarnings).toEqual([
    expect.stringContaining('Namespace shops, ResourceQuota shop, LimitRange shop'),
  ])
})

test('a priority class that the user may not create, and that is not there, is left out of the pods', async () => {
  const critical = 'scheduling.k8s.io/v1/PriorityClass/shops-critical'
  const pod = (priority: object) => ({ spec: { template: { spec: { ...priority, containers: [] } } } })
  const described = {
    resources: [
      resource('v1/Namespace/shops', 'namespace'),
      resource(critical, 'namespace'),
      { ...page, body: pod({ priorityClassName: 'shops-critical' }) },
    ],
    workloads: [],
  }
  const releasedWith = async (answer: { readonly status: number; readonly message: string }) => {
    const api = new MemoryApi()
    using memory = api.connect()
    api.create('/api/v1/namespaces', { metadata: { name: 'shops' } })
    const request: typeof memory.request = async (asked) => {
      const replied = { warnings: [], serverTimeMs: 0 }
      if (asked.path.includes('authorization.k8s.io'))
        return { status: 201, body: { status: { allowed: false } }, ...replied }
      if (asked.query?.['dryRun'] === undefined) return memory.request(asked)
      if (answer.status < 400) return { status: answer.status, body: {}, ...replied }
      throw new CodedError('CLUSTER_FORBIDDEN', answer.message, { hint: '' })
    }
    const scope = { connection: { ...memory, request }, namespace: 'shops', stack: 'shop' }
    return await leaveForeignBounds({ scope, signal: new AbortController().signal }, described)
  }
  const missing = await releasedWith({ status: 403, message: 'no PriorityClass with name shops-critical was found' })
  expect(missing.rendered.resources).toMatchObject([{ id: page.id, body: pod({}), digest: digestOf(pod({})) }])
  expect(missing.standingWarnings).toContainEqual(expect.stringContaining('its pods have the default priority'))
  const present = await releasedWith({ status: 201, message: '' })
  expect(present.rendered.resources).toMatchObject([
    { id: page.id, body: pod({ priorityClassName: 'shops-critical' }) },
  ])
})

test('a quota that an administrator applied for the release stays part of it, at its current revision', async () => {
  const metadata = (stack: string) => ({
    ...{ name: 'shop', namespace: 'shops', labels: { [stackLabel]: stack } },
    annotations: { [digestAnnotation]: 'of-the-administrator' },
  })
  const ofRelease = await releasedAfter([{ plural: 'resourcequotas', metadata: metadata('shop') }], 'deployments')
  expect(ofRelease.rendered.resources).toMatchObject([
    { id: 'v1/ResourceQuota/shop', digest: 'of-the-administrator' },
    { id: 'apps/v1/Deployment/page' },
  ])
  expect(ofRelease.warnings).toEqual([expect.stringContaining('ResourceQuota shop')])
  const ofAnother = await releasedAfter([{ plural: 'resourcequotas', metadata: metadata('another') }], 'deployments')
  expect(ofAnother.rendered.resources).toMatchObject([{ id: 'apps/v1/Deployment/page' }])
})
