import { renderStack } from '@windlass/render/render-stack'
import { planRelease } from '@windlass/rollout/plan-release'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { probeLimitsOf } from '@windlass/target/pod-traits'
import type { Rendered } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { changedData } from '../../../rollout/src/plan/data/changed-data.ts'

const targets = { local: 'local', cluster: { kubernetes: { context: 'test', namespace: 'shop' } } }

describe.each(Object.entries(targets))('a custom chain on the %s target', (name, target) => {
  async function stackWith(settings: object, others: object = {}) {
    const program = name === 'local' ? { run: ['sh', 'start'] } : { image: 'chain:1' }
    const node = { kind: 'chain', client: 'custom', facts: 'cometbft', replicas: 4, ...program, ...settings }
    const text = JSON.stringify({ name: 'shop', components: { node, ...others }, environments: { test: { target } } })
    const loaded = await loadStack({ path: '/stack.yaml', readFile: async () => text, environment: 'test' })
    if (!loaded.ok) throw invalidStack(loaded.problems)
    return loaded.stack
  }
  const limitIn = (rendered: Rendered) =>
    Number(/"(?:stopGraceMs|terminationGracePeriodSeconds)":(\d+)/.exec(JSON.stringify(rendered))?.[1])
  const renderedWith = async (drainSeconds: number) => renderStack(await stackWith({ pod: { drainSeconds } }))

  test.each([
    [{}, 30],
    [{ reference: 'http://127.0.0.1:26657' }, 30],
    [{ args: ['--other'] }, 300],
    [{ pod: { drainSeconds: 300 } }, 300],
    [{ args: ['--other'], pod: { drainSeconds: 30 } }, 30],
  ])('that runs with an earlier default, and gets %j, has %i s to stop', async (change, seconds) => {
    const running = { description: await stackWith({}), rendered: await renderedWith(30) }
    expect(limitIn(running.rendered)).toBeLessThan(limitIn(await renderedWith(300)))
    expect(limitIn(await renderStack(await stackWith(change), running))).toBe(limitIn(await renderedWith(seconds)))
  })

  test.each([
    [{ args: ['--other'] }, ['node']],
    [{ env: { VERSION: '2' } }, ['node']],
    [{ args: ['--other'], migrates: false }, []],
    [{ replicas: 5 }, []],
    [{ pod: { drainSeconds: 60 } }, []],
  ])('that gets %j may change the data of %j', async (change, changed) => {
    expect(await changedBetween(await stackWith({}), await stackWith(change))).toEqual(changed)
  })

  test.each([
    [{ kind: 'job' }, ['db']],
    [{ kind: 'job', before: ['api'] }, ['db']],
    [{ kind: 'job', before: ['api'], migrates: false }, []],
    [{ kind: 'job', after: ['api'] }, []],
    [{ kind: 'job', after: ['api'], migrates: true }, ['db']],
    [{ kind: 'job', schedule: '0 0 * * *' }, []],
    [{ kind: 'service', ports: { http: 8081 } }, []],
    [{ kind: 'service', ports: { http: 8081 }, migrates: true }, ['db']],
  ])('and a database have the client %j, whose new version may change the data of %j', async (client, changed) => {
    const program = (version: string) => (name === 'local' ? { run: ['shop', version] } : { image: `shop:${version}` })
    const stackAt = (version: string) =>
      stackWith(
        {},
        {
          db: { kind: 'database', ...program('1'), ports: { sql: 5432 } },
          api: { kind: 'service', ...program('1'), ports: { http: 8080 } },
          client: { ...client, ...program(version), needs: ['db', 'node'] },
        },
      )
    expect(await changedBetween(await stackAt('1'), await stackAt('2'))).toEqual(changed)
  })
})

test.each([true, undefined])(
  'Kubernetes allows a service a week for its start only with `migrates`, here %s',
  async (migrates) => {
    const web = { kind: 'service', image: 'shop:1', ports: { http: 8080 }, migrates }
    const stack = stackSchema.parse({
      name: 'shop',
      environment: 'test',
      target: targets.cluster,
      preflight: {},
      components: { web },
    })
    const [limits] = (await renderStack(stack)).resources.flatMap((resource) => probeLimitsOf(resource))
    expect((limits?.startupSeconds ?? 0) >= 7 * 86_400).toBe(migrates === true)
  },
)

async function changedBetween(before: Stack, after: Stack): Promise<readonly string[]> {
  const running = { description: before, rendered: await renderStack(before) }
  const rendered = await renderStack(after)
  const observation = { atMs: 0, resources: [], warnings: [] }
  const { operations } = planRelease({ rendered, observation, intent: { kind: 'deploy' } })
  return [...changedData({ description: after, rendered }, running, operations).keys()]
}
