import { renderStack } from '@windlass/render/render-stack'
import { describe, expect, test } from 'vitest'
import { stackOf } from '../../packages/render/src/kubernetes/testing/stack-of.ts'
import { changesOnlyVariables } from '../../packages/rollout/src/verdict/decision/undo-risks.ts'

const secretOf = (value: string) => ({ from: 'literal', value, test: true })

describe.each(['cluster', 'local'])('on the target %s', (target) => {
  function render(api: object) {
    const service = { kind: 'service', image: 'shop:1', migrates: true, ports: { http: 8080 }, env: { MODE: 'a' } }
    const components = { api: { ...service, secrets: { key: secretOf('KEY') }, ...api } }
    const stack = stackOf(Object(components))
    return renderStack(target === 'local' ? { ...stack, target } : stack)
  }

  test.each([
    ['another value', { env: { MODE: 'b' } }, true],
    ['no variable', { env: {} }, true],
    ['another value of a secret', { secrets: { key: secretOf('OTHER') } }, true],
    ['a further secret', { secrets: { key: secretOf('KEY'), token: secretOf('TOKEN') } }, true],
    ['no secret', { secrets: {} }, true],
    ['another image', { image: 'shop:2', env: { MODE: 'b' } }, false],
    ['other arguments', { args: ['--migrate'] }, false],
  ])('%s (%j) is only a change of variables: %s', async (_, change, expected) => {
    const [earlier, next] = await Promise.all([render({}), render(change)])
    const workload = next.resources.find(({ id }) => id === next.workloads[0]?.resource)
    expect(workload && changesOnlyVariables(workload, next, earlier)).toBe(expected)
  })
})
