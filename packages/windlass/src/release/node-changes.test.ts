import { renderStack } from '@windlass/render/render-stack'
import { planRelease } from '@windlass/rollout/plan-release'
import { loadStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import type { Rendered } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { changedNodes } from '../migrations/changed-nodes.ts'

const targets = { local: 'local', cluster: { kubernetes: { context: 'test', namespace: 'shop' } } }

describe.each(Object.entries(targets))('a custom chain on the %s target', (name, target) => {
  async function stackWith(settings: object) {
    const program = name === 'local' ? { run: ['sh', 'start'] } : { image: 'chain:1' }
    const node = { kind: 'chain', client: 'custom', facts: 'cometbft', replicas: 4, ...program, ...settings }
    const text = JSON.stringify({ name: 'shop', components: { node }, environments: { test: { target } } })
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
    [{ replicas: 5 }, []],
    [{ pod: { drainSeconds: 60 } }, []],
  ])('that gets %j may change the data of %j', async (change, changed) => {
    const wanted = await stackWith(change)
    const observation = { atMs: 0, resources: [], warnings: [] }
    const plan = planRelease({ rendered: await renderStack(wanted), observation, intent: { kind: 'deploy' } })
    expect(changedNodes(await stackWith({}), wanted, plan)).toEqual(changed)
  })
})
