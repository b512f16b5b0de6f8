import { expect, test } from 'vitest'
import { networkPolicySpec } from './resource-body.ts'

test.each([
  [{ podSelector: null, policyTypes: null }, {}],
  [{ podSelector: { matchLabels: null } }, { podSelector: {} }],
  [{ ingress: [null, { from: null }] }, { ingress: [{}, {}] }],
  [null, {}],
])('the nulls in the network policy %j read as missing fields', (spec, read) => {
  expect(networkPolicySpec({ kind: 'NetworkPolicy', spec })).toStrictEqual(read)
})
