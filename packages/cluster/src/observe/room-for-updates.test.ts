import { expect, test } from 'vitest'
import { fittingCount } from './observe-namespace.ts'

const pod = (cpu: string) => ({ containers: [{ name: 'app', resources: { requests: { cpu } } }] })
const groups = [[pod('100m')], [pod('200m')], [pod('100m'), pod('100m')]]

test.each([
  [{ pods: '10' }, { pods: '6' }, 3],
  [{ pods: '10' }, { pods: '7' }, 2],
  [{ pods: '10' }, { pods: '9' }, 0],
  [{ 'requests.cpu': '1' }, { 'requests.cpu': '500m' }, 3],
  [{ 'requests.cpu': '1', pods: '99' }, { 'requests.cpu': '700m' }, 1],
  [{ secrets: '3' }, { secrets: '4' }, 3],
])('a quota of %j with %j in use has room for %i updates at once', (hard, used, count) => {
  expect(fittingCount({ status: { hard, used } }, groups)).toBe(count)
})
