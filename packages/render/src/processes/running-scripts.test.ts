import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { renderWithRunningScripts } from './running-scripts.ts'

async function stackWith(changes: object) {
  const components = {
    web: { kind: 'service', run: ['web'], replicas: 2, ports: { http: 8080 }, healthPath: '/ready', ...changes },
    entry: {
      kind: 'ingress',
      host: 'shop.example.org',
      tls: { acme: {} },
      healthChecks: true,
      routes: [{ component: 'web', port: 'http' }],
    },
  }
  const loaded = await loadStack({
    path: '/stack.yaml',
    readFile: async () => JSON.stringify({ name: 'shop', components }),
  })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems))
  return loaded.stack
}

test.each([
  [{ env: { VERSION: '2' } }, true],
  [{ replicas: 3 }, false],
])('with %j behind it, the Caddy of an earlier version keeps its configuration: %s', async (changes, isKept) => {
  const description = await stackWith({})
  const rendered = renderWithRunningScripts(description, undefined)
  const config = { earlier: true }
  Object.assign(Object(rendered.resources.at(-1)?.body), { config })
  const { resources } = renderWithRunningScripts(await stackWith(changes), { description, rendered })
  expect(Object(resources.at(-1)?.body).config === config).toBe(isKept)
})
