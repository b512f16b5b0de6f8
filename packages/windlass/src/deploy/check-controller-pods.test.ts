import { renderStack } from '@windlass/render/render-stack'
import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { checkControllerPods } from './check-controller-pods.ts'

async function stackWith(controller: object) {
  const web = { kind: 'service', image: 'example.com/web:1', ports: { http: 8080 } }
  const entry = {
    kind: 'ingress',
    host: 'shop.example.com',
    class: 'traefik',
    controller: { kind: 'traefik', namespace: 'ingress', ...controller },
    routes: [{ path: '/', component: 'web', port: 'http' }],
  }
  const environments = { test: { target: { kubernetes: { context: 'test', namespace: 'shop' } } } }
  const text = JSON.stringify({ name: 'shop', components: { web, entry }, environments })
  const loaded = await loadStack({ path: 'windlass.yaml', readFile: async () => text, environment: 'test' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  return loaded.stack
}

async function check(controller: object, before?: object) {
  const stack = await stackWith(controller)
  return checkControllerPods(
    { stack, rendered: await renderStack(stack), running: before && { description: await stackWith(before) } },
    {
      namespace: 'shop',
      hasPods: async ({ namespace, labels }) => (namespace === 'hidden' ? undefined : labels['app'] === 'traefik'),
    },
    new AbortController().signal,
  )
}

const right = { labels: { app: 'traefik' } }

test('a controller without pods is a warning, and is refused in the place of one that has some', async () => {
  expect(await check({})).toMatchObject([{ severity: 'warning', path: 'components.entry.controller' }])
  expect(await check({}, {})).toHaveLength(1)
  await expect(check({ labels: { app: 'treafik' } }, right)).rejects.toThrow('has the labels {"app":"treafik"}')
})

test.for([right, { namespace: 'hidden' }, { namespace: 'shop' }, { addresses: ['192.0.2.0/24'] }])(
  'the controller %j is accepted',
  async (controller) => {
    expect(await check(controller, right)).toEqual([])
  },
)
