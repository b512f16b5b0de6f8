import { expect, test } from 'vitest'
import { applyRule } from '../../../testing/apply-rule.ts'
import { noConsents } from '../../store/consent.ts'
import { applyRules } from '../apply-rules.ts'
import { gatewayRule, ingressClassRule, kindRule, permissionRule } from './cluster-rules.ts'
import type { ReleaseFacts } from './release-facts.ts'

const signal = new AbortController().signal
const on = (cluster: object, known: object) =>
  ({ ...known, changeContext: { target: { cluster }, signal } }) as ReleaseFacts
const resource = (id: string) => ({ id, component: 'entry', body: {} })
const facts = {
  rendered: { resources: ['traefik.io/v1alpha1/Middleware/entry', 'v1/Service/entry'].map(resource) },
  plan: { operations: [{ kind: 'apply', resource: 'traefik.io/v1alpha1/Middleware/entry' }] },
}
const middleware = { apiVersion: 'traefik.io/v1alpha1', kind: 'Middleware', component: 'entry', provider: 'Traefik' }

test('a release with objects that the cluster does not support is refused before it changes anything', async () => {
  const asked: unknown[] = []
  const cluster = {
    async missingKinds(resources: readonly unknown[]) {
      asked.push(...resources)
      return [middleware]
    },
  }
  await expect(applyRule(kindRule, on(cluster, facts))).rejects.toMatchObject({
    code: 'WINDLASS_KINDS_MISSING',
    message:
      'The cluster does not support traefik.io/v1alpha1 Middleware, needed by entry. The change was not started.',
    hint: expect.stringMatching(/^Install Traefik, or remove/),
  })
  expect(asked).toEqual([resource('traefik.io/v1alpha1/Middleware/entry')])
  const { warnings: reported } = await applyRules([kindRule], on(cluster, facts), {
    consents: noConsents,
    isDryRun: true,
  })
  expect(reported).toEqual([expect.stringContaining('needed by entry')])
})

test('a kind that an operator of the release may define once it runs is no reason to refuse the release', async () => {
  const cluster = { missingKinds: async () => [{ ...middleware, provider: undefined, mayArrive: true }] }
  await expect(applyRule(kindRule, on(cluster, facts))).resolves.toBeUndefined()
})

const changes = {
  observation: { resources: [{ id: 'v1/Service/web' }] },
  plan: {
    operations: [
      { kind: 'apply', resource: 'v1/Service/web' },
      { kind: 'apply', resource: 'v1/ConfigMap/web' },
      { kind: 'apply', resource: 'v1/Namespace/shop', joins: true },
      { kind: 'gate', resource: 'v1/Service/web' },
      { kind: 'remove', resource: 'v1/Service/old' },
      { kind: 'remove', resource: 'v1/Service/other', givesBack: true },
    ],
  },
}

test('a release with missing permissions is refused, and only reported if nothing changes', async () => {
  const asked: unknown[] = []
  const cluster = {
    async missingPermissions(changes: readonly unknown[]) {
      asked.push(...changes)
      return ['delete services in shop']
    },
  }
  await expect(applyRule(permissionRule, on(cluster, changes))).rejects.toMatchObject({
    code: 'WINDLASS_PERMISSIONS_MISSING',
    message: expect.stringMatching(/delete services in shop\. The change was not started/),
  })
  expect(asked).toEqual([
    { id: 'v1/Service/web', change: 'update' },
    { id: 'v1/ConfigMap/web', change: 'create' },
    { id: 'v1/Namespace/shop', change: 'update' },
    { id: 'v1/Service/old', change: 'delete' },
  ])
  const { warnings: reported } = await applyRules([permissionRule], on(cluster, changes), {
    consents: noConsents,
    isDryRun: true,
  })
  expect(reported).toEqual([expect.stringContaining('delete services in shop')])
})

test('a missing class is refused, and one that the account may not read gets a warning', async () => {
  const withClass = (ingressClassName: string) => ({
    rendered: {
      resources: [{ ...resource('networking.k8s.io/v1/Ingress/entry'), body: { spec: { ingressClassName } } }],
    },
  })
  const riskIf = (answer: object) =>
    ingressClassRule.riskOf(
      on({ lacksClassOf: async () => answer }, { ...withClass('new'), current: withClass('old') }),
    )
  expect(await riskIf({ state: 'yes', name: 'new' })).toMatchObject({ code: 'WINDLASS_CLASS_MISSING' })
  expect(await riskIf({ state: 'unknown', reason: 'forbidden' })).toEqual({
    unverified: [],
    warnings: [expect.stringContaining('forbidden')],
  })
})

test.each([
  [['misspelt'], 'WINDLASS_GATEWAY_MISSING'],
  [['misspelt', 'shared'], undefined],
  [['own'], undefined],
  [['former'], undefined],
])('an HTTPRoute that moves to the Gateways %j gets the error %s', async (names, code) => {
  const withParents = (parents: readonly string[]) => {
    const body = { metadata: { namespace: 'shop' }, spec: { parentRefs: parents.map((name) => ({ name })) } }
    return { rendered: { resources: [{ id: 'v1/HTTPRoute/shop', component: 'shop', body }, { id: 'v1/Gateway/own' }] } }
  }
  const lacksGateway = async ({ name }: { name: string }) => ({ state: name === 'shared' ? 'no' : 'yes' })
  const risk = await gatewayRule.riskOf(
    on({ lacksGateway }, { ...withParents(names), current: withParents(['former']) }),
  )
  expect(Object(risk).code).toBe(code)
})
