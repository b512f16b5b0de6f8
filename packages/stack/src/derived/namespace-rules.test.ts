import { expect, test } from 'vitest'
import { stackSchema } from '../stack.ts'
import { rulesOf, withFormerRules } from './namespace-rules.ts'

const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
const stackOf = (files: object, rules?: object) =>
  stackSchema.parse({
    name: 'shop',
    environment: 'production',
    target: { kubernetes: { context: 'one', namespace: 'shop' } },
    preflight: {},
    rules,
    components: { files: { kind: 'manifests', ...files } },
  })
const host = stackOf({ objects: [settings] })
const userManifest = stackOf({ path: 'k8s' })

test('a stack with user manifests has no rules but those that its file asks for', () => {
  expect(rulesOf(host)).toEqual({ podSecurity: 'restricted', defaultDeny: true, quota: true, limits: true })
  expect(rulesOf(stackOf({ path: 'k8s' }, { quota: true }))).toEqual({
    podSecurity: 'unchanged',
    defaultDeny: false,
    quota: true,
    limits: false,
  })
})

test('a running release keeps its rules when its file gains or loses `path`, also in later releases', () => {
  const second = withFormerRules(userManifest, host)
  expect(rulesOf(withFormerRules(userManifest, second))).toEqual(rulesOf(host))
  expect(rulesOf(withFormerRules(host, userManifest))).toEqual(rulesOf(userManifest))
  expect(withFormerRules(host, host)).toEqual(host)
})

test('a rule that the file no longer sets returns to its default', () => {
  expect(rulesOf(withFormerRules(userManifest, stackOf({ path: 'k8s' }, { quota: true })))).toEqual(
    rulesOf(userManifest),
  )
})
