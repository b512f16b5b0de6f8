import { loadStack } from '@windlass/stack/load-stack'
import type { Rendered } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { renderStack } from './render-stack.ts'

const cluster = { kubernetes: { context: 'test', namespace: 'test' } }

describe.each([
  { target: 'local', field: 'stopGraceMs', fieldValue: (seconds: number) => seconds * 1_000, formerSeconds: 10 },
  // The pod also waits for its clients to leave.
  {
    target: cluster,
    field: 'terminationGracePeriodSeconds',
    fieldValue: (seconds: number) => seconds + 5,
    formerSeconds: 30,
  },
])('$field of a database', ({ target, field, fieldValue, formerSeconds }) => {
  async function stackWith(settings: object = {}) {
    const db = { kind: 'database', image: 'example.org/db:1', ports: { sql: 5432 }, ...settings }
    const text = JSON.stringify({ name: 'shop', components: { db }, environments: { test: { target } } })
    const loaded = await loadStack({ path: '/stack.yaml', readFile: async () => text, environment: 'test' })
    return loaded.ok ? loaded.stack : expect.fail(JSON.stringify(loaded.problems))
  }
  const valueIn = (rendered: Rendered) => Number(new RegExp(`"${field}":(\\d+)`).exec(JSON.stringify(rendered))?.[1])

  test.each([
    [{}, 300],
    [{ pod: { drainSeconds: 30 } }, 30],
    [{ pod: { drainSeconds: 900 } }, 900],
  ])('with %j allows %i s', async (settings, seconds) => {
    const rendered = await renderStack(await stackWith(settings))
    expect(valueIn(rendered)).toBe(fieldValue(seconds))
    expect(rendered.workloads[0]?.turnoverMs, 'the release waits for the stop').toBeGreaterThan(seconds * 1_000)
  })

  test('keeps the former default until the database changes', async () => {
    const rendered = await renderStack(await stackWith({ pod: { drainSeconds: formerSeconds } }))
    const running = { description: await stackWith(), rendered }
    const valueAfter = async (settings: object) => valueIn(await renderStack(await stackWith(settings), running))
    expect(await valueAfter({})).toBe(fieldValue(formerSeconds))
    expect(await valueAfter({ env: { LEVEL: '2' } })).toBe(fieldValue(300))
    expect(await valueAfter({ pod: { drainSeconds: 300 } })).toBe(fieldValue(300))
  })
})
